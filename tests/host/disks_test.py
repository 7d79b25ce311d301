"""One writer for each disk, on real nodes: holders, manual mounts, moved disks, old records and names for one thing.

usage: disks_test.py BUILD_FOLDER [TEST...]"""

import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import disturbances  # noqa: E402
import fencing_test  # noqa: E402
import troubles  # noqa: E402
from harness.local_pair import LocalPair, scripted  # noqa: E402
from world import disks  # noqa: E402
from world.layout import NODES, POOLS, now_ns, partner_of  # noqa: E402

POOL_A, POOL_B = POOLS
EX_CONFIG = 78
# As a container engine gives a directory to a container: a private bind mount, without the host's own mount.
CONTAINER = """mount --make-shared /; mount --make-shared $0
setsid unshare --mount --propagation slave sh -c 'mount --bind $0 /mnt && mount --make-private /mnt && umount $0 &&
  touch /run/container && while [ -e /run/container ]; do sleep 0.2; done' $0 >/dev/null 2>&1 </dev/null &
while [ ! -e /run/container ]; do sleep 0.1; done"""
WRITER = """exec 3<>/run/disks/$0; touch /run/writer
setsid sh -c 'while [ -e /run/writer ]; do sleep 0.2; done' >/dev/null 2>&1 </dev/null &"""


def volume(name, disk, directory):
    return {"name": name, "type": "ocf:heartbeat:Filesystem", "after": [],
            "parameters": {"device": f"/run/disks/{disk}", "directory": directory, "fstype": "ext4", "run_fsck": "no",
                           "force_unmount": "safe"}}


class Nodes(fencing_test.Pair):
    def start_with_disks(self, names, change, prepare=lambda: None):
        def format_disks():
            for name in names:
                subprocess.run(["mkfs.ext4", "-q", self.world.layout.more_image(name)], check=True)
            prepare()
        self.start(change=change, prepare=format_disks, more_disks=dict.fromkeys(names, 16 << 20))

    def sh(self, node, line, *words):
        return troubles.run(self.nodes[node], "sh", "-ec", line, *words)

    def command(self, node, *words):
        return self.nodes[node].execute("hapair", *words, timeout=120)

    def mounted_on(self, disk):
        return [node for node in NODES if self.nodes[node].is_on and disks.in_use(self.nodes[node].devices[disk])]

    def edit(self, node, change):
        path = Path(self.world.layout.node(node, "etc/hapair/hapair.json"))
        configuration = json.loads(path.read_text())
        change(configuration)
        path.write_text(json.dumps(configuration))

    def findings(self, node, check):
        return [each for each in self.status(node)["health"]["findings"] if each["check"] == check]


class Holders(Nodes):
    def test_a_container_or_a_manual_mount_keeps_a_pool_from_moving(self):
        self.start()
        since = now_ns()
        for pool in POOLS:
            owner, standby = pool.home, partner_of(pool.home)
            self.sh(owner, CONTAINER, pool.directory)
            self.assertEqual(self.command(standby, "takeover", pool.name, "--wait").returncode, 1)
            self.assertEqual(self.mounted_on(pool.name), [owner])
            self.assertTrue(any("in the mount namespace of process" in event["text"]
                                for event in self.events(owner, "pool-state", since)))
            self.wait_served(pool.name, owner)
            self.sh(owner, "rm /run/container")

            self.assertEqual(self.command(standby, "pool", "stop", pool.name, "--wait").returncode, 0)
            self.sh(standby, "mount /run/disks/$0 /mnt", pool.name)
            started = self.command(owner, "pool", "start", pool.name, "--wait")
            self.assertEqual((started.returncode, self.mounted_on(pool.name)), (1, [standby]), started.stdout)
            self.assertIn("mounted at /mnt", self.findings(standby, "stray")[0]["text"])
            self.sh(standby, "umount /mnt")
            self.wait_served(pool.name, owner)

            self.assertEqual(self.command(owner, "pool", "stop", pool.name, "--wait").returncode, 0)
            self.sh(owner, WRITER, pool.name)
            self.command(owner, "pool", "start", pool.name)
            self.wait("the writer is named", lambda: "open for writing" in self.status(owner)["reason"])
            self.assertEqual(self.mounted_on(pool.name), [])
            self.sh(owner, "rm /run/writer")
            self.wait_served(pool.name, owner)
        self.assertEqual(disturbances.fenced(self.world, since), [])
        self.assert_safe()


class Reloads(Nodes):
    def test_a_disk_moves_between_pools_only_after_its_owner_has_freed_it(self):
        self.start_with_disks(["vol"], lambda _, c: c["pools"][0]["resources"].append(volume("vol", "vol", "/srv/vol")))
        for node in NODES:
            self.edit(node, lambda c: c["pools"][1]["resources"].append(c["pools"][0]["resources"].pop()))
        refused = self.command("beta", "reload")
        self.assertEqual((refused.returncode, self.mounted_on("vol")), (1, ["alpha"]))
        self.assertIn("reload the same file on alpha first", refused.stderr)
        self.sh("alpha", "echo kept >/srv/vol/file")
        self.assertEqual(self.command("alpha", "reload").returncode, 0)
        self.wait("beta accepts it", lambda: self.command("beta", "reload").returncode == 0)
        self.assertEqual((self.mounted_on("vol"), self.sh("beta", "cat /srv/vol/file")), (["beta"], "kept\n"))

        self.sh("beta", "ln -s /run/disks/vol /run/alias")
        second = volume("again", "vol", "/srv/again")
        second["parameters"]["device"] = "/run/alias"
        self.edit("beta", lambda c: c["pools"][0]["resources"].append(second))
        self.assertIn("both nodes could use it at once", self.command("beta", "reload").stderr)
        self.assertEqual(self.command("beta", "check").returncode, EX_CONFIG)
        self.assert_safe()


class Names(Nodes):
    def test_a_shared_mount_point_stays_with_the_pool_that_has_it(self):
        def share(_node, configuration):
            for pool, disk in zip(configuration["pools"], ("one", "two")):
                pool["resources"].append(volume("shared", disk, "/srv/shared"))
        self.start_with_disks(["one", "two"], share)
        self.assertEqual(self.findings("alpha", "conflict")[0]["level"], "critical")
        self.sh("beta", "echo two >/srv/shared/name")
        since = now_ns()
        self.nodes["alpha"].cut_power()
        self.assertIn("hapair refused the start", self.wait_event("beta", "resource-failed", since, count=2)["text"])
        self.assertEqual((self.sh("beta", "cat /srv/shared/name"), self.mounted_on("one")), ("two\n", []))
        self.wait_served("pool-b", "beta")

    def test_a_stop_leaves_a_mount_with_a_similar_name_alone(self):
        self.start()
        device = self.nodes["alpha"].devices["pool-a"]
        self.sh("alpha", "mount -t tmpfs ${0}2 /mnt; touch /mnt/kept", device)
        self.assertEqual(self.command("beta", "takeover", "pool-a", "--wait").returncode, 0)
        self.assertEqual(self.sh("alpha", "ls /mnt"), "kept\n")
        self.assert_safe()


class Debian13(Nodes):
    """With that release's resource agents, which tests/debian-13-agents fetches."""

    def test_a_pool_moves_after_its_link_has_moved_to_a_second_path(self):
        folder = subprocess.check_output([ROOT / "tests/debian-13-agents"], text=True).strip()

        def install():
            for node in NODES:
                shutil.copytree(f"{folder}/usr/lib/ocf", self.world.layout.node(node, "etc/ocf"), symlinks=True)
            # Each node starts tgtd before hapaird.
            self.install("tgtd", 'mount --bind /etc/ocf /usr/lib/ocf; exec /usr/sbin/tgtd "$@"')
        self.start(prepare=install)
        second_path = disks.attach(self.world.layout.image(POOL_A))
        self.addCleanup(disks.detach, second_path)
        self.sh("alpha", "ln -sfn $0 /run/disks/pool-a", second_path)
        self.assertEqual(self.command("beta", "pool", "move", "pool-a", "beta", "--wait").returncode, 0)
        self.assertEqual(self.mounted_on("pool-a"), ["beta"])
        self.assert_safe()


class ManyMoves(Nodes):
    def test_readers_like_udev_never_make_a_stop_fail(self):
        self.start(change=lambda _, configuration: configuration.update(giveback={"automatic": False}))
        since, done = now_ns(), threading.Event()

        def probe():
            """As blkid does for udev."""
            while not done.wait(0.005):
                for node in NODES:
                    with open(self.nodes[node].devices["pool-a"], "rb", buffering=0) as disk:
                        fcntl.flock(disk, fcntl.LOCK_SH)
                        disk.read(4096)
                        time.sleep(0.005)
        readers = [threading.Thread(target=probe) for _ in range(2)]
        for reader in readers:
            reader.start()
            self.addCleanup(reader.join)
        self.addCleanup(done.set)
        for move in range(int(os.environ.get("HAPAIR_MOVES", "1000"))):
            moved = self.command(NODES[1 - move % 2], "takeover", "pool-a", "--wait")
            if "the partner went down during the request" in moved.stdout:  # a stall of this machine cancels a move
                self.command(NODES[1 - move % 2], "takeover", "pool-a")
                self.wait_served("pool-a", NODES[1 - move % 2])
            else:
                self.assertEqual(moved.returncode, 0, moved.stdout + moved.stderr)
            if move % 50 == 49:
                self.assertEqual([event for node in NODES for event in self.events(node, "pool-state", since)
                                  if event["fields"]["to"] == "failed"], [])
        done.set()
        self.assert_safe()


class Records(unittest.TestCase):
    def setUp(self):
        self.pair = LocalPair(fencing_test.BUILD_FOLDER, [scripted("one")])
        self.addCleanup(self.pair.end)
        self.pair.start()
        self.pair.wait_served("alpha")

    def test_a_restored_record_of_the_same_boot_starts_nothing(self):
        record = self.pair.folder / "alpha/state/state"
        backup = record.read_bytes()
        self.pair.wait("the takeover is accepted", lambda: self.pair.hapair("beta", "takeover").returncode == 0)
        self.pair.wait_served("beta")
        for program in ("hapaird", "ccmd"):
            self.pair.stop("alpha", program)
        record.write_bytes(backup)
        self.pair.start("hapaird", nodes=["alpha"])
        self.pair.wait("alpha has probed", lambda: self.pair.pool("alpha").get("state", "probing") != "probing")
        self.assertIn(self.pair.pool("alpha")["state"], ("elsewhere", "released"))
        self.assertEqual(len(self.pair.events("alpha", "record-went-back")), 1)

    def test_a_stop_without_the_partner_is_not_reported_as_done_after_a_crash(self):
        boot_id = self.pair.folder / "alpha/new-boot-id"
        boot_id.write_text("00000000-0000-4000-8000-000000000001\n")
        for node, program in list(self.pair.processes):
            self.pair.stop(node, program, signal.SIGKILL)
        (self.pair.folder / "alpha/running/pool-a.one").unlink()
        self.pair.change_config("alpha", lambda config: config.update(boot_id_file=str(boot_id)))
        self.pair.start(nodes=["alpha"])
        self.pair.wait("alpha has probed", lambda: self.pair.pool("alpha").get("state") == "unsettled")
        stopped = self.pair.hapair("alpha", "pool", "stop", "pool-a", "--wait")
        self.assertEqual(stopped.returncode, 1, stopped.stdout)
        self.assertIn("may be running it", stopped.stdout)


class Checks(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        disks.make_blank(self.folder / "image", 16 << 20)
        self.device = disks.attach(str(self.folder / "image"))
        self.addCleanup(disks.detach, self.device)

    def check(self, first, *second, mailbox=None, lvm=None):
        pair = LocalPair(fencing_test.BUILD_FOLDER, [first])
        self.addCleanup(pair.end)
        (pair.folder / "alpha/ocf/resource.d/heartbeat").symlink_to("/usr/lib/ocf/resource.d/heartbeat")
        (pair.folder / "alpha/ocf/lib").symlink_to("/usr/lib/ocf/lib")

        def change(config):
            config["pools"].append({"name": "pool-b", "home": "beta", "resources": second})
            if mailbox:
                config["ccm"]["mailbox_disks"] = [{"name": "box", "device": mailbox}]
        pair.change_config("alpha", change)
        if lvm:  # /usr/local/sbin comes first in hapair's search for it
            (self.folder / "lvm").write_text(f"#!/bin/sh\n{lvm}\n")
            (self.folder / "lvm").chmod(0o755)
            pair.commands["hapair"][:0] = ["unshare", "--mount", "sh", "-c",
                                           'mount --bind "$0" /usr/local/sbin && exec "$@"', self.folder]
        return json.loads(pair.hapair("alpha", "check", "--json").stdout)

    @staticmethod
    def lun(path, **more):
        return {"name": "lun", "type": "ocf:heartbeat:iSCSILogicalUnit", "parameters": {
            "implementation": "tgt", "target_iqn": "iqn.2026-01.org.example:a", "lun": 1, "path": path, **more}}

    def test_two_names_for_one_thing_are_refused(self):
        def address(ip):
            return {"name": "ip", "type": "address", "parameters": {"ip": ip}}
        (self.folder / "disk").symlink_to(self.device)
        (self.folder / "srv").symlink_to("/srv")
        for first, second, mailbox in (
                (address("2001:db8::10"), address("2001:DB8:0:0::0010"), None),
                (volume("fs", "one", "/srv/a"), volume("fs", "two", f"{self.folder}/srv//a/"), None),
                (volume("fs", "one", "/srv/a"), self.lun("/srv/a/lun.img"), None),
                (self.lun(self.device), self.lun(str(self.folder / "disk")), None),
                (scripted("one"), self.lun(str(self.folder / "disk")), self.device)):
            with self.subTest(second):
                self.assertIn("give each its own", " ".join(self.check(first, second, mailbox=mailbox)["problems"]))
        self.assertEqual(self.check(volume("fs", "one", "/srv/a"), volume("fs", "two", "/srv/a2"))["problems"], [])

    def test_a_lun_is_refused_if_its_start_cannot_make_it_durable(self):
        for more, refused in (({}, False), ({"tgt_bsoflags": "direct"}, False), ({"tgt_bstype": "aio"}, True)):
            found = self.check(scripted("one"), self.lun("/srv/lun.img", **more))
            self.assertEqual("can lose acknowledged writes" in " ".join(found["problems"]), refused, more)
            self.assertNotIn("can lose acknowledged writes", " ".join(found.get("warnings", [])))

    def test_a_cache_is_unknown_if_lvm_does_not_answer(self):
        group = {"name": "group", "type": "ocf:heartbeat:LVM-activate",
                 "parameters": {"vgname": "data", "vg_access_mode": "system_id"}}
        lun = self.lun("/dev/data/one", tgt_bsoflags="direct")
        for lvm, unknown in (("exit 5", True), ("[ $1 != lvs ] || echo 'data|one|linear'", False)):
            warnings = " ".join(self.check(scripted("one"), group, lun, lvm=lvm)["warnings"])
            self.assertEqual("cannot tell how data/one caches writes" in warnings, unknown, warnings)

    def test_the_kernel_check_writes_back_what_a_closed_writer_has_cached(self):
        reader = os.open(self.device, os.O_RDONLY)
        self.addCleanup(os.close, reader)
        with open(self.device, "r+b") as writer:
            writer.write(b"old owner".ljust(4096))
        subprocess.run([f"{fencing_test.BUILD_FOLDER}/agent/daemon/hapaird", "--check-storage",
                        f"device:{self.device}"], check=True)
        image = Path(f"/sys/block/{Path(self.device).name}/loop/backing_file").read_text().strip()
        self.assertEqual(Path(image).read_bytes()[:9], b"old owner")

    def test_the_kernel_check_names_a_writer_and_ignores_a_reader(self):
        def holder():
            done = subprocess.run([f"{fencing_test.BUILD_FOLDER}/agent/daemon/hapaird", "--check-storage",
                                   f"device:{self.device}"], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 4 if done.stderr else 0)
            return done.stderr
        for flags, named in ((os.O_RDONLY, False), (os.O_RDWR, True), (os.O_RDONLY | os.O_EXCL, True)):
            fd = os.open(self.device, flags)
            self.assertEqual(f"process {os.getpid()} " in holder(), named, flags)
            os.close(fd)
        above = disks.attach(self.device)
        self.addCleanup(disks.detach, above)
        self.assertIn(f"attached to {above}", holder())


class NfsNamespace(unittest.TestCase):
    def test_the_server_drops_other_file_systems_that_arrive_late_or_lie_below_usr(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("own", "early"):
            disks.make_blank(folder / f"{name}.img", 8 << 20)
            subprocess.run(["mkfs.ext4", "-q", folder / f"{name}.img"], check=True)
            (folder / name).mkdir()
        # Other pools' mounts arrive all through the start.
        script = f"""mount -t tmpfs run /run; mount --make-rshared /
            mount -o loop {folder}/own.img {folder}/own; mount -o loop {folder}/early.img /usr/src
            export OCF_RESKEY_directory={folder}/own OCF_RESKEY_netns=a OCF_RESKEY_name=a OCF_RESKEY_shares=a
            PATH={Path(fencing_test.BUILD_FOLDER).resolve()}/agent/files:$PATH; trap '"$0" stop' EXIT
            for n in $(seq 100); do mount --mkdir -t tmpfs late {folder}/late/$n; done &
            "$0" start; wait; nsenter --mount=/run/hapair-smb/a.mnt cut -d' ' -f5 /proc/self/mountinfo"""
        points = subprocess.check_output(["unshare", "--mount", "--pid", "--kill-child", "--mount-proc", "bash", "-ec",
                                          script, ROOT / "resource-agents/smb-server"], text=True).split()
        self.assertEqual([point for point in points if point == "/usr/src" or point.startswith(str(folder))],
                         [f"{folder}/own"])


if __name__ == "__main__":
    sys.exit(fencing_test.main())
