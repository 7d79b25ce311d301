"""A disk's name lasts, and a shared disk is shown to be shared.

usage: shared_disks_test.py BUILD_FOLDER [TEST...]"""

import os
import shutil
import signal
import sys
import unittest

import apply_test
from apply_test import Servers
from fresh_servers import NUMBERS, SOURCE, wait_until
from rules_test import WithoutDaemons

sys.path[:0] = [str(SOURCE / "deploy/demo"), str(SOURCE / "tests")]
from harness.local_pair import LocalPair, scripted  # noqa: E402

TARGET = "iqn.2026-01.org.example:t"
DERIVED_SERIAL = "e831a907-a65c-8bfe-a00b-ac5447f863a6"  # of its LUN 0
LUNS = f"name=luns,home=alpha,ip=10.88.1.100/24,service=iscsi,target={TARGET},clients=iqn.2026-01.org.example:c"


def name_disk(pair, node, disk, kernel_name, *links):
    """Does what the kernel and udev would do, in a /dev that only this node sees."""
    pair.shell(node, f"""if [ ! -e /run/dev ]; then
            mkdir /run/dev; mount -t tmpfs -o mode=755 dev /run/dev; cp -ax /dev/. /run/dev
            rm -rf /run/dev/disk; mkdir -p /run/dev/disk/by-id; mount --bind /run/dev /dev
        fi
        cp -aL {disk} /dev/{kernel_name}
        for link in {' '.join(links)}; do ln -s ../../{kernel_name} /dev/disk/by-id/$link; done""")


class Names(WithoutDaemons):
    def test_each_command_writes_the_lasting_name(self):
        for letter in "vwxy":
            disk = self.pair.disk(letter)
            for node in NUMBERS:
                name_disk(self.pair, node, disk, f"sd{letter}", f"ata-{letter}", f"wwn-{letter}")
        self.set_up(f"{LUNS},device=/dev/sdx")
        self.change("share", "add", "luns", "lun=/dev/sdy", status=0)
        self.change("pool", "add", "name=files,home=alpha,device=/dev/sdw,directory=/srv/files", status=0)
        for letter in "wxy":
            self.assertIn(f"/dev/disk/by-id/wwn-{letter}", self.text("alpha"))
        self.assertNotIn("/dev/sd", self.text("alpha"))
        self.init([f"{LUNS},device=/dev/sdx"], "--mailbox", "/dev/sdv", "--dir", "/run/trial").check_returncode()
        self.assertIn("/dev/disk/by-id/wwn-v", self.pair.shell("alpha", "cat /run/trial/hapair.json"))

    def test_each_node_names_its_own_replica(self):
        self.set_up(f"{LUNS},device={self.pair.disk('luns')}")
        for node in NUMBERS:
            name_disk(self.pair, node, self.pair.disk(node), "sdx", f"wwn-{node}")
        self.change("pool", "add", "name=files,home=alpha,drbd=/dev/sdx,directory=/srv/files", status=0)
        self.assertIn("alpha=/dev/disk/by-id/wwn-alpha beta=/dev/disk/by-id/wwn-beta", self.text("alpha"))

    def test_a_name_that_does_not_last_is_refused(self):
        name_disk(self.pair, "alpha", self.pair.disk("x"), "sdx", "wwn-x")
        name_disk(self.pair, "alpha", self.pair.disk("y"), "sdy")
        for device, text in (("/dev/sdy", "has no name in /dev/disk/by-id"), ("/dev/nvme9n9p1", "does not exist")):
            done = self.init([f"{LUNS},device={device}"], "--dir", "/run/trial")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(text, done.stdout + done.stderr)
        self.set_up(f"{LUNS},device=/dev/sdx")
        self.edit("alpha", "/dev/disk/by-id/wwn-x", "/dev/sdx")
        for done in (self.pair.run("alpha", "hapair", "check"), self.change("apply", status=78)):
            self.assertIn("write /dev/disk/by-id/wwn-x instead", done.stderr)

    def test_a_lun_keeps_its_number_under_its_lasting_name(self):
        name_disk(self.pair, "alpha", self.pair.disk("x"), "sdx", "wwn-x")
        self.set_up(f"{LUNS},device=/dev/sdx")
        self.pair.shell("alpha", f"sed -i -E 's/ serial=[-0-9a-f]+//' {apply_test.FILE}; mkdir -p /var/lib/hapair")
        for old, status in (("/dev/sdy", 78), ("/dev/sdx", 0)):
            self.pair.shell("alpha", "cat >/var/lib/hapair/offered-disks",
                            f"# hapair offered disks 1\n{TARGET} 0 {DERIVED_SERIAL} {old}\n")
            done = self.pair.run("alpha", "hapair", "check")
            self.assertEqual(done.returncode, status, done.stderr)


class Disks(WithoutDaemons):
    def test_two_disks_of_one_size_without_an_identity_are_refused(self):
        self.set_up(f"{LUNS},device={self.pair.disk('luns')}")
        for node in NUMBERS:
            self.pair.shell(node, f"""mv {self.pair.disk(node)} /run/disks/local; : >/run/empty
                mount --bind /run/empty /sys/block/$(basename $(readlink /run/disks/local))/loop/backing_file""")
        for words in (("share", "add", "luns", "lun=/run/disks/local"),
                      ("pool", "add", "name=files,home=alpha,device=/run/disks/local,directory=/srv/files")):
            self.assertIn("may be two local disks", self.change(*words, status=78).stderr)


class Mailboxes(Servers):
    def blank_disk(self, name):
        path = self.pair.disk(name)
        self.pair.shell("alpha", f"dd if=/dev/zero of={path} bs=1M count=16 oflag=direct")
        return path

    def use_on_beta(self, name):
        self.pair.shell("beta", f"cp -P /run/disks/{name} /run/disks/link; mv /run/disks/link /run/disks/box")

    def test_only_a_shared_disk_is_accepted_and_data_is_never_overwritten(self):
        box = self.blank_disk("box")
        self.pair.shell("beta", f"cp -P {box} /run/disks/shared")
        self.pair.disk("data")
        before = (self.pair.folder / "data.img").read_bytes()
        self.use_on_beta("data")
        done = self.hapair("alpha", *self.init_words("alpha"), "--mailbox", box, "--without", "leases", "--apply",
                           status=1)
        self.assertIn("is not shared", done.stderr)
        self.assertEqual((self.pair.folder / "data.img").read_bytes(), before)

        self.pair.shell("alpha", f"dd if={box} of={self.blank_disk('copy')} bs=1M iflag=direct oflag=direct")
        self.use_on_beta("copy")
        self.assertIn("is not shared", self.hapair("alpha", "apply", status=1).stderr)

        self.use_on_beta("shared")
        self.hapair("alpha", "apply")
        self.assert_applied("beta")
        for node in NUMBERS:
            wait_until(lambda: self.pair.ask(node, "mailbox", "check").get("ok"), f"the disk passes on {node}")


class RunningPair(unittest.TestCase):
    """Pairs that an earlier release has accepted."""

    def make_pair(self, resource):
        self.pair = LocalPair(apply_test.BUILD_FOLDER, [resource])
        self.addCleanup(self.pair.end)

    def wait_health(self, node, text):
        self.pair.wait(f"{node} reports: {text}",
                       lambda: text in " ".join(self.pair.hapair(node, "health").stdout.split()))

    def test_a_pool_with_a_kernel_name_is_served_and_moves(self):
        self.make_pair({"name": "target", "type": "ocf:hapair:iscsi-target", "parameters": {
            "iqn": TARGET, "portals": "192.0.2.10", "reservations": "none", "luns": ["0 /dev/sdzz"]}})
        self.pair.script_agent("iscsi-target")
        self.pair.start()
        self.pair.wait_served("alpha")
        self.wait_health("alpha", "/dev/sdzz does not exist, and can be another disk after a boot")
        self.pair.stop("alpha", "hapaird", signal.SIGTERM)
        self.pair.wait_served("beta")

    def start_with_leases(self, node):
        def use_leases(config):
            config["arbiter"] = "mailbox"
            config["ccm"]["watchdog"] = {"device": str(self.pair.folder / node / "watchdog"), "timeout_ms": 30000,
                                         "container_covers_pools": True}
        self.pair.change_config(node, use_leases)
        self.pair.start_in_container(node)

    def test_a_copy_of_the_mailbox_disk_is_reported_and_gives_no_lease(self):
        self.make_pair(scripted("one"))
        self.pair.use_network()
        self.assertIn("not shown yet to be shared", self.pair.hapair("alpha", "mailbox", "check").stderr)
        copy = os.fspath(shutil.copy(self.pair.mailbox, self.pair.folder / "copy"))
        self.pair.change_config("beta", lambda config: config["ccm"]["mailbox_disks"][0].update(device=copy))
        for node in NUMBERS:
            self.start_with_leases(node)
        for node in NUMBERS:
            self.pair.wait(f"{node} reports it", lambda: "mailbox-not-shared" in self.pair.findings(node))
            done = self.pair.hapair(node, "mailbox", "check")
            self.assertEqual(done.returncode, 1)
            self.assertIn("so the disk is not shared", done.stderr)
        self.pair.wait_served("alpha")
        self.assertFalse(self.pair.pool("alpha").get("leased") or self.pair.pool("beta").get("armed"))


if __name__ == "__main__":
    sys.exit(apply_test.main())
