"""The shortest commands admit only the clients that they name, and a removed client loses its access while it is
connected. The lab's client is the member of each pool, and writes throughout. It also plays the other roles."""

from dataclasses import replace

from driver import LONG_S, expect, show, wait
from harness import drawn_access
from harness.drawn_access import NONE, READ, WRITE
from vm.labs.site_lab import SiteLab, SitePair
from vm.labs.stack_pair import Pool

POOLS = (Pool("whole", "alpha", "nfs", "disk", "10.9.1.101"),
         Pool("folders", "alpha", "nfs", "disk", "10.9.1.102", folders=drawn_access.FOLDERS),
         Pool("luns", "alpha", "iscsi", "disk", "10.9.1.103"), Pool("fast", "alpha", "nvme", "disk", "10.9.1.104"))
BLOCK = 64  # of 512 bytes, before the member's first
OTHERS = ("guest", "stranger")


class Visitor:
    """One role's connection to one pool, or to one of its folders."""

    def __init__(self, lab, pool, role, host, path):
        self.client, self.pool, self.role, self.host, self.path = lab.client, pool, role, host, path
        self.connect_words = lab.alpha.must(f"hapair pool connect {pool.name}", LONG_S).split()
        self.is_connected = False

    def holds(self, command):
        return self.client.run(command, LONG_S)[0] == 0

    def word_after(self, option):
        return self.connect_words[self.connect_words.index(option) + 1]

    def rights(self):
        """Only the first success connects, so that later answers come over the same connection."""
        self.is_connected = self.is_connected or self.connect()
        if not self.is_connected:
            return NONE
        reads, writes = self.holds(self.read_command()), self.holds(self.write_command())
        return {(True, True): WRITE, (True, False): READ, (False, False): NONE}.get((reads, writes), "write")


class NfsVisitor(Visitor):
    version = "4.2"

    @property
    def point(self):
        return f"/mnt/{self.role}-{self.version}{self.path.replace('/', '-')}"

    def connect(self):
        return self.holds(f"mkdir -p {self.point} && nsenter --net=/run/netns/{self.role} --uts=/run/{self.role}.uts "
                          f"mount -t nfs -o vers={self.version},soft,timeo=100,retrans=1,retry=0,nolock "
                          f"{self.pool.address}:{self.path} {self.point}")

    def read_command(self):
        return f"dd if={self.point}/probe of=/dev/null iflag=direct"

    def write_command(self):
        return f"dd if=/dev/zero of={self.point}/probe count=1 oflag=direct conv=notrunc,nocreat"

    def leave(self):
        self.client.must(f"umount --force --lazy {self.point}", LONG_S)


class Nfs3Visitor(NfsVisitor):
    version = "3"


class IscsiVisitor(Visitor):
    """It uses SCSI commands, so that no cache answers."""
    device = ""

    @property
    def node(self):
        return f"iscsiadm -m node -T {self.word_after('--targetname')} -p {self.pool.address} -I {self.role}"

    def connect(self):
        iface = f"iscsiadm -m iface -I {self.role}"
        self.client.must(f"{iface} -o new && {iface} -o update -n iface.initiatorname -v {self.host} && "
                         f"{self.node} -o new && "
                         f"{self.node} -o update -n node.session.timeo.replacement_timeout -v 5", LONG_S)
        if not self.holds(f"{self.node} --login"):
            self.leave()
            return False
        found = f"ls $(dirname $(grep -lx {self.role} /sys/class/iscsi_session/*/ifacename))/device/target*/*:0/block"
        wait(f"the {self.role} has its disk", lambda: self.holds(f"test -b /dev/$({found})"))
        self.device = self.client.must(f"udevadm settle; {found}", LONG_S).strip()
        self.holds(f"sg_turs --number=3 /dev/{self.device}")  # takes the unit attentions
        return True

    def read_command(self):
        return f"sg_raw -r 512 -o /dev/null /dev/{self.device} 28 0 0 0 0 {BLOCK:x} 0 0 1 0"

    def write_command(self):
        return f"sg_raw -s 512 -i /dev/zero /dev/{self.device} 2a 0 0 0 0 {BLOCK:x} 0 0 1 0"

    def leave(self):
        self.holds(f"{self.node} --logout; {self.node} -o delete; iscsiadm -m iface -I {self.role} -o delete")


class NvmeVisitor(Visitor):
    """It uses its controller's own device, because Linux joins all paths to a namespace."""
    device = ""

    def connect(self):
        host_id = f"00000000-0000-4000-8000-00000000000{OTHERS.index(self.role)}"
        # nvme-cli refuses a second connection to an address, even under another name.
        if not self.holds(f"echo transport=tcp,traddr={self.pool.address},trsvcid=4420,nqn={self.word_after('--nqn')},"
                          f"hostnqn={self.host},hostid={host_id},reconnect_delay=1 >/dev/nvme-fabrics"):
            return False
        self.device = self.client.must(f"grep -lx {self.host} /sys/class/nvme/*/hostnqn | cut -d/ -f5").strip()
        wait(f"the {self.role} has its namespace", lambda: self.holds(f"ls -d /sys/class/nvme/{self.device}/nvme*n1"))
        return True

    def command(self, opcode, direction):
        return (f"nvme io-passthru /dev/{self.device} --namespace-id=1 --opcode={opcode} --data-len=512 "
                f"--cdw10={BLOCK} {direction}")

    def read_command(self):
        return self.command(2, "--read")

    def write_command(self):
        return self.command(1, "--write --input-file=/dev/zero")

    def leave(self):
        self.holds(f"nvme disconnect -d {self.device}")


VISITORS = {"nfs": (NfsVisitor, Nfs3Visitor), "iscsi": (IscsiVisitor,), "nvme": (NvmeVisitor,)}


def add_host(client, role, address):
    """NFSv4 tells clients apart by their host names."""
    client.must(f"ip netns add {role} && ip link add {role} up type veth peer name eth0 netns {role} && "
                f"ip link set {role} master switch && ip -n {role} address add {address}/24 dev eth0 && "
                f"ip -n {role} link set eth0 up && ip -n {role} link set lo up && "
                f"touch /run/{role}.uts && unshare --uts=/run/{role}.uts hostname {role}", LONG_S)


def check_pool(pair, pool, drawn):
    lab, paths = pair.lab, drawn.paths(pool.directory)
    for path in paths if pool.has_files else ():
        lab.alpha.must(f"head -c 512 /dev/zero >{path}/probe && chmod 666 {path}/probe")
    visitors = [kind(lab, pool, role, drawn.hosts[role], path)
                for kind in VISITORS[pool.service] for role in OTHERS for path in paths]

    def expect_access(when, with_guest):
        lines = lab.alpha.ask("check")["access"]
        for each in visitors:
            wanted = drawn.rights(each.role, each.path, with_guest)
            found = (each.rights(), drawn.printed_rights(lines, pool.name, each.role, each.path))
            expect(found == (wanted, wanted), f"{when}, the {each.role}'s access to {each.path} is {wanted}: {found}")
        pair.wait_writes()
    show(f"=== {pool.name}: {drawn.first}")
    expect_access("at first", False)
    lab.alpha.hapair(f"share add {pool.name} '{drawn.added}'")
    expect_access("after share add", True)
    lab.alpha.hapair(f"share remove {pool.name} '{drawn.added}'")
    expect_access("after share remove", False)
    for each in visitors:
        if each.is_connected:
            pair.removed_disks += [each.device] if pool.service == "iscsi" else []
            each.leave()


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    # An even seed exports the whole pool, and an odd one folders.
    draws = {pool.name: drawn_access.draw(2 * given.seed + bool(pool.folders), pool.service, "10.9.1", pool.directory)
             for pool in POOLS}
    with SiteLab(lab.folder, POOLS) as site:
        disks = site.set_up(given.preset)
        pools = [replace(pool, disk=disks[pool.name], settings=draws[pool.name].first) for pool in POOLS]
        site.client.must(f"mkdir -p /etc/nvme && echo {draws['fast'].hosts['member']} >/etc/nvme/hostnqn")
        for role in OTHERS:
            add_host(site.client, role, draws["whole"].hosts[role])
        pair = SitePair(site)
        pair.init(pools[given.seed % 2::2], site.fence_options())
        for pool in pools[1 - given.seed % 2::2]:
            pair.add(pool)
        for pool in pools:
            check_pool(pair, pool, draws[pool.name])
        # The member's open file in a folder must outlast the check of its subtree on a node with a cold cache.
        site.alpha.hapair("pool move folders beta --wait")
        pair.wait_writes()
        pair.verify()
    return 0
