"""Fencing on real nodes: the configuration of hapair init with its default timings, and BMCs from ipmi_sim.

usage: fencing_test.py BUILD_FOLDER [TEST...]"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy/demo"))
import bmc  # noqa: E402
import command_line  # noqa: E402
import disturbances  # noqa: E402
from demonstration import Demonstration  # noqa: E402
from world.layout import NODES, POOLS, now_ns, partner_of  # noqa: E402
from world.world import programs_below  # noqa: E402

BUILD_FOLDER = None
PATIENCE_S = 120


class Pair(unittest.TestCase):
    def start(self, agent="ipmi", change=lambda node, configuration: None, prepare=lambda: None, **shape):
        self.world = bmc.BmcWorld(BUILD_FOLDER, os.environ.get("HAPAIR_WORLD", "fencing"),
                                  shape=bmc.init_shape(BUILD_FOLDER, agent, change, **shape))
        self.nodes = self.world.machines
        self.pair = Demonstration(argparse.Namespace(keep=False), self.world)
        self.world.on_fenced = lambda node: None  # only the test switches a node on
        self.addCleanup(self.pair.end)
        self.world.claim()
        self.world.build()
        prepare()
        self.world.watcher.start()
        for machine in self.nodes.values():
            machine.power_on()
        for client in self.world.clients.values():
            client.writes_per_second = 40
            client.start()
        self.wait_home()

    def wait(self, what, condition):
        try:
            self.pair.wait(what, PATIENCE_S, lambda: condition() or self.pair.pause(0.2))
        except Exception:
            for node in NODES:
                print("\n".join(f"{node}: {record['text']}" for record in self.pair.records(node)[-40:]))
            for pool, client in self.world.clients.items():
                print(pool, self.pair.holder(pool=pool), *map(client.last, ("progress", "session-lost", "dial-failed")))
            print(f"failed to wait until {what}; the watcher's exit status: {self.world.watcher.process.poll()}")
            raise

    def wait_served(self, pool, node):
        def served():
            holder, since_ns = self.pair.holder(pool=pool)
            return holder == node and self.pair.writes_since(since_ns, pool)
        self.wait(f"{node} serves {pool}", served)

    def wait_home(self):
        for pool in POOLS:
            self.wait_served(pool.name, pool.home)
        for node in NODES:
            self.wait("the partner is alive", lambda: self.status(node)["partner_status"]["verdict"] == "alive")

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
        configuration["fencing"]["devices"] = [{"name": "power"} | device]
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


class Released(Pair):
    """Beta runs the first release, which tests/released-build builds."""
    old_programs = ["ccmd", "hapaird"]
    release = "e7fd02a"

    def install_release(self):
        folder = subprocess.check_output([ROOT / "tests/released-build", self.release], text=True).strip()
        for name, path in programs_below(folder, self.old_programs).items():
            programs = Path(self.world.layout.programs)
            (programs / name).rename(programs / f"{name}.alpha")
            shutil.copy2(path, programs / f"{name}.beta")
            self.install(name, f'exec /usr/local/sbin/{name}.$(cat /etc/hostname) "$@"')

    def test_each_node_takes_over_from_the_other_and_gives_back(self):
        def patient(node, configuration):
            if node == "beta":
                configuration["takeover"] = {"hold_ms": 4000}  # as CHANGELOG.md advises
        self.start("fence_ipmilan", patient, self.install_release)
        self.wait_health("ok", "alpha")
        self.assertEqual(self.status("beta")["fence_health"] == [],
                         "hapaird" in self.old_programs and self.release == Released.release)
        self.assertFalse(self.status("alpha")["configuration_differs"])
        for pool in POOLS:
            self.nodes[pool.home].cut_power()
            self.wait_served(pool.name, partner_of(pool.home))
            self.nodes[pool.home].power_on()
            self.wait_home()
        self.assert_safe()


class ReleasedSplit(Pair):
    old_programs, release, install_release = Released.old_programs, Released.release, Released.install_release

    def test_a_split_leaves_one_survivor(self):
        self.start("fence_ipmilan", prepare=self.install_release)
        self.wait_health("ok", "alpha")
        since_ns = now_ns()
        self.world.network.part()
        self.wait("a node is fenced", lambda: disturbances.fenced(self.world, since_ns))
        victim = disturbances.fenced(self.world, since_ns)[0]
        for pool in POOLS:
            self.wait_served(pool.name, partner_of(victim))
        self.assertEqual(disturbances.fenced(self.world, since_ns), [victim])
        self.assert_safe()


class ReleasedCcmd(Released):
    old_programs = ["ccmd"]


class ReleasedHapaird(Released):
    old_programs = ["hapaird"]


class ThirdRelease(Released):
    release = "23cdf917"

    def test_a_split_leaves_one_survivor(self):
        self.start(prepare=self.install_release)
        self.wait_health("ok")
        since_ns = now_ns()
        self.world.network.part()
        self.wait_served("pool-b", "alpha")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["beta"])
        self.assert_safe()

    def test_a_split_leaves_one_survivor_if_the_old_node_goes_first(self):
        def patient(node, configuration):
            if node == "alpha":
                configuration["takeover"] = {"silence_ms": 4500}
        self.start(change=patient, prepare=self.install_release)
        self.wait_health("ok")
        since_ns = now_ns()
        self.world.network.part()
        self.wait_served("pool-a", "beta")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["alpha"])
        self.assert_safe()


class FourthRelease(ThirdRelease):
    release = "276b64d5"


class SecondRelease(ThirdRelease):
    release = "8934805"

    def test_a_replicated_pool_is_refused_and_disturbs_no_other(self):
        def replicates(_node, configuration):
            configuration["pools"].append({"name": "copied", "home": "alpha", "resources": [
                {"name": "drbd", "type": "ocf:hapair:drbd", "parameters": {"resource": "copied", "minor": 100}}]})

        def install():
            self.install_release()
            agents = Path(self.world.layout.programs, "ocf/resource.d")
            shutil.copytree(ROOT / "resource-agents", agents / "hapair")
            (agents / "heartbeat").symlink_to("/usr/lib/ocf/resource.d/heartbeat")
            (agents.parent / "lib").symlink_to("/usr/lib/ocf/lib")
            self.install("hapaird", 'OCF_ROOT=/usr/local/sbin/ocf exec "$0.$(cat /etc/hostname)" "$@"')
        self.start(change=replicates, prepare=install)
        self.wait("health names the release", lambda: "upgrade beta" in self.hapair("alpha", "health").stdout)
        self.nodes["alpha"].cut_power()
        self.wait_served("pool-a", "beta")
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
