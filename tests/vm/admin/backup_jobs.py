"""One backup recipe of docs/jobs.md through five moves and a power-off. Each recipe has its own lab, because the
monitors of both would fill an emulated node's processor."""

import time
from contextlib import contextmanager
from dataclasses import replace

from driver import LONG_S, expect, show, wait
from vm.admin.backup_recipes import RECIPES
from vm.labs.site_lab import SiteLab, SitePair

# While /run/hold exists, a transfer stalls after 1 MiB, so a move finds the job in the middle of a run.
LOGIN = """#!/bin/bash
hold() {
  stdbuf -o0 head -c 1M
  dd bs=1 count=1 status=none | tee /run/hold/held
  while [ -s /run/hold/held ]; do sleep 1; done
  cat
}
[[ ! -e /run/hold || $SSH_ORIGINAL_COMMAND != *'TRANSFER'* ]] || exec < <(hold 2>/dev/null)
exec bash -c "$SSH_ORIGINAL_COMMAND"
"""
ACCOUNT = "useradd --create-home --shell /bin/bash --password '*' copies && mkdir ~copies/.ssh"
TRUST = """echo "command=\\"/usr/local/bin/login\\" $(cat /root/.ssh/id_ed25519.pub)" >~copies/.ssh/authorized_keys"""
SUMS = "(cd {} && sha256sum round-*)"


class BackupLab(SiteLab):
    more_packages = ("sanoid", "restic", "smbclient")

    def add_files(self, root):
        root.install_modules("dm_snapshot")


class BackupJobs:
    def __init__(self, lab, pair, recipe):
        self.lab, self.pair, self.third = lab, pair, lab.client
        self.recipe, self.pool, self.service = recipe, recipe.pool, f"{recipe.unit}.service"
        self.owner, self.rounds = lab.alpha, 0

    @property
    def standby(self):
        return self.lab.partner_of(self.owner)

    @contextmanager
    def writers_paused(self):
        """On an emulated node, the writers leave a job almost no processor time. They run again for each move and the
        power-off."""
        self.third.must("systemctl kill --signal=STOP 'run-*.service'", LONG_S)
        yield
        self.third.must("systemctl kill --signal=CONT 'run-*.service'", LONG_S)
        self.pair.wait_writes()

    def add_job(self):
        self.third.put("/usr/local/bin/login", LOGIN.replace("TRANSFER", self.recipe.transfer).encode(), "755")
        self.third.must(f"{ACCOUNT} && {TRUST}", LONG_S)
        with self.writers_paused():
            self.recipe.add(self.owner, self.standby)
            self.lab.on_servers(lambda server: server.must("sync", LONG_S))
        self.wait_for_job()
        self.owner.hapair(f"pool status {self.pool.name}")

    def state(self):
        return self.owner.must(f"systemctl show --value -p ActiveState {self.service}", LONG_S).strip()

    def wait_for_job(self):
        def has_ended():
            if (state := self.state()) == "failed":
                expect(False, "no job fails:\n" + self.owner.must("journalctl -n 60 -u 'hapair-[sr]*@*'", LONG_S))
            return state == "inactive" and self.recipe.is_saved(self.owner) and self.state() == "inactive"
        with self.writers_paused():
            wait("the third machine has the latest data", has_ended, 3 * LONG_S, pause_s=10)
            self.recipe.check_leftovers(self.owner)
        expect("hapair-" not in self.standby.must("systemctl list-units --state active 'hapair-*@*.timer'"),
               "no timer runs on the standby")

    def write_round(self):
        self.rounds += 1
        self.owner.must(f"head -c 4M /dev/urandom >{self.pool.directory}/round-{self.rounds}", LONG_S)
        self.recipe.note_change(self.owner, self.rounds)

    def start_job(self):
        if self.service not in self.owner.must("systemctl list-jobs --full", LONG_S):
            self.owner.must(f"systemctl start --no-block {self.service}", LONG_S)

    @contextmanager
    def held_run(self):
        def is_held():
            self.start_job()  # a run that the hourly timer has begun may end without the new data
            return self.third.run("test -s /run/hold/held")[0] == 0
        self.third.must("install -d -o copies /run/hold")
        with self.writers_paused():
            self.write_round()
            wait("the job has sent a part of its data", is_held, 3 * LONG_S, pause_s=10)
        yield
        self.third.must("rm -r /run/hold")

    def move(self, label):
        began = time.monotonic()
        self.owner.must(f"hapair pool move {self.pool.name} {self.standby.node} --wait", LONG_S)
        show(f"A move {label} takes {time.monotonic() - began:.1f} s")
        self.owner = self.standby
        self.pair.wait_writes()

    def move_during_run(self):
        with self.held_run():
            self.move("during a run")
        self.wait_for_job()

    def switch_off_during_run(self):
        victim = self.owner
        with self.held_run():
            victim.fault("power-off")
        self.owner = self.standby
        self.pair.wait_all_on(self.owner)
        self.lab.switch_on(victim)
        self.wait_for_job()

    def run_after_expiry(self):
        self.write_round()
        self.recipe.expire(self.owner)
        self.start_job()
        self.wait_for_job()

    def check_restore(self):
        with self.writers_paused():
            restored = self.owner.must(SUMS.format(self.recipe.restore(self.owner)), LONG_S)
        expect(restored == self.owner.must(SUMS.format(self.pool.directory), LONG_S) and
               restored.count("round-") == self.rounds, "the restore gives each file back")

    def remove_during_run(self):
        with self.held_run():
            self.owner.hapair(f"job remove {self.pool.name} {self.recipe.unit}.timer")
        self.recipe.check_leftovers(self.owner)

    def run(self):
        for _ in range(2):
            self.move("without jobs")
        self.add_job()
        for _ in range(3):
            self.move_during_run()
        self.switch_off_during_run()
        self.run_after_expiry()
        self.check_restore()
        wait("the standby is ready", lambda: self.standby.run("hapair health", LONG_S)[0] < 2)
        for _ in range(2):
            self.move("between runs")
        self.remove_during_run()
        self.pair.verify()


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    kind = RECIPES[given.recipe]
    with BackupLab(lab.folder, [kind.pool]) as site:
        disks, pair = site.set_up(given.preset), SitePair(site)
        pair.init([replace(kind.pool, disk=disks[kind.pool.name])], f"{site.fence_options()} --without power-on",
                  """-e 's/"pools":/"giveback": {"automatic": false}, &/'""")
        BackupJobs(site, pair, kind(site.client)).run()
    return 0
