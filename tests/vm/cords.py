"""A pulled power cord without any power switch: hapair's leases beside Pacemaker with SBD, on the same shared disk and
watchdogs. hapair has the times that `hapair init` writes, and the others have their defaults."""

import re
from dataclasses import replace

from drbd_outage import POOL, DrbdOutages, WitnessedLab, WitnessedServer
from early_boot import show
from stack_figures import end_hapair, form_cluster, load_cib
from stack_lab import LONG_S, Server
from stack_outage import longest_pauses, spread, write_times
from stack_story import run_in_lab

DISK = "/dev/disk/by-id/virtio-mailbox"
# The first line in the survivor's journal that shows the start of the pool.
STARTS = {"hapair": "acquiring -> starting", "Pacemaker": r"Initiating (promote operation|start operation (?!fence))"}


class SharingServer(WitnessedServer):
    disk_file = Server.disk_file

    def new_disks(self):
        """The lab makes them."""


class ReplicatingLab(WitnessedLab):
    more_packages = ("sbd",)


class SharingLab(ReplicatingLab):
    server_class = SharingServer


class Cords(DrbdOutages):
    def is_ready(self):
        if self.system == "hapair":
            return "lease valid" in self.owner.run("hapair status -v", LONG_S)[1] and self.is_redundant()
        return self.is_redundant()

    def is_redundant(self):
        replicated = self.pool.storage == "drbd"
        return super().is_ready() if replicated else super(DrbdOutages, self).is_ready()

    def start_rival(self):
        """ccmd must close the watchdog before sbd can open it."""
        cib = self.rival_cib("external/sbd")
        end_hapair(self.lab, self.pool.name)
        self.owner.must(f"sbd -d {DISK} create", LONG_S)
        self.lab.on_servers(lambda server: server.must(
            f"echo SBD_DEVICE={DISK} >>/etc/default/sbd && echo i6300esb >/etc/modules-load.d/watchdog.conf && "
            "systemctl enable sbd", LONG_S))
        form_cluster(self.lab)
        load_cib(self.lab, cib)
        show(self.owner.must(f"sbd -d {DISK} dump", LONG_S))

    def pull(self):
        """Returns the seconds until the survivor begins to start the pool, and the client's pause."""
        since = write_times(self.pair)
        self.owner, self.standby = self.standby, self.owner
        self.standby.power_off()
        pulled = float(self.owner.must("read up _ </proc/uptime; echo $up"))
        self.pair.wait_writes()
        lines = self.owner.must("journalctl --boot --output short-monotonic --lines 600 --no-pager", LONG_S)
        times = [float(match[1]) for match in re.finditer(rf"(?m)^\[ *([0-9.]+)\].*{STARTS[self.system]}", lines)]
        figures = min(when for when in times if when > pulled) - pulled, max(longest_pauses(self.pair, since).values())
        show(f"{self.system}, {self.standby.node}: start after {figures[0]:.2f} s, client paused {figures[1]:.2f} s")
        self.lab.boot(self.standby)
        self.settle()
        return figures

    def rows(self):
        self.settle()
        results = {}
        for _ in range(2 * self.trials):
            victim = self.owner.node
            results.setdefault(victim, []).append(self.pull())
        return [f"| {self.system} | {node} | {' | '.join(map(spread, zip(*figures)))} |"
                for node, figures in sorted(results.items())]

    def run(self):
        self.pair.set_up(f"--mailbox {DISK}", """-e 's/"pools":/"giveback": {"automatic": false}, &/'""")
        self.pair.connect()
        self.lab.client.must("echo 3600 | tee /sys/class/iscsi_session/*/recovery_tmo")  # for the change of system
        rows = self.rows()
        self.hand_to_pacemaker()
        rows += self.rows()
        print(f"\nSeconds after the owner has lost power, min / median / max, n = {self.trials}\n")
        print("| System | Node | The start begins | The client writes again |", *rows, sep="\n")
        self.pair.verify()


def measure(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    pool = replace(POOL, storage=given.storage)
    run_in_lab(lab, given.preset, [pool], lambda stack_lab: Cords(stack_lab, pool, given.trials).run(),
               ReplicatingLab if given.storage == "drbd" else SharingLab)
    return 0
