"""A long repair: one node stays dead while more things happen to the survivor, and then it boots slowly."""

import math
import time

from driver import LONG_S, show, wait
from vm.chaos.chaos_actions import AddClient, AddShare, Command, Defect
from vm.chaos.chaos_checks import checking, require
from vm.chaos.chaos_excuses import undecidable_after_boot

DEFECT_S = 20  # longer than a lease and its stop


class LongRepair:
    def __init__(self, chaos, death, actions):
        self.chaos, self.death, self.actions = chaos, death, actions
        self.victim, self.survivor = death.server, death.partner

    def confirm_if(self, excused):
        """What an operator does when no rule can decide."""
        if excused:
            command = f"hapair confirm-down {self.victim.node}"
            with checking("commands-work"):
                wait(f"{command} is accepted", lambda: self.survivor.run(command, LONG_S)[0] == 0)
            self.chaos.expect_service({})

    def suffer(self, action):
        chaos, power = self.chaos, self.survivor.power
        show(f"  {time.strftime('%T', time.gmtime())} {type(action).__name__} {action.pool.name}")
        boots = power.boots
        with checking("commands-work"):
            action.begin()
        if isinstance(action, Command):
            chaos.check_command(action, must_work=True)
        time.sleep(DEFECT_S if isinstance(action, Defect) else 0)
        action.end()
        with checking("service-returns"):
            self.survivor.wait_multi_user()
            action.undo()
        has_booted = power.boots > boots
        require(not has_booted or action.may_go_down(), "no-needless-fence", f"{self.survivor.node} was reset")
        reasons = {pool: undecidable_after_boot(chaos.lab.features, self.death, pool) for pool in chaos.pair.pools}
        excused = {pool: reason for pool, reason in reasons.items() if reason and has_booted}
        chaos.expect_service(excused)
        self.confirm_if(excused)

    def boot_slowly(self, firmware_s, meanwhile):
        """The BMC reads "on" long before the kernel starts."""
        power = self.victim.power
        boots, power_offs = power.boots, power.commands.count("off")
        power.delay_boot(firmware_s)
        self.death.end()
        self.victim.fault("power-on")
        for action in meanwhile:
            self.suffer(action)
        with checking("service-returns"):
            wait(f"{self.victim.node} boots", lambda: power.boots > boots)
            self.victim.wait_multi_user()
            if any(isinstance(action, (AddClient, AddShare)) for action in self.actions):
                wait("health asks for the changed file",
                     lambda: "hapair apply" in self.victim.run("hapair health", LONG_S)[1])
                self.survivor.hapair("apply")
            self.chaos.pair.wait_healthy(self.chaos.patience_s)
        require((power.boots, power.commands.count("off")) == (boots + 1, power_offs), "no-needless-fence",
                f"{self.victim.node} was switched off or reset while it returned")

    def play(self, firmware_s):
        """The last action happens during the boot, unless it would leave the survivor without its proof."""
        dead = len(self.actions) - (not self.actions[-1].may_go_down())
        with self.chaos.judged([self.death, *self.actions]):
            self.victim.power.delay_boot(math.inf)
            self.confirm_if(self.chaos.disturb([self.death], 0))
            for action in self.actions[:dead]:
                self.suffer(action)
            self.boot_slowly(firmware_s, self.actions[dead:])
