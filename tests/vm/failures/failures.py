"""The ways that servers fail, on each node of a pair that `hapair init` has set up, under NFS load."""

import re
import statistics
import time
from dataclasses import replace

from driver import LONG_S, expect, show, wait
from vm.failures import failure_array
from vm.failures.failure_layers import check_layers
from vm.failures.lease_faults import LeaseFaults
from vm.labs.failure_lab import SHORT_LIMITS, FailureLab
from vm.labs.stack_pair import Pool, StackPair

FILES = Pool("files", "alpha", "nfs", "lvm", "10.9.1.101")
HOMES = Pool("homes", "beta", "nfs", "disk", "10.9.1.102")
TANK = Pool("tank", "alpha", "nfs", "zfs", "10.9.1.105")
ROWS = ("mains", "hang", "panic", "reset", "alone", "switch")
# The pools, the other disks, and the cases.
SETUPS = {"reserved": ((FILES, HOMES), (), ("manual-mount", "split", "resume", "resume-stopped", *ROWS)),
          "leased": ((FILES, HOMES), ("mailbox",), (*ROWS, "tolerance", "target-dies", "slow-stop")),
          "array": ((FILES, HOMES), (), ("array-pause", "new-login", "grow")),
          "layers": ((TANK,), ("new", "one", "two"), ("layers", "replace", "resume"))}
CASES = tuple(dict.fromkeys(case for _, _, cases in SETUPS.values() for case in cases))


class Failures:
    edits = SHORT_LIMITS

    def __init__(self, lab, pools, disks):
        self.lab = lab
        self.disks = disks
        self.pools = [replace(pool, disk=disks[pool.name]) for pool in pools]
        self.pair = StackPair(lab, self.pools, ("4.2",))
        self.figures = {}

    def set_up(self):
        alpha, beta = self.lab.servers
        options = f"--fence '{self.lab.power[beta].device}' --partner-fence '{self.lab.power[alpha].device}'"
        if not self.lab.reservable:
            options += f" --mailbox {self.disks['mailbox']}"
        told = self.pair.set_up(options, self.edits)
        show("\n".join(told["protection"]))
        expect("mains-lost" not in [each["kind"] for each in told["uncovered"]], "init covers a loss of mains power")
        expect("10.9.1.2" in alpha.must("cat /etc/hapair/hapair.json"), "the client network carries heartbeats")
        self.pair.connect()
        self.wait_redundant()

    def partner_of(self, server):
        return self.lab.beta if server is self.lab.alpha else self.lab.alpha

    def pool_of(self, server):
        return next(pool for pool in self.pools if pool.home == server.node)

    def wait_redundant(self):
        self.pair.wait_home()
        for server in self.lab.servers:
            wait(f"{server.node} is healthy", lambda: server.run("hapair health")[0] == 0)
        self.pair.wait_writes()

    def since(self, server):
        """Returns a function that lists the server's later events."""
        last = server.events()[-1]["wall_us"]
        return lambda: [event for event in server.events() if event["wall_us"] > last]

    def fail(self, name, victim, fault):
        """Returns the survivor's events."""
        survivor = self.partner_of(victim)
        events = self.since(survivor)
        fault()
        self.pair.wait_served(survivor, self.pools)
        self.pair.wait_writes()
        found = events()
        permit = next(event for event in found if event["kind"] == "permit")
        silent = next(event for event in found if event["kind"] == "verdict")
        seconds = (permit["when_ns"] - silent["when_ns"]) / 1e9
        self.figures.setdefault(name, []).append(seconds)
        show(f"{name} of {victim.node}: {seconds:.2f} s after the verdict, {permit['text']}")
        for event in found[:found.index(permit)]:
            show(f"  {(event['when_ns'] - silent['when_ns']) / 1e9:6.2f} {event['text']}")
        return found

    def mains(self, victim):
        self.fail("mains loss", victim, lambda: victim.fault("mains-loss"))
        victim.fault("mains-return")

    def is_cycled(self, name, victim, fault):
        power = self.lab.power[victim]
        power.commands.clear()
        self.fail(name, victim, fault)
        wait(f"{victim.node} is switched off and on", lambda: power.commands == ["off", "on"])

    def hang(self, victim):
        self.is_cycled("hang", victim, lambda: victim.fault("hang"))

    def panic(self, victim):
        def fault():
            victim.set_plugged(False)
            victim.fault("panic")
            wait(f"{victim.node} has panicked", lambda: "Kernel panic" in victim.console())
            victim.fault("freeze")  # its QEMU would spin, and take half of the test machine
        self.is_cycled("panic", victim, fault)

    def reset(self, victim):
        self.is_cycled("reset", victim, victim.power_off)

    def alone(self, victim):
        """Both lose power, and the other one returns."""
        survivor = self.partner_of(victim)
        survivor.must("sync")
        for server in self.lab.servers:
            server.fault("power-off")
        survivor.fault("power-on")
        self.pair.wait_served(survivor, self.pools)
        self.pair.wait_writes()
        expect(not self.lab.power[victim].on, f"{survivor.node} serves alone, and has left {victim.node} off")
        victim.fault("power-on")

    def tolerance(self, victim):
        LeaseFaults(self, victim).tolerance()

    def target_dies(self, victim):
        LeaseFaults(self, victim).target_dies()

    def slow_stop(self, victim):
        LeaseFaults(self, victim).slow_stop()

    def is_harmless(self, what, disturb, may_move=None):
        events = [self.since(server) for server in self.lab.servers]
        disturb()
        self.wait_redundant()
        harm = [event["text"] for each in events for event in each()
                if event["kind"] in ("fence-started", "permit", "resource-stopped")]
        if may_move:
            harm = [text for text in harm if not re.match(rf"{may_move.name}(/|: .*permit released)", text)]
            harm += [event["text"] for each in events for event in each() if "-> stopping" in event["text"]
                     and not re.search("clients can reach the partner better|giving it back", event["text"])]
        expect(not harm, f"{what} causes no fence and no needless move {harm or ''}".strip())

    def switch(self, first):
        def reboot():
            servers, ports = (first, self.partner_of(first)), ("rail0", "rail1", "bmc")
            for server in servers:
                server.set_ports(False, *ports)
            time.sleep(45)
            for server in servers:
                server.set_ports(True, *ports)
                time.sleep(5)
        # Through a mailbox disk, the second node learns that clients can reach only the first for 5 s.
        self.is_harmless("a reboot of the only switch", reboot,
                         None if self.lab.reservable else self.pool_of(self.partner_of(first)))

    def array_pause(self, _server):
        """One pool has multipath, and the other a single path."""
        self.is_harmless("a pause of the array", lambda: failure_array.pause(self.lab))

    def new_login(self, server):
        """The pool with multipath is moved to this server first."""
        files = self.pools[0]
        server.must(f"hapair pool move {files.name} {server.node} --wait", LONG_S)
        events = self.since(server)
        failure_array.log_in_again(self.pair, server, files.disk)
        expect(not any(event["kind"] == "resource-stopped" for event in events()), "a new login stops nothing")
        server.must(f"hapair pool move {files.name} {files.home} --wait; hapair pool clear {files.name}", LONG_S)

    def grow(self, owner):
        pool, standby = self.pool_of(owner), self.partner_of(owner)
        self.is_harmless("a LUN that grows", lambda: failure_array.grow(self.lab, owner, pool))
        failure_array.forget_write_cache(standby, pool.disk)
        self.fail("mains loss", owner, lambda: owner.fault("mains-loss"))
        failure_array.expect_flushes(standby, pool.disk)
        owner.fault("mains-return")

    def split(self, server):
        """The carriers stay up, and both BMCs answer."""
        servers = (server, self.partner_of(server))
        events = [self.since(each) for each in servers]
        server.fault("split")
        time.sleep(45)
        self.pair.wait_writes()
        server.fault("rejoin")
        for each, later in zip(servers, events):
            kinds = [event["kind"] for event in later()]
            expect("disk-life" in kinds and "fence-started" not in kinds, f"{each.node} sees life and does not fence")

    @staticmethod
    def is_refused(server, disk):
        return server.run(f"dd if={disk} of={disk} bs=4k count=1 skip=1 seek=1 iflag=direct oflag=direct")[0] != 0

    def manual_mount(self, standby):
        pool = self.pool_of(self.partner_of(standby))
        expect(self.is_refused(standby, pool.disk), f"the disk of {pool.name} refuses a write by {standby.node}")
        if pool.storage == "disk":
            expect(standby.run(f"mount {pool.disk} /mnt", LONG_S)[0] != 0, f"{standby.node} cannot mount it")

    def resume(self, victim):
        power = self.lab.power[victim]
        pool = self.pool_of(victim)
        boots = power.boots
        own = self.since(victim)
        if pool.storage == "zfs":
            victim.must(f"systemd-run sh -c 'while date >{pool.directory}/busy; do sync; sleep 1; done'")
        victim.fault("bmc-loss")
        self.fail("pause", victim, lambda: victim.fault("hang"))
        later = self.since(self.partner_of(victim))
        victim.fault("resume")
        victim.fault("bmc-return")
        self.wait_redundant()
        stops = [event["text"] for event in own() if event["kind"] == "resource-stopped"]
        expect(re.match(rf"{pool.name}/ip\b", stops[0]), f"{victim.node} has dropped its address first")
        expect(not any(event["kind"] == "resource-failed" for event in later()), "the new owner was not disturbed")
        expect(power.boots == boots + (pool.storage == "zfs"), f"{victim.node} has rejoined, with a reset only for ZFS")

    def resume_stopped(self, victim):
        """The survivor has stopped the pool, and the victim wakes with its old mount and only the disks."""
        pool, survivor = self.pool_of(victim), self.partner_of(victim)
        digest = f"md5sum </dev/disk/by-id/virtio-{pool.name}"
        victim.fault("bmc-loss")
        victim.must(f"date >{pool.directory}/unwritten")
        self.fail("pause", victim, lambda: victim.fault("hang"))
        survivor.must(f"hapair pool stop {pool.name} --wait", LONG_S)
        before = self.lab.client.must(digest, LONG_S)
        victim.set_plugged(True, 2)
        victim.fault("thaw")
        victim.must(f"dd if={pool.disk} of=/dev/null bs=4k count=1 iflag=direct; sync; true", LONG_S)
        expect(self.is_refused(victim, pool.disk), f"the disk still refuses a write by {victim.node}")
        wait(f"{victim.node} has unmounted it", lambda: victim.run(f"mountpoint -q {pool.directory}")[0] != 0)
        expect(self.lab.client.must(digest, LONG_S) == before, "the disk is unchanged")
        victim.set_plugged(True)
        victim.fault("bmc-return")
        survivor.must(f"hapair pool start {pool.name}", LONG_S)

    def replace(self, owner):
        standby = self.partner_of(owner)
        old, new = self.disks["tank"], self.disks["new"]
        owner.must(f"zpool replace -w tank {old} {new}", LONG_S)

        def is_reserved(disk):
            return "Write Exclusive" in standby.must(f"sg_persist --read-reservation {disk}")
        wait("the reservation has moved to the new disk", lambda: is_reserved(new) and not is_reserved(old))
        show("the reservation has followed zpool replace")
        self.mains(owner)

    def layers(self, server):
        check_layers(server, self.partner_of(server), self.disks["one"], self.disks["two"])

    def run(self, cases, nodes):
        self.set_up()
        for case in cases:
            for server in self.lab.servers:
                if server.node in nodes and any(pool.home == server.node for pool in self.pools):
                    getattr(self, case.replace("-", "_"))(server)
                    self.wait_redundant()
        self.pair.verify()
        for name, values in self.figures.items():
            show(f"{name}: from the verdict to the permit {min(values):.2f} / {statistics.median(values):.2f} / "
                 f"{max(values):.2f} s (n = {len(values)})")


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair", "hapair-reserve")
    for setup in given.setup or SETUPS:
        pools, spares, cases = SETUPS[setup]
        show(f"failures: {setup}")
        with FailureLab(lab.folder, setup != "leased") as failure_lab:
            disks = failure_lab.start(given.preset, [*(pool.name for pool in pools), *spares], TANK in pools)
            if setup == "array":
                disks[FILES.name] = failure_array.add_second_path(failure_lab, FILES.name, disks[FILES.name])
            Failures(failure_lab, pools, disks).run([case for case in cases if case in (given.case or cases)],
                                                    given.node or ("alpha", "beta"))
        lab.down()
    return 0
