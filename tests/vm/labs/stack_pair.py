"""A pair that is set up as the manual says, and a stock client that writes to its pools."""

import json
import re
import shlex
from dataclasses import dataclass

from driver import LONG_S, MachineError, expect, show, wait
from vm.labs.stack_lab import SLOWER_HEARTBEATS

CHAP_SECRET = "a-secret-of-some-length"
REQ_RAHEAD = 0x80000
# For busy nodes and unoptimized releases. Heartbeats take a large share of an emulated processor.
SLOWEST_HEARTBEATS = ("""-e 's/"floor_ms": 300/"floor_ms": 1000, "ceiling_ms": 3000, "agent_floor_ms": 3000/' """
                      """-e 's/"pace_ms": 50/"pace_ms": 200, "operation_deadline_ms": 500/'""")


def without_read_ahead(log):
    """A reconnecting NVMe host drops its read-ahead, and logs two lines for each request. Programs get no error."""
    dropped = r".*I/O Error \(sct 0x3 .*\n.*transport error, dev nvme.*:\(READ\) flags (0x[0-9a-f]+).*\n?"
    return re.sub(dropped, lambda found: "" if int(found[1], 16) & REQ_RAHEAD else found[0], log)


@dataclass(frozen=True)
class Pool:
    name: str
    home: str
    service: str
    storage: str  # disk, lvm, zfs or drbd
    address: str
    disk: str = ""  # if it is not the virtio disk with the pool's name
    settings: str = ""  # more for --pool; unless they name clients, the whole lab has access
    folders: tuple = ()  # for exports
    partitions: int = 0  # each is a LUN or namespace
    layer: str = ""  # lvm or zfs, on top of drbd
    fstype: str = "xfs"
    zvol_mb: int = 64

    @property
    def on_zfs(self):
        return "zfs" in (self.storage, self.layer)

    @property
    def path(self):
        return self.disk or f"/dev/disk/by-id/virtio-{self.name}"

    @property
    def directory(self):
        return f"/{self.name}/data" if self.on_zfs else f"/srv/{self.name}"

    @property
    def inside(self):
        """Runs a command in the namespaces of the pool's NFS server."""
        return f"nsenter --net=/run/netns/nfs-{self.name} --mount=/run/hapair-nfs/nfs-{self.name}.mnt"

    @property
    def has_files(self):
        return self.service in ("nfs", "smb")

    def creation(self):
        """What an administrator runs once, on one node."""
        disk = self.path
        if self.storage == "zfs":
            return (f"modprobe zfs && zpool create {self.name} {disk} && zfs create "
                    f"{'' if self.has_files else f'-V {self.zvol_mb}M'} {self.name}/data" +
                    f" && chmod 777 {self.directory}" * self.has_files)
        if self.storage == "drbd":
            return "true"
        commands = []
        if self.storage == "lvm":
            commands += [f"vgcreate {self.name} {disk}", f"lvcreate --yes -L 340M -n data {self.name}"]
            disk = f"/dev/{self.name}/data"
        if self.has_files:
            commands += [f"mkfs.{self.fstype} -q {disk}", f"mount {disk} /mnt", "chmod 777 /mnt",
                         *(f"mkdir -m 777 /mnt/{name}" for name in self.folders), "umount /mnt"]
        return " && ".join(commands) or "true"

    def option(self):
        storage = f"device={self.path}" if self.storage == "disk" else f"{self.storage}={self.name}/data"
        if self.storage == "drbd":
            storage = f"drbd={self.path}" + f",{self.layer}={self.name}/data" * bool(self.layer)
        if self.partitions:
            storage += "-part1" + "".join(f",lun={self.path}-part{n}" for n in range(2, self.partitions + 1))
        directory = f",directory={self.directory}" * (self.has_files and not self.on_zfs)
        directory += f",fstype={self.fstype}" * bool(directory and self.fstype != "xfs")
        named = "clients=" in self.settings or "export=" in self.settings
        clients = f"{self.address.rpartition('.')[0]}.0/24" if self.has_files else "*"
        settings = self.settings if named else f"clients={clients},{self.settings}"
        return "--pool " + shlex.quote(f"name={self.name},home={self.home},{storage}{directory},"
                                       f"ip={self.address}/24,service={self.service},{settings}")


def read_config(server):
    return json.loads(re.sub(r"(?m)^\s*//.*$", "", server.must("cat /etc/hapair/hapair.json")))


class StackPair:
    def __init__(self, lab, pools, nfs_versions=("4.2", "3")):
        self.lab = lab
        self.pools = pools
        self.nfs_versions = nfs_versions
        self.writers = {}  # by name: the pool and the path on the client
        self.locked = {}  # by name: the path of a locked file on the server
        self.removed_disks = []  # the client's kernel may report errors for these

    def set_up(self, options="--fence fence_lab --partner-fence fence_lab", edits=""):
        """`edits` are arguments of sed. Returns the answer of `hapair init`."""
        alpha, beta = self.lab.servers
        for pool in self.pools:
            alpha.must(pool.creation(), LONG_S)
        told = json.loads(alpha.must(
            f"hapair init --json --node alpha --partner beta --link 10.9.0.1=10.9.0.2 {options} "
            + " ".join(pool.option() for pool in self.pools), LONG_S))
        for command in told["next"]:
            if command.startswith("hapair mailbox init"):
                alpha.must(command.partition("#")[0], LONG_S)
        self.client_commands = told["connect"]
        alpha.must(f"""sed -i -e 's/"ccm": *{{/{SLOWER_HEARTBEATS}/' {edits} /etc/hapair/hapair*.json""")
        for source, name in (("pair.key", "pair.key"), ("hapair.beta.json", "hapair.json")):
            encoded = alpha.must(f"base64 -w 0 /etc/hapair/{source}")
            beta.must(f"mkdir -p /etc/hapair; echo {encoded} | (umask 077; base64 -d >/etc/hapair/{name})")
        for server in self.lab.servers:
            show(f"{server.node}: {server.must('hapair prepare', LONG_S).strip()}")
        self.lab.on_servers(self.check_and_start)
        for command in told["drbd"]:
            for server in self.lab.servers if "both" in command else (alpha,):
                server.must(command.partition("#")[0] + " --yes", LONG_S)
        self.wait_home()
        for pool in [pool for pool in self.pools if pool.storage == "drbd" and pool.has_files]:
            self.lab.machines[pool.home].must(f"chmod 777 {pool.directory}")
        return told

    @staticmethod
    def check_and_start(server):
        expect(json.loads(server.must("hapair prepare --json", LONG_S))["steps"] == [], f"{server.node} is prepared")
        server.must("hapair check", LONG_S)
        server.must("systemctl enable --now ccmd hapaird hapair-storage-stopping hapair-shutting-down; sync", LONG_S)

    def connect(self):
        for pool, command in zip(self.pools, self.client_commands):
            self.connect_pool(pool, command)
        self.start_writers(self.writers)

    def connect_pool(self, pool, command):
        {"nfs": self.mount, "smb": self.mount_share}.get(pool.service, self.attach)(pool, command)

    def start_writers(self, names):
        targets = [f"{name}={self.writers[name][1]}" for name in names]
        self.lab.client.must(f"systemd-run /root/fsync_load {' '.join(targets)}")
        self.wait_writes()

    def client_disks(self, pool):
        """The client finds each by the identity that the pool shows."""
        lines = json.loads(self.lab.alpha.must(f"hapair pool status {pool.name} --json", LONG_S))["pool"]["exports"]
        identities = [line.split()[-1].strip("()") for line in lines]
        if pool.service == "nvme":
            return [f"/dev/disk/by-id/nvme-uuid.{each}" for each in identities]
        kind = "dm-uuid-mpath-3" if "ip=" in pool.settings else "wwn-0x"
        return [f"/dev/disk/by-id/{kind}6001405{each.replace('-', '')[:25]}" for each in identities]

    def attach(self, pool, command):
        client, disks = self.lab.client, self.client_disks(pool)
        command = command.replace("USER", "client").replace("SECRET", CHAP_SECRET)  # as 0.5.0 prints it
        client.must(f"echo client {CHAP_SECRET} | ({command})", LONG_S)
        wait(f"the client has the {len(disks)} disks of {pool.name}",
             lambda: client.run(f"ls {' '.join(disks)}")[0] == 0)
        for number in {0, len(disks) - 1}:
            self.writers[f"{pool.name}-{number}"] = (pool, disks[number])

    def mount(self, pool, command):
        for version in self.nfs_versions:
            self.mount_export(pool, f"{pool.name}-v{version}", shlex.split(command)[-2].partition(":")[2], version)

    def mount_export(self, pool, name, folder, version="4.2", within="", writes=True):
        options = "-o vers=3" * (version == "3")
        self.lab.client.must(f"mkdir /mnt/{name} && {within} mount -t nfs {pool.address}:{folder} /mnt/{name} {options}"
                             f" && grep '/mnt/{name} .*,vers={version},' /proc/mounts", LONG_S)
        if writes:
            self.writers[name] = (pool, f"/mnt/{name}/{name}")
            self.locked[name] = f"{folder}/{name}"

    def mount_share(self, pool, command):
        self.lab.on_servers(lambda server: server.must("id alice || useradd --uid 2001 alice; sync", LONG_S))
        owner = next(server for server in self.lab.servers if server.node == pool.home)
        owner.must(f"printf 'secret\\nsecret\\n' | hapair pool exec {pool.name} -- smbpasswd -s -a alice", LONG_S)
        command = command.replace("USER", "alice")  # as 0.5.0 prints it
        self.lab.client.must(f"echo alice | (export PASSWD=secret; {command})", LONG_S)
        self.writers[pool.name] = (pool, f"/mnt/{pool.name}/{pool.name}")

    def last_lines(self):
        lines = self.lab.client.run("(cd /root/load 2>/dev/null && for n in *; do echo $n $(tail -n 1 $n); done)")[1]
        last = {words[0]: words[1:] for words in map(str.split, lines.splitlines()) if len(words) > 1}
        if errors := {name: words for name, words in last.items() if words[0] == "error"}:
            raise MachineError(f"the client got I/O errors: {errors}")
        return last

    def wait_writes(self, patience_s=LONG_S, stopped=()):
        def counts():
            last = self.last_lines()
            return [int(last.get(name, [0, 0])[1]) for name, (pool, _) in self.writers.items() if pool not in stopped]
        before = counts()
        wait("every pool acknowledges writes", lambda: all(now > then + 2 for now, then in zip(counts(), before)),
             patience_s)

    def wait_served(self, server, pools):
        names = {pool.name for pool in pools}
        wait(f"{server.node} serves {sorted(names)}", lambda: names <= server.serves())

    def wait_home(self):
        for server in self.lab.servers:
            self.wait_served(server, [pool for pool in self.pools if pool.home == server.node])

    def edit(self, *edits):
        """Changes both nodes' files with sed, and reloads them. Returns what the first reload has printed."""
        script = " ".join(f"-e {shlex.quote(edit)}" for edit in edits)
        return [server.must(f"sed -i {script} /etc/hapair/hapair.json && sync && hapair reload", LONG_S)
                for server in self.lab.servers][0]

    def change(self, name, work):
        """Calls `work` with the pool's resources in each node's file, and reloads. Returns what alpha has printed."""
        said = []
        for server in self.lab.servers:
            config = read_config(server)
            work(next(pool for pool in config["pools"] if pool["name"] == name)["resources"])
            server.put("/etc/hapair/hapair.json", json.dumps(config).encode())
            said.append(server.must("sync && hapair reload", 3 * LONG_S))
        return said[0]

    def wait_locks(self, server, pools, patience_s=150):
        """The client locks only once, so a lock on the new owner has been reclaimed."""
        for name, (pool, _) in self.writers.items():
            if name in self.locked and pool in pools:
                inode = f'$(printf %02x:%02x:%d $(stat -c "%Hd %Ld %i" {self.locked[name]}))'
                held = f'grep -q "WRITE .* {inode} " /proc/locks'
                wait(f"{server.node} has the lock of {name}", lambda: server.run(held)[0] == 0, patience_s)

    def show_lost_writes(self, name):
        """With the times of their neighbors, so that the pause of a move or a failure shows."""
        log = f"/root/load/{name}"
        show(self.lab.client.run(f"grep ^lost {log} | head -n 20 | while read -r _ number content; do "
                                 f'echo "lost $number, found $content"; grep -C 2 "^ok $number " {log}; done')[1])

    def verify(self):
        self.lab.client.must("touch /root/stop")
        wait("the client has read everything back",
             lambda: all(words[0] == "verified" for words in self.last_lines().values()), 3 * LONG_S)
        for name, (_, count, lost) in self.last_lines().items():
            if lost != "0":
                self.show_lost_writes(name)
            expect(lost == "0", f"{name}: {count} writes were acknowledged, and {lost} are lost")
        # The client shares its root image with the servers, so it has an idle NFS server too.
        lines = without_read_ahead(self.lab.client.run(
            "dmesg --kernel | grep -v NFSD: | grep -Ei 'I/O error|error, dev nvme|lost .* locks|reclaim|stale'")[1])
        # Multipath repeats what has failed on one path.
        paths = self.lab.client.run("ls /sys/block/dm-*/slaves 2>/dev/null | grep ^sd")[1].split() + self.removed_disks
        complaints = "\n".join(line for line in lines.splitlines() if not any(f"dev {path}," in line for path in paths))
        expect(not complaints, f"the client's kernel reports no I/O error and no lost lock {complaints}".strip())
