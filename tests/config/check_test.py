"""`hapair check` on broken configurations, to the letter, and on the files of both nodes.

usage: check_test.py BUILD_FOLDER [TEST...]

With UPDATE_EXPECTED=1 what it says is written to broken/NAME.expected; look at each difference before it is committed."""

import os
import re
import sys
import unittest

from node_files import BROKEN, HERE, NodeFiles, broken_files

BUILD_FOLDER = ""
EX_CONFIG = 78


class Broken(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)

    def check(self, name):
        self.files.take(os.path.join(BROKEN, f"{name}.json"))
        done = self.files.run("check", f"{name}.json")
        self.assertEqual((done.returncode, done.stdout), (EX_CONFIG, ""))
        said = done.stderr.replace(self.files.folder, "FOLDER")
        for line in said.splitlines():
            self.assertRegex(line, rf"^{name}\.json:\d+:\d+: ", "each names file, line and column")
        expected = os.path.join(BROKEN, f"{name}.expected")
        if os.environ.get("UPDATE_EXPECTED"):
            with open(expected, "w", encoding="utf-8") as file:
                file.write(said)
        with open(expected, encoding="utf-8") as file:
            self.assertEqual(said, file.read())


for each in broken_files():
    setattr(Broken, f"test_{each.replace('-', '_')}", lambda self, name=each: self.check(name))


class BothNodes(unittest.TestCase):
    """alpha.json, and beta's file as it should be but for one change."""

    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        self.files.take(os.path.join(HERE, "alpha.json"))
        with open(os.path.join(self.files.folder, "alpha.json"), encoding="utf-8") as file:
            swapped = {"alpha": "beta", "beta": "alpha", "10.11.0.1": "10.11.0.2", "10.11.0.2": "10.11.0.1", "192.168.7.1": "192.168.7.2",
                       "192.168.7.2": "192.168.7.1"}
            words = "|".join(re.escape(f'"{word}"') for word in swapped)
            self.beta = re.sub(words, lambda found: f'"{swapped[found[0][1:-1]]}"', file.read()).replace('"home": "beta"', '"home": "alpha"')

    def compare(self, *changes):
        beta = self.beta
        for old, new in changes:
            self.assertIn(old, beta)
            beta = beta.replace(old, new, 1)
        self.files.write("beta.json", beta)
        return self.files.run("check", "alpha.json", "beta.json")

    def differs(self, old, new, *expected):
        done = self.compare((old, new))
        self.assertEqual((done.returncode, done.stderr.splitlines()), (EX_CONFIG, list(expected)))

    def test_files_that_belong_together(self):
        done = self.compare()
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertTrue(done.stdout.startswith("alpha.json and beta.json: ok, the files match\n"), done.stdout)

    def test_names(self):
        self.differs('"lab"', '"lob"', 'beta.json:3:3: pair: found "lob"; allowed: "lab", to match pair in alpha.json:3:3')
        self.differs('"name": "pool-a"', '"name": "pool-b"',
                     'beta.json:24:7: pools[0].name: found "pool-b"; allowed: "pool-a", to match pools[0].name in alpha.json:24:7')

    def test_addresses_crosswise(self):
        self.differs('"partner_address": "10.11.0.1"', '"partner_address": "10.11.0.3"',
                     'beta.json:9:67: ccm.rails[0].partner_address: found "10.11.0.3"; allowed: "10.11.0.1", to match ccm.rails[0].address in '
                     'alpha.json:9:43')
        self.differs('"address": "192.168.7.2"', '"address": "192.168.7.9"',
                     'beta.json:12:24: ccm.networks[0].address: found "192.168.7.9"; allowed: "192.168.7.2", to match ccm.networks[0].partner_address '
                     'in alpha.json:12:50')

    def test_disks_in_the_same_order(self):
        one = '      {"name": "mailbox", "device": "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4-part1"}\n'
        second, third = (f'      {{"name": "m{i}", "device": "/dev/disk/by-id/m{i}"}}' for i in (2, 3))
        with open(os.path.join(self.files.folder, "alpha.json"), encoding="utf-8") as file:
            self.files.write("alpha.json", file.read().replace(one, f"{one[:-1]},\n{second},\n{third}\n"))
        done = self.compare((one, f"{one[:-1]},\n{third},\n{second}\n"))
        self.assertEqual(done.stderr.splitlines(), [
            'beta.json:16:8: ccm.mailbox_disks[1].name: found "m3"; allowed: "m2", to match ccm.mailbox_disks[1].name in alpha.json:16:8',
            'beta.json:17:8: ccm.mailbox_disks[2].name: found "m2"; allowed: "m3", to match ccm.mailbox_disks[2].name in alpha.json:17:8'])

    def test_what_a_pool_is(self):
        self.differs('"directory": "/srv/a"', '"directory": "/srv/b"',
                     'beta.json:27:110: pools[0].resources[0].parameters.directory: found "/srv/b"; allowed: "/srv/a", to match '
                     'pools[0].resources[0].parameters.directory in alpha.json:27:110')

    def test_lease_times_may_differ_and_are_told(self):
        done = self.compare(('"duration_ms": 5000', '"duration_ms": 9000'))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("beta.json:20:13: lease.duration_ms: 9000 here and 5000 in alpha.json:20:13; this is allowed, but the two nodes "
                      "then take over after different delays\n", done.stdout)

    def test_another_key(self):
        self.files.write("beta/beta.json", self.beta)
        os.chmod(self.files.write("beta/pair.key", "x" * 32), 0o600)
        done = self.files.run("check", "alpha.json", "beta/beta.json")
        self.assertEqual(done.returncode, EX_CONFIG)
        self.assertRegex(done.stderr, r"^beta/beta\.json:6:3: key_file: found key fingerprint [0-9a-f-]{19} \(beta/pair\.key\); allowed: [0-9a-f-]{19}, as in "
                                      r"\S*pair\.key\. Copy one node's key to the other\n$")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    BUILD_FOLDER = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
