"""deploy/journal/hapair.catalog explains every record that the code can make, and no other; journalctl takes it.

usage: catalog_test.py BUILD_FOLDER [TEST...]"""

import glob
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CATALOG = os.path.join(SOURCE, "deploy/journal/hapair.catalog")
KIND = r'"([a-z]+(?:-[a-z]+)*)"'
# How records are made: record(now, severity, "kind", ..., tell(severity, "kind", ..., .kind = "kind", Record{now, severity, "kind", ...
MADE = (re.compile(rf"(?:[sS]everity(?:::\w+)?\b[^\";{{}}]{{0,90}}?),\s*{KIND}\s*,"), re.compile(rf"\bkind = {KIND}"), re.compile(rf"log_to_journal\({KIND}"),
        re.compile(rf"\? {KIND} : \"fence-failed\""), re.compile(rf"\"fence-confirmed\" : {KIND}"))
ALERTS = ("node", "fencing", "resource", "attribute")  # text_of(ClusterAlert::Kind), behind "pacemaker-"


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def message_id(kind):
    """As agent/base/events/record_text.cc makes it."""
    key = hashlib.blake2b(b"hapair pair key 1\0hapair journal message ids, version 1\0", digest_size=32).digest()
    made = bytearray(hashlib.blake2b(kind.encode(), key=key, digest_size=16).digest())
    made[6] = made[6] & 0x0F | 0x40
    made[8] = made[8] & 0x3F | 0x80
    return made.hex()


class Catalog(unittest.TestCase):
    maxDiff = None

    def test_it_has_what_the_code_makes_and_nothing_else(self):
        made = {f"pacemaker-{alert}" for alert in ALERTS}
        named = dict(re.findall(r'(k\w+) = (".*");', read(os.path.join(SOURCE, "agent/core/model/event_kinds.h"))))
        for folder in ("core", "health/alerts", "base/events", "proof/mailbox", "proof/corosync", "proof/pacemaker", "base/state", "daemon"):
            sources = glob.glob(os.path.join(SOURCE, "agent", folder, "**/*.cc"), recursive=True)
            for path in set(sources) - {os.path.join(SOURCE, "agent/base/events/record_text.cc")}:
                text = re.sub(r"event_kind::(\w+)", lambda found: named[found[1]], read(path))
                made.update(*({found[1] for found in pattern.finditer(text)} for pattern in MADE))
        entries = re.findall(r"^# ([a-z-]+)\n-- ([0-9a-f]{32})$", read(CATALOG), flags=re.MULTILINE)
        self.assertEqual([kind for kind, _ in entries], sorted(made))
        self.assertEqual(entries, [(kind, message_id(kind)) for kind, _ in entries])

    def test_journalctl_takes_it_and_finds_each(self):
        if not shutil.which("journalctl"):
            self.skipTest("there is no journalctl here")
        with tempfile.TemporaryDirectory() as root:
            os.makedirs(os.path.join(root, "usr/lib/systemd/catalog"))
            os.makedirs(os.path.join(root, "var/lib/systemd/catalog"))
            shutil.copy(CATALOG, os.path.join(root, "usr/lib/systemd/catalog"))
            done = subprocess.run(["journalctl", f"--root={root}", "--update-catalog"], capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            listed = subprocess.run(["journalctl", f"--root={root}", "--list-catalog"], capture_output=True, text=True, check=True).stdout
            self.assertEqual(len(listed.splitlines()), read(CATALOG).count("\n-- "))
            shown = subprocess.run(["journalctl", f"--root={root}", "--dump-catalog", message_id("fence-failed")], capture_output=True, text=True,
                                   check=True).stdout
            self.assertIn("Subject: The partner was not fenced\n", shown)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
