"""Pools on DRBD, in two servers with their own disks, under stock NFS and iSCSI clients. Each node owns one pool and is
the standby of the other, so every case tests both roles."""

import time

from driver import LONG_S, expect, show, wait
from vm.labs.failure_lab import SHORT_LIMITS, FailureLab, PoweredServer, ReplicatingServer
from vm.labs.stack_pair import Pool, StackPair

POOLS = (Pool("files", "alpha", "nfs", "drbd", "10.9.1.101"), Pool("luns", "beta", "iscsi", "drbd", "10.9.1.103"))
DISK_BYTES = {"files": 320 << 20, "luns": 48 << 20}
SLOW_RESTART = "/run/systemd/system/hapaird.service.d"
FAULTS = ("hung-disk", "mains", "disk", "hang", "move", "pause", "freeze", "power-off", "reboot", "stale", "split",
          "resync", "only-copy")
# These run once, after the clients have ended.
PROCEDURES = ("split-brain", "new-pool", "adoption")


def is_healthy(server):
    """The cases interrupt links on purpose, and the warning about that lasts 15 minutes."""
    health = server.ask("health")
    codes = {finding["code"] for finding in health.get("findings", [])}
    return health.get("level") == "ok" or (health.get("level") == "warning" and codes == {"link-unsteady"})


class DrbdLab(FailureLab):
    server_class = ReplicatingServer

    def __init__(self, folder):
        super().__init__(folder, reservable=False)
        for server in self.servers:
            server.has_watchdog = False
            server.new_disks(DISK_BYTES)

    def set_up(self, preset):
        self.start(preset, list(DISK_BYTES), False)


class DrbdCases:
    lab_class = DrbdLab
    faults = FAULTS
    procedures = PROCEDURES
    init_options = ""
    edits = SHORT_LIMITS

    def __init__(self, lab, pools=POOLS):
        self.lab = lab
        self.pools = pools
        self.replicated = [pool for pool in pools if pool.storage == "drbd"]
        self.pair = StackPair(lab, list(pools), ("4.2",))

    def set_up(self):
        alpha, beta = self.lab.servers
        self.told = self.pair.set_up(f"--fence '{self.lab.power[beta].device}' --partner-fence "
                                     f"'{self.lab.power[alpha].device}' {self.init_options}", self.edits)
        self.pair.connect()
        # Some cases keep a pool down for longer than open-iscsi waits.
        if any(pool.service == "iscsi" for pool in self.pools):
            self.lab.client.must("echo 3600 | tee /sys/class/iscsi_session/*/recovery_tmo")
        self.wait_redundant()

    def partner_of(self, server):
        return self.lab.beta if server is self.lab.alpha else self.lab.alpha

    def pool_of(self, server):
        return next(pool for pool in self.replicated if pool.home == server.node)

    def all_disks_are(self, server, state):
        return server.must("cat /proc/drbd").count(f"ds:{state}") >= len(self.replicated)

    def wait_redundant(self):
        self.pair.wait_home()
        for server in self.lab.servers:
            wait(f"{server.node} is healthy", lambda: is_healthy(server))
            # Each kernel is asked about its own copy, because the source learns last that the target is current.
            expect(all(self.all_disks_are(each, "UpToDate/") for each in (self.partner_of(server), server)),
                   f"health on {server.node} is ok only after the resynchronization")
            wait(f"DRBD on {server.node} knows that", lambda: self.all_disks_are(server, "UpToDate/UpToDate"))
            expect("Split-Brain" not in server.must("dmesg"), f"{server.node} has seen no split brain")
        self.pair.wait_writes()

    def wait_copy(self, server, pool, state):
        wait(f"the copy of {pool.name} on {server.node} is {state}",
             lambda: server.replication(pool).get("copy") == state)

    def wait_alone(self, server):
        self.pair.wait_served(server, self.pools)
        self.pair.wait_writes()

    def boot(self, server):
        server.fault("power-on")
        server.wait_multi_user()

    def set_replication(self, up):
        """The first rail shares this link. The second is on the client network."""
        for server in filter(PoweredServer.pid, self.lab.servers):
            server.set_ports(up, "rail0")

    def expect_no_fence(self):
        expect(not any(power.commands for power in self.lab.power.values()), "no node was switched")

    def expect_refusal(self, server, pool):
        time.sleep(10)  # a takeover would begin after 4 s
        said = server.run(f"hapair takeover {pool.name} --force", LONG_S)[1]
        expect("is out of date" in said, f"{server.node} refuses its stale copy: {said.strip()}")
        expect(pool.name not in server.serves() and "drbd accept" in server.run("hapair health", LONG_S)[1],
               "it does not serve the pool, and health names the way out")

    def move(self, victim):
        survivor, pool = self.partner_of(victim), self.pool_of(victim)
        victim.must(f"hapair pool move {pool.name} {survivor.node} --wait", LONG_S)
        self.wait_alone(survivor)
        victim.must(f"hapair pool clear {pool.name}", LONG_S)

    def pause(self, victim):
        victim.fault("hang")
        time.sleep(3)
        victim.fault("resume")
        self.wait_redundant()
        self.expect_no_fence()

    def freeze(self, victim):
        """One hapaird is killed before DRBD calls it, and the other while DRBD waits for its answer."""
        survivor = self.partner_of(victim)
        kill = "systemctl kill --kill-whom=main --signal=KILL hapaird"
        survivor.must(f"mkdir -p {SLOW_RESTART} && printf '[Service]\\nRestartSec=60\\n' >{SLOW_RESTART}/slow.conf && "
                      f"systemctl daemon-reload && {kill}", LONG_S)
        self.set_replication(False)
        wait("DRBD holds the writes", lambda: victim.replication(self.pool_of(victim)).get("writes_held"))
        victim.must(kill)
        survivor.must(f"systemctl restart hapaird && rm -r {SLOW_RESTART} && systemctl daemon-reload", LONG_S)
        self.wait_copy(victim, self.pool_of(victim), "sole")
        self.pair.wait_writes()
        self.set_replication(True)
        self.expect_no_fence()

    def power_off(self, victim):
        victim.fault("power-off")
        self.wait_alone(self.partner_of(victim))
        self.boot(victim)

    def mains(self, victim):
        survivor = self.partner_of(victim)
        victim.fault("mains-loss")
        wait("health says that writes are held", lambda: "are held" in survivor.run("hapair health", LONG_S)[1])
        time.sleep(10)  # the held writes raise the node's I/O pressure
        wait("the confirmation is accepted", lambda: survivor.run(f"hapair confirm-down {victim.node}", LONG_S)[0] == 0)
        self.wait_alone(survivor)
        victim.fault("mains-return")
        victim.wait_multi_user()

    def hang(self, victim):
        """It serves no pool, so it is fenced only for its copy."""
        survivor, pool, power = self.partner_of(victim), self.pool_of(victim), self.lab.power[victim]
        victim.must(f"hapair pool move {pool.name} {survivor.node} --wait", LONG_S)
        victim.fault("hang")
        wait(f"{victim.node} is switched off and on", lambda: power.commands == ["off", "on"])
        self.wait_alone(survivor)
        survivor.must(f"hapair pool clear {pool.name}", LONG_S)
        victim.wait_multi_user()

    def reboot(self, victim):
        power = self.lab.power[victim]
        boots = power.boots
        victim.send("systemctl reboot")
        self.wait_alone(self.partner_of(victim))
        wait(f"{victim.node} boots", lambda: power.boots > boots)
        victim.wait_multi_user()
        self.expect_no_fence()

    def stale(self, victim):
        """The owner writes alone and fails. Then the site loses power, and only the stale node returns."""
        survivor, pool = self.partner_of(victim), self.pool_of(victim)
        self.set_replication(False)
        for server in self.lab.servers:
            self.wait_copy(server, self.pool_of(server), "sole")
        self.pair.wait_writes()
        victim.fault("power-off")
        self.expect_refusal(survivor, pool)
        survivor.fault("power-off")
        self.boot(survivor)
        self.pair.wait_served(survivor, [self.pool_of(survivor)])
        self.expect_refusal(survivor, pool)
        self.boot(victim)

    def split(self, victim):
        """The turns decide which node is fenced."""
        survivor = self.partner_of(victim)
        route = f"blackhole 10.9.1.{survivor.number}"
        victim.must(f"ip route add {route}")
        self.set_replication(False)
        wait("a node is switched off and on", lambda: any(p.commands == ["off", "on"] for p in self.lab.power.values()))
        winner = next(server for server, power in self.lab.power.items() if not power.commands)
        self.wait_alone(winner)
        self.set_replication(True)
        winner.run(f"ip route del {route}")
        self.partner_of(winner).wait_multi_user()

    def resync(self, victim):
        """The owner shuts down while its partner is being resynchronized."""
        survivor, pool = self.partner_of(victim), self.pool_of(victim)
        self.lab.on_servers(lambda server: server.must(f"drbdadm disk-options --c-max-rate=250k {pool.name}", LONG_S))
        survivor.must(f"drbdadm invalidate {pool.name}", LONG_S)
        wait("the status shows the progress", lambda: "resync" in victim.run("hapair pool list", LONG_S)[1])
        expect(victim.run(f"hapair pool move {pool.name} {survivor.node}", LONG_S)[0] != 0, "a move is refused")
        for server in self.lab.servers:
            status, said = server.run("hapair health", LONG_S)
            expect(status == 2 and "being resynchronized" in said, f"{server.node} reports the resynchronization")
        boots = self.lab.power[victim].boots
        victim.send("systemctl reboot")
        wait(f"{victim.node} boots", lambda: self.lab.power[victim].boots > boots)
        self.expect_refusal(survivor, pool)
        survivor.must(f"drbdadm disk-options --c-max-rate=500M {pool.name}", LONG_S)
        victim.wait_multi_user()

    def hung_disk(self, victim):
        """The standby's disk stops answering, without an error."""
        survivor = self.partner_of(victim)
        pool = self.pool_of(survivor)
        limits = dict.fromkeys(("bps_rd", "bps_wr", "iops", "iops_rd", "iops_wr"), 0)
        victim.qmp("block_set_io_throttle", device=pool.name, bps=1, **limits)
        self.wait_copy(survivor, pool, "sole")
        self.pair.wait_writes()
        victim.qmp("block_set_io_throttle", device=pool.name, bps=0, **limits)
        self.expect_no_fence()

    def only_copy(self, victim):
        """Its partner loses its disk of one pool. Before the owner can record that, it loses power."""
        survivor, pool = self.partner_of(victim), self.pool_of(victim)
        victim.must("systemctl kill --kill-whom=main --signal=STOP hapaird", LONG_S)
        survivor.must(f"drbdsetup detach --force {survivor.replication(pool)['device']}", LONG_S)
        victim.fault("power-off")
        self.wait_copy(survivor, pool, "absent")
        self.boot(victim)
        self.pair.wait_served(victim, [pool])
        self.pair.wait_writes()
        survivor.must(f"drbdadm attach {pool.name}", LONG_S)

    def disk(self, victim):
        """Its disks fail, and its partner then loses power. It comes back as a new server, with blank disks and no
        ownership record."""
        survivor = self.partner_of(victim)
        for pool in POOLS:
            victim.qmp("human-monitor-command", **{"command-line": f"drive_del {pool.name}"})
        self.wait_alone(survivor)
        expect("has no working disk" in survivor.run("hapair health", LONG_S)[1], "health names the failed disk")
        wait("the survivor writes alone", lambda: survivor.must("cat /proc/drbd").count("/Outdated") == len(POOLS))
        survivor.fault("power-off")
        self.boot(survivor)
        self.wait_alone(survivor)
        victim.must("systemctl stop hapaird hapair-drbd && rm /var/lib/hapair/state* && sync", LONG_S)
        victim.fault("power-off")
        victim.new_disks(DISK_BYTES)
        self.boot(victim)
        for pool in POOLS:
            victim.must(f"hapair drbd create {pool.name} --yes", LONG_S)

    def compare_copies(self):
        alpha = self.lab.alpha
        alpha.must("drbdadm verify all", LONG_S)
        count = len(self.replicated)
        wait("DRBD has compared the copies", lambda: alpha.must("dmesg").count("Online verify done") == count)
        expect(alpha.must("cat /proc/drbd").count(" oos:0\n") == count, "the copies are equal")

    def split_brain(self):
        """An operator accepts a stale copy, and discards the other when it returns."""
        loser, winner = self.lab.servers
        pool = self.pool_of(loser)
        self.set_replication(False)
        self.wait_copy(loser, pool, "sole")
        loser.must(f"echo rescued >{pool.directory}/late && xfs_freeze -f {pool.directory}", LONG_S)
        expect(winner.run(f"hapair drbd accept {pool.name} --yes", LONG_S)[0] == 1, "a live owner's copy wins")
        loser.fault("power-off")
        wait("the command says what is lost",
             lambda: "loses every write" in winner.run(f"hapair drbd accept {pool.name}", LONG_S)[1])
        winner.must(f"hapair drbd accept {pool.name} --yes", LONG_S)
        self.pair.wait_served(winner, POOLS)
        self.set_replication(True)
        self.boot(loser)
        wait("health names the split brain", lambda: "drbd discard" in loser.run("hapair health", LONG_S)[1])
        expect(pool.name not in loser.serves(), "the pool stays on the accepted copy")
        rescue = f"mount -t xfs -o ro,loop,norecovery {pool.path} /mnt && cat /mnt/late && umount /mnt"
        expect("rescued" in loser.must(rescue, LONG_S), "a file can be saved as the manual says")
        loser.must(f"hapair drbd discard {pool.name} --yes", LONG_S)
        self.wait_copy(loser, pool, "current")

    def new_pool(self):
        """An NVMe pool is added to the running pair, moved and removed."""
        alpha, beta = self.lab.servers
        pool = Pool("fast", "alpha", "nvme", "drbd", "10.9.1.104", disk="/dev/loop7")
        self.lab.on_servers(lambda server: server.must(
            f"truncate -s {16 if server is alpha else 20}M /root/disk && modprobe loop && "
            f"losetup {pool.disk} /root/disk", LONG_S))
        show(alpha.must(f"hapair pool add {pool.option().removeprefix('--pool')}", LONG_S))
        self.lab.on_servers(lambda server: server.must(f"hapair drbd create {pool.name} --yes", LONG_S))
        wait("the larger disk is refused",
             lambda: "is smaller" in beta.run(f"hapair drbd first {pool.name}", LONG_S)[1])
        alpha.must(f"hapair drbd first {pool.name} --yes", LONG_S)
        self.pair.wait_served(alpha, [pool])
        wait("the new pool moves", lambda: alpha.run(f"hapair pool move {pool.name} beta --wait", LONG_S)[0] == 0)
        expect(pool.name in beta.serves(), "the new pool runs on its second copy")
        alpha.must(f"hapair pool remove {pool.name}", LONG_S)
        self.lab.on_servers(lambda server: server.must(
            f"test ! -e /etc/drbd.d/{pool.name}.res && ! drbdsetup status {pool.name}"))

    def adoption(self):
        """Without `disk`, the resource's file belongs to the operator."""
        alpha = self.lab.alpha
        alpha.must("""sed -E 's/, "disk": "[^"]*", "addresses": [^}]*//' /etc/hapair/hapair.json"""
                   " >/root/adopted.json && chmod 600 /root/adopted.json && ! grep addresses /root/adopted.json"
                   " && sed -i '/Written by/d' /etc/drbd.d/*.res")
        check = "hapair check /root/adopted.json"
        alpha.must(check, LONG_S)
        alpha.must("sed -i 's/protocol C/protocol A/' /etc/drbd.d/files.res")
        expect('"protocol A" could lose writes' in alpha.run(check, LONG_S)[1], "check refuses a weaker protocol")

    def run_case(self, case, victim):
        show(f"{case} of {victim.node}")
        for power in self.lab.power.values():
            power.commands.clear()
        getattr(self, case.replace("-", "_"))(victim)
        self.wait_redundant()

    def run(self, cases, nodes):
        self.set_up()
        for case in [case for case in cases if case in self.faults]:
            for victim in [server for server in self.lab.servers if server.node in nodes]:
                self.run_case(case, victim)
        self.pair.verify()
        self.compare_copies()
        for case in [case for case in self.procedures if case in cases]:
            getattr(self, case.replace("-", "_"))()
