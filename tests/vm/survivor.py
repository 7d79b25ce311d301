"""The days of repair: one server has no mains power, and the other must serve again after each disturbance."""

from early_boot import show
from install import expect
from stack_lab import LONG_S, wait

FIRMWARE_S = 180


class Repair:
    def __init__(self, lab, pair, victim):
        self.pair = pair
        self.victim = victim
        self.survivor = lab.beta if victim is lab.alpha else lab.alpha
        self.power = lab.power
        with_files = [pool for pool in pair.pools if pool.has_files]
        self.files = next((pool for pool in with_files if pool.home == victim.node), with_files[0])

    def hapair(self, words):
        return self.survivor.must(f"hapair {words}", LONG_S)

    def serves_after(self, what):
        self.pair.wait_served(self.survivor, self.pair.pools)
        self.pair.wait_writes()
        show(f"{self.survivor.node} serves every pool after {what}")

    def stop_and_start(self):
        for verb in ("stop", "start"):
            for pool in self.pair.pools:
                self.hapair(f"pool {verb} {pool.name} --wait")

    def fail_a_start(self):
        """A file is in the place of the mount point, until a start has failed."""
        def failures():
            return int(self.hapair("events --last 2000 --json | grep resource-failed | wc -l"))
        directory = self.files.directory
        self.hapair(f"pool stop {self.files.name} --wait")
        self.survivor.must(f"rmdir {directory} && touch {directory}")
        before = failures()
        self.hapair(f"pool start {self.files.name}")
        wait("the start has failed", lambda: failures() > before)
        self.survivor.must(f"rm {directory} && mkdir {directory}")

    def add_share(self):
        folder = f"{self.files.directory}/late-{self.victim.node}"
        self.survivor.must(f"mkdir {folder}", LONG_S)
        self.hapair(f"share add {self.files.name} 'export={folder} 10.9.1.7(rw)' --partner-down")
        expect(folder in self.hapair(f"share list {self.files.name}"), "the new export is listed")

    def restart_daemon(self):
        self.survivor.must("systemctl restart hapaird", LONG_S)
        self.serves_after("a restart of hapaird")
        self.stop_and_start()

    def reboot(self):
        power = self.power[self.survivor]
        boots = power.boots
        self.survivor.send("systemctl reboot")
        wait(f"{self.survivor.node} boots", lambda: power.boots > boots)
        self.survivor.wait_multi_user()

    def return_slowly(self):
        """The BMC answers again, and reads "on" long before the kernel starts."""
        power = self.power[self.victim]
        boots = power.boots
        power.commands.clear()
        power.plug_in(FIRMWARE_S)
        self.fail_a_start()
        self.serves_after("a failed start while its partner boots")
        wait(f"{self.victim.node} boots", lambda: power.boots > boots)
        self.victim.wait_multi_user()
        wait("health asks for the changed file", lambda: "hapair apply" in self.victim.run("hapair health", LONG_S)[1])
        self.hapair("apply")
        self.pair.wait_home()
        expect((power.commands, power.boots) == ([], boots + 1), f"{self.victim.node} has booted once, with no fence")

    def run(self):
        self.hapair("apply")  # --partner-down needs one file for both nodes
        own_boots = self.power[self.survivor].boots
        for what, step in (("the loss of its partner", self.power[self.victim].pull_cord),
                           ("pool stop and start", self.stop_and_start),
                           ("a failed start", self.fail_a_start),
                           ("share add", self.add_share),
                           ("a stop and start by the new hapaird", self.restart_daemon),
                           ("a reboot", self.reboot)):
            step()
            self.serves_after(what)
        self.return_slowly()
        expect(self.power[self.survivor].boots == own_boots + 1, f"{self.survivor.node} was never reset")
