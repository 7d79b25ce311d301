"""The commands of docs/jobs.md for sanoid and restic, through five moves and a power-off. The client is also the third
machine."""

import re
import time
from contextlib import contextmanager
from dataclasses import replace

from driver import LONG_S, expect, show, wait
from harness.guide import blocks_of
from vm.labs.site_lab import SiteLab, SitePair
from vm.labs.stack_pair import Pool

ON_ZFS = Pool("pool-a", "alpha", "smb", "zfs", "10.9.1.101")
ON_LVM = Pool("pool-b", "alpha", "nfs", "lvm", "10.9.1.102")
COPY = "tank/copies/pool-a"
SERVICES = "hapair-syncoid@pool-a.service hapair-restic@pool-b.service"
# While /run/hold exists, a connection stalls after 1 MiB, so a move finds both jobs in the middle of a run.
LOGIN = """#!/bin/bash
hold() {
  stdbuf -o0 head -c 1M
  dd bs=1 count=1 status=none | tee /run/hold/$1
  while [ -s /run/hold/$1 ]; do sleep 1; done
  cat
}
[ ! -e /run/hold ] || case $SSH_ORIGINAL_COMMAND in
  *'zfs receive'*) exec < <(hold syncoid 2>/dev/null) ;;
  *sftp-server*) exec < <(hold restic 2>/dev/null) ;;
esac
exec bash -c "$SSH_ORIGINAL_COMMAND"
"""
THIRD_MACHINE = """useradd --create-home --shell /bin/bash --password '*' copies && mkdir ~copies/.ssh &&
    modprobe zfs && truncate -s 400M /var/tmp/tank && zpool create tank /var/tmp/tank"""
TRUST = """echo "command=\\"/usr/local/bin/login\\" $(cat /root/.ssh/id_ed25519.pub)" >~copies/.ssh/authorized_keys"""
SUMS = "cd {} && sha256sum round-*"


class BackupLab(SiteLab):
    more_packages = ("sanoid", "restic", "smbclient")

    def add_files(self, root):
        root.install_modules("dm_snapshot")


def from_manual(text):
    """The lines of the block that contains `text`, with the lab's address."""
    block = next(block for block in blocks_of("jobs") if text in block)
    return block.replace("192.0.2.9", "10.9.1.3").strip().splitlines()


class BackupJobs:
    def __init__(self, lab, pair):
        self.lab, self.pair, self.third = lab, pair, lab.client
        self.owner, self.rounds = lab.alpha, 0

    @property
    def standby(self):
        return self.lab.partner_of(self.owner)

    def expect_refusal(self, command, reason):
        status, said = self.owner.run(command, 2 * LONG_S)
        expect(status != 0 and reason in said, f"the command is refused:\n{said}")
        expect("hapair-s" not in self.owner.must("cat /etc/hapair/hapair.json"), "the refused job is not added")

    def add_jobs(self):
        self.third.put("/usr/local/bin/login", LOGIN.encode(), "755")
        for command in (THIRD_MACHINE, TRUST, *from_manual("zfs allow")):
            self.third.must(command, LONG_S)
        sanoid, = from_manual("job sanoid")
        self.standby.must("mv /root/.ssh/id_ed25519 /root/key")
        self.expect_refusal(sanoid, "beta: syncoid cannot use")
        self.standby.must("mv /root/key /root/.ssh/id_ed25519")
        for command in (sanoid, *from_manual("job restic")):
            show(f"# {command}\n{self.owner.must(command, 3 * LONG_S)}")
        self.lab.on_servers(lambda server: server.must("sync", LONG_S))
        self.wait_for_jobs(set())

    def backups(self):
        return set(self.third.must("ls ~copies/restic/snapshots").split())

    def snapshots(self, machine, dataset):
        return set(machine.run(f"zfs list -H -t snapshot -o guid {dataset}/data 2>/dev/null", LONG_S)[1].split())

    def wait_for_jobs(self, old_backups):
        def have_ended():
            states = self.owner.must(f"systemctl show --value -p ActiveState {SERVICES}", LONG_S).split()
            if "failed" in states:
                expect(False, "no job fails:\n" + self.owner.must("journalctl -n 60 -u 'hapair-[sr]*@*'", LONG_S))
            taken = self.snapshots(self.owner, "pool-a")
            return (states == ["inactive"] * 2 and self.backups() - old_backups and taken and
                    taken <= self.snapshots(self.third, COPY))
        wait("the third machine has each snapshot, and a new backup", have_ended, 3 * LONG_S, pause_s=15)
        expect("restic" not in self.owner.must("dmsetup ls"), "no LVM snapshot is left")
        expect("hapair-" not in self.standby.must("systemctl list-units --state active 'hapair-*@*.timer'"),
               "no timer runs on the standby")

    def write_round(self):
        """Returns the name of the snapshot, which looks like one of sanoid's."""
        self.rounds += 1
        for pool in (ON_ZFS, ON_LVM):
            self.owner.must(f"head -c 8M /dev/urandom >{pool.directory}/round-{self.rounds}", LONG_S)
        name = f"autosnap_2020-01-{self.rounds:02}_00:00:00_daily"
        self.owner.must(f"zfs snapshot -r pool-a@{name}", LONG_S)
        return name

    @contextmanager
    def held_runs(self):
        def both_are_held():
            # A start does nothing during a run that the hourly timer has begun, so it is repeated.
            self.owner.must(f"systemctl start --no-block {SERVICES}", LONG_S)
            return self.third.run("test -s /run/hold/syncoid -a -s /run/hold/restic")[0] == 0
        self.third.must("install -d -o copies /run/hold")
        self.write_round()
        wait("both jobs have sent a part of their data", both_are_held, 3 * LONG_S, pause_s=10)
        yield
        self.third.must("rm -r /run/hold")

    def move(self, label):
        seconds = []
        for pool in (ON_ZFS, ON_LVM):
            began = time.monotonic()
            self.owner.must(f"hapair pool move {pool.name} {self.standby.node} --wait", LONG_S)
            seconds.append(time.monotonic() - began)
        self.owner = self.standby
        show(f"A move {label} takes {seconds[0]:.1f} s on ZFS, and {seconds[1]:.1f} s on LVM")
        self.pair.wait_writes()

    def move_during_run(self):
        backups = self.backups()
        with self.held_runs():
            self.move("during a run")
        self.wait_for_jobs(backups)

    def switch_off_during_run(self):
        backups, victim = self.backups(), self.owner
        with self.held_runs():
            victim.fault("power-off")
        self.owner = self.standby
        self.pair.wait_all_on(self.owner)
        self.lab.switch_on(victim)
        self.wait_for_jobs(backups)

    def copy_after_expiry(self):
        newest, backups = self.write_round(), self.backups()
        self.owner.must(f"zfs list -H -t snapshot -o name pool-a | grep -v {newest} | xargs -n 1 zfs destroy -r",
                        LONG_S)
        self.owner.must(f"systemctl start --no-block {SERVICES}", LONG_S)
        self.wait_for_jobs(backups)

    def check_previous_versions(self):
        share = f"{ON_ZFS.directory}/pool-a"
        self.owner.must(f"echo old >{share}/note && zfs snapshot -r pool-a@autosnap_2021-02-03_04:05:06_daily && "
                        f"echo new >{share}/note", LONG_S)
        client = f"smbclient //{ON_ZFS.address}/pool-a -U alice%secret -c"
        versions = re.findall(r"@GMT-\S+", self.third.must(f"{client} 'allinfo note'", LONG_S))
        expect("@GMT-2021.02.03-04.05.06" in versions, f"SMB lists the snapshot as a previous version: {versions}")
        self.third.must(f"{client} 'get @GMT-2021.02.03-04.05.06/note /tmp/old; get note /tmp/new'", LONG_S)
        expect(self.third.must("cat /tmp/old /tmp/new").split() == ["old", "new"], "each version has its own content")

    def check_restores(self):
        self.third.must("zfs allow copies send,hold tank/copies", LONG_S)
        for command in (*from_manual("pool-a/restored"), *from_manual("restore latest")):
            self.owner.must(command, 2 * LONG_S)
        for pool, folder in ((ON_ZFS, "/pool-a/restored"), (ON_LVM, f"/var/tmp/restored{ON_LVM.directory}")):
            restored = self.owner.must(SUMS.format(folder) + "; cd /", LONG_S)
            expect(restored == self.owner.must(SUMS.format(pool.directory) + "; cd /", LONG_S) and
                   restored.count("round-") == self.rounds, f"the restore of {pool.name} gives each file back")

    def remove_during_run(self):
        with self.held_runs():
            self.owner.hapair("job remove pool-b hapair-restic@pool-b.timer")
        expect("restic" not in self.owner.must("lvs pool-b", LONG_S), "a removed job leaves no LVM snapshot")

    def run(self):
        for _ in range(2):
            self.move("without jobs")
        self.add_jobs()
        for pool in (ON_ZFS, ON_LVM):
            self.owner.hapair(f"pool status {pool.name}")
        for _ in range(3):
            self.move_during_run()
        self.switch_off_during_run()
        self.copy_after_expiry()
        self.check_restores()
        self.check_previous_versions()
        wait("the standby is ready", lambda: self.standby.run("hapair health", LONG_S)[0] < 2)
        for _ in range(2):
            self.move("between runs")
        self.remove_during_run()
        self.pair.verify()


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    with BackupLab(lab.folder, [ON_ZFS, ON_LVM]) as site:
        disks, pair = site.set_up(given.preset), SitePair(site)
        pair.init([replace(pool, disk=disks[pool.name]) for pool in (ON_ZFS, ON_LVM)],
                  f"{site.fence_options()} --without power-on",
                  """-e 's/"pools":/"giveback": {"automatic": false}, &/'""")
        BackupJobs(site, pair).run()
    return 0
