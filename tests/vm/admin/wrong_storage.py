"""A takeover refuses clones and other disks, and never the pool's own storage, whatever has just happened to it."""

from dataclasses import replace

from driver import LONG_S, expect, show, wait
from vm.failures import failure_array
from vm.labs.failure_lab import SHORT_LIMITS
from vm.labs.kernel import quietly
from vm.labs.site_lab import SiteLab, SitePair
from vm.labs.stack_pair import Pool

# The first LUN gets a second path.
PATHS = Pool("paths", "alpha", "iscsi", "disk", "10.9.1.101")
PLAIN = Pool("plain", "alpha", "nfs", "disk", "10.9.1.102", fstype="ext4")
GROUP = Pool("group", "alpha", "iscsi", "lvm", "10.9.1.103")
TANK = Pool("tank", "alpha", "nvme", "zfs", "10.9.1.104")
POOLS = (PATHS, PLAIN, GROUP, TANK)
CASES = ("wrong", "changed", "join", "restore")


def spare_of(pool):
    return f"{pool.name}-spare"


def remove_disk(server, disk):
    server.must(f"echo 1 >{failure_array.folder_of(disk)}/device/delete; udevadm settle", LONG_S)


def rescan(server):
    server.must("iscsiadm -m session --rescan; udevadm settle", LONG_S)


class SpareLab(SiteLab):
    """The array has a spare LUN for each pool."""

    def __init__(self, folder):
        super().__init__(folder, POOLS)
        self.luns += map(spare_of, POOLS)

    def make_disks(self, preset, disks, zfs):
        super().make_disks(preset, disks, zfs)
        for server in self.servers:
            quietly("cp", "--sparse=always", server.path("disk"), server.path("fresh"))

    def set_up(self, preset):
        disks = super().set_up(preset)
        self.first_lun = disks[PATHS.name]
        return disks | {PATHS.name: failure_array.add_second_path(self, PATHS.name, self.first_lun)}

    def fill_spare(self, pool, source):
        """Makes it a snapshot of that disk image."""
        quietly("cp", "--sparse=always", self.client.disk_file(source), self.client.disk_file(spare_of(pool)))
        self.client.must(f"blockdev --flushbufs /dev/disk/by-id/virtio-{spare_of(pool)}", LONG_S)

    def reinstall(self, *servers):
        for server in servers:
            server.fault("power-off")
            quietly("cp", "--sparse=always", server.path("fresh"), server.path("disk"))
        self.switch_on(*servers)
        self.log_in(self.luns, servers)
        failure_array.join_paths(self, self.first_lun, servers)
        for server in servers:
            # The array then has the old server's registration beside the new session's.
            node = f"iscsiadm -m node -T {failure_array.SECOND_TARGET}"
            server.must(f"{node} --logout && {node} --login && udevadm settle", LONG_S)


class WrongStorage:
    def __init__(self, lab, disks):
        self.lab = lab
        self.alpha, self.beta = lab.servers
        self.disks = disks
        self.pair = SitePair(lab)

    def set_up(self):
        quietly("cp", *map(self.lab.client.disk_file, (spare_of(PLAIN), "blank")))
        self.pair.init([replace(pool, disk=self.disks[pool.name]) for pool in POOLS], self.lab.fence_options(),
                       SHORT_LIMITS)

    def refusals(self, server):
        return [event for event in server.events() if "hapair refused the start" in event["text"]]

    def show_clones_to_beta(self):
        """The names of the plain disk and of the map lead to clones. LVM and ZFS find only clones."""
        spares = {pool: self.disks[spare_of(pool)] for pool in POOLS}
        for pool in POOLS:
            remove_disk(self.alpha, spares[pool])
            remove_disk(self.beta, spares[pool])
            self.lab.fill_spare(pool, pool.name)
        rescan(self.beta)
        for pool in (PLAIN, GROUP, TANK):
            remove_disk(self.beta, self.disks[pool.name])
        self.clone_map = "3" + spares[PATHS].rpartition("0x")[2]
        self.beta.must(f"multipath -a {self.clone_map} && multipathd add path $(basename $(realpath {spares[PATHS]}))",
                       LONG_S)
        wait("the clone has a map", lambda: self.beta.run(f"test -b /dev/mapper/{self.clone_map}")[0] == 0)
        self.beta.must(f"udevadm settle; ln -sfn /dev/mapper/{self.clone_map} {self.disks[PATHS.name]}; "
                       f"ln -sfn $(realpath {spares[PLAIN]}) {self.disks[PLAIN.name]}", LONG_S)

    def show_originals_to_beta(self):
        original = self.disks[PATHS.name]
        self.beta.must(f"multipath -f {self.clone_map}; multipath -w {self.clone_map}; rm {self.disks[PLAIN.name]}; "
                       f"ln -sfn /dev/mapper/{original.rpartition('-')[2]} {original}", LONG_S)
        for pool in POOLS:
            remove_disk(self.beta, self.disks[spare_of(pool)])
            self.lab.fill_spare(pool, "blank")
        rescan(self.beta)

    def wrong(self):
        self.show_clones_to_beta()
        self.alpha.fault("power-off")
        wait("beta refuses every pool",
             lambda: {event["pool"] for event in self.refusals(self.beta)} == {pool.name for pool in POOLS})
        findings = self.beta.ask("health")["findings"]
        for pool in POOLS:
            found = [f"{each['text']}; {each['next_step']}" for each in findings
                     if f"hapair pool accept-storage {pool.name}" in each["next_step"]]
            expect(found and "another disk" in found[0], f"health says what to do: {found[:1]}")
            spare = self.disks[spare_of(pool)]
            expect("NO reservation" in self.beta.must(f"sg_persist --read-reservation {spare}"),
                   f"the clone of {pool.name} is not reserved")
        used = self.beta.run(f"findmnt -n {PLAIN.directory}; zpool list -H; ls /dev/{GROUP.name} 2>/dev/null; "
                             "ls -d /sys/kernel/config/target/core/iblock*/*/ 2>/dev/null", LONG_S)[1]
        expect(not self.beta.serves() and not used.strip(), f"nothing is mounted, imported or exported {used}".strip())
        self.show_originals_to_beta()
        self.pair.wait_all_on(self.beta)
        self.lab.switch_on(self.alpha)

    def fail(self, victim):
        """Its partner must take every pool at the first attempt."""
        survivor = self.lab.partner_of(victim)
        before = self.refusals(survivor)
        victim.fault("power-off")
        self.pair.wait_all_on(survivor)
        new = [event["text"] for event in self.refusals(survivor) if event not in before]
        expect(not new, f"{survivor.node} has refused no start {new or ''}")

    def changed(self):
        """beta fails right after the last change."""
        for pool in POOLS:
            self.alpha.hapair(f"pool move {pool.name} beta --wait")
        self.lab.enlarge(PLAIN.name, 64 << 20)
        self.beta.hapair(f"pool grow {PLAIN.name}")
        self.alpha.must(f"iscsiadm -m node -T {failure_array.SECOND_TARGET} --logout", LONG_S)
        old, new = self.disks[GROUP.name], self.disks[spare_of(GROUP)]
        self.beta.must(f"vgextend group {new} && pvmove -i 5 {old} {new} && vgreduce group {old}", 3 * LONG_S)
        self.beta.must(f"zpool replace -w tank {self.disks[TANK.name]} {self.disks[spare_of(TANK)]}", 3 * LONG_S)
        self.fail(self.beta)
        self.alpha.must(f"iscsiadm -m node -T {failure_array.SECOND_TARGET} --login", LONG_S)
        for pool in POOLS:
            self.alpha.hapair(f"pool clear {pool.name}")
        self.lab.switch_on(self.beta)

    def join(self):
        self.lab.reinstall(self.beta)
        self.alpha.hapair(f"join --partner-fence '{self.lab.power[self.alpha].device}'")
        self.pair.wait_healthy()
        expect(self.beta.run("grep -c wwid= /var/lib/hapair/storage")[0] == 0, "the new server has the record")
        self.fail(self.alpha)
        self.lab.switch_on(self.alpha)

    def restore(self):
        self.alpha.hapair("backup /root/pair.backup")
        backup = self.alpha.must("base64 -w 0 /root/pair.backup")
        self.lab.reinstall(*self.lab.servers)
        self.beta.put("/root/encoded", backup.encode())
        self.beta.must("base64 -d /root/encoded >/root/pair.backup")
        self.beta.hapair("restore /root/pair.backup --yes")
        self.pair.wait_healthy()
        expect(not self.refusals(self.alpha), "the restored pair has refused no start")
        self.fail(self.alpha)

    def run(self, cases):
        self.set_up()
        for case in [case for case in CASES if case in cases]:
            self.pair.wait_healthy()
            show(f"=== {case}")
            getattr(self, case)()
        self.pair.verify()


def scenario(lab, built, given):
    built(given.preset, "hapair")
    with SpareLab(lab.folder) as site:
        WrongStorage(site, site.set_up(given.preset)).run(given.case or CASES)
    return 0
