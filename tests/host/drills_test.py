"""Failover drills on a pair of the demonstration's nodes, with real faults: `hapair drill` as an operator runs it.
Needs root, namespaces and loop devices, without which it is skipped and says why.

usage: drills_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import signal
import subprocess
import sys
import time
import unittest
import xml.etree.ElementTree

import command_line
from host_test import SKIPPED, WORLD, what_is_missing, why_skipped

from world import processes
from world.config import DRILLS, GIVEBACK_STABLE_MS
from world.keeper import Keeper
from world.layout import pool_named
from world.machine import enter_command
from world.shape import Shape
from world.world import World

PATIENCE_S = 60
BUILD_FOLDER = ""
OBSERVER, PARTNER = "beta", "alpha"


def configure(_node, configuration):
    configuration["fencing"]["limit"] = 10  # these tests take some
    return configuration


def parent_of(pid):
    """None if the process has ended."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
            return int(file.read().rpartition(")")[2].split()[1])
    except OSError:
        return None


class WithAWorld(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.world = World(BUILD_FOLDER, WORLD, shape=Shape(configure=configure))
        cls.addClassCleanup(cls.world.destroy)
        cls.world.claim()
        cls.world.build(GIVEBACK_STABLE_MS)
        for machine in cls.world.machines.values():
            machine.power_on()
        cls.observer, cls.partner = cls.world.machines[OBSERVER], cls.world.machines[PARTNER]

    def setUp(self):
        self.wait("the pair is ready for a drill", lambda: self.drill("plan", "planned").returncode == 0)

    def wait(self, what, condition):
        until = time.monotonic() + PATIENCE_S
        while not condition():
            if time.monotonic() > until:
                self.fail(f"waited {PATIENCE_S} s in vain until {what}:\n" + self.drill("plan", "planned").stdout)
            time.sleep(0.1)

    def drill(self, *words):
        return self.observer.execute("hapair", "drill", *words, timeout=180)

    def ask(self, machine, *words):
        return json.loads(machine.execute("hapair", *words, "--json").stdout)

    def events(self, machine, kind):
        lines = machine.execute("hapair", "events", "--json", "--last", "1000").stdout.splitlines()
        return [record for record in map(json.loads, lines) if record["kind"] == kind]

    def refused(self, *words):
        """The reason of a drill that is not begun; sees to it that nothing was done."""
        daemons, events = set(self.partner.pids_of("hapaird")), len(self.events(self.partner, "drill"))
        done = self.drill("run", *words)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn("drill not started", done.stderr)
        # hapaird also runs itself for short checks.
        self.assertTrue(daemons & set(self.partner.pids_of("hapaird")))
        self.assertEqual(len(self.events(self.partner, "drill")), events)
        return done.stderr

    def run_drill(self, fault, *options):
        """Returns the report. Every check must pass, except the one that asserts timing."""
        done = self.drill("run", fault, "--yes", "demo", "--json", *options)
        self.assertIn('"checks"', done.stdout, done.stderr)
        report = json.loads(done.stdout)
        failed = [check for check in report["checks"] if not check["ok"]]
        self.assertEqual(done.returncode, 1 if failed else 0, done.stderr)
        self.assertEqual([check for check in failed if check["name"] != "verdict in time"], [],
                         self.observer.execute("hapair", "events", "--last", "60").stdout)
        return report


class EveryFault(WithAWorld):
    """That the configuration of the demonstration's nodes allows, one after the other, but for those that Drills has."""

    def test_leads_to_what_is_expected_and_leaves_a_pair_that_is_well(self):
        firmware = Keeper(self.world.machines, print)
        firmware.start()
        self.addCleanup(firmware.stop)
        for fault in sorted(set(DRILLS) - {"power-off", "storage-stall"}):
            with self.subTest(fault):
                self.setUp()
                self.run_drill(fault)


class Drills(WithAWorld):
    def kill_run(self, fault, running):
        """Not what it started: the guardians have sessions of their own."""
        alike = [pid for pid in self.observer.pids_of("hapair") if processes.command_line(pid)[1:4] == ["drill", "run", fault]]
        # A child has the same command line until its exec.
        run = [pid for pid in alike if parent_of(pid) not in (*alike, None)]
        self.assertEqual(len(run), 1)
        os.kill(run[0], signal.SIGKILL)
        running.wait()

    def test_a_partner_whose_drill_is_killed_gets_its_power_and_its_pools_back(self):
        since = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        running = subprocess.Popen(enter_command(self.observer.pid, ["hapair", "drill", "run", "power-off", "--yes", "demo"]), stdout=subprocess.DEVNULL)
        self.wait("the partner is off", lambda: not self.partner.is_on)
        self.kill_run("power-off", running)
        self.wait("it is on again", lambda: self.partner.is_on)
        self.wait("it has its pool again, and another drill could be run", lambda: self.drill("plan", "planned").returncode == 0)
        fences = [record["text"] for record in self.events(self.observer, "fence-started") if record["when_ns"] > since]
        self.assertLessEqual(len(fences), 1, "it was fenced while it came back:\n" + self.observer.execute("hapair", "events", "--last", "200").stdout)

    def test_what_an_ended_drill_leaves_after_its_undo_is_mended(self):
        running = subprocess.Popen(enter_command(self.observer.pid, ["hapair", "drill", "run", "power-off", "--yes", "demo"]), stdout=subprocess.PIPE,
                                   text=True)
        while "fault undone" not in (line := running.stdout.readline()):
            self.assertTrue(line, "it ended before")
        self.partner.cut_power()  # what an operator's mistake would be
        self.kill_run("power-off", running)
        running.stdout.close()
        self.assertRegex(self.refused_beside("agent-kill"), "or being cleaned up")
        self.wait("it is on again", lambda: self.partner.is_on)

    def refused_beside(self, fault):
        done = self.drill("run", fault, "--yes", "demo")
        self.assertNotEqual(done.returncode, 0, done.stdout)
        return done.stderr

    def test_a_partner_that_does_not_answer_or_has_lost_its_pool_is_no_partner_for_a_drill(self):
        self.partner.cut_power()
        self.wait("its pool is taken", lambda: [pool["state"] for pool in self.ask(self.observer, "status")["pools"]] == ["serving", "serving"])
        reason = self.refused_beside("agent-kill")
        self.assertIn("drill not started", reason)
        self.assertIn(f"{PARTNER} does not answer", reason)
        self.partner.power_on()
        answers = []
        self.wait("both nodes answer", lambda: answers.append(self.refused_beside("agent-kill")) or "does not answer" not in answers[-1])
        self.assertRegex(answers[-1], r"pool-a is \S+ on its home alpha and serving on the other node")

    def test_a_storage_that_stands_still_moves_nothing(self):
        report = self.run_drill("storage-stall")
        self.assertEqual(report["measured"]["figures"]["verdict"], "storage-stalled")

    def test_power_off_is_measured_undone_and_reported(self):
        pool = pool_named("pool-a")
        report = self.run_drill("power-off", "--probe", f"iscsi://{pool.portal}/{pool.iqn}/1")
        figures = report["measured"]["figures"]
        self.assertEqual(figures["verdict"], "unreachable")
        self.assertEqual([(pool["pool"], pool["permit"]) for pool in figures["pools"]], [("pool-a", "fenced")])
        self.assertGreater(figures["outage_ms"], 0)
        self.assertTrue(self.partner.is_on, "the drill switches it on again")
        kept = self.world.layout.node(OBSERVER, "var/lib/hapair/drills", report["drill"])
        suite = xml.etree.ElementTree.parse(f"{kept}/junit.xml").getroot().find("testsuite")
        self.assertEqual(int(suite.get("failures")), sum(not check["ok"] for check in report["checks"]))
        self.assertEqual(len(suite.findall("testcase")), len(report["checks"]))
        with open(f"{kept}/report.html", encoding="utf-8") as page:
            self.assertIn("client outage", page.read())
        told = [record["text"] for record in self.events(self.partner, "drill")]
        self.assertTrue(any("power-off" in text and f"run from {OBSERVER}" in text for text in told), told)

    def test_a_partner_that_is_not_ready_is_no_partner_for_a_drill(self):
        self.partner.execute("hapair", "maintenance", "on", "--reason", "a new disk")
        self.addCleanup(self.partner.execute, "hapair", "maintenance", "off")
        reason = self.refused("agent-kill", "--yes", "demo")
        self.assertIn(f"maintenance is set on {PARTNER} (a new disk); run hapair maintenance off", reason)

    def test_what_is_no_drill_is_refused_with_the_reason(self):
        self.assertIn("confirm the pair's name with --yes demo", self.refused("agent-kill"))
        self.assertIn("\"other\" does not match this pair's name, demo", self.refused("agent-kill", "--yes", "other"))
        self.assertIn("found \"icmp:alpha\"; allowed: tcp:HOST:PORT",
                      self.refused("agent-kill", "--yes", "demo", "--probe", "icmp:alpha"))
        pool = pool_named("pool-a")
        self.assertRegex(self.refused("agent-kill", "--yes", "demo", "--probe", f"iscsi://{pool.portal}/{pool.iqn}-none/1"),
                         r"is failing before the fault is injected \(0 of \d+ requests succeeded\): the login failed: ")
        self.assertIn(f"{PARTNER} does not allow cpu-load", self.refused("cpu-load", "--yes", "demo"))

    def test_a_plan_says_what_the_partner_would_not_do(self):
        planned = self.drill("plan", "cpu-load")
        self.assertEqual(planned.returncode, 1, planned.stdout)
        self.assertIn(f"FAIL {PARTNER} does not allow cpu-load", planned.stdout)
        self.assertIn("The drill cannot run", planned.stdout)

    def test_a_fault_whose_drill_is_killed_is_undone_at_once(self):
        verdict = lambda: self.ask(self.observer, "status")["partner_status"]["verdict"]
        running = subprocess.Popen(enter_command(self.observer.pid, ["hapair", "drill", "run", "rails-cut", "--yes", "demo",
                                                                     "--for", "100s"]), stdout=subprocess.DEVNULL)
        self.wait("the rails are cut", lambda: verdict() == "interconnect-lost")
        self.assertIn("is still running ", self.refused("agent-kill", "--yes", "demo"))
        self.kill_run("rails-cut", running)
        self.wait("they are whole again", lambda: verdict() == "alive")
        self.wait("the partner's records say why",
                  lambda: any("the controlling node disconnected" in record["text"] for record in self.events(self.partner, "drill")))


def main():
    global BUILD_FOLDER
    BUILD_FOLDER, tests = command_line.parse_tests(sys.argv[1:])
    reason = why_skipped()
    if reason:
        print(f"skipped: {reason}")
        return SKIPPED
    missing = what_is_missing()
    if missing:
        print(missing, file=sys.stderr)
        return 1
    outcome = unittest.main(argv=[sys.argv[0], *tests], exit=False, verbosity=2)
    return 0 if outcome.result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
