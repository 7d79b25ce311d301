"""One pair with a pool on a reserved disk, a pool on LVM on DRBD, and a pool on ZFS on DRBD."""

import os
import re

from driver import LONG_S, expect, show, wait
from vm.drbd.drbd_cases import DrbdCases
from vm.labs.failure_lab import FailureLab, ReplicatingServer
from vm.labs.stack_lab import DISK_BYTES
from vm.labs.stack_pair import Pool

GROWTH_BYTES = 96 << 20
EXTRA_AGENT = "OCF_RESKEY_pool=extra /usr/lib/ocf/resource.d/hapair/ZFS"
SEARCH = "hapair-reserve probe lvm:office"
WAITS = "lvm waits for a disk"
REPLICATED = (Pool("office", "beta", "smb", "drbd", "10.9.1.108", layer="lvm"),
              Pool("tank", "alpha", "nfs", "drbd", "10.9.1.105", layer="zfs"))


class LayersLab(FailureLab):
    server_class = ReplicatingServer
    own_disks = tuple(pool.name for pool in REPLICATED)

    def __init__(self, folder):
        super().__init__(folder, reservable=True)
        self.shared_disk = ""
        for server in self.servers:
            server.new_disks({"office": DISK_BYTES, "tank": 96 << 20})

    def set_up(self, preset):
        self.shared_disk = self.start(preset, ["homes"], True)["homes"]


class LayersCases(DrbdCases):
    lab_class = LayersLab
    faults = ("grow", "move", "power-off", "mains")
    procedures = ("lvm-filter", "held-scans", "held-shutdown")

    def __init__(self, lab):
        self.shared = Pool("homes", "alpha", "nfs", "disk", "10.9.1.102", disk=lab.shared_disk)
        super().__init__(lab, (self.shared, *REPLICATED))

    def lvm_filter(self):
        for server in self.lab.servers:
            said = server.must("pvs --foreign --noheadings -o pv_name 2>/dev/null", LONG_S).split()
            expect(said == ["/dev/drbd101"] * (server is self.lab.beta),
                   f"LVM on {server.node} does not see the disk below DRBD: {said}")
        server = self.lab.alpha
        server.must("""echo 'devices { global_filter = ["r|^/dev/zd|"] }' >>/etc/lvm/lvm.conf""")
        wait("health names the hidden filter", lambda: "replaces a newer one" in " ".join(
            server.run("hapair health", LONG_S)[1].split()))
        said = server.must("hapair prepare && lvmconfig devices/global_filter", LONG_S)
        expect("/dev/zd" in said and "virtio-" in said, f"prepare joins both filters: {said}")

    def grow(self, owner):
        """From the standby. The second run must change nothing."""
        standby, pool = self.partner_of(owner), self.pool_of(owner)

        def size():
            return int(owner.must(f"df --block-size=1 --output=size {pool.directory} | tail -n 1", LONG_S))
        before = size()
        for server in self.lab.servers:
            old_bytes = os.path.getsize(server.disk_file(pool.name))
            server.qmp("block_resize", device=pool.name, size=old_bytes + GROWTH_BYTES)
        command = f"hapair pool grow {pool.name}"
        show(standby.must(command, LONG_S))
        expect(size() > before + GROWTH_BYTES // 4, f"{pool.directory} has grown from {before} to {size()} bytes")
        expect("No volume or file system had to grow" in standby.must(command, LONG_S), "a repetition is harmless")
        if pool.layer == "lvm":
            before = size()
            offered = re.search(r"hapair pool grow \S+ --volume data --size \S+", standby.must(command, LONG_S))[0]
            show(standby.must(offered, LONG_S))
            expect(size() > before, "the printed command gives the free space to the volume")
            expect("must name one of" in standby.run(f"{command} --volume other", LONG_S)[1], "a typo is refused")
        wait("the standby shows the free space",
             lambda: "free of" in standby.must(f"hapair pool status {pool.name}", LONG_S), 90)
        self.pair.wait_writes()

    def move(self, victim):
        survivor, pool = self.partner_of(victim), self.pool_of(victim)
        victim.must(f"hapair pool move {pool.name} {survivor.node} --wait", LONG_S)
        self.pair.wait_served(survivor, [pool])
        self.pair.wait_writes()
        victim.must(f"hapair pool clear {pool.name}", LONG_S)

    def mains(self, victim):
        """The disks permit the reserved pool, and nothing else."""
        survivor, pool = self.partner_of(victim), self.pool_of(victim)
        victim.fault("mains-loss")
        self.pair.wait_served(survivor, [self.shared])
        wait("health asks for a confirmation", lambda: "confirm-down" in survivor.run("hapair health", LONG_S)[1])
        expect(pool.name not in survivor.serves(), f"{pool.name} waits for a proof of its own")
        wait("the confirmation is accepted", lambda: survivor.run(f"hapair confirm-down {victim.node}", LONG_S)[0] == 0)
        self.wait_alone(survivor)
        victim.fault("mains-return")
        victim.wait_multi_user()

    def hold_writes(self):
        alpha, beta = self.lab.servers
        alpha.fault("mains-loss")
        beta.must("(dd if=/dev/zero of=/srv/office/held bs=4k count=1 conv=fsync >/dev/null 2>&1 &)")
        wait("DRBD holds the writes", lambda: beta.replication(self.pool_of(beta)).get("writes_held"))

    def held_scans(self):
        """Programs that read every disk, while one of the disks is held."""
        alpha, beta = self.lab.servers
        beta.must("mkdir /run/private && mount --make-private -t tmpfs none /run/private && truncate -s 64M /run/extra "
                  "&& zpool create -m /run/private/extra extra $(losetup -f --show /run/extra) && zpool export extra",
                  LONG_S)
        self.hold_writes()
        beta.must(f"{EXTRA_AGENT} start && mountpoint /run/private/extra && {EXTRA_AGENT} stop", LONG_S)
        beta.must("for i in 1 2 3 4 5 6 7 8; do (timeout -s KILL 30 lvm pvs --nohints --nolocking >/dev/null 2>&1 &); "
                  "done; sleep 35", LONG_S)
        expect(WAITS in beta.run(SEARCH, LONG_S)[1], "eight stuck calls of LVM prevent a ninth")
        expect(WAITS not in beta.run(f"systemd-run --scope {SEARCH}", LONG_S)[1],
               "those of another control group do not")
        alpha.fault("mains-return")
        alpha.wait_multi_user()
        for server in self.lab.servers:
            wait(f"{server.node} is healthy", lambda: server.run("hapair health", LONG_S)[0] == 0)

    def held_shutdown(self):
        beta = self.lab.beta
        self.hold_writes()
        boots = self.lab.power[beta].boots
        beta.send("systemctl reboot")
        wait("the shutdown ends", lambda: self.lab.power[beta].boots > boots, 2 * LONG_S)
