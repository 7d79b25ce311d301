"""`hapair check` against Debian's real agents, and files as people write them.

usage: agents_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import shutil
import sys
import unittest
from pathlib import Path

from node_files import NodeFiles

BUILD_FOLDER = None
EX_CONFIG = 78
FILE = """{
  "pair": "lab", "node": "alpha", "partner": "beta", "key_file": "KEY",
  "ccm": {"rails": [{"name": "r0", "fabric": "iwarp", "address": "127.0.0.1", "partner_address": "127.0.0.2"}]},
  "fencing": {"devices": [{"name": "power", "agent": "fence_ipmilan", "timeout_ms": 30000,
                           "options": {"ip": "127.0.0.9", "username": "hapair", "lanplus": 1}}]},
  "pools": [{"name": "tank", "home": "alpha", "resources": [
    {"name": "fs", "type": "ocf:heartbeat:Filesystem", "restarts": 3,
     "parameters": {"device": "/dev/disk/by-id/tank", "directory": "/srv/tank", "fstype": "xfs", "options": "ro"}}
  ]}]
}
"""


class Check(unittest.TestCase):
    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        shutil.rmtree(Path(self.files.folder, "ocf"))
        Path(self.files.folder, "ocf").symlink_to("/usr/lib/ocf")

    def check(self, code, *changes, encoding="utf-8"):
        text = FILE.replace("KEY", self.files.key)
        for old, new in changes:
            self.assertIn(old, text)
            text = text.replace(old, new, 1)
        Path(self.files.folder, "given.json").write_text(text, encoding=encoding)
        Path(self.files.folder, "given.json").chmod(0o600)
        done = self.files.run("check", "given.json")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def with_resource(self, resource, pool="tank"):
        added = json.dumps({"name": "more"} | resource)
        if pool == "tank":
            return "}}\n  ]}", f"}}}}, {added}\n  ]}}"
        return "\n  ]}]", f'\n  ]}}, {{"name": "{pool}", "home": "beta", "resources": [{added}]}}]'


class Agents(Check):
    def test_an_absent_disk_is_only_a_warning(self):
        self.assertRegex(self.check(0), "ok, with warnings .*tank cannot start on this node: "
                                        "the disk /dev/disk/by-id/tank does not exist.* hapair fence test")

    def test_misspelled_and_missing_parameters(self):
        self.assertRegex(self.check(EX_CONFIG, ('"options": "ro"', '"optons": "ro"')),
                         r'given.json:8:\d+: .*optons.*did you mean "options"')
        self.assertRegex(self.check(EX_CONFIG, ("directory", "directroy")), r'^[^;]*; did you mean "directory"\?$')
        self.assertRegex(self.check(EX_CONFIG, ("username", "usernme")), r'given.json:5:\d+: .*"username"')
        self.assertIn('requires the parameter "device"',
                      self.check(EX_CONFIG, ('"device": "/dev/disk/by-id/tank", ', "")))

    def test_a_timeout_that_was_meant_as_seconds(self):
        self.assertIn("far below", self.check(0, ('"restarts": 3', '"start_timeout_ms": 120')))

    def test_agents_that_cannot_work_here(self):
        monitor = {"type": "ocf:heartbeat:ethmonitor", "parameters": {"interface": "eth0"}}
        self.assertIn("only as a Pacemaker resource", self.check(EX_CONFIG, self.with_resource(monitor)))
        server = {"type": "ocf:heartbeat:nfsserver"}
        self.check(0, self.with_resource(server))
        self.assertIn("use it in one pool only",
                      self.check(EX_CONFIG, self.with_resource(server), self.with_resource(server, "other")))

    def test_names_that_a_target_rejects(self):
        def target(code, agent, **parameters):
            return self.check(code, self.with_resource({"type": f"ocf:heartbeat:{agent}", "parameters": parameters}))
        short = "iqn.2026-01.example:tank"
        self.assertIn("LIO rejects", target(EX_CONFIG, "iSCSITarget", implementation="lio-t", iqn=short))
        target(0, "iSCSITarget", implementation="tgt", iqn=short)
        said = target(0, "iSCSITarget", implementation="lio-t", iqn="iqn.2026-01.org.example:tank")
        self.assertEqual("apt install targetcli-fb" in said, not shutil.which("targetcli"))
        self.assertIn("no slash", target(EX_CONFIG, "nvmet-subsystem", nqn="nqn.2026-01.org.example:a/b"))
        said = target(0, "nvmet-subsystem", nqn="tank")
        self.assertIn("use the form nqn.", said)
        self.assertEqual("hapair prepare, to load the kernel module nvmet" in said,
                         not Path("/sys/module/nvmet").exists())

    @unittest.skipUnless(os.geteuid() == 0, "only root's check runs validate-all")
    def test_a_failed_validation_hides_the_password(self):
        root = Path(self.files.folder, "ocf")
        root.unlink()
        shutil.copytree("/usr/lib/ocf", root)
        (root / "resource.d/heartbeat/iSCSITarget").write_text(
            '#!/bin/sh\n[ "$1" = validate-all ] || exec /usr/lib/ocf/resource.d/heartbeat/iSCSITarget "$1"\n'
            'echo "$OCF_RESKEY_incoming_password is too short" >&2; exit 6\n')
        parameters = {"implementation": "tgt", "iqn": "iqn.2026-01.org.example:tank", "incoming_password": "hunter2"}
        said = self.check(0, self.with_resource({"type": "ocf:heartbeat:iSCSITarget", "parameters": parameters}))
        self.assertIn("[redacted] is too short", said)

    def test_an_fsid_in_two_pools(self):
        def export(pool, directory, fsid):
            parameters = {"clientspec": "*", "directory": directory, "fsid": fsid}
            return self.with_resource({"type": "ocf:heartbeat:exportfs", "parameters": parameters}, pool)
        mount = {"name": "fs", "type": "ocf:heartbeat:Filesystem",
                 "parameters": {"device": "/dev/disk/by-id/other", "directory": "/srv/other", "fstype": "xfs"}}
        mounted = ('"beta", "resources": [', f'"beta", "resources": [{json.dumps(mount)}, ')
        first = export("tank", "/srv/tank/a /srv/tank/b", 1)
        self.check(0, first, export("other", "/srv/other", 3), mounted)
        self.assertIn("/srv/tank/b and /srv/other both have fsid 2",
                      self.check(EX_CONFIG, first, export("other", "/srv/other", 2), mounted))

    def test_the_built_in_address(self):
        def address(code, **parameters):
            return self.check(code, self.with_resource({"type": "address", "parameters": parameters}))
        address(0, ip="fd00::1", cidr_netmask=64, nic="eth0.7")
        self.assertIn("goes in cidr_netmask", address(EX_CONFIG, ip="192.0.2.1/24"))
        self.assertIn("from 1 to 32", address(EX_CONFIG, ip="192.0.2.1", cidr_netmask=64))
        self.assertIn("network interface", address(EX_CONFIG, ip="192.0.2.1", nic="../x"))
        self.assertIn("unknown parameter", address(EX_CONFIG, ip="192.0.2.1", nick="eth0"))

    def test_both_nodes_fence_the_same_bmc(self):
        rail = {"name": "r0", "fabric": "iwarp", "address": "127.0.0.2", "partner_address": "127.0.0.1"}
        nodes = {"alpha": {}, "beta": {"ccm": {"rails": [rail]}}}
        self.files.write("node", "alpha\n")
        said = self.check(EX_CONFIG, ('"node": "alpha", "partner": "beta"', f'"nodes": {json.dumps(nodes)}'))
        self.assertIn("127.0.0.9", said)

    def test_one_bmc_by_name_and_by_address(self):
        def fence(**options):
            options |= {"username": "hapair", "password": "x"}
            return {"devices": [{"name": "bmc", "type": "ipmi", "options": options}]}
        rail = {"name": "r0", "fabric": "iwarp", "address": "127.0.0.2", "partner_address": "127.0.0.1"}
        nodes = {"alpha": {"fencing": fence(ip="LocalHost")},
                 "beta": {"ccm": {"rails": [rail]}, "fencing": fence(ip="127.0.0.1", ipport=623)}}
        self.files.write("node", "alpha\n")
        said = self.check(EX_CONFIG, ('"node": "alpha", "partner": "beta"', f'"nodes": {json.dumps(nodes)}'))
        self.assertIn("both nodes fence 127.0.0.1", said)


class Forms(Check):
    def test_that_are_accepted(self):
        plain = self.check(0)
        said = self.check(0, ("30000", '"30s"'), ('"restarts": 3', '"restarts": "3"'), ('"ro"}}', '"ro",},},'),
                          ('key",\n', 'key", # a quote ", a /* and a brace }\n'))
        self.assertEqual(said, plain)
        self.check(0, ('"restarts": 3', '"restarts": 3.0'))
        self.check(0, ("127.0.0.1", "fe80::1%lo"), ("127.0.0.2", "fe80::2%lo"))

    def test_that_are_refused_with_a_remedy(self):
        self.assertIn("save it as UTF-8", self.check(EX_CONFIG, encoding="utf-16"))
        self.assertIn("choose a shorter name", self.check(EX_CONFIG, ('"tank"', f'"{"t" * 40}"')))
        self.assertIn("more than 64 levels", self.check(EX_CONFIG, ('"lab"', "[" * 100_000 + "]" * 100_000)))
        self.assertIn('such as "30s"', self.check(EX_CONFIG, ("30000", '"30 fortnights"')))

    def test_control_characters_are_escaped(self):
        said = self.check(EX_CONFIG, ('"restarts"', r'"a\u001b[2J\u009bb"'), ('"lab"', '"l\u009bb"'))
        self.assertIn(r"a\u001b[2J\u009bb", said)
        self.assertNotRegex(said, "[\x00-\x1f\x7f-\x9f]")


if __name__ == "__main__":
    BUILD_FOLDER = str(Path(sys.argv[1]).absolute())
    if not (Path("/usr/lib/ocf/resource.d/heartbeat").exists() and Path("/usr/sbin/fence_ipmilan").exists()):
        print("skipped: resource-agents and fence-agents are not installed")
        sys.exit(77)
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
