"""Pairs in which beta runs the last release, which tests/released-build builds.

usage: mixed_releases_test.py BUILD_FOLDER [TEST...]"""

import shutil
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests"))
from driver.namespaces import NamespacePair  # noqa: E402
from world.world import programs_below  # noqa: E402


def script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Mixed(unittest.TestCase):
    old_programs = ["ccmd", "hapaird"]

    def start(self, agent, change=lambda node, configuration: None, **shape):
        self.pair = NamespacePair(BUILD_FOLDER, agent, change, **shape)
        self.addCleanup(self.pair.close)
        self.alpha, self.beta = self.pair.nodes
        self.pair.start(lambda: self.install_release(Path(self.pair.world.layout.programs)))
        for node in self.pair.nodes:
            self.pair.wait(f"the device of {node.node} is ok", lambda: [
                device["health"] for device in node.ask("status").get("fence_health", [])] == ["ok"])

    def install_release(self, programs):
        folder = subprocess.check_output([ROOT / "tests/released-build"], text=True).strip()
        for name, path in programs_below(folder, self.old_programs).items():
            (programs / name).rename(programs / f"{name}.alpha")
            shutil.copy2(path, programs / f"{name}.beta")
            script(programs / name, f'exec /usr/local/sbin/{name}.$(cat /etc/hostname) "$@"')

    def split(self):
        """Returns the only node that is fenced."""
        self.alpha.fault("split")
        victim = self.pair.wait("a node is fenced", self.pair.fenced)[0]
        self.pair.wait_all_on(self.beta if victim == "alpha" else self.alpha)
        self.assertEqual(self.pair.fenced(), [victim])
        self.pair.verify()
        return victim


class Released(Mixed):
    def test_each_node_takes_over_from_the_other_and_gives_back(self):
        self.start("fence_ipmilan")
        self.assertFalse(self.alpha.ask("status")["configuration_differs"])
        for victim, survivor in (self.pair.nodes, reversed(self.pair.nodes)):
            victim.fault("power-off")
            self.pair.wait_all_on(survivor)
            victim.fault("power-on")
            self.pair.wait_home()
        history = self.alpha.ask("history")
        self.assertIn("beta stopped responding", [outage["cause"] for outage in history["pools"][1]["outages"]])
        self.assertEqual(history["problems"], ["the partner's history is missing: its release keeps no history"]
                         if "hapaird" in self.old_programs else [])
        self.pair.verify()


class ReleasedCcmd(Released):
    old_programs = ["ccmd"]


class ReleasedHapaird(Released):
    old_programs = ["hapaird"]


class ReleasedSplit(Mixed):
    def test_a_split_leaves_one_survivor(self):
        self.start("ipmi")
        self.assertEqual(self.split(), "beta")

    def test_a_split_leaves_one_survivor_if_the_old_node_goes_first(self):
        def patient(node, configuration):
            if node == "alpha":
                configuration["takeover"] = {"silence_ms": 4500}
        self.start("ipmi", patient)
        self.assertEqual(self.split(), "alpha")


if __name__ == "__main__":
    BUILD_FOLDER = Path(sys.argv.pop(1)).absolute()
    unittest.main(verbosity=2)
