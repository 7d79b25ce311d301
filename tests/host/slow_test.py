"""A node whose programs share a twentieth of one CPU keeps serving, and its health is never ok too early.

usage: slow_test.py BUILD_FOLDER [TEST...]"""

import subprocess
import sys
from pathlib import Path

import private_systemd
import smb_test
from fresh_servers import NUMBERS, other, wait_until
from health_samples import HealthSamples
from smb_pair import Writer

PERIOD_US, QUOTA_US = 20_000, 1_000
HARM = ("resource-stopped", "resource-failed", "resource-restarting", "leftover-hangs", "fence-started")


class SlowNode(smb_test.WithPair):
    def slow_down(self, node):
        groups = [Path(place, self.pair.servers[node].group) for place in private_systemd.hierarchies()]
        for group in groups:
            if (group / "cpu.max").exists():
                return (group / "cpu.max").write_text(f"{QUOTA_US} {PERIOD_US}")
            if (group / "cpu.cfs_quota_us").exists():
                (group / "cpu.cfs_period_us").write_text(str(PERIOD_US))
                return (group / "cpu.cfs_quota_us").write_text(str(QUOTA_US))
        return self.fail("no control group has the cpu controller")

    def wait_level(self, level):
        for node in NUMBERS:
            wait_until(lambda: self.pair.ask(node, "health").get("level") == level, f"health is {level} on {node}",
                       lambda: self.pair.health(node))

    def add_pool(self, node, *more):
        settings = self.pair.pool("second", other(node), 11)[1]
        return self.pair.run(node, "hapair", "pool", "add", settings, *more, *self.pair.via)

    def restart_and_add_a_pool(self, node):
        pair = self.pair
        self.set_up(pair.pool("office", node, 10))
        pair.set_password(node, "office")
        writer = Writer(pair, "smb://10.88.2.10/office/file")
        writer.wait_writes()
        self.slow_down(node)
        pair.hapair(node, "restart")
        added = self.add_pool(node)
        self.assertEqual(added.returncode, 0, added.stdout + added.stderr)
        self.wait_level("ok")
        writer.wait_writes()
        self.assertEqual([event["text"] for kind in HARM for event in pair.events(node, kind)], [])
        self.assertEqual(pair.servers[node].show("hapaird.service", "NRestarts"), "1")
        self.assertIn(pair.servers[node].show("hapaird.service", "WatchdogUSec"), ("3s", "12s"))
        self.assertEqual((writer.finish(), writer.lines("error")), (0, []))

    def test_alpha_keeps_serving_through_a_restart_and_a_new_pool(self):
        self.restart_and_add_a_pool("alpha")

    def test_beta_keeps_serving_through_a_restart_and_a_new_pool(self):
        self.restart_and_add_a_pool("beta")

    def test_systemd_waits_longer_for_a_reload(self):
        def timeout():
            return self.pair.servers["alpha"].show("hapaird.service", "WatchdogUSec")
        self.set_up(self.pair.pool("office", "alpha", 10))
        wait_until(lambda: timeout() == "3s", "the timeout is the unit's")
        self.pair.hapair("alpha", "reload")
        self.assertEqual(timeout(), "12s")

    def test_systemd_waits_for_an_overloaded_hapaird_but_replaces_a_hung_one(self):
        def show(name):
            return self.pair.servers["alpha"].show("hapaird.service", name)

        def overload():
            self.pair.shell("alpha", f"kill -STOP {pid}; sleep 1; kill -CONT {pid}")
            wait_until(lambda: show("WatchdogUSec") == "12s", "the timeout grows")
        self.set_up(self.pair.pool("office", "alpha", 10))
        pid = show("MainPID")
        overload()
        self.pair.shell("alpha", f"kill -STOP {pid}; sleep 5; kill -CONT {pid}")
        self.wait_level("ok")
        self.assertEqual(show("MainPID"), pid)
        overload()
        self.pair.shell("alpha", f"kill -STOP {pid}")
        wait_until(lambda: show("MainPID") not in (pid, "0"), "hapaird is replaced")
        self.wait_level("ok")
        self.assertEqual([event["text"] for node in NUMBERS for kind in HARM
                          for event in self.pair.events(node, kind)], [])

    def test_a_missing_disk_is_never_ok_during_a_restart_or_an_apply(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        pair.shell("beta", "mv /run/disks/office /run/disks/away")
        self.wait_level("critical")
        self.slow_down("beta")
        with HealthSamples(lambda node: pair.ask(node, "health"), NUMBERS) as samples:
            pair.hapair("beta", "restart")
            self.add_pool("alpha")
            pair.wait_served("beta", "second")
        self.assertEqual(samples.with_level("ok"), [])
        self.assertNotEqual(samples.with_level("critical"), [])
        pair.shell("beta", "mv /run/disks/away /run/disks/office")
        self.wait_level("ok")


class GrownDisk(smb_test.WithPair):
    def test_the_standby_follows_a_disk_that_has_grown(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        with open(pair.folder / "office.img", "r+b") as image:
            image.truncate(128 << 20)
        wait_until(lambda: int(pair.shell("beta", "blockdev --getsize64 /run/disks/office")) == 128 << 20,
                   "beta sees the new size")

    def test_the_check_follows_a_partition_that_has_grown(self):
        def partition(size):
            subprocess.run(["sfdisk", "--quiet", image], input=f"label: gpt\n,{size}\n", text=True, check=True)
        image = self.pair.folder / "parted.img"
        self.pair.disk("parted", "64M")
        subprocess.run(["wipefs", "--quiet", "--all", image], check=True)
        partition("16M")
        device = self.pair.shell("beta", "realpath /run/disks/parted").strip()
        subprocess.run(["partx", "--add", device], check=True)
        self.addCleanup(subprocess.run, ["partx", "--delete", device], check=False)
        partition("48M")
        subprocess.run(["blockdev", "--flushbufs", device], check=True)
        self.pair.shell("beta", f"{self.pair.build}/agent/daemon/hapaird --check-readiness disk:{device}:")
        self.assertEqual(int(Path(f"/sys/class/block/{Path(device).name}p1/size").read_text()) * 512, 48 << 20)
        calls = self.pair.folder / "partx.calls"
        self.pair.shell("beta", "cat >/usr/local/bin/partx; chmod +x /usr/local/bin/partx",
                        f'#!/bin/sh\necho >>{calls}\nexec /usr/bin/partx "$@"\n')
        self.pair.shell("beta", f"{self.pair.build}/agent/daemon/hapaird "
                                f"--check-readiness disk:{device}: disk:/run/disks/parted:")
        self.assertEqual(calls.read_text(), "\n", "a disk's table is read once")


if __name__ == "__main__":
    sys.exit(smb_test.main())
