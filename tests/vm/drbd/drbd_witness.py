"""Pools on DRBD with a witness disk and watchdogs. No case needs an operator."""

from driver import LONG_S, MachineError, expect, show, wait
from vm.comparisons.stack_outage import longest_pauses, spread, write_times
from vm.drbd.drbd_cases import DISK_BYTES, DrbdCases, DrbdLab
from vm.failures.lease_faults import throttle

FORGET_SETUP = ("systemctl disable ccmd hapaird hapair-drbd; rm -r /etc/hapair/* /var/lib/hapair/* "
                "/etc/drbd.d/*.res /etc/systemd/system/hapair-drbd.service; sync")


def in_parallel(command):
    return ("systemd-run --unit load -p RuntimeMaxSec=40 "
            f"sh -c 'for _ in 1 2 3 4 5 6 7 8; do while {command}; do :; done & done; wait'")


class WitnessLab(DrbdLab):
    def set_up(self, preset):
        for server in self.servers:
            server.has_watchdog = True
        self.start(preset, [*DISK_BYTES, "mailbox"], False)


class WitnessCases(DrbdCases):
    lab_class = WitnessLab
    faults = ("mains", "witness-lost", "split", "cut-off", "taken-down", "hang", "busy", "join")
    procedures = ()
    init_options = "--mailbox /dev/disk/by-id/virtio-mailbox"

    def __init__(self, lab):
        super().__init__(lab)
        self.pauses = {}

    def set_up(self):
        super().set_up()
        expect("standby-copy-lost" not in [each["kind"] for each in self.told["uncovered"]],
               "init covers a loss of mains power")

    def wait_witnessed(self, wanted):
        for server in self.lab.servers:
            wait(f"{server.node} reports witnessed: {wanted}",
                 lambda: all(server.replication(pool).get("witnessed") == wanted for pool in self.pools))

    def wait_redundant(self):
        super().wait_redundant()
        self.wait_witnessed(True)

    def measure(self, name, victim, fault):
        since = write_times(self.pair)
        fault()
        self.wait_alone(self.partner_of(victim))
        for writer, pause in longest_pauses(self.pair, since).items():
            role = "owner" if self.pair.writers[writer][0].home == victim.node else "standby"
            self.pauses.setdefault(f"{name} of the {role}", []).append(pause)
            show(f"{name} of the {role}: {writer} paused for {pause:.2f} s")

    def mains(self, victim):
        self.measure("mains loss", victim, lambda: victim.fault("mains-loss"))
        victim.fault("mains-return")
        victim.wait_multi_user()

    def hang(self, victim):
        self.measure("hang", victim, lambda: self.freeze_machine(victim))
        wait(f"{victim.node} is switched off and on", lambda: self.lab.power[victim].commands == ["off", "on"])
        victim.wait_multi_user()

    @staticmethod
    def freeze_machine(victim):
        victim.set_plugged(False)
        victim.fault("freeze")

    def witness_lost(self, victim):
        """The witness stops answering, without an error. A pool still moves."""
        def limit(bps):
            for server in self.lab.servers:
                throttle(server, "mailbox", bps)
        boots = [power.boots for power in self.lab.power.values()]
        limit(1)
        self.wait_witnessed(False)
        self.pair.wait_writes()
        self.move(victim)
        self.pair.wait_home()
        limit(0)
        self.expect_no_fence()
        expect(boots == [power.boots for power in self.lab.power.values()], "no watchdog has fired")

    def split(self, victim):
        """Only the witness is left between the nodes."""
        route = f"blackhole 10.9.1.{self.partner_of(victim).number}"
        victim.must(f"ip route add {route}")
        self.set_replication(False)
        for server in self.lab.servers:
            self.wait_copy(server, self.pool_of(server), "sole")
        self.pair.wait_writes()
        self.set_replication(True)
        victim.must(f"ip route del {route}")
        self.expect_no_fence()

    def cut_off(self, victim):
        """It loses its links, its BMC and the witness, and returns after its partner has written to its pool."""
        power, survivor = self.lab.power[victim], self.partner_of(victim)
        boots, survivor_boots = power.boots, self.lab.power[survivor].boots

        def isolate(on):
            throttle(victim, "mailbox", int(on))
            victim.set_ports(not on, "rail0", "rail1", "bmc")

        def has_let_go():
            try:
                return power.boots > boots or "ro:Primary" not in victim.must("cat /proc/drbd", 10)
            except (MachineError, OSError):  # it is being reset
                return False
        power.stop_bmc()
        self.measure("isolation", victim, lambda: isolate(True))
        expect(power.boots == boots, f"{victim.node} has waited without a reset")
        addresses = victim.must("ip -o address; ip -all netns exec ip -o address", LONG_S)
        expect(self.pool_of(victim).address not in addresses, "it has taken its address down")
        isolate(False)
        wait(f"{victim.node} stops the pool, or is reset because a held write blocks the stop", has_let_go)
        self.wait_alone(survivor)
        power.start_bmc()
        victim.wait_multi_user()
        self.expect_no_fence()
        expect(self.lab.power[survivor].boots == survivor_boots, f"{survivor.node} was not reset")

    def taken_down(self, victim):
        """An administrator removes the standby's device, and an account takes its port."""
        name = self.pool_of(self.partner_of(victim)).name
        port = victim.must(f"drbdadm --dry-run connect {name}").split("ipv4:")[1].split()[0].split(":")[1]
        victim.must("systemd-run --collect --unit squatter --uid nobody python3 -c 'import socket, time; "
                    f"s = socket.create_server((str(), {port})); time.sleep(900)'")
        wait("the account has the port", lambda: victim.must(f"ss -Hltn sport {port}").strip(), 60)
        victim.must(f"drbdadm down {name}", LONG_S)
        wait("DRBD has its port back", lambda: victim.run("systemctl is-active squatter")[0] != 0, 120)
        self.expect_no_fence()

    def busy(self, victim):
        """Readers keep the kernel's storage threads running, and other services want the processor too."""
        def lost_leases():
            return sum(event["kind"] == "lease-lost" for event in victim.events())
        before, boots = lost_leases(), self.lab.power[victim].boots
        path = next(path for pool, path in self.pair.writers.values() if pool.home == victim.node)
        self.lab.client.must(in_parallel(f"dd if={path} of=/dev/null bs=4k iflag=direct status=none"), LONG_S)
        victim.must(in_parallel("true"), LONG_S)
        for machine in (self.lab.client, victim):
            wait("the load ends", lambda: machine.run("systemctl is-active load", LONG_S)[0] != 0)
            result = machine.run("systemctl show --value -p Result load; systemctl reset-failed load", LONG_S)[1]
            expect(result.strip() == "timeout", f"the load on {machine.node} has run until its limit")
        expect((lost_leases(), self.lab.power[victim].boots) == (before, boots), f"{victim.node} has kept its lease")
        self.expect_no_fence()

    def join(self, victim):
        """It loses its power, and returns without hapair's files and with blank disks."""
        survivor = self.partner_of(victim)
        victim.must(FORGET_SETUP, LONG_S)
        victim.fault("mains-loss")
        self.wait_alone(survivor)
        victim.new_disks(DISK_BYTES)
        victim.fault("mains-return")
        victim.wait_multi_user()
        fence = f"--partner-fence '{self.lab.power[survivor].device}'"  # each node has a file of its own
        show(survivor.must(f"hapair join {fence}", LONG_S))
        for pool in self.pools:
            victim.must(f"hapair drbd create {pool.name} --yes", LONG_S)

    def run(self, cases, nodes):
        super().run(cases, nodes)
        for name, values in self.pauses.items():
            show(f"{name}: the client paused for {spread(values)} s (min / median / max, n = {len(values)})")
