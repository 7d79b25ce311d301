"""What the shortest commands and files mean for fencing, replication links and clients' timeouts.

usage: defaults_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import re
import sys
import unittest

import recipes_test

FILES = "device=/dev/disk/by-id/x,directory=/srv/p"
USAGE, EX_CONFIG = 2, 78


class Defaults(recipes_test.WithAgents):
    def run_init(self, *words, pool=FILES):
        return self.files.run("init", "--force", "--dir", self.file.parent, "--node", "alpha", "--partner", "beta",
                              "--link", "127.0.0.1=127.0.0.2", "--pool", f"name=p,home=alpha,{pool}", *words, input="")

    def fences(self, name):
        agent = self.files.write(name, "#!/bin/sh\n")
        os.chmod(agent, 0o755)
        return "--fence", f"{agent} plug=beta", "--partner-fence", f"{agent} plug=alpha"

    def check_without(self, pattern, replacement=""):
        text, count = re.subn(pattern, replacement, self.file.read_text())
        self.assertEqual(count, 1)
        self.file.write_text(text)
        return json.loads(self.files.run("check", "--json", self.file).stdout)

    def test_a_pair_without_proof_must_be_asked_for(self):
        done = self.run_init()
        self.assertEqual((done.returncode, self.file.exists()), (USAGE, False))
        self.assertIn("--without fencing", done.stderr)
        self.assertEqual(self.run_init(*self.fences("fence_scsi")).returncode, USAGE)
        self.assertEqual(self.run_init("--without", "fencing").returncode, 0)

    def test_a_hypervisor_needs_reserved_disks_or_consent(self):
        done = self.run_init(*self.fences("fence_virsh"))
        self.assertEqual(done.returncode, EX_CONFIG)
        self.assertIn("fencing.accept_suspend_risk", done.stdout)
        self.assertEqual(self.run_init(*self.fences("fence_virsh"), "--without", "suspend-safety").returncode, 0)
        problems = self.check_without(r'"accept_suspend_risk": true', '"accept_suspend_risk": false')["problems"]
        self.assertEqual(sum("accept_suspend_risk" in problem for problem in problems), 1)
        reserved = '"resources": [{"name": "disks", "type": "scsi:reservation"},'
        problems = self.check_without(r'"resources": \[', reserved)["problems"]
        self.assertEqual(sum("accept_suspend_risk" in problem for problem in problems), 0)

    def test_a_file_without_action_switches_the_partner_on_again(self):
        self.run_init(*self.fences("fence_switch"))
        for old, new, expected in (('"cycle"', '"off"', {"stays-off"}), ('"action": "off", ', "", set())):
            kinds = {each["kind"] for each in self.check_without(old, new)["uncovered"]}
            self.assertEqual(kinds & {"stays-off", "storage-stalled"}, expected)

    def test_a_replication_link_without_a_secret_must_be_asked_for(self):
        self.run_init(*self.fences("fence_switch"), pool="drbd=/dev/disk/by-id/x,directory=/srv/p")
        for old, new, refused in ((', "verify_partner": true', ' /* */', True),
                                  (r' /\* \*/', ', "verify_partner": false', False)):
            problems = self.check_without(old, new)["problems"]
            self.assertEqual(any("verify_partner" in problem for problem in problems), refused, problems)

    def test_linux_and_hypervisors_get_the_same_timeout(self):
        self.run_init(*self.fences("fence_switch"),
                      pool="device=/dev/disk/by-id/x,ip=192.0.2.10/24,service=iscsi,clients=iqn.2026-01.org.example:c")
        said = [self.files.run("--config", self.file, "pool", "connect", "p", *words).stdout
                for words in ([], ["--for", "libvirt"])]
        linux, libvirt = (int(re.search(r"replacement_timeout (?:=|--value) (\d+)", each)[1]) for each in said)
        self.assertEqual(linux, libvirt)
        self.assertGreater(linux, int(re.search(r"takes at most (\d+) s", said[1])[1]))


if __name__ == "__main__":
    recipes_test.BUILD_FOLDER = sys.argv.pop(1)
    unittest.main()
