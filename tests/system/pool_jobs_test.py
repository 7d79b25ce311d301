"""A pool's job through moves and a power loss, on two servers under systemd.

usage: pool_jobs_test.py BUILD_FOLDER"""

import json
import os
import signal
import sys
import time
from contextlib import ExitStack
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("", "host")]
import apply_test  # noqa: E402
import private_systemd  # noqa: E402
from driver import expect, wait  # noqa: E402
from fresh_servers import NUMBERS, other  # noqa: E402

POOL = "/var/lib/pool-a"
DISTANT = "OnCalendar=2099-01-01\nPersistent=true"


class JobPair(apply_test.Servers):
    """The file `task` says what a run does, and each run adds its node to the file `runs`."""

    def install_units(self, timer, nodes=NUMBERS, service=""):
        folder = self.pair.folder
        start = f"ExecStart=sh -c 'hostname >>{folder}/runs; . {folder}/task'"
        units = {"service": f"[Service]\nType=oneshot\n{start}\n{service}\n",
                 "timer": f"[Timer]\nAccuracySec=1s\n{timer}\n[Install]\nWantedBy=test.target\n"}
        for node in nodes:
            for kind, text in units.items():
                self.pair.shell(node, f"cat >/etc/systemd/system/backup.{kind}", text)
            self.pair.shell(node, "systemctl daemon-reload")

    def set_task(self, script):
        (self.pair.folder / "task").write_text(script)

    def runs(self):
        path = self.pair.folder / "runs"
        return path.read_text().split() if path.exists() else []

    def unit(self, node, kind, name="ActiveState"):
        return self.pair.servers[node].show(f"backup.{kind}", name)

    def job(self, node):
        return self.pair.ask(node, "status")["pools"][0]["resources"][-1]

    def last_success(self, node):
        return self.pair.shell(node, "hapair pool status pool-a").partition("last succeeded")[2].splitlines()[0]

    def wait(self, what, condition):
        wait(what, condition, 120, 0.2, self.details)

    def wait_warning(self, node, words):
        self.wait(f"health says: {words}", lambda: words in json.dumps(self.pair.ask(node, "health")))

    def wait_run(self, node, earlier):
        self.wait(f"a run has ended on {node}", lambda: node in self.runs()[len(earlier):]
                  and self.unit(node, "service") in ("inactive", "failed"))

    def begin_run(self, node, task):
        self.set_task(task)
        self.pair.shell(node, "rm -f /run/busy; systemctl start --no-block backup.service; "
                              "until test -e /run/busy; do sleep 0.1; done")
        expect(self.job(node)["job"]["running"], "status shows the run")
        self.set_task("true")
        return self.runs()

    def move(self, node):
        self.pair.shell(node, f"hapair pool move pool-a {node} --wait")


def test_both_nodes_need_the_units(test):
    test.install_units(DISTANT, ["alpha"])
    said = test.hapair("alpha", "job", "add", "pool-a", "backup.timer", status=None)
    expect(said.returncode != 0 and "systemd cannot load backup.timer" in said.stderr, said.stderr.strip())
    test.install_units(DISTANT, service="RemainAfterExit=yes")
    expect("only once" in test.hapair("alpha", "job", "add", "pool-a", "backup", status=None).stderr,
           "a service that stays active is refused")
    expect("backup" not in test.text("alpha"), "nothing has changed")


def test_a_new_job_runs_once(test):
    test.install_units(DISTANT)
    test.set_task("true")
    test.pair.shell("beta", "systemctl enable --now backup.timer")
    for node in NUMBERS:
        test.hapair(node, "job", "add", "pool-a", "backup")
    test.wait_run("alpha", [])
    expect("backup.timer last succeeded at 2" in test.pair.shell("beta", "hapair pool status pool-a"),
           "the standby shows the success")
    expect((test.unit("beta", "timer"), test.unit("beta", "timer", "UnitFileState")) == ("inactive", "disabled"),
           "its own timer is off")
    test.pair.shell("beta", "systemctl start backup.service")
    expect(test.runs() == ["alpha"] and not test.stops("alpha"), "a start by hand does nothing there")
    test.wait_ok()
    test.edit("alpha", '"name": "job-backup",', '"name": "job-backup", "monitor_interval_ms": 300,')
    test.hapair("alpha", "apply")


def test_a_finished_run_is_not_repeated(test):
    before = test.runs(), test.job("alpha")["job"]
    test.move("beta")
    test.pair.shell("beta", "until test -e /run/hapair-jobs/*.on-time; do sleep 0.1; done; "
                            "while systemctl list-jobs | grep -q backup; do sleep 0.1; done")
    expect((test.runs(), test.job("beta")["job"]) == before, "the pool has brought the last success along")
    expect((test.unit("alpha", "timer"), test.unit("beta", "timer")) == ("inactive", "active"), "the timer has moved")


def test_an_interrupted_run_is_made_up_for(test):
    for owner, task in (("beta", f"trap '' TERM; cd {POOL}; fsfreeze --freeze .; touch /run/busy blocked; sleep 1000"),
                        ("alpha", f"trap 'exit 0' TERM; cd {POOL}; touch /run/busy; sleep 1000 & wait")):
        earlier = test.begin_run(owner, task)
        test.move(other(owner))
        expect(test.unit(owner, "service", "MainPID") == "0" and POOL not in test.pair.shell(owner, "cat /proc/mounts"),
               "the job has ended, and the file system is unmounted")
        test.wait("no failed unit remains", lambda: test.unit(owner, "service") == "inactive")
        test.wait_run(other(owner), earlier)


def test_a_slow_systemd_still_ends_the_job(test):
    slow = """#!/bin/sh
case "$1 $*" in stop*backup* | kill*backup*) until test -e /run/answer; do sleep 0.1; done ;; esac
exec /usr/bin/systemctl "$@"
"""
    for owner in ("beta", "alpha"):
        if owner == "beta":
            earlier = test.begin_run(owner, "trap '' TERM; touch /run/busy; sleep 1000")
        else:
            test.wait_run(owner, earlier)
        test.pair.shell(owner, "cat >/usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl", slow)
        test.move(other(owner))
        expect(test.unit(owner, "timer") == "active", "the move has not waited for systemd")
        test.pair.shell(owner, "rm /usr/local/bin/systemctl; touch /run/answer")
        test.wait("the timer and the run end, and no unit has failed",
                  lambda: test.unit(owner, "timer") == test.unit(owner, "service") == "inactive")


def test_a_skipped_run_is_made_up_for(test):
    test.pair.shell("beta", "hapair pool stop pool-a --wait")
    earlier, due = test.runs(), int(time.time()) + 1
    test.install_units(f"OnCalendar={time.strftime('%F %T UTC', time.gmtime(due))}")
    test.wait("its time has passed", lambda: time.time() > due + 1)
    test.pair.shell("beta", "hapair pool start pool-a --wait")
    test.move("beta")
    test.wait_run("beta", earlier)


def test_a_killed_run_is_no_success_after_reset_failed(test):
    test.install_units(DISTANT, ["beta"], "ExecStopPost=sh -c 'until test -e /run/go; do sleep 0.1; done'")
    before = test.last_success("beta")
    earlier = test.begin_run("beta", "sleep 1; touch /run/busy; exec sleep 1000")
    test.pair.shell("beta", "systemctl kill --signal=KILL backup.service")
    test.wait("the cleanup runs", lambda: test.unit("beta", "service", "SubState") == "stop-post")
    test.pair.shell("beta", "systemctl reset-failed backup.service; touch /run/go")
    test.wait_run("beta", earlier[:-1])
    expect(test.last_success("beta") == before, "the time of the last success is unchanged")


def test_a_stopped_run_is_no_success_if_its_cleanup_outlasts_a_restart(test):
    cleanup = "ExecStopPost=-sh -c 'until test -e /run/restarted; do sleep 0.1; done'\n"
    test.install_units(DISTANT, ["beta"], cleanup * 3)  # the pool's stop kills two of them
    before = test.last_success("beta")
    test.begin_run("beta", "trap 'exit 0' TERM; sleep 1; touch /run/busy; sleep 1000 & wait")
    test.set_task("false")
    test.pair.shell("beta", "hapair pool stop pool-a --wait && hapair pool start pool-a --wait")
    expect(test.unit("beta", "service", "SubState") == "stop-post", "the cleanup still runs")
    test.pair.shell("beta", "touch /run/restarted")
    test.wait("the cleanup ends", lambda: test.unit("beta", "service", "SubState") in ("dead", "failed"))
    expect(test.last_success("beta") == before, "the time of the last success is unchanged")


def test_a_failed_run_is_a_warning(test):
    test.set_task("false")
    test.pair.run("beta", "systemctl", "start", "backup.service")
    test.wait_warning("alpha", "last run has failed")
    test.set_task("true")
    test.pair.shell("beta", "systemctl start backup.service")
    test.wait("a success ends the warning", lambda: not test.job("beta")["warning"])
    expect(test.job("beta")["restarts"] == 0, "the resource has not failed")


def test_a_failed_cleanup_hides_no_failure(test):
    test.install_units(DISTANT, ["beta"], "ExecStopPost=false\nRestart=on-failure\nRestartSec=1h")
    test.pair.shell("beta", "systemctl start --no-block backup.service")
    test.wait("the monitor warns", lambda: "last run has failed" in test.job("beta")["warning"])
    expect(not test.job("beta")["job"]["running"], "status shows no run")


def test_a_run_that_hangs_becomes_overdue(test):
    test.install_units("OnUnitInactiveSec=1s", ["alpha"])
    test.set_task("sleep 1000")
    test.move("alpha")
    test.wait_warning("beta", "overdue")
    expect(test.unit("beta", "service") in ("inactive", "failed"), "the former owner makes no further attempt")


def test_a_removed_job_is_ended_and_released(test):
    test.hapair("beta", "job", "remove", "pool-a", "backup.timer")
    test.wait("the run has ended", lambda: test.unit("alpha", "service") == "inactive")
    expect(not any(test.unit(node, "service", "DropInPaths") for node in NUMBERS), "the service is as it was")
    expect("has no job" in test.hapair("beta", "job", "remove", "pool-a", "backup", status=1).stderr, "it is gone")


def test_a_power_loss_interrupts_a_run(test):
    test.install_units(DISTANT)
    test.set_task("true")
    earlier = test.runs()
    test.hapair("alpha", "job", "add", "pool-a", "backup")
    test.wait_run("alpha", earlier)
    earlier = test.begin_run("alpha", "touch /run/busy; sleep 1000")
    test.pair.shell("alpha", "systemctl kill --signal=SIGSTOP hapaird ccmd")
    test.pair.destroy("alpha")
    wait("the survivor makes up for it", lambda: test.runs()[len(earlier):] == ["beta"], 120)


def main():
    if reason := private_systemd.why_skipped():
        print(f"skipped: {reason}")
        return 77
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    apply_test.BUILD_FOLDER = os.path.abspath(sys.argv[1])
    private_systemd.PrivateSystemd.reads_etc = True
    with ExitStack() as cleanup:
        test = JobPair()
        cleanup.callback(test.doCleanups)
        test.setUp()
        test.set_up_pair()
        for case in [case for name, case in globals().items() if name.startswith("test_")]:
            print(case.__name__, flush=True)
            case(test)
        test.assert_harmless()
    return 0


sys.exit(main())
