"""Is health true about storage? Either the pools move despite a spoiler, or health names it with a step that repairs
it. The nodes change roles after each round, under a stock client's writes."""

import re
import time

from driver import LONG_S, expect, show, wait
from vm.labs.stack_lab import StackLab
from vm.labs.stack_pair import SLOWEST_HEARTBEATS, Pool, StackPair
from vm.stacks.spoiler_cases import DISK, ROUNDS, hide_disk, show_disk
from vm.stacks.stack_story import run_in_lab


class LayeredPool(Pool):
    def creation(self):
        more = {"lvm": "lvcreate --yes -L 8M --thinpool thin files",
                "zfs": f"zpool add tank {DISK}vdev log {DISK}log && zfs create -o encryption=on -o keyformat=raw "
                       "-o keylocation=file:///etc/tank.key tank/secret"}
        return f"{super().creation()} && {more[self.storage]}"


TANK = LayeredPool("tank", "alpha", "nfs", "zfs", "10.9.1.104")
LUNS = Pool("luns", "alpha", "iscsi", "disk", "10.9.1.103", settings=f"lun={DISK}guest,lun={DISK}last")
POOLS = [LayeredPool("files", "alpha", "nfs", "lvm", "10.9.1.101"),
         Pool("office", "alpha", "smb", "disk", "10.9.1.102"), LUNS, TANK]


class SpoiledLab(StackLab):
    def make_disks(self, preset, disks, zfs):
        super().make_disks(preset, [*disks, "vdev", "log", "guest", "last", "spare"], zfs)
        self.partition("guest", 2)


def script(machine, text):
    return machine.must(f"(set -e; {text})", LONG_S)


class Spoilers:
    def __init__(self, lab):
        self.lab = lab
        self.owner, self.standby = lab.servers
        self.pair = StackPair(lab, POOLS, ("4.2",))

    def can_take_over(self):
        return all(each["possible"] and not each["blocked_pools"] for each in self.owner.ask("health")["directions"])

    def wait_reported(self, texts):
        """`texts` has the time of each spoiler. The node that does not have the fault must name it too."""
        steps = {}

        def all_named():
            for finding in self.owner.ask("health")["findings"]:
                for text in [text for text in texts if text in finding["text"] and text not in steps]:
                    steps[text] = finding["next_step"]
                    expect(finding["level"] == "critical" and finding["next_step"],
                           f"after {time.monotonic() - texts[text]:.0f} s: {finding['text']}; {finding['next_step']}")
            return len(steps) == len(texts)
        wait(f"health names {list(texts)}", all_named, 150)
        expect(not self.can_take_over(), self.owner.ask("health")["summary"])
        return steps

    def move(self):
        for pool in POOLS:
            self.owner.must(f"hapair pool move {pool.name} {self.standby.node} --wait", LONG_S)
        self.owner, self.standby = self.standby, self.owner
        self.pair.wait_writes()

    def run_round(self, spoilers):
        places = {each: self.owner if each.on_owner else self.standby for each in spoilers}
        harmless = [each for each in spoilers if not each.reported]
        texts = {}
        for spoiler in [each for each in spoilers if each.reported]:
            script(places[spoiler], spoiler.spoil)
            texts[spoiler.reported] = time.monotonic()
        steps = self.wait_reported(texts)
        for spoiler in [each for each in spoilers if each.reported]:
            command = re.fullmatch(r"run on \w+: ((?!apt ).*)", steps[spoiler.reported])
            script(places[spoiler], command[1] if command else spoiler.undo)
        for spoiler in harmless:
            script(places[spoiler], spoiler.spoil)
        wait("health allows a takeover again", self.can_take_over, 150)
        self.move()
        for spoiler in harmless:
            script(places[spoiler], spoiler.undo)
            show(f"the pools have moved to {self.owner.node} despite {spoiler.name}")

    def add_client_volumes(self):
        disk = self.pair.client_disks(LUNS)[1]
        script(self.lab.client, f"udevadm settle; vgcreate guest {disk}-part1; lvcreate -y -L 8M -n root guest; "
               f"mdadm --create --run /dev/md9 --level 1 --raid-devices 2 {disk}-part2 missing; mdadm --stop /dev/md9")
        active = script(self.standby, f"blockdev --flushbufs --rereadpt {DISK}guest; udevadm settle; sleep 5; "
                        f"blkid -p {DISK}guest-part1 | grep -q LVM2; lsblk -no TYPE {DISK}guest").split()
        expect(active == ["disk", "part", "part"], f"udev activates none of the client's volumes: {active}")

    def start_without_log(self):
        script(self.owner, f"hapair pool stop tank --wait; {hide_disk('log')}; hapair pool start tank --wait; "
               f"{show_disk('log')}; zpool reopen tank; zpool clear tank; zpool sync tank")
        wait("the log is in use again", lambda: "ONLINE" in self.owner.must("zpool list -Ho health tank", LONG_S), 60)
        self.pair.wait_writes()
        show("an exported ZFS pool starts without its log device")

    def lose_power_without_log(self):
        """The log has acknowledged writes now, so the pool must wait for it."""
        script(self.standby, hide_disk("log"))
        self.wait_reported({"a whole vdev or log device": time.monotonic()})
        self.owner.power_off()
        self.standby.must("echo off >/tmp/partner-power")
        self.pair.wait_writes(stopped=[TANK])
        wait("the import fails", lambda: any("'-m'" in event["text"] for event in self.standby.events()))
        script(self.standby, show_disk("log"))
        self.pair.wait_writes()

    def run(self, rounds):
        self.lab.on_servers(lambda server: script(server, "printf %032d 7 >/etc/tank.key; "
                                                  "modprobe -a loop xfs dm_round_robin; mkdir /srv/files /srv/office"))
        self.pair.set_up(edits=SLOWEST_HEARTBEATS)
        self.pair.connect()
        self.add_client_volumes()
        for number in rounds:
            self.run_round(ROUNDS[number])
        self.start_without_log()
        self.lose_power_without_log()
        self.pair.verify()


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    run_in_lab(lab, given.preset, POOLS, lambda spoiled: Spoilers(spoiled).run(given.round or range(len(ROUNDS))),
               SpoiledLab)
    return 0
