"""Fencing on real nodes: the configuration of hapair init with its default timings, and BMCs from ipmi_sim.

usage: fencing_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import signal
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import bmc  # noqa: E402
import command_line  # noqa: E402
import disturbances  # noqa: E402
from driver.namespaces import NamespacePair  # noqa: E402
from world.layout import NODES, POOLS, now_ns  # noqa: E402

BUILD_FOLDER = None


class Pair(unittest.TestCase):
    def start(self, agent="ipmi", change=lambda node, configuration: None, prepare=lambda: None, **shape):
        pair = NamespacePair(BUILD_FOLDER, agent, change, **shape)
        self.world, self.nodes, self.pair = pair.world, pair.world.machines, pair.demo
        self.driver = pair
        self.addCleanup(pair.close)
        pair.start(prepare)

    def wait(self, what, condition):
        self.driver.wait(what, condition)

    def wait_served(self, pool, node):
        self.driver.wait_served(pool, node)

    def wait_home(self):
        self.driver.wait_home()

    def wait_health(self, health, *nodes):
        for node in nodes or NODES:
            self.wait(f"the device of {node} is {health}",
                      lambda: [device["health"] for device in self.status(node).get("fence_health", [])] == [health])

    def wait_event(self, node, kind, since_ns, count=1):
        self.wait(f"{node} logs {kind}", lambda: len(self.events(node, kind, since_ns)) >= count)
        return self.events(node, kind, since_ns)[count - 1]

    def events(self, node, kind, since_ns):
        return [event for event in self.pair.records(node) if event["kind"] == kind and event["when_ns"] >= since_ns]

    def hapair(self, node, *words):
        return self.nodes[node].execute("hapair", *words)

    def status(self, node):
        return json.loads(self.hapair(node, "status", "--json").stdout)

    def set_device(self, node, device, refusal=""):
        """hapaird still starts with a device that a reload refuses."""
        path = Path(self.world.layout.node(node, "etc/hapair/hapair.json"))
        configuration = json.loads(path.read_text())
        configuration["fencing"]["devices"] = [{"name": "power", "action": "off"} | device]
        path.write_text(json.dumps(configuration, indent=1))
        done = self.hapair(node, "reload")
        self.assertEqual(done.returncode, 1 if refusal else 0, done.stderr)
        self.assertIn(refusal, done.stderr)
        if refusal:
            self.wait_event(node, "agent-started", self.nodes[node].signal_program("hapaird", signal.SIGKILL))
            self.wait_home()

    def install(self, name, text):
        path = Path(self.world.layout.programs, name)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return f"/usr/local/sbin/{name}"

    def assert_unharmed(self, since_ns):
        self.assertEqual(disturbances.fenced(self.world, since_ns), [])
        self.assertEqual(disturbances.moved(self.world, since_ns), [])

    def assert_safe(self):
        self.assertEqual(self.pair.verify_and_end(), 0, "two owners, or a lost write")


class Tolerance(Pair):
    def test_disturbances_cost_nothing_and_a_split_leaves_one_survivor(self):
        self.start()
        self.wait_health("ok")
        since_ns = now_ns()
        for seconds in (0.1, 0.2, 0.4, 0.8):
            disturbances.pause(self.nodes["beta"], seconds)
            self.wait_home()
        disturbances.outage(self.world, 0.2)
        self.wait_home()
        sessions = [self.status(node)["ccm"]["rails"][0]["sessions"] for node in NODES]
        with disturbances.packet_loss(self.world, 2):
            self.pair.pause(8)
        self.wait_home()
        self.assertEqual([self.status(node)["ccm"]["rails"][0]["sessions"] for node in NODES], sessions)
        self.assert_unharmed(since_ns)
        self.assertGreater(self.status("alpha")["longest_silence_ns"], 0)
        self.assertEqual(self.status("alpha")["fences_left"], 3)

        self.world.network.part()
        self.wait_served("pool-b", "alpha")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["beta"])
        self.assert_safe()


class Proof(Pair):
    def test_a_delayed_fence_is_cancelled_and_power_off_is_proof(self):
        def delayed(_node, configuration):
            configuration["fencing"]["devices"][0]["delay_ms"] = 600_000  # longer than this test
        self.start(change=delayed)
        self.wait_health("ok")
        since_ns = self.nodes["beta"].freeze()
        self.wait_event("alpha", "fence-started", since_ns)
        disturbances.thaw(self.nodes["beta"])
        self.wait_event("alpha", "fence-cancelled", since_ns)
        self.wait_home()
        self.assert_unharmed(since_ns)
        self.assertEqual(self.status("alpha")["fences_left"], 3)

        # Both nodes lose power. Beta returns alone, and still trusts its device.
        self.nodes["alpha"].cut_power()
        self.wait_served("pool-a", "beta")
        self.nodes["beta"].cut_power()
        self.nodes["beta"].power_on()
        self.wait("beta waits for alpha", lambda: self.status("beta").get("state") == "isolated")
        self.assertEqual(self.hapair("beta", "takeover", "--wait").returncode, 0)
        for pool in POOLS:
            self.wait_served(pool.name, "beta")
        self.assertEqual(disturbances.fenced(self.world, since_ns), [])
        self.assert_safe()


class BadDevices(Pair):
    def assert_reported(self, health, text, check_status):
        tested = self.hapair("alpha", "fence", "test")
        self.assertEqual(tested.returncode, 1, tested.stdout)
        self.assertIn(f"power: {health}", tested.stdout)
        checked = self.hapair("alpha", "check")
        self.assertEqual(checked.returncode, check_status)
        for shown in (tested, checked, self.hapair("alpha", "status"), self.hapair("alpha", "events")):
            self.assertIn(text, " ".join((shown.stdout + shown.stderr).split()))
            self.assertNotIn(bmc.PASSWORD, shown.stdout + shown.stderr)
        self.assertIn("FAIL a fence device of alpha needs attention: power: ",
                      self.hapair("alpha", "drill", "plan", "power-off").stdout)
        self.assertRegex(self.hapair("alpha", "metrics").stdout, r"hapair_fence_device_healthy\{.*\} 0\n")

    def test_they_are_reported_and_prove_nothing(self):
        self.start()
        since_ns = now_ns()
        self.assertIn("power: ok, reads on", self.hapair("alpha", "fence", "test", "power").stdout)
        self.assertIn("the devices are: power", self.hapair("alpha", "fence", "test", "other").stderr)
        options = bmc.options_for("beta", "fence_ipmilan")
        self.set_device("alpha", {"agent": "fence_ipmilan", "options": options | {"ipmitool_path": "/absent/ipmitool"}},
                        refusal="install ipmitool")
        self.assert_reported("misconfigured", "install ipmitool", 78)
        options["pasword"] = options.pop("password")
        self.set_device("alpha", {"agent": "fence_ipmilan", "options": options}, refusal="pasword")
        self.assert_reported("misconfigured", 'did you mean "password"?', 78)
        self.set_device("alpha", {"type": "ipmi", "options": bmc.options_for("beta", "ipmi") | {"username": "nobody"}})
        self.assert_reported("failed", "Unable to establish", 0)
        self.set_device("alpha", {"agent": "fence_scsi", "options": {"plug": "beta", "devices": "/run/disks/pool-b"}})
        self.assert_reported("unusable", '"type": "scsi"', 0)

        unused = {"agent": self.install("fence_unused", 'case "$(cat)" in *action=status*) exit 2 ;; esac')}
        for node in NODES:
            self.set_device(node, unused)
        self.assert_reported("untrusted", "while the partner was alive", 0)
        self.world.network.part()
        self.wait_event("alpha", "fence-failed", since_ns)
        self.assertEqual(self.events("alpha", "permit", since_ns), [])
        self.assertIn("alpha has begun to fence beta once", self.hapair("alpha", "health").stdout)
        self.assert_unharmed(since_ns)
        self.assert_safe()


class Slow(Pair):
    def test_fence_ipmilan_is_retried_until_the_bmc_answers(self):
        def impatient(_node, configuration):
            configuration["fencing"]["devices"][0]["timeout_ms"] = 6000
        self.start("fence_ipmilan", impatient)
        self.wait_health("ok")
        self.world.stop_bmcs()
        since_ns = self.nodes["beta"].freeze()
        self.wait_event("alpha", "fence-failed", since_ns, count=3)
        self.assertIn("retried automatically", self.status("alpha")["to_do"])
        self.world.start_bmcs()
        self.wait_served("pool-b", "alpha")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["beta"])
        self.assert_safe()

    def test_action_reboot_switches_on_a_partner_that_was_found_off(self):
        def reboots(_node, configuration):
            configuration["fencing"]["devices"][0]["action"] = "reboot"
        self.start(change=reboots)
        self.wait_health("ok")
        self.nodes["alpha"].cut_power()
        self.wait_served("pool-a", "beta")
        self.wait_home()
        self.assert_safe()

    def test_sbd_confirms_only_after_a_whole_msgwait(self):
        """No sbd daemon runs, and no watchdog is opened: the test cuts the power itself."""
        msgwait_s = 6
        self.start(more_disks={"sbd": 8 << 20})
        for words in (["-1", "2", "-4", str(msgwait_s), "create"], ["allocate", "beta"]):
            done = self.nodes["alpha"].execute("sbd", "-d", "/run/disks/sbd", *words)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.set_device("alpha", {"agent": "fence_sbd", "timeout_ms": 3000,
                                  "options": {"devices": "/run/disks/sbd", "plug": "beta"}})
        self.assertIn("must exceed the msgwait", " ".join(self.hapair("alpha", "fence", "test").stdout.split()))
        since_ns = self.nodes["beta"].cut_power()
        self.wait("the pill is on the disk",
                  lambda: "off" in self.nodes["alpha"].execute("sbd", "-d", "/run/disks/sbd", "list").stdout)
        self.assertEqual(self.events("alpha", "permit", since_ns), [])
        # The next daemon finds "already off".
        since_ns = self.nodes["alpha"].signal_program("hapaird", signal.SIGKILL)
        self.wait_served("pool-b", "alpha")
        confirmed = self.wait_event("alpha", "fence-confirmed", since_ns)
        self.assertGreaterEqual(float(confirmed["fields"]["took_ms"]), 1000 * msgwait_s)
        self.assert_safe()


def main():
    global BUILD_FOLDER
    BUILD_FOLDER, tests = command_line.parse_tests(sys.argv[1:])
    if os.geteuid() != 0:
        print("skipped: namespaces and loop devices need root")
        sys.exit(77)
    unittest.main(argv=[sys.argv[0], *tests], verbosity=2)


if __name__ == "__main__":
    main()
