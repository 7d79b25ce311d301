"""What the record of a pool's storage keeps when names change. The disks are image files, and nothing is mounted.

usage: storage_record_test.py BUILD_FOLDER [TEST...]"""

import signal
import json
import subprocess
import sys
import unittest

import apply_test
from fresh_servers import SOURCE

sys.path[:0] = [str(SOURCE / "deploy/demo"), str(SOURCE / "tests")]
from harness.local_pair import NODES, LocalPair  # noqa: E402


class Names(unittest.TestCase):
    def setUp(self):
        self.pair = LocalPair(apply_test.BUILD_FOLDER, [])
        self.addCleanup(self.pair.end)
        self.pair.script_agent("filesystem")

    def new_disk(self, name):
        path = self.pair.folder / name
        path.unlink(missing_ok=True)
        subprocess.run(["mke2fs", "-q", "-t", "ext4", path, "8M"], check=True, capture_output=True)
        return path

    def name_disks(self, node, *disks):
        mounts = [{"name": f"fs{number}", "type": "ocf:hapair:filesystem", "parameters": {
            "device": str(disk), "directory": str(self.pair.folder / f"mount{number}"), "fstype": "ext4"}}
            for number, disk in enumerate(disks)]
        self.pair.change_config(node, lambda config: config["pools"][0].update(resources=mounts))

    def serve(self, *disks):
        for node in NODES:
            self.name_disks(node, *disks)
        self.pair.start()
        self.pair.wait_served("alpha")

    def must(self, node, *words):
        done = self.pair.hapair(node, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def wait_refusal(self, node, disk):
        """The second attempt has another permit."""
        self.pair.wait(f"{node} refuses {disk} twice", lambda: 2 <= sum(
            f"{disk} is on another disk" in event["text"] for event in self.pair.events(node, "resource-failed")))
        self.assertFalse(list((self.pair.folder / node / "running").iterdir()))

    def test_an_absent_disk_keeps_its_record_when_another_is_accepted(self):
        first, second = self.new_disk("first"), self.new_disk("second")
        self.serve(first, second)
        self.must("alpha", "pool", "stop", "pool-a", "--wait")
        self.new_disk("first")
        second.unlink()
        self.must("alpha", "pool", "accept-storage", "pool-a")
        self.new_disk("second")
        self.must("alpha", "pool", "start", "pool-a")
        self.wait_refusal("alpha", second)

    def test_storage_that_changes_under_its_server_is_critical_when_maintenance_ends(self):
        def findings():
            return json.loads(self.pair.hapair("alpha", "health", "--json").stdout).get("findings", [])
        disk = self.new_disk("data")
        self.serve(disk)
        self.must("alpha", "maintenance", "on", "--reason", "repair")
        self.new_disk("data")
        self.must("alpha", "maintenance", "off")
        self.pair.wait("health is critical", lambda: ("serves-other-storage", "critical") in [
            (each["code"], each["level"]) for each in findings()])

    def take_over_with_new_name(self, disk):
        self.name_disks("beta", disk)
        self.must("beta", "reload")
        self.pair.stop("alpha", "hapaird", signal.SIGKILL)
        self.pair.stop("alpha", "ccmd", signal.SIGKILL)
        self.pair.wait("alpha is confirmed down",
                       lambda: self.pair.hapair("beta", "confirm-down", "alpha", "--force").returncode == 0)
        self.pair.hapair("beta", "takeover", "pool-a")

    def test_a_name_of_one_node_must_not_lead_to_another_disk(self):
        self.serve(self.new_disk("data"))
        other = self.new_disk("other")
        self.take_over_with_new_name(other)
        self.wait_refusal("beta", other)

    def test_a_name_of_one_node_may_lead_to_the_recorded_disk(self):
        self.serve(self.new_disk("data"))
        link = self.pair.folder / "link"
        link.symlink_to("data")
        self.take_over_with_new_name(link)
        self.pair.wait_served("beta")


if __name__ == "__main__":
    sys.exit(apply_test.main())
