"""What is compared: hapair, Corosync and keepalived, each on both nodes of one Lan at the same time. A system tells, on the clock
CLOCK_BOOTTIME, what its half on alpha took beta for."""

import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time

import loads
from lan import ADDRESSES, NODES, PORT

sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", ".."))
from harness.config import dummy_pool, local_config, shm_rail, write_config  # noqa: E402
from harness.corosync import SLOW_LINK_TIMERS, write_corosync_conf  # noqa: E402
from harness.network import dying_with_us  # noqa: E402


def now_s():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def descendants(pid):
    found = [pid]
    for one in found:
        try:
            for task in os.listdir(f"/proc/{one}/task"):
                with open(f"/proc/{one}/task/{task}/children", encoding="ascii") as file:
                    found += map(int, file.read().split())
        except FileNotFoundError:
            pass
    return found


def processor_s(pids):
    """Of each of their threads. An agent's actions on its resources end meanwhile."""
    found = {}
    for pid in pids:
        try:
            for task in os.listdir(f"/proc/{pid}/task"):
                with open(f"/proc/{pid}/task/{task}/schedstat", encoding="ascii") as file:
                    found[task] = int(file.read().split()[0]) / 1e9
        except (FileNotFoundError, ProcessLookupError):
            pass
    return found


class System:
    """`name`: of a row. `changes`: (when, verdict) as alpha's half decided, oldest first; UP where beta is well."""

    UP = "alive"

    def __init__(self, name, lan, folder):
        self.name = name
        self.lan = lan
        self.folder = os.path.join(folder, re.sub("[^a-z0-9]+", "-", name.lower()))
        os.makedirs(self.folder)
        self.processes = {node: [] for node in NODES}
        self.changes = []
        self.lock = threading.Lock()

    def path(self, name):
        return os.path.join(self.folder, name)

    def note(self, when, verdict):
        with self.lock:
            if not self.changes or self.changes[-1][1] != verdict:
                self.changes.append((when, verdict))

    def is_up(self):
        with self.lock:
            return bool(self.changes) and self.changes[-1][1] == self.UP

    def verdicts(self, began, ended):
        """Those that stood then: (since, verdict, seconds of that time)."""
        with self.lock:
            changes = list(self.changes)
        ends = [when for when, _ in changes[1:]] + [ended]
        return [(since, verdict, min(until, ended) - max(since, began)) for (since, verdict), until in zip(changes, ends)
                if since < ended and until > began]

    def may_take(self, verdict):
        """Whether it can cost a takeover."""
        return verdict != self.UP

    def since(self, when):
        with self.lock:
            return [change for change in self.changes if change[0] >= when]

    def launch(self, node, log, *command, **more):
        with open(self.path(f"{node}-{log}.log"), "ab") as file:
            process = subprocess.Popen(dying_with_us(*self.lan.within(node), *command), stdin=subprocess.DEVNULL, stdout=file, stderr=file, **more)
        self.processes[node].append(process)

    def pids(self, node):
        return [pid for process in self.processes[node] if process.poll() is None for pid in descendants(process.pid)]

    def signal(self, node, number):
        for pid in self.pids(node):
            try:
                os.kill(pid, number)
            except ProcessLookupError:
                pass

    def forget(self, node):
        """After its processes were killed."""
        for process in self.processes[node]:
            process.wait()
        self.processes[node] = []

    def can_be_hurt_by(self, _fault):
        return True

    def start(self, node):
        raise NotImplementedError

    def watch(self):
        """Once, after both nodes were started: `note` is called from then on."""
        raise NotImplementedError


def follow(path, found):
    """Each line that is written to the file from now on, until the process ends."""
    def read():
        with open(path, encoding="utf-8", errors="replace") as file:
            line = ""
            while True:
                line += file.readline()
                if line.endswith("\n"):
                    found(line)
                    line = ""
                else:
                    time.sleep(0.01)
    threading.Thread(target=read, daemon=True).start()


class Hapair(System):
    """One rail and one IP network for beats, both over the one switch; `near`: a rail of fabric shm alone, which no cut reaches."""

    # With the defaults, at once or when they have stood for a while. Engine::down_at decides it.
    TAKING = ("unreachable", "hung", "panicked", "agent-hung", "ccm-gone", "ccm-restarted")

    def __init__(self, name, lan, folder, build, pace_ms, floor_ms, number, near=False):
        super().__init__(name, lan, folder)
        self.build = build
        self.near = near
        for node, partner in zip(NODES, reversed(NODES)):
            shutil.copy("/proc/sys/kernel/random/uuid", self.path(f"{node}.boot-id"))
            addresses = {"address": ADDRESSES[node], "partner_address": ADDRESSES[partner]}
            rail = shm_rail("near", self.path("shm")) if near else \
                {"name": "one", "fabric": "iwarp", "service_port": 7480 + 10 * number, **addresses}
            networks = [] if near else [{"name": "lan", "port": 7490 + 10 * number, **addresses}]
            write_config(self.path(f"{node}.json"), local_config(
                "bench", node, self.path(""), state_dir=self.path(f"state-{node}"), boot_id_file=self.path(f"{node}.boot-id"),
                ccm={"rails": [rail], "networks": networks, "pace_ms": pace_ms}, heartbeat={"floor_ms": floor_ms},
                dashboard={"port": loads.Pages.PORT}, takeover={"automatic": False}, pools=[dummy_pool("pool", "alpha")]))

    def may_take(self, verdict):
        return verdict in self.TAKING

    def can_be_hurt_by(self, fault):
        return not self.near or fault in ("kill", "stop")

    def start(self, node):
        config = ["--config", self.path(f"{node}.json")]
        self.launch(node, "ccmd", f"{self.build}/ccm/daemon/ccmd", *config)
        self.launch(node, "hapaird", f"{self.build}/agent/daemon/hapaird", *config)

    def watch(self):
        hapair = [f"{self.build}/agent/cli/hapair", "--config", self.path("alpha.json")]
        until = now_s() + 10
        while subprocess.run([*hapair, "status"], capture_output=True, check=False).returncode != 0:
            if now_s() > until:
                raise RuntimeError(f"{self.name} on alpha does not answer")
            time.sleep(0.05)
        follower = subprocess.Popen(dying_with_us(*hapair, "events", "--follow", "--json", "--last", "100"), stdout=subprocess.PIPE,
                                    stderr=subprocess.DEVNULL, text=True)

        def read():
            for line in follower.stdout:
                record = json.loads(line)
                if record.get("kind") == "verdict":
                    # `when_ns`: when it was seen, by ccmd; the agent may have learnt of it late.
                    fields = record["fields"]
                    self.note(record["when_ns"] / 1e9 + float(fields["decided_ms_later"]) / 1e3, fields["verdict"])
        threading.Thread(target=read, daemon=True).start()


class Corosync(System):
    """`token_ms`: none for its own default. Neither encrypts nor authenticates."""

    DEFAULT_TOKEN_MS = 3000

    def __init__(self, name, lan, folder, token_ms, number):
        super().__init__(name, lan, folder)
        self.token_ms = token_ms or self.DEFAULT_TOKEN_MS
        link = {"linknumber": 0, "mcastport": 5405 + 10 * number, **(SLOW_LINK_TIMERS if token_ms else {})}
        for node in NODES:
            write_corosync_conf(self.path(f"{node}.conf"), f"bench{number}", {each: ADDRESSES[each] for each in NODES},
                                totem={"token": token_ms or None, "interface": link}, quorum={"two_node": 1},
                                log_file=f"{self.path(node)}.corosync")
            os.makedirs(self.path(f"lib-{node}"))
        # Sockets in the file system instead of one name space a network: so that several can run on one node.
        shutil.copytree("/etc", self.path("etc"), symlinks=True)
        os.makedirs(self.path("etc/libqb"), exist_ok=True)
        with open(self.path("etc/libqb/force-filesystem-sockets"), "w", encoding="ascii"):
            pass

    def start(self, node):
        words = (f"mount --bind {self.path('etc')} /etc && mount --bind {self.path(f'lib-{node}')} /var/lib/corosync && "
                 f"mount -t tmpfs -o mode=755 tmpfs /run && mount -t tmpfs -o mode=1777 tmpfs /dev/shm && "
                 f"exec corosync -f -c {self.path(f'{node}.conf')}")
        self.launch(node, "out", "unshare", "--mount", "--ipc", "--propagation", "private", "sh", "-c", words)

    def watch(self):
        until = now_s() + 10
        while not os.path.exists(self.path("alpha.corosync")) and now_s() < until:
            time.sleep(0.01)
        # It tells the time of the wall clock.
        offset = time.time() - now_s()

        def read(line):
            told = re.match(r"(\w+ +\d+ [0-9:]+)\.(\d+) .*A new membership \([^)]*\) was formed\.(.*)", line)
            if not told:
                return
            whole = time.mktime(time.strptime(f"{time.localtime().tm_year} {told[1]}", "%Y %b %d %H:%M:%S"))
            when = whole + float(f"0.{told[2]}") - offset
            # Both, where it was taken for gone and came back before that was settled.
            for what, verdict in (("left", "left"), ("joined", self.UP)):
                if re.search(rf"\b{what}:[ 0-9]*\b2\b", told[3]):
                    self.note(when, verdict)
        follow(self.path("alpha.corosync"), read)


class Keepalived(System):
    """alpha is the backup: that it becomes the master is its verdict about beta."""

    def __init__(self, name, lan, folder, advertisement_s, number, real_time=False):
        super().__init__(name, lan, folder)
        more = " vrrp_rt_priority 50\n vrrp_rlimit_rttime 1000000\n" if real_time else ""
        for node, priority in zip(NODES, (100, 200)):
            with open(self.path(f"{node}.conf"), "w", encoding="ascii") as file:
                file.write(f"global_defs {{\n router_id {node}\n vrrp_version 3\n notify_fifo {self.path(node)}.fifo\n{more}}}\n"
                           f"vrrp_instance pair {{\n state BACKUP\n interface {PORT}\n virtual_router_id {50 + number}\n priority {priority}\n"
                           f" advert_int {advertisement_s}\n virtual_ipaddress {{\n  10.99.1.{number + 1}/32\n }}\n}}\n")
            os.mkfifo(self.path(f"{node}.fifo"))

    def start(self, node):
        self.launch(node, "out", "keepalived", "--vrrp", "--dont-fork", "--log-console", "--use-file", self.path(f"{node}.conf"),
                    "--pid", self.path(f"{node}.pid"), "--vrrp_pid", self.path(f"{node}.vrrp.pid"))

    def watch(self):
        # Open for both, so that it has a reader at all times and an end never.
        fifo = os.fdopen(os.open(self.path("alpha.fifo"), os.O_RDWR), encoding="ascii")

        def read():
            for line in fifo:
                if told := re.search(r'INSTANCE "pair" (MASTER|BACKUP)', line):
                    self.note(now_s(), "gone" if told[1] == "MASTER" else self.UP)
        threading.Thread(target=read, daemon=True).start()


class BareBeat(System):
    """What this machine takes for a heartbeat of that pace that judges nothing: a datagram each way."""

    def __init__(self, name, lan, folder, build, pace_ms, number):
        super().__init__(name, lan, folder)
        self.command = f"{build}/tests/bench/bare_beat"
        self.pace_us = 1000 * pace_ms
        self.port = 7470 + number

    def start(self, node):
        partner = NODES[1 - NODES.index(node)]
        self.launch(node, "out", self.command, ADDRESSES[node], ADDRESSES[partner], str(self.port), str(self.pace_us))

    def watch(self):
        raise RuntimeError(f"{self.name} tells nothing")
