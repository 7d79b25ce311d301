"""Plays the rounds of a schedule on a pair, and judges what hapair has done."""

import time
from contextlib import suppress
from dataclasses import replace

import chaos_checks
from chaos_actions import ACTIONS, Command, Defect, Hold, NodeFailure, PowerOff
from chaos_checks import WriterWatch, checking, require
from chaos_schedule import CLIENTS
from early_boot import show
from failures import SHORT_LIMITS
from machine import MachineError
from site_lab import MAILBOX, SiteLab, SitePair, ask, hapair
from stack_lab import LONG_S, wait

NOTICE_S = 100  # health queries a BMC once a minute
UNPROMISED_S = 50  # a fault lasts this long if service need not return


class ChaosLab(SiteLab):
    def __init__(self, folder, schedule):
        super().__init__(folder, schedule.pools, "mailbox" in schedule.features)
        self.features = schedule.features

    def add_files(self, root):
        root.write("/etc/nvme/hostnqn", CLIENTS["nvme"] + "\n")

    def protection_options(self):
        return " ".join([*[self.fence_options()] * ("bmc" in self.features),
                         *[f"--mailbox {MAILBOX}"] * ("mailbox" in self.features),
                         *["--without reservations"] * ("reservations" not in self.features)])


def excuse(action, health):
    """Why service need not return while the fault lasts, by the partner's health before it. Empty if it must."""
    if not action.kinds and not action.may_go_down():
        return ""
    if listed := [each["kind"] for each in health["uncovered"] if each["kind"] in action.kinds]:
        return f"health lists {', '.join(listed)} as needing an operator"
    possible = isinstance(action, PowerOff) and health["directions"][0]["possible"]
    return "" if health["level"] == "ok" or possible else f"health said: {health['headline']}"


class Chaos:
    patience_s = LONG_S

    def __init__(self, lab):
        self.lab = lab
        self.pair = SitePair(lab)
        self.writers = None
        self.stopped = []  # the pools that a command of this round has stopped

    def set_up(self, pools, disks):
        self.pair.init([replace(pool, disk=disks.get(pool.name, "")) for pool in pools],
                       self.lab.protection_options(), SHORT_LIMITS)
        self.pair.wait_healthy()
        self.writers = WriterWatch(self.lab)

    def action(self, step):
        return ACTIONS[step.action](self.lab, step.node, next(p for p in self.pair.pools if p.name == step.pool))

    def expect_service(self, action, health):
        if reason := excuse(action, health):
            show(f"  service need not return: {reason}")
            with suppress(MachineError):
                self.pair.wait_writes(UNPROMISED_S, self.stopped)
            return
        with checking("true-health" if isinstance(action, NodeFailure) else "service-returns"):
            self.pair.wait_writes(self.patience_s, self.stopped)

    def settle(self, action, health):
        """Lets an action take its full effect."""
        if isinstance(action, Command):
            said = action.output()
            require(said.endswith("status 0\n") or health["level"] != "ok", "commands-work", said)
        if isinstance(action, Defect):
            with checking("true-health"):
                wait("health reports the defect", lambda: action.partner.run("hapair health", LONG_S)[0] != 0, NOTICE_S)
        time.sleep(6)  # longer than takeover.silence_ms
        self.expect_service(action, health)

    def disturb(self, actions, pause_s):
        first, last = actions[0], actions[-1]
        if first is not last and isinstance(first, (Defect, Hold)):
            self.disturb([first], 0)
            first = last
        self.stopped = [pool for pool in self.pair.pools if any(action.stops(pool) for action in actions)]
        health = ask(last.partner, "health")
        if first is not last:
            first.begin()
        time.sleep(pause_s)
        last.begin()
        self.settle(last, health)

    def repair(self, actions):
        for action in reversed(actions):
            action.end()
        with checking("service-returns"):
            self.lab.switch_on(*self.lab.servers)
            for action in reversed(actions):
                action.undo()
            self.pair.wait_healthy(self.patience_s)

    def play(self, actions, pause_s=0):
        boots = {server: power.boots for server, power in self.lab.power.items()}
        for power in self.lab.power.values():
            power.commands.clear()
        self.disturb(actions, pause_s)
        self.repair(actions)
        for server, power in self.lab.power.items():
            harmed = power.boots > boots[server] or "off" in power.commands
            require(not harmed or any(server in action.may_go_down() for action in actions), "no-needless-fence",
                    f"{server.node} was {'switched off' if 'off' in power.commands else 'reset'} without a cause")
        self.writers.check()
        self.check_locks()

    def check_locks(self):
        with checking("no-lost-lock"):
            self.pair.wait_all_locks(self.patience_s)

    def read_back(self):
        with checking("no-lost-write"):
            self.pair.verify()

    def scrub(self):
        for pool in self.pair.pools:
            if pool.on_zfs:
                chaos_checks.scrub(self.lab.machines[pool.home], pool)

    def check_disks(self):
        hapair(self.lab.alpha, "pair stop")
        self.lab.client.must("sync /dev/vd?", LONG_S)
        for pool in self.pair.pools:
            if pool.has_files and not pool.on_zfs:
                chaos_checks.check_file_system(self.lab, pool)
            if pool.storage == "drbd":
                chaos_checks.check_copies(self.lab, pool)
