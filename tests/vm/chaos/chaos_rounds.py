"""Plays the rounds of a schedule on a pair, and judges what hapair has done."""

import shutil
import time
from contextlib import contextmanager, suppress
from dataclasses import replace

from driver import LONG_S, MachineError, show, wait
from vm.chaos import chaos_checks
from vm.chaos.chaos_actions import ACTIONS, Command, Defect, Hold, NodeFailure
from vm.chaos.chaos_checks import WriterWatch, checking, require
from vm.chaos.chaos_excuses import excuses
from vm.chaos.chaos_loads import MIRROR, Mirror, Reservation
from vm.chaos.chaos_schedule import CLIENTS, ReservingPool
from vm.labs.failure_lab import SHORT_LIMITS
from vm.labs.site_lab import MAILBOX, SiteLab, SitePair

NOTICE_S = 100  # health queries a BMC once a minute
UNPROMISED_S = 50  # a fault lasts this long if service need not return
SHORT_MEMORY = """-e 's/"home": /"failure_timeout_ms": 60000, &/'"""


class ChaosLab(SiteLab):
    def __init__(self, folder, schedule, mirror):
        super().__init__(folder, schedule.pools, "mailbox" in schedule.features)
        self.features = schedule.features
        self.mirror = mirror

    def add_files(self, root):
        root.write("/etc/nvme/hostnqn", CLIENTS["nvme"] + "\n")
        shutil.copy(self.mirror, root.path(MIRROR))

    def protection_options(self):
        return " ".join([*[self.fence_options()] * ("bmc" in self.features),
                         *[f"--mailbox {MAILBOX}"] * ("mailbox" in self.features),
                         *["--without reservations"] * ("reservations" not in self.features)])


class Chaos:
    patience_s = LONG_S

    def __init__(self, lab):
        self.lab = lab
        self.pair = SitePair(lab)
        self.writers = None
        self.mirror = Mirror(lab.servers)
        self.reservations = []
        self.stopped = []  # the pools that a command of this round has stopped

    def set_up(self, pools, disks):
        self.pair.init([replace(pool, disk=disks.get(pool.name, "")) for pool in pools],
                       self.lab.protection_options(), f"{SHORT_LIMITS} {SHORT_MEMORY}")
        for pool in self.pair.pools:
            if pool.service == "nfs":
                self.lab.machines[pool.home].must(f"mkdir {pool.directory}/extra && sync", LONG_S)
            if isinstance(pool, ReservingPool):
                self.reservations.append(Reservation(self.lab.client, self.pair.client_disks(pool)[0]))
        self.pair.wait_healthy()
        self.writers = WriterWatch(self.lab)

    def action(self, step, alone=False):
        pool = next(each for each in self.pair.pools if each.name == step.pool)
        return ACTIONS[step.action](self.lab, step.node, pool, alone)

    def expect_service(self, excused, check="service-returns"):
        """`excused` has a reason for each pool that need not be served."""
        for pool, reason in excused.items():
            show(f"  {pool.name} need not be served: {reason}")
        with checking(check):
            self.pair.wait_writes(self.patience_s, [*self.stopped, *excused])
        if excused:
            with suppress(MachineError):
                self.pair.wait_writes(UNPROMISED_S, self.stopped)

    @staticmethod
    def check_command(command, must_work):
        said = command.output()
        require(said.endswith("status 0\n") or not must_work, "commands-work", said)
        if must_work:
            with checking("commands-work"):
                command.check_effect()

    def settle(self, actions, health):
        """Lets the last action take its full effect. Returns the excused pools."""
        action = actions[-1]
        if isinstance(action, Command):
            self.check_command(action, health["level"] == "ok")
        if isinstance(action, Defect):
            with checking("true-health"):
                wait("health reports the defect", lambda: action.partner.run("hapair health", LONG_S)[0] != 0, NOTICE_S)
        time.sleep(6)  # longer than takeover.silence_ms
        excused = excuses(self.lab.features, actions, self.pair.pools, health)
        self.expect_service(excused, "true-health" if isinstance(action, NodeFailure) else "service-returns")
        return excused

    def disturb(self, actions, pause_s):
        first, last = actions[0], actions[-1]
        if first is not last and isinstance(first, (Defect, Hold)):
            self.disturb([first], 0)
            first = last
        self.stopped = [pool for pool in self.pair.pools if any(action.stops(pool) for action in actions)]
        health = last.partner.ask("health")
        if first is not last:
            first.begin()
        time.sleep(pause_s)
        last.begin()
        return self.settle(actions, health)

    def repair(self, actions):
        for action in reversed(actions):
            action.end()
        with checking("service-returns"):
            self.lab.switch_on(*self.lab.servers)
            for action in reversed(actions):
                action.undo()
            self.pair.wait_healthy(self.patience_s)

    @contextmanager
    def judged(self, actions):
        """Surrounds a round, which must end with a healthy pair."""
        boots = {server: server.power.boots for server in self.lab.servers}
        for server in self.lab.servers:
            server.power.commands.clear()
        self.mirror.start()
        yield
        for server, power in self.lab.power.items():
            harmed = power.boots > boots[server] or "off" in power.commands
            require(not harmed or any(server in action.may_go_down() for action in actions), "no-needless-fence",
                    f"{server.node} was {'switched off' if 'off' in power.commands else 'reset'} without a cause")
        self.writers.check()
        self.check_locks()
        self.mirror.check()
        for reservation in self.reservations:
            reservation.check()

    def play(self, actions, pause_s=0):
        with self.judged(actions):
            self.disturb(actions, pause_s)
            self.repair(actions)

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
        self.lab.alpha.hapair("pair stop")
        self.lab.client.must("sync /dev/vd?", LONG_S)
        for pool in self.pair.pools:
            if pool.has_files and not pool.on_zfs:
                chaos_checks.check_file_system(self.lab, pool)
            if pool.storage == "drbd":
                chaos_checks.check_copies(self.lab, pool)
