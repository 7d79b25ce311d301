"""ocf:hapair:filesystem on loop devices, in a mount namespace of its own.

usage: filesystem_test.py BUILD_FOLDER [TEST...]"""

import fcntl
import os
import signal
import struct
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

AGENT = Path(__file__).resolve().parents[2] / "resource-agents/filesystem"
NOT_RUNNING, DEGRADED = 7, 190
ROOTLESS = "setpriv --reuid=nobody --regid=nogroup --clear-groups unshare --map-root-user --mount"
NEW_MOUNTS = 0x20000  # CLONE_NEWNS
SHUT_DOWN, WITHOUT_FLUSH = 0x8004587d, 2  # the same for ext4 and XFS


def run(*words):
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout.strip()


class WithDisk(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.point = self.folder / "my pool"

    def make_disk(self, fstype="ext4"):
        """The loop device ends with its last user."""
        image = self.folder / f"{fstype}{len(list(self.folder.iterdir()))}.img"
        run("truncate", "--size=320M", image)
        run(f"mkfs.{fstype}", "-q", image)
        device = run("losetup", "--find", "--show", image)
        self.enterContext(open(device, "rb"))
        run("losetup", "--detach", device)
        self.settings = {"device": device, "directory": str(self.point), "fstype": fstype}
        self.addCleanup(self.act, "stop", **self.settings)
        return device

    def begin(self, action, **more):
        settings = {f"OCF_RESKEY_{key}": value for key, value in (self.settings | more).items()}
        return subprocess.Popen([AGENT, action], env=os.environ | settings, stdout=subprocess.DEVNULL,
                                stderr=subprocess.PIPE, text=True)

    def act(self, action, **more):
        agent = self.begin(action, **more)
        self.said = agent.communicate()[1]
        return agent.returncode

    def must(self, action, **more):
        self.assertEqual(self.act(action, **more), 0, self.said)

    def share(self, folder):
        run("mount", "--bind", folder, folder)
        self.addCleanup(run, "umount", "--lazy", folder)
        run("mount", "--make-shared", folder)

    def start_user(self, script):
        user = subprocess.Popen([sys.executable, "-c", f"import ctypes, os, signal, time\n{script}\n"
                                 "print(flush=True); time.sleep(1000)"], stdout=subprocess.PIPE)
        self.addCleanup(lambda: (user.kill(), user.communicate()))
        self.assertEqual(user.stdout.readline(), b"\n")
        return user


class Actions(WithDisk):
    def test_each_action_may_be_repeated(self):
        self.make_disk()
        codes = [self.act(action) for action in ("monitor", "stop", "start", "start", "monitor", "stop", "monitor")]
        self.assertEqual(codes, [NOT_RUNNING, 0, 0, 0, 0, 0, NOT_RUNNING])

    def test_a_start_waits_for_the_device_and_a_stop_does_without_it(self):
        device, link = self.make_disk(), self.folder / "link"
        self.assertEqual(self.act("start", device=str(link), CRM_meta_timeout="100"), 1)
        agent = self.begin("start", device=str(link))
        link.symlink_to(device)
        self.assertEqual(agent.communicate()[1], "")
        link.unlink()
        self.must("monitor", device=str(link))
        self.must("stop", device=str(link))
        self.assertFalse(self.point.is_mount())

    def test_a_file_system_that_has_shut_down_is_unmounted_through_a_link(self):
        self.make_disk("xfs")
        (self.folder / "link").symlink_to(self.folder)
        directory = f"{self.folder}/link/{self.point.name}/"
        self.must("start", directory=directory)
        with open(self.point / "file", "wb") as file:
            fcntl.ioctl(file, SHUT_DOWN, struct.pack("I", WITHOUT_FLUSH))
        self.must("stop", directory=directory)
        self.assertNotIn(str(self.folder), Path("/proc/self/mountinfo").read_text())

    def test_a_stop_ends_the_users_of_a_file_system_that_has_shut_down(self):
        self.make_disk("xfs")
        self.must("start")
        user = self.start_user(f"os.chdir('{self.point}')")
        with open(self.point / "file", "wb") as file:
            fcntl.ioctl(file, SHUT_DOWN, struct.pack("I", WITHOUT_FLUSH))
        self.must("stop")
        self.assertEqual(user.wait(), -signal.SIGTERM)

    def test_a_start_creates_the_missing_target_of_a_link(self):
        self.make_disk()
        self.point.symlink_to("missing/folder")
        self.must("start")
        self.must("monitor")
        self.assertTrue((self.folder / "missing/folder").is_mount())
        self.must("stop")
        self.assertFalse((self.folder / "missing/folder").is_mount())

    def test_an_ext4_with_errors_is_checked_or_else_reported(self):
        run("debugfs", "-w", "-R", "set_super_value state 3", self.make_disk())
        self.must("start", CRM_meta_timeout="1000")  # too short for a check
        self.assertEqual(self.act("monitor"), DEGRADED)
        self.assertIn("e2fsck -f", self.said)
        for action in ("stop", "start", "monitor"):
            self.must(action)

    def test_a_failed_mount_names_its_cause(self):
        self.make_disk()
        self.assertEqual(self.act("start", options="no_such_option"), 1)
        self.assertRegex(self.said, "ocf-exit-reason:cannot mount .*option")

    def test_another_disk_on_the_directory_is_left_alone(self):
        self.make_disk()
        self.must("start")
        self.make_disk()
        self.assertEqual([self.act(action) for action in ("monitor", "start", "stop")], [NOT_RUNNING, 1, 0])
        self.assertTrue(self.point.is_mount())

    def test_a_stop_ends_only_the_users_and_removes_the_mounts_that_depend_on_it(self):
        self.make_disk()
        self.must("start")
        bound, file = self.folder / "my pool 2", self.point / "file"
        for folder in (bound, self.point / "child", self.folder / "my pool 3"):
            folder.mkdir()
        file.write_text("text")
        run("mount", "--bind", self.point, bound)
        run("mount", "-t", "tmpfs", "child", self.point / "child")
        users = [self.start_user(script) for script in (
            f"os.chdir('{bound}')", f"os.chdir('{self.point}/child')",
            f"os.open('{file}', 0); signal.signal(signal.SIGTERM, signal.SIG_IGN)",
            f"ctypes.CDLL(None).mmap(0, 1, 1, 1, fd := os.open('{file}', 0), 0); os.close(fd)")]
        other = self.start_user(f"os.chdir('{self.folder}/my pool 3')")
        self.must("stop")
        self.assertEqual([-user.wait() for user in users],
                         [signal.SIGTERM, signal.SIGTERM, signal.SIGKILL, signal.SIGTERM])
        self.assertEqual((other.poll(), self.point.is_mount(), bound.is_mount()), (None, False, False))

    def test_a_stop_ends_the_owner_of_a_socket_and_a_service_with_private_mounts(self):
        self.share(self.folder)
        self.make_disk()
        self.must("start")
        users = [self.start_user(script) for script in (
            f"import socket; server = socket.socket(socket.AF_UNIX); server.bind('{self.point}/socket')",
            f"ctypes.CDLL(None).unshare({NEW_MOUNTS}); os.system('mount --make-rslave /'); os.chdir('{self.point}')")]
        self.must("stop")
        self.assertEqual([-user.wait() for user in users], [signal.SIGTERM] * 2)

    def test_a_stop_spares_a_socket_that_only_seems_to_be_on_the_mount(self):
        self.make_disk()
        self.point.mkdir()
        bind = "import socket; server = socket.socket(socket.AF_UNIX); server.bind({!r})".format
        covered = self.start_user(bind(f"{self.point}/covered"))
        self.must("start")
        outside = self.start_user(bind(f"{self.point}/../outside"))
        user = self.start_user(f"os.chdir('{self.point}')")
        self.must("stop")
        self.assertEqual((user.wait(), covered.poll(), outside.poll()), (-signal.SIGTERM, None, None))

    def test_a_stop_keeps_the_mounts_of_the_node_that_a_chroot_has_bound(self):
        devices = self.folder / "dev"
        (devices / "pts").mkdir(parents=True)
        self.share(devices)
        run("mount", "-t", "tmpfs", "terminals", devices / "pts")
        self.make_disk()
        self.must("start")
        run("mount", "--mkdir", "--rbind", devices, self.point / "dev")
        self.must("stop")
        self.assertEqual((self.point.is_mount(), (devices / "pts").is_mount()), (False, True))


class OtherNamespaces(WithDisk):
    def setUp(self):
        super().setUp()
        self.folder.chmod(0o755)
        self.share(self.folder)
        self.device = self.make_disk()
        self.point.mkdir()
        (self.folder / "other").mkdir()

    def sandbox(self, command, script="true", then=""):
        """The script runs in the test's folder, with the mount point in $0. `then` starts the process that stays."""
        script += f"; exec {then} sh -c 'echo; exec sleep 1000'"
        process = subprocess.Popen([*command.split(), "sh", "-ec", script, self.point], cwd=self.folder,
                                   stdout=subprocess.PIPE)
        self.addCleanup(lambda: (process.kill(), process.communicate()))
        self.assertEqual(process.stdout.readline(), b"\n")
        return process

    def expect_free_after_stop(self, spared=(), ended=()):
        self.must("stop")
        os.close(os.open(self.device, os.O_RDONLY | os.O_EXCL))
        self.assertEqual([process.wait(60) for process in ended], [-signal.SIGTERM] * len(ended))
        self.assertEqual([process.poll() for process in spared], [None] * len(spared))

    def test_sandboxes_keep_running_with_their_other_mounts(self):
        self.must("start")
        sandboxes = [self.sandbox(command, "mount -t tmpfs unrelated other; mount --mkdir --bind \"$0\" 'other/a\rb'")
                     for command in ("unshare --mount", ROOTLESS)]
        self.expect_free_after_stop(spared=sandboxes)
        for process in sandboxes:
            self.assertIn("unrelated", Path(f"/proc/{process.pid}/mounts").read_text())

    def test_a_stop_thaws_a_frozen_file_system(self):
        self.must("start")
        run("fsfreeze", "--freeze", self.point)
        self.expect_free_after_stop()

    def test_a_stop_turns_off_a_swap_file(self):
        self.must("start")
        run("fallocate", "--length=1M", self.point / "swap")
        run("mkswap", self.point / "swap")
        run("swapon", self.point / "swap")
        self.addCleanup(subprocess.run, ["swapoff", self.point / "swap"], capture_output=True)
        self.expect_free_after_stop()

    def test_a_stop_unmounts_an_older_mount_that_was_moved_onto_the_pool(self):
        run("mount", "--make-private", self.folder)
        run("mount", "-t", "tmpfs", "older", self.folder / "other")
        self.must("start")
        run("mount", "--mkdir", "--move", self.folder / "other", self.point / "moved")
        self.expect_free_after_stop()

    def test_a_mount_above_the_pool_is_reported_and_stays(self):
        self.settings["directory"] = str(point := self.folder / "other/pool")
        self.must("start")
        user = self.start_user(f"os.chdir('{point}')")
        run("mount", "-t", "tmpfs", "cover", point.parent)
        run("mount", "--mkdir", "-t", "tmpfs", "namesake", point)
        self.assertEqual(self.act("monitor"), DEGRADED)
        self.expect_free_after_stop(ended=[user])
        self.assertEqual(run("findmnt", "--noheadings", "--output=SOURCE", point), "namesake")

    def test_a_leftover_bind_mount_is_removed_only_after_a_start_on_this_node(self):
        self.must("start")
        run("mount", "--bind", self.point, self.folder / "other")
        run("umount", self.point)
        self.must("stop")
        self.assertTrue((self.folder / "other").is_mount())
        self.settings["CRM_meta_started"] = "yes"
        self.expect_free_after_stop()

    def test_a_stop_releases_an_image_that_is_mounted_elsewhere(self):
        self.must("start")
        run("mkfs.ext4", "-q", self.point / "image", "4M")
        run("mount", self.point / "image", self.folder / "other")
        self.expect_free_after_stop(spared=[self.sandbox("unshare --mount")],
                                    ended=[self.start_user(f"os.chdir('{self.folder}/other')")])

    def test_a_stop_outruns_a_process_that_keeps_starting_users(self):
        self.must("start")
        spawner = self.sandbox("env", 'echo; while :; do (trap "" TERM; cd "$0"; sleep 5) >&- & sleep 0.01; done')
        self.expect_free_after_stop(spared=[spawner], ended=[self.start_user(
            f"os.chdir('{self.point}'); time.sleep(0.5)")])

    def test_the_mount_point_keeps_its_files_and_attributes(self):
        (self.point / "hidden").write_text("kept")
        self.point.chmod(0o2750)
        os.setxattr(self.point, "trusted.note", b"kept")
        run("chattr", "+i", self.point)
        self.addCleanup(run, "chattr", "-i", self.point)

        def state():
            return (run("lsattr", "-d", self.point), self.point.stat().st_mode, os.getxattr(self.point, "trusted.note"),
                    (self.point / "hidden").read_text(), sorted(self.folder.iterdir()))
        before = state()
        self.must("start")
        self.expect_free_after_stop(spared=[self.sandbox(ROOTLESS)])
        self.assertEqual(state(), before)

    def test_a_recursive_bind_mount_does_not_stay_in_a_service(self):
        run("mount", "--mkdir", "-t", "tmpfs", "cache", self.folder / "other/cache")
        service = self.sandbox("unshare --mount --propagation slave")
        self.must("start")
        run("mount", "--mkdir", "--rbind", self.folder / "other", self.point / "folder")
        self.expect_free_after_stop(spared=[service])
        self.assertTrue((self.folder / "other/cache").is_mount())

    def test_a_covered_copy_is_detached_without_its_cover(self):
        self.must("start")
        service = self.sandbox("unshare --mount", "mount -t tmpfs cover .")
        self.expect_free_after_stop(spared=[service])
        self.assertIn("cover", Path(f"/proc/{service.pid}/mounts").read_text())

    def test_users_are_ended_under_any_path(self):
        self.must("start")
        users = [self.sandbox(ROOTLESS, 'mount --bind "$0" other; ' + script)
                 for script in ("cd other", "exec 3<other; umount --lazy other")]
        users.append(self.start_user(
            "import threading; ready = threading.Event()\n"
            f"def work(): ctypes.CDLL(None).unshare({NEW_MOUNTS}); os.chdir('{self.point}'); ready.set(); os.read(\n"
            "    os.pipe()[0], 1)\n"
            "threading.Thread(target=work).start(); ready.wait()"))
        self.expect_free_after_stop(spared=[self.sandbox(ROOTLESS)], ended=users)

    def test_an_account_that_has_locked_its_own_copy_is_ended(self):
        self.must("start")
        nested = self.sandbox(ROOTLESS, 'mount --bind "$0" other', "unshare --map-root-user --mount")
        self.expect_free_after_stop(spared=[self.sandbox(ROOTLESS)], ended=[nested])

    def test_a_stop_waits_while_an_ended_process_flushes_the_last_copy(self):
        self.must("start")
        nested = self.sandbox(ROOTLESS, 'mount --bind "$0" other', "unshare --map-root-user --mount")
        (self.point / "unwritten").write_bytes(bytes(200 << 20))
        self.expect_free_after_stop(ended=[nested])

    def test_an_overlay_on_the_pool_is_detached(self):
        self.must("start")
        for name in ("one", "two"):
            (self.point / name).mkdir()
        container = self.sandbox(ROOTLESS, 'mount -t overlay -o lowerdir="$0/one:$0/two" layers other')
        self.expect_free_after_stop(spared=[container])

    def test_a_namespace_without_a_process_is_found(self):
        self.must("start")
        sandbox = self.sandbox("unshare --mount", 'mount --bind "$0" other')
        with open(f"/proc/{sandbox.pid}/ns/mnt", "rb"):
            sandbox.kill()
            sandbox.wait()
            self.expect_free_after_stop()

    def test_an_interrupted_stop_is_completed(self):
        self.must("start")
        sandbox = self.sandbox(ROOTLESS)
        run("umount", self.point)
        self.expect_free_after_stop(spared=[sandbox])


class Rehearsals(WithDisk):
    def expect_refusal(self, text, **more):
        self.assertEqual(self.act("rehearse", CRM_meta_has_disk="yes", **more), 1)
        self.assertIn(text, self.said)
        self.assertEqual(self.act("start", **more), 1)

    def test_it_changes_nothing(self):
        device = self.make_disk()
        before = run("cksum", device)
        self.must("rehearse", CRM_meta_has_disk="yes", options="defaults,noatime,nofail,x-own,data=ordered,discard")
        self.assertEqual((run("cksum", device), self.point.exists()), (before, False))

    def test_it_refuses_what_a_start_refuses(self):
        self.make_disk("xfs")
        self.expect_refusal("refuses the mount option nobarrier", options="nobarrier")
        self.expect_refusal("cannot load the file system nofs", fstype="nofs")
        self.expect_refusal("has no ext4 file system", fstype="ext4")
        self.expect_refusal("/dev/null is not a folder", directory="/dev/null/pool")
        run("chattr", "+i", self.point)
        self.addCleanup(run, "chattr", "-i", self.point)
        self.expect_refusal("cannot create", directory=f"{self.point}/below")

    def test_a_mounted_clone_is_ignored_but_not_a_second_path(self):
        device = self.make_disk("xfs")
        image, clone, backup = self.folder / "xfs0.img", self.folder / "clone", self.folder / "backup"
        run("cp", "--sparse=always", image, clone)
        run("mount", "--mkdir", clone, backup)
        self.addCleanup(run, "umount", backup)
        for action in ("rehearse", "start", "stop"):
            self.must(action, CRM_meta_has_disk="yes")
        run("umount", backup)
        second = run("losetup", "--find", "--show", image)
        run("mount", second, backup)
        run("losetup", "--detach", second)
        self.expect_refusal(f"the UUID of {device} is mounted on {backup}")
        self.assertIn("duplicate UUID", self.said)
        self.must("rehearse", CRM_meta_has_disk="yes", directory=str(backup))  # as if the link had moved


class SynchronousMount(WithDisk):
    """The calls with which Samba changes data and names. The power fails before the file is closed."""
    CHANGES = {
        "write": lambda path, fd: os.pwrite(fd, b"new", 1 << 17),
        "shrink": lambda path, fd: os.ftruncate(fd, 3),
        "copy": lambda path, fd: os.copy_file_range(fd, fd, 1 << 16, 0, 1 << 16),
        "zero": lambda path, fd: run("fallocate", "--punch-hole", "--length=8192", path),
        "create": lambda path, fd: os.mknod(f"{path}2"),
        "folder": lambda path, fd: os.mkdir(f"{path}2"),
        "link": lambda path, fd: os.link(path, f"{path}2"),
        "rename": lambda path, fd: os.rename(path, f"{path}2"),
        "remove": lambda path, fd: os.unlink(path),
    }

    def content(self):
        return {path.name: path.is_file() and path.read_bytes() for path in self.point.iterdir()}

    def survives(self, name, options):
        self.must("start", options=options)
        path = self.point / f"{name}-{options}"
        with open(path, "w+b", buffering=0) as file:
            file.write(os.urandom(1 << 16))
            run("sync", "--file-system", path)
            self.CHANGES[name](path, file.fileno())
            before = self.content()
            fcntl.ioctl(file, SHUT_DOWN, struct.pack("I", WITHOUT_FLUSH))
        self.must("stop")
        self.must("start")
        after = self.content()
        self.must("stop")
        return after == before

    def test_each_change_survives_a_power_loss(self):
        for fstype in ("ext4", "xfs"):
            with self.subTest(fstype):
                self.make_disk(fstype)
                self.assertEqual([name for name in self.CHANGES if not self.survives(name, "sync,noatime")], [])
                self.assertFalse(self.survives("copy", "dirsync"))


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/loop-control"):
        print("skipped: it needs root and loop devices")
        sys.exit(77)
    if "HAPAIR_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv],
                   os.environ | {"HAPAIR_OWN_MOUNTS": "1"})
    os.environ["PATH"] = f"{Path(sys.argv.pop(1)).resolve()}/agent/files:{os.environ['PATH']}"
    unittest.main()
