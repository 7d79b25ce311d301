"""The disk below a DRBD pool must not be another pool's disk, or the mailbox disk.

usage: drbd_conflict_test.py BUILD_FOLDER"""

import sys
import unittest

import recipes_test

DISK = "/dev/disk/by-id/one"
EX_CONFIG = 78
OTHER_USERS = {
    "a pool": ["--pool", f"name=plain,home=beta,device={DISK},directory=/srv/plain"],
    "a partition": ["--pool", f"name=plain,home=beta,device={DISK}-part1,directory=/srv/plain"],
    "a LUN": ["--pool", f"name=luns,home=beta,device=/dev/disk/by-id/two,lun={DISK},ip=192.0.2.10,service=iscsi,"
              "clients=*"],
    "the mailbox": ["--mailbox", DISK],
}


class DrbdDisk(recipes_test.WithAgents):
    def commands(self, disk, others):
        fence = "ipmi ip=127.0.0.{} username=u password=p"
        yield self.files.run("init", "--force", "--dir", self.file.parent, "--node", "alpha", "--partner", "beta",
                             "--link", "127.0.0.1=127.0.0.2", "--without", "reservations", "--fence", fence.format(12),
                             "--partner-fence", fence.format(11), "--pool",
                             f"name=files,home=alpha,drbd={disk},directory=/srv/files", *others, input="")
        for words in (["check"], ["drbd", "create", "files", "--yes"], ["drbd", "first", "files", "--yes"]):
            yield self.files.run("--config", self.file, *words)

    def test_every_command_refuses_a_disk_with_another_user(self):
        for name, words in OTHER_USERS.items():
            for done in self.commands(DISK, words):
                with self.subTest(other=name, command=done.args[1:5]):
                    self.assertEqual(done.returncode, EX_CONFIG, done.stderr)
                    self.assertIn("each would overwrite the other", done.stdout + done.stderr)

    def test_init_also_checks_the_partners_disk_and_the_pools_own_device(self):
        for disk in (f"alpha=/dev/disk/by-id/own,drbd=beta={DISK}", "/dev/drbd100"):
            self.assertEqual(next(self.commands(disk, OTHER_USERS["the mailbox"])).returncode, EX_CONFIG, disk)

    def test_a_disk_of_its_own_is_accepted(self):
        self.assertEqual(next(self.commands("/dev/disk/by-id/own", OTHER_USERS["a pool"])).returncode, 0)


if __name__ == "__main__":
    recipes_test.BUILD_FOLDER = sys.argv.pop(1)
    unittest.main()
