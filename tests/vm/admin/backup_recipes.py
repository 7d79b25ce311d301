"""What the manual's two backup recipes differ in. The lab's client is also the third machine."""

import re

from driver import LONG_S, expect, show
from harness.guide import blocks_of
from vm.labs.stack_pair import Pool


def from_manual(text):
    """The lines of the block that contains `text`, with the lab's address."""
    block = next(block for block in blocks_of("jobs") if text in block)
    return block.replace("192.0.2.9", "10.9.1.3").strip().splitlines()


def run_commands(machine, commands):
    for command in commands:
        show(f"# {command}\n{machine.must(command, 3 * LONG_S)}")


class Sanoid:
    pool = Pool("pool-a", "alpha", "smb", "zfs", "10.9.1.101")
    unit = "hapair-syncoid@pool-a"
    transfer = "zfs receive"

    def __init__(self, third):
        self.third = third

    def add(self, owner, standby):
        self.third.must("modprobe zfs && truncate -s 400M /var/tmp/tank && zpool create tank /var/tmp/tank", LONG_S)
        run_commands(self.third, from_manual("zfs allow"))
        command, = from_manual("job sanoid")
        standby.must("mv /root/.ssh/id_ed25519 /root/key")
        status, said = owner.run(command, 2 * LONG_S)
        expect(status != 0 and "beta: syncoid cannot use" in said, f"the command is refused:\n{said}")
        expect("hapair-s" not in owner.must("cat /etc/hapair/hapair.json"), "the refused job is not added")
        standby.must("mv /root/key /root/.ssh/id_ed25519")
        run_commands(owner, [command])

    def snapshots(self, machine, dataset):
        return set(machine.run(f"zfs list -H -t snapshot -o guid {dataset}/data 2>/dev/null", LONG_S)[1].split())

    def note_change(self, owner, number):
        """The snapshot looks like one of sanoid's."""
        self.newest = f"autosnap_2020-01-{number:02}_00:00:00_daily"
        owner.must(f"zfs snapshot -r pool-a@{self.newest}", LONG_S)

    def is_saved(self, owner):
        taken = self.snapshots(owner, "pool-a")
        return taken and taken <= self.snapshots(self.third, "tank/copies/pool-a")

    def check_leftovers(self, owner):
        expect(not owner.run("grep ' pool-a.*@' /proc/mounts")[1], "no ZFS snapshot is left mounted")

    def expire(self, owner):
        """Leaves no snapshot that the third machine has too."""
        owner.must(f"zfs list -H -t snapshot -o name pool-a | grep -v {self.newest} | xargs -n 1 zfs destroy -r",
                   LONG_S)

    def restore(self, owner):
        self.third.must("zfs allow copies send,hold tank/copies", LONG_S)
        run_commands(owner, from_manual("pool-a/restored"))
        self.check_previous_versions(owner)
        return "/pool-a/restored"

    def check_previous_versions(self, owner):
        share = f"{self.pool.directory}/pool-a"
        owner.must(f"echo old >{share}/note && zfs snapshot -r pool-a@autosnap_2021-02-03_04:05:06_daily && "
                   f"echo new >{share}/note", LONG_S)
        client = f"smbclient //{self.pool.address}/pool-a -U alice%secret -c"
        versions = re.findall(r"@GMT-\S+", self.third.must(f"{client} 'allinfo note'", LONG_S))
        expect("@GMT-2021.02.03-04.05.06" in versions, f"SMB lists the snapshot as a previous version: {versions}")
        self.third.must(f"{client} 'get @GMT-2021.02.03-04.05.06/note /tmp/old; get note /tmp/new'", LONG_S)
        expect(self.third.must("cat /tmp/old /tmp/new").split() == ["old", "new"], "each version has its own content")


class Restic:
    pool = Pool("pool-b", "alpha", "nfs", "lvm", "10.9.1.102")
    unit = "hapair-restic@pool-b"
    transfer = "sftp-server"

    def __init__(self, third):
        self.third, self.earlier = third, set()

    def add(self, owner, _standby):
        run_commands(owner, from_manual("job restic"))

    def backups(self):
        return set(self.third.must("ls ~copies/restic/snapshots").split())

    def note_change(self, _owner, _number):
        self.earlier = self.backups()

    def is_saved(self, _owner):
        return self.backups() - self.earlier

    def check_leftovers(self, owner):
        expect("restic" not in owner.must("dmsetup ls; lvs pool-b", LONG_S), "no LVM snapshot is left")

    def expire(self, _owner):
        self.third.must("rm ~copies/restic/snapshots/*")

    def restore(self, owner):
        run_commands(owner, from_manual("restore latest"))
        return f"/var/tmp/restored{self.pool.directory}"


RECIPES = {"sanoid": Sanoid, "restic": Restic}
