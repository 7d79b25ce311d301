"""What a pair under leases must survive or tolerate, with the times that `hapair init` writes."""

import time

from driver import LONG_S, expect, show, wait

# The instants of a move: the node that logs one, and a pattern for its event.
INSTANTS = (("owner", "-> stopping"), ("owner", "stopping -> "), ("target", "authorized to start"),
            ("target", "resource-started"))
BRIEF_S, OUTAGE_S = 3, 30


def throttle(server, disk, bps):
    """With 1, the disk stops answering without an error. 0 ends the limit."""
    limits = dict.fromkeys(("bps_rd", "bps_wr", "iops", "iops_rd", "iops_wr"), 0)
    server.qmp("block_set_io_throttle", device=disk, bps=bps, **limits)


class LeaseFaults:
    def __init__(self, failures, victim):
        self.failures = failures
        self.lab, self.pair = failures.lab, failures.pair
        self.victim, self.partner = victim, failures.partner_of(victim)
        self.power = self.lab.power[victim]

    def target_dies(self):
        pool = self.failures.pool_of(self.partner)
        for role, pattern in INSTANTS:
            watcher = self.partner if role == "owner" else self.victim
            watcher.must("rm -f /run/instant; systemd-run --collect sh -c \"hapair events --follow --last 1 --json | "
                         f"grep -m 1 -e '{pattern}' >/run/instant\"; sleep 3", LONG_S)
            watcher.must(f"systemd-run --collect hapair pool move {pool.name} {self.victim.node}; "
                         "until [ -s /run/instant ]; do sleep 0.02; done", LONG_S)
            self.power.pull_cord()
            self.pair.wait_served(self.partner, self.pair.pools)
            self.pair.wait_writes()
            show(f"{self.partner.node} serves again after its target died at the {role}'s event '{pattern}'")
            self.partner.must(f"hapair pool clear {pool.name}", LONG_S)
            self.power.plug_in()
            self.victim.wait_multi_user()
            self.failures.wait_redundant()

    def slow_down_unmount(self, pool):
        """The dirty pages take about 30 s to write."""
        throttle(self.victim, pool.name, 1 << 20)
        self.victim.must(f"dd if=/dev/zero of={pool.directory}/ballast bs=1M count=30", LONG_S)

    def slow_stop(self):
        pool, boots = self.failures.pool_of(self.victim), self.power.boots
        self.slow_down_unmount(pool)
        self.victim.must(f"hapair pool move {pool.name} {self.partner.node} --wait", LONG_S)
        throttle(self.victim, pool.name, 0)
        expect(self.power.boots == boots, "a slow planned stop causes no reset")
        self.victim.must(f"hapair pool clear {pool.name}", LONG_S)
        self.failures.wait_redundant()

        self.slow_down_unmount(pool)
        self.power.stop_bmc()
        throttle(self.victim, "mailbox", 1)
        self.victim.set_ports(False, "rail0", "rail1")
        self.pair.wait_served(self.partner, self.pair.pools)
        expect(self.power.boots == boots + 1, "a node that is slow to stop without a lease is reset first")
        self.pair.wait_writes()
        self.power.start_bmc()
        self.victim.wait_multi_user()

    def tolerance(self):
        def lasts(seconds, switch):
            switch(True)
            time.sleep(seconds)
            switch(False)
            time.sleep(OUTAGE_S // 2)

        def stall(*disks):
            return lambda on: [throttle(server, disk, int(on)) for server in self.lab.servers for disk in disks]

        def isolate(on):
            throttle(self.victim, "mailbox", int(on))
            self.victim.set_plugged(not on)
        for what, seconds, switch in (("a pause", BRIEF_S, lambda on: self.victim.fault("hang" if on else "resume")),
                                      ("an outage of every link", BRIEF_S, isolate),
                                      ("an outage of the mailbox disk", OUTAGE_S, stall("mailbox")),
                                      ("an outage of the array", OUTAGE_S, stall(*self.failures.disks))):
            boots = [power.boots for power in self.lab.power.values()]
            self.failures.is_harmless(f"{what} of {seconds} s", lambda: lasts(seconds, switch))
            expect(boots == [power.boots for power in self.lab.power.values()], "no watchdog has fired")
            wait("both nodes have leases again", lambda: all(
                "lease valid" in server.must("hapair status -v", LONG_S) for server in self.lab.servers))
