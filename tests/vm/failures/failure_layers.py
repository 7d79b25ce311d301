"""hapair-reserve finds a pool's disks through md, LVM, partitions and multipath, on the owner and on the standby."""

import shlex

from driver import LONG_S, expect


class Layers:
    def __init__(self, owner, standby, one, two):
        self.owner, self.standby = owner, standby
        self.one, self.two = one, two

    def reserve(self, server, action, *storage):
        """With a run folder of its own, so that the pair's pools are not involved."""
        partner = self.standby if server is self.owner else self.owner
        follow = " ".join(f"--follow {shlex.quote(f'test/disks={item}')}" for item in storage)
        return server.run(
            f"mkdir -p /run/layers; echo action=off | hapair-reserve {action} --pair layers --node {server.node} "
            f"--partner {partner.node} --key-file /etc/hapair/pair.key --boot-id-file /proc/sys/kernel/random/boot_id "
            f"--run-dir /run/layers {follow} --title test/disks", LONG_S)

    def works(self, server, action, *storage):
        status, said = self.reserve(server, action, *storage)
        expect(status == 0, f"{server.node}: {action} of {', '.join(storage)} {said}".strip())

    def reserved(self):
        return [disk for disk in (self.one, self.two)
                if "Write Exclusive" in self.standby.must(f"sg_persist --read-reservation {disk}")]

    def is_fenced(self, *storage):
        self.works(self.standby, "fence", *storage)
        expect(self.reserve(self.owner, "monitor", *storage)[0] == 7, "the owner has lost every disk")
        self.works(self.standby, "start", *storage)
        self.works(self.standby, "stop", *storage)
        expect(not self.reserved(), "the stop frees them")

    def needs_both_disks(self, *storage):
        self.standby.must(f"echo 1 >/sys/block/$(basename $(realpath {self.two}))/device/delete", LONG_S)
        status, said = self.reserve(self.standby, "fence", *storage)
        expect(status == 1 and "missing" in said, f"a standby with one of the disks does not fence: {said.strip()}")
        self.standby.must("iscsiadm -m session --rescan; udevadm settle", LONG_S)

    def wipe(self):
        self.owner.must(f"wipefs -a {self.one} {self.two}; udevadm settle", LONG_S)

    def lvm(self):
        self.owner.must(f"vgcreate --setautoactivation n group {self.one}", LONG_S)
        self.works(self.owner, "start", "lvm:group")
        self.owner.must(f"vgextend group {self.two}; touch -d yesterday /run/layers/reservations/*", LONG_S)
        self.works(self.owner, "monitor --register-paths", "lvm:group")
        expect(self.reserved() == [self.one, self.two], "the monitor reserves a disk that was added")
        self.needs_both_disks("lvm:group")
        self.is_fenced("lvm:group")
        self.owner.must("vgremove group", LONG_S)

    def mirror(self):
        storage = ("md:/dev/md7 /run/layers/mdadm.conf", "device:/dev/md7")
        self.owner.must(f"mdadm --create /dev/md7 --run --level 1 -n 2 --assume-clean {self.one} {self.two}", LONG_S)
        line = self.owner.must("mdadm --detail --brief /dev/md7").strip()
        self.standby.must(f"echo '{line}' >/run/layers/mdadm.conf")
        self.works(self.owner, "start", *storage)
        expect(self.reserved() == [self.one, self.two], "both disks of the mirror are reserved")
        self.owner.must("udevadm settle; mdadm --stop /dev/md7", LONG_S)
        self.needs_both_disks(*storage)
        self.standby.run("mdadm --stop --scan", LONG_S)  # udev has assembled half of it
        self.is_fenced(*storage)

    def zfs_mirror(self):
        self.owner.must(f"zpool create -f -o cachefile=none twins mirror {self.one} {self.two}", LONG_S)
        self.works(self.owner, "start", "zfs:twins")
        self.owner.must("zpool export twins", LONG_S)
        self.needs_both_disks("zfs:twins")
        self.is_fenced("zfs:twins")

    def partitions(self):
        """Of the mirror, which has one large partition on each disk."""
        self.owner.must(f"delpart {self.one} 9 && addpart {self.one} 2 34 1000", LONG_S)
        status, said = self.reserve(self.owner, "start", f"device:{self.one}-part1")
        expect(status == 1 and not self.reserved(), f"a disk with another partition is not reserved: {said.strip()}")
        self.owner.must(f"delpart {self.one} 2", LONG_S)

    def multipath(self):
        self.owner.must(f"dmsetup create paths --uuid mpath-test --table \"0 $(blockdev --getsz {self.two}) multipath "
                        f"0 0 1 1 service-time 0 1 0 {self.two}\"", LONG_S)
        self.owner.must("dmsetup create above --table '0 2048 linear /dev/mapper/paths 0'", LONG_S)
        self.works(self.owner, "start", "device:/dev/mapper/above")
        expect("mpath-test" in self.owner.must("cat /run/layers/reservations/*") and self.reserved() == [self.two],
               "the multipath map below a volume is reserved")
        self.works(self.owner, "stop", "device:/dev/mapper/above")
        self.owner.must("dmsetup remove --retry above paths", LONG_S)


def check_layers(owner, standby, one, two):
    layers = Layers(owner, standby, one, two)
    for check in (layers.multipath, layers.lvm, layers.mirror):
        check()
        layers.wipe()
    layers.zfs_mirror()
    layers.partitions()
