"""Tests of fence_hapair; ra_test.py runs them."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree

from ra_world import FENCE_AGENT, GENERIC, PROMOTED, SUCCESS, World, call_fence

FENCE_SCHEMA = "/usr/share/cluster/relaxng/metadata.rng"


class FenceMetadata(unittest.TestCase):
    def test_it_is_valid_under_the_fence_agents_own_schema(self):
        self.assertTrue(os.path.exists(FENCE_SCHEMA), f"there is no {FENCE_SCHEMA}: deploy/setup --for cluster fetches it")
        text = subprocess.run([FENCE_AGENT, "-o", "metadata"], capture_output=True, text=True, check=True).stdout
        done = subprocess.run(["xmllint", "--noout", "--nonet", "--relaxng", FENCE_SCHEMA, "-"], input=text, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_every_action_that_it_names_is_one_that_it_has(self):
        done = subprocess.run([FENCE_AGENT, "-o", "metadata"], capture_output=True, text=True, check=True)
        root = xml.etree.ElementTree.fromstring(done.stdout)
        self.assertEqual(root.get("name"), "fence_hapair")
        actions = {action.get("name") for action in root.find("actions")}
        self.assertEqual(actions, {"reboot", "off", "status", "monitor", "list", "metadata", "validate-all"})
        for parameter in root.find("parameters"):
            self.assertTrue(parameter.find("getopt").get("mixed") and parameter.find("content").get("type") and parameter.find("shortdesc").text)
        for action in actions - {"metadata"}:
            status, said = call_fence(f"action={action}\nhapair=/nowhere/hapair\n")
            self.assertEqual(status, GENERIC)
            self.assertIn("/nowhere/hapair was not found", said, action)

    def test_pacemaker_reads_it(self):
        folder = tempfile.mkdtemp(prefix="hapair-fence-", dir="/run")
        self.addCleanup(shutil.rmtree, folder)
        shutil.copytree("/usr/sbin", f"{folder}/sbin", symlinks=True, ignore=lambda _, names: [name for name in names if not name.startswith("fence_")])
        shutil.copy2(FENCE_AGENT, f"{folder}/sbin/fence_hapair")
        done = subprocess.run(["unshare", "--mount", "sh", "-c", f"PATH=$PATH:{folder}; tool=$(command -v stonith_admin); cp $tool {folder}/tool; "
                               f"mount --bind {folder}/sbin /usr/sbin && exec {folder}/tool --metadata --agent fence_hapair"],
                              capture_output=True, text=True, check=False, timeout=60)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('name="power_timeout"', done.stdout)

    def test_what_is_wrong_is_said_in_a_sentence(self):
        for given, sentence in (("action=explode\n", 'unknown action "explode"'), ("power_timeout=soon\n", "a number of seconds"),
                                ("power_timeout=0\n", "1 to 3600"), ("action=validate-all\nconfig=/nowhere\n", "/nowhere cannot be read")):
            status, said = call_fence(f"hapair=/bin/true\n{given}")
            self.assertEqual((status, sentence in said), (GENERIC, True), said)
        self.assertEqual(call_fence("nodename=beta\npcmk_what=1\n# a remark\n\naction=validate-all\nhapair=/bin/true\nconfig=/dev/null")[0], SUCCESS)


class FenceAgent(World):
    """Its reset of a whole node is in `tests/interop/run fencing`: here no node can be reset, and nothing must come of an order."""

    def test_a_pair_that_is_well(self):
        for action in ("status", "monitor", "validate-all"):
            self.fence("alpha", action, SUCCESS)
        self.fence("alpha", "list", SUCCESS, "beta")
        self.fence("beta", "list", SUCCESS, "alpha")
        self.fence("alpha", "reboot", GENERIC, "alpha can reset only beta", plug="alpha")

    def test_a_partner_that_cannot_reset_itself_is_not_fenced_and_serves_on(self):
        self.expect("beta", "start", SUCCESS)
        self.expect("beta", "promote", SUCCESS)
        for action in ("reboot", "off"):
            self.fence("alpha", action, GENERIC, 'cannot reset its node (its ccm.poison.reset is "none")')
        self.assertTrue(self.runs("beta"))
        self.expect("beta", "monitor", PROMOTED)
        self.assertEqual(self.pair.told("beta", "poisoned"), [])
        self.assertEqual(len([text for text in self.pair.told("alpha", "cluster-fence") if "fencing of beta failed" in text]), 2)

    def test_a_partner_that_cannot_be_told_is_not_fenced(self):
        for rail in self.pair.rails.values():
            rail.tell("both", "cut")
        self.pair.wait_verdict("alpha", "unreachable")
        self.pair.wait_until(lambda: all(rail["handshake"] != "connected" for rail in
                                         json.loads(self.pair.hapair("alpha", "status", "--json").stdout)["ccm"]["rails"]), "alpha gives its rails up")
        self.fence("alpha", "reboot", GENERIC, "no rail to beta is connected")
        self.fence("alpha", "status", GENERIC, "cannot tell whether beta is running")
        self.fence("alpha", "monitor", SUCCESS)
