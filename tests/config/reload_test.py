"""`hapair reload`, SIGHUP and a hapaird that runs: what it takes in, and what it refuses and says. Needs root; skipped without.

usage: reload_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import signal
import subprocess
import sys
import time
import unittest

from node_files import NodeFiles

BUILD_FOLDER = ""
SKIPPED = 77  # what ctest is told by SKIP_RETURN_CODE
PATIENCE_S = 30

# No ccmd runs, so nothing is seen of beta and nothing moves.
FILE = """{
  "pair": "lab", "node": "alpha", "partner": "beta", "key_file": "KEY",
  "run_dir": "FOLDER/run",
  "state_dir": "FOLDER/state",
  "ccm": {
    "rails": [{"name": "r0", "fabric": "shm", "dir": "FOLDER/rail"}],
    "mailbox_disks": [{"name": "mailbox", "device": "/dev/none-1"}],
    "watchdog": {"device": "/dev/none-2", "timeout_ms": 10000}
  },
  "lease": {"duration_ms": 5000},
  "fencing": {"devices": [{"name": "power", "agent": "/bin/true"}]},
  "giveback": {"stable_ms": 10000},
  "pools": [{"name": "pool-a", "home": "alpha", "resources": [
    {"name": "fs", "type": "ocf:heartbeat:Filesystem", "parameters": {"device": "/dev/none-3"}, "start_timeout_ms": 60000}]}]
}
"""


class Reload(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        os.chmod(self.files.write("ocf/resource.d/heartbeat/Filesystem", "#!/bin/sh\n[ $1 != monitor ] || exit 7\n"), 0o755)
        for folder in ("run", "state"):
            os.mkdir(os.path.join(self.files.folder, folder))
        self.text = FILE.replace('"KEY"', f'"{self.files.key}"').replace("FOLDER", self.files.folder)
        self.config = self.files.write("hapair.json", self.text)
        self.agent = subprocess.Popen([os.path.join(BUILD_FOLDER, "agent/daemon/hapaird"), "--config", self.config], stderr=subprocess.DEVNULL,
                                      env={"PATH": os.environ["PATH"], "OCF_ROOT": os.path.join(self.files.folder, "ocf")})
        self.addCleanup(self.end)
        self.until(lambda: self.hapair("status").returncode == 0)

    def end(self):
        self.assertIsNone(self.agent.poll(), "the agent that was started runs to the end")
        self.agent.kill()
        self.agent.wait()

    def until(self, holds):
        end = time.monotonic() + PATIENCE_S
        while not holds():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.02)

    def hapair(self, *words):
        return self.files.run("--socket", os.path.join(self.files.folder, "run/hapair.sock"), *words)

    def change(self, *changes):
        text = self.text
        for old, new in changes:
            self.assertIn(old, text)
            text = text.replace(old, new, 1)
        self.files.write("hapair.json", text)

    def status(self):
        return json.loads(self.hapair("status", "--json").stdout)

    def events(self, kind):
        records = map(json.loads, self.hapair("events", "--last", "1000", "--json").stdout.splitlines())
        return [record for record in records if record["kind"] == kind]

    def refused(self, *said):
        before = self.status()
        done = self.hapair("reload")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        for each in said:
            self.assertIn(each, done.stderr)
        after = self.status()
        self.assertEqual(after["fence_devices"], before["fence_devices"])
        self.assertEqual(after["configuration"]["read_wall_us"], before["configuration"]["read_wall_us"])
        for each in said:
            self.assertIn(each, after["configuration"]["refused"])
        self.assertTrue(self.events("reload-refused"))
        shown = " ".join(self.hapair("status", "--verbose").stdout.split())
        self.assertIn(f"{self.config} was rejected at ", shown)
        self.assertIn(said[0], shown[shown.index("is still active: "):])

    def test_what_is_taken_in_at_once(self):
        self.assertEqual(self.hapair("reload").stdout, f"nothing has changed in {self.config}\n")
        self.change(('"name": "power"', '"name": "pdu"'), ('"stable_ms": 10000', '"stable_ms": 20000'), ("60000}", '70000, "restarts": 1}'),
                    ('"pools"', '"alerts": [{"path": "/bin/true"}], "pools"'))
        done = self.hapair("reload")
        self.assertEqual((done.returncode, done.stdout),
                         (0, "applied: alerts; fencing.devices[0].name; giveback.stable_ms; pools[0].resources[0].restarts; and 1 more\n"))
        self.assertEqual(self.status()["fence_devices"], ["pdu"])
        record, = self.events("reloaded")
        self.assertRegex(record["fields"]["by"], r"^root.* \(pid \d+\)$")

    def test_a_wrong_file_leaves_the_old_one_in_force(self):
        self.change(('"stable_ms": 10000', '"stable_ms": "soon"'), ('"name": "power"', '"name": "pdu"'))
        self.refused(f"{self.config}:12:16: giveback.stable_ms: found \"soon\"; allowed: milliseconds")
        self.change(('"lab",', '"lab"'))
        self.refused(f"{self.config}:2:22: syntax error")
        self.change(('"name": "power"', '"name": "pdu"'))
        self.assertEqual(self.hapair("reload").returncode, 0)
        self.assertEqual(self.status()["configuration"]["refused"], "")
        self.assertNotIn("was rejected", self.hapair("status").stdout)

    def test_what_safety_is_reckoned_with_takes_a_restart(self):
        """And then nothing of the file is taken in: each of these changes a fence device too."""
        for old, new, said in (
                ('"duration_ms": 5000', '"duration_ms": 9000', ":10:13: lease.duration_ms: requires a restart of hapaird"),
                ('"timeout_ms": 10000', '"timeout_ms": 20000', ":8:43: ccm.watchdog.timeout_ms: requires a restart of ccmd and hapaird"),
                ("/dev/none-1", "/dev/none-4", ":7:43: ccm.mailbox_disks[0].device: requires a restart of ccmd and hapaird"),
                ('"lease":', '"arbiter": "none", "lease":', ":10:3: arbiter: requires a restart of hapaird")):
            with self.subTest(said):
                self.change((old, new), ('"name": "power"', '"name": "pdu"'))
                self.refused(self.config + said)

    def test_another_key_takes_a_restart(self):
        self.files.write("pair.key", "x" * 32)
        self.refused(f"{self.config}:2:54: key_file: {self.files.key} differs from the key in use")

    def test_the_last_fence_device_takes_a_restart(self):
        self.change(('[{"name": "power", "agent": "/bin/true"}]', "[]"), ('"giveback"', '"takeover": {"automatic": false}, "giveback"'))
        self.refused("removing the last fence device requires a restart of hapaird")

    def test_sighup(self):
        self.change(('"name": "power"', '"name": "pdu"'))
        self.agent.send_signal(signal.SIGHUP)
        self.until(lambda: self.status()["fence_devices"] == ["pdu"])
        record, = self.events("reloaded")
        self.assertIn("SIGHUP", record["fields"]["by"])


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if os.geteuid() != 0:
        print("skipped: hapaird takes root")
        sys.exit(SKIPPED)
    BUILD_FOLDER = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
