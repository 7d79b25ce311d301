"""What the nodes are measured under. Each is begun and ended; what it does it does to both nodes alike, which share this machine."""

import os
import subprocess
import tempfile

from lan import dying_with_us

BURN = "while :; do :; done"
# 4 KiB written and made durable again and again, beside large writes past the cache.
STORM = ("while :; do dd if=/dev/zero of=small bs=4k count=200 oflag=dsync status=none; "
         "dd if=/dev/zero of=large bs=1M count=64 oflag=direct status=none || dd if=/dev/zero of=large bs=1M count=64 conv=fsync status=none; done")
# Pages of a file, which can be taken back without swap; it has holes only, so that no disk is waited for.
TOUCH = """import mmap, sys, tempfile
size = int(sys.argv[1])
with tempfile.TemporaryFile(dir=".") as file:
    file.truncate(size)
    area = mmap.mmap(file.fileno(), size)
    while True:
        for at in range(0, size, mmap.PAGESIZE):
            area[at]
"""
ALLOWED = 256 << 20
# Waits for the end of its input: then the load is over, or whoever began it is gone, be it killed. $1: folder, $2: cgroup, if any.
CLEAN = 'trap "" TERM; cat; until rm -rf "$1" && { [ -z "$2" ] || rmdir "$2"; }; do sleep 0.1; done 2>/dev/null'


class Idle:
    name = "idle"
    what = "nothing else runs"

    def begin(self, lan):
        pass

    def end(self, lan):
        pass


class Processes(Idle):
    def __init__(self):
        self.running = []
        self.cleaner = None

    def commands(self):
        raise NotImplementedError

    def cgroup(self):
        """A new one for all of them, or none."""
        return ""

    def begin(self, lan):
        cgroup = self.cgroup()
        folder = tempfile.mkdtemp(prefix="hapair-load-", dir="/var/tmp")
        self.cleaner = subprocess.Popen(["sh", "-c", CLEAN, "sh", folder, cgroup], stdin=subprocess.PIPE, start_new_session=True)
        within = ["sh", "-c", 'echo $$ >"$0"/cgroup.procs && exec "$@"', cgroup] if cgroup else []
        self.running = [subprocess.Popen(dying_with_us(*within, *command), cwd=folder, stdin=subprocess.DEVNULL, start_new_session=True)
                        for command in self.commands()]

    def end(self, lan):
        for process in self.running:
            os.killpg(process.pid, 9)
            process.wait()
        self.running = []
        if self.cleaner:
            self.cleaner.communicate()
            self.cleaner = None


class Processor(Processes):
    name = "processor"
    what = "two endless loops for each core"

    def commands(self):
        return [["sh", "-c", BURN]] * (2 * os.cpu_count())


class Memory(Processes):
    name = "memory"
    what = "for each core a process that reads twice the memory that all of them may have: the kernel reclaims without end"

    def commands(self):
        return [["/usr/bin/python3", "-c", TOUCH, str(2 * ALLOWED)]] * os.cpu_count()

    def cgroup(self):
        hierarchy, limit = memory_hierarchy()
        made = tempfile.mkdtemp(prefix="hapair-load-", dir=hierarchy)
        with open(os.path.join(made, limit), "w", encoding="ascii") as file:
            file.write(str(ALLOWED))
        return made


def memory_hierarchy():
    """Where cgroups have the memory controller, and the file of the limit at which they reclaim."""
    with open("/proc/self/mounts", encoding="utf-8") as file:
        mounts = [line.split() for line in file]
    for _, folder, kind, options, *_ in mounts:
        if kind == "cgroup" and "memory" in options.split(","):
            return folder, "memory.limit_in_bytes"
        if kind == "cgroup2":
            with open(os.path.join(folder, "cgroup.subtree_control"), encoding="ascii") as file:
                if "memory" in file.read().split():
                    return folder, "memory.high"
    raise RuntimeError("the load \"memory\" needs cgroups with the memory controller, and no hierarchy that is mounted here gives it to them")


class Storm(Processes):
    name = "io"
    what = "for each core small durable writes and large ones past the cache, without end"

    def commands(self):
        return [["sh", "-c", f"mkdir {i} && cd {i} && {STORM}"] for i in range(os.cpu_count())]


# Each polls the status, as a page does.
VISIT = """import http.client, socket, sys, time
port, count = int(sys.argv[1]), int(sys.argv[2])
while True:
    try:
        socket.create_connection(("127.0.0.1", port)).close()
        break
    except ConnectionRefusedError:
        time.sleep(0.05)
pages = [http.client.HTTPConnection("127.0.0.1", port) for _ in range(count)]
while True:
    for page in pages:
        page.request("GET", "/api/status")
        page.getresponse().read()
    time.sleep(0.5)
"""


class Pages(Processes):
    """`of()` says of which hapair."""
    name = "pages"
    what = "a hundred pages of the dashboard of the first hapair on alpha are open"
    PORT = 17480

    def of(self, build, config):
        self.dashboard = [os.path.join(os.path.abspath(build), "agent/dashboard/hapair-dashboard"), "--config", config]

    def commands(self):
        return [self.dashboard, ["/usr/bin/python3", "-c", VISIT, str(self.PORT), "100"]]

    def end(self, lan):
        gone = [process for process in self.running if process.poll() is not None]
        self.running.reverse()  # who reads them first
        super().end(lan)
        if gone:
            raise RuntimeError("the pages did not stay open")


class Loss(Idle):
    def __init__(self, percent):
        self.percent = percent
        self.name = f"loss-{percent}"
        self.what = f"{percent} % of all frames are lost, each way"

    def begin(self, lan):
        lan.lose(self.percent)

    def end(self, lan):
        lan.calm()


class Jitter(Idle):
    name = "jitter"
    what = "frames take 1 to 15 ms each way, another time every tenth of a second"

    def begin(self, lan):
        lan.delay(1, 15)

    def end(self, lan):
        lan.calm()


ALL = {load.name: load for load in (Idle(), Processor(), Memory(), Storm(), Loss(1), Loss(10), Loss(30), Jitter(), Pages())}
