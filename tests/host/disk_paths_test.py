"""The rule against a disk with several paths and no multipath map, with a stand-in for sysfs.

usage: disk_paths_test.py BUILD_FOLDER [TEST...]"""

import os
import stat
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "config"))
import recipes_test  # noqa: E402

MAJOR = 60  # for local use, so no driver has it
WWID = "naa.5000c50000000001"
TEXT = "/dev/sda and /dev/sdb are paths to one disk of Pool_0, but have no multipath map"


class Paths(recipes_test.WithAgents):
    def setUp(self):
        super().setUp()
        subprocess.run(["mount", "-t", "tmpfs", "stand-in", "/sys"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/sys"], check=True)
        os.makedirs("/sys/dev/block")

    def add(self, name, attributes):
        """Returns a lasting name for the new device."""
        minor = len(os.listdir("/sys/dev/block"))
        for key, value in ({"dev": f"{MAJOR}:{minor}", "size": 2048} | attributes).items():
            file = Path("/sys/block", name, key)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"{value}\n")
        os.symlink(f"../../block/{name}", f"/sys/dev/block/{MAJOR}:{minor}")
        node = f"{self.files.folder}/disk{minor}"
        os.mknod(node, stat.S_IFBLK | 0o600, os.makedev(MAJOR, minor))
        return node

    def add_path(self, name, wwid=WWID, state="running"):
        return self.add(name, {"device/wwid": wwid, "device/state": state})

    def add_map(self, *paths):
        node = self.add("dm-0", {"dm/name": "mpatha", "dm/uuid": "mpath-1"})
        for path in paths:
            for folder, target in (("dm-0/slaves", path), (f"{path}/holders", "dm-0")):
                os.makedirs(f"/sys/block/{folder}", exist_ok=True)
                os.symlink(f"../../{target}", f"/sys/block/{folder}/{target}")
        return node

    def expect(self, code, device):
        return str(self.init(f"device={device},directory=/srv/a,fstype=ext4", code=code))

    def test_two_paths_are_refused(self):
        disk = self.add_path("sda")
        self.add_path("sdb")
        partition = self.add("sdb/sdb1", {"partition": 1})
        for device in (disk, partition):
            self.assertIn(TEXT, self.expect(recipes_test.EX_CONFIG, device))

    def test_check_finds_a_path_that_was_connected_later(self):
        self.expect(0, self.add_path("sda"))
        self.add_path("sdb")
        done = self.files.run("check", "--json", self.file)
        self.assertEqual(done.returncode, recipes_test.EX_CONFIG)
        self.assertIn(TEXT, done.stdout)

    def test_a_map_is_accepted_before_it_has_a_new_path(self):
        for name in ("sda", "sdb", "sdc"):
            self.add_path(name)
        self.expect(0, self.add_map("sda", "sdb"))

    def test_a_dead_path_and_the_paths_of_other_disks_do_not_count(self):
        disk = self.add_path("sda")
        self.add_path("sdb", state="transport-offline")
        for name in ("sdc", "sdd"):
            self.add_path(name, "naa.5000c50000000002")
        self.expect(0, disk)

    def test_disks_without_a_unique_identifier_are_not_paths(self):
        disk = self.add_path("sda", "t10.bridge")
        self.add_path("sdb", "t10.bridge")
        self.expect(0, disk)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: it needs root")
        sys.exit(77)
    if "HAPAIR_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv],
                   os.environ | {"HAPAIR_OWN_MOUNTS": "1"})
    recipes_test.BUILD_FOLDER = os.path.abspath(sys.argv.pop(1))
    unittest.main()
