"""A failed unmount or ZFS export names its holder.

The test kernel may lack nfsd, LIO, nvmet and ZFS. So their tables are stand-ins, and a descriptor in a socket's queue
keeps the mount busy.

usage: holders_test.py BUILD_FOLDER [TEST...]"""

import os
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from filesystem_test import AGENT, WithDisk, run

BUILD_FOLDER = Path()


class WithTables(WithDisk):
    def cover(self, folder):
        run("mount", "-t", "tmpfs", "stand-in", folder)
        self.addCleanup(run, "umount", "--lazy", folder)

    def write(self, path, text):
        Path(path).parent.mkdir(parents=True, exist_ok=True)
        Path(path).write_text(text)

    def attach(self, image):
        """The open descriptor keeps the loop device attached."""
        run("truncate", "--size=1M", image)
        device = run("losetup", "--find", "--show", image)
        self.enterContext(open(device, "rb"))
        run("losetup", "--detach", device)
        return device


class Unmount(WithTables):
    def setUp(self):
        super().setUp()
        self.device = self.make_disk()
        self.must("start")
        self.file = self.point / "file"
        self.file.touch()

    def hold_in_kernel(self):
        sender, _ = map(self.enterContext, socket.socketpair())
        with open(self.file, "rb") as file:
            socket.send_fds(sender, [b"x"], [file.fileno()])

    def failed_stop(self):
        self.assertEqual(self.act("stop", CRM_meta_timeout="400"), 1)
        return self.said

    def export_by_nfs(self, *folders):
        self.cover("/proc/fs")
        lines = [str(folder).replace(" ", "\\040") + "\t*(rw)\n" for folder in folders]
        self.write("/proc/fs/nfs/exports", "# Version 1.1\n# Path Client(Flags) # IPs\n" + "".join(lines))

    def test_a_loop_device(self):
        device = self.attach(self.file)
        self.assertIn(f"cannot unmount {self.point}: {self.file} is attached to {device}\n", self.failed_stop())

    def test_an_export_of_the_node_but_not_its_neighbour(self):
        self.hold_in_kernel()
        self.export_by_nfs(self.point, f"{self.point}2")
        self.assertRegex(self.failed_stop(), f": {self.point} is exported by this node's own NFS server[^;]*$")

    def test_an_export_after_a_lazy_unmount(self):
        self.hold_in_kernel()
        self.export_by_nfs(self.point)
        run("umount", "--lazy", self.point)
        done = subprocess.run([BUILD_FOLDER / "agent/daemon/hapaird", "--check-storage", f"device:{self.device}",
                               f"mount:{self.point}"], capture_output=True, text=True, check=False)
        self.assertIn(f"{self.point} is exported by this node's own NFS server", done.stderr)

    def test_file_backstores(self):
        self.hold_in_kernel()
        self.cover("/sys/kernel")
        self.write("/sys/kernel/config/target/core/fileio_0/one/info",
                   f"Status: ACTIVATED\n        TCM FILEIO ID: 0        File: {self.file}  Size: 1  Mode: O_DSYNC\n")
        for number in (0, 1):
            namespace = f"/sys/kernel/config/nvmet/subsystems/nqn/namespaces/{number}"
            self.write(f"{namespace}/enable", f"{number}\n")
            self.write(f"{namespace}/device_path", f"{self.point}/{number}\n")
        self.assertRegex(self.failed_stop(), f": {self.file} is exported by LIO .*/fileio_0/one/.; "
                                             f"{self.point}/1 is exported by nvmet [^;]*$")

    def test_many_holders_are_counted(self):
        self.hold_in_kernel()
        self.export_by_nfs(*(self.point / name for name in "abcde"))
        self.assertRegex(self.failed_stop(), "/c is exported[^;]*; and 2 more$")

    def test_an_unknown_holder_is_not_guessed(self):
        self.hold_in_kernel()
        self.assertIn("in use, but by no process", self.failed_stop())

    def test_a_process_that_does_not_end(self):
        user = self.start_user(f"signal.signal(signal.SIGTERM, signal.SIG_IGN); os.open('{self.file}', 0)")
        self.assertIn(f"{self.file} is open in process {user.pid} ", self.failed_stop())

    def test_a_process_with_only_a_mapping(self):
        user = self.start_user("signal.signal(signal.SIGTERM, signal.SIG_IGN); "
                               f"ctypes.CDLL(None).mmap(0, 1, 1, 1, fd := os.open('{self.file}', 0), 0); os.close(fd)")
        self.assertRegex(self.failed_stop(), f"process {user.pid} .* does not end")


class ZfsExport(WithTables):
    def holders(self, *points):
        return run("hapair-files", "name-holders", "tank", *points)

    def test_a_swap_file_on_a_dataset(self):
        self.make_disk()
        self.must("start")
        run("fallocate", "--length=1M", self.point / "swap")
        run("mkswap", self.point / "swap")
        run("swapon", self.point / "swap")
        self.addCleanup(run, "swapoff", self.point / "swap")
        self.assertEqual(self.holders(self.point), f"{self.point}/swap is in use as swap")
        self.assertEqual(self.holders(self.folder / "other"), "")

    def failed_export(self, prepare):
        """`prepare` fills an empty /proc. The real one is in ./proc."""
        self.write(self.folder / "bin/zpool", "#!/bin/sh\necho \"cannot export 'tank': pool is busy\"; exit 1\n")
        for name in ("zfs", "sleep"):
            self.write(self.folder / "bin" / name, "#!/bin/sh\n")
        script = f"""chmod +x bin/*; PATH=$PWD/bin:$PATH; mkdir proc
            mount --rbind /proc proc; mount -t tmpfs stand-in /proc
            mkdir -p /proc/spl/kstat/zfs/tank; echo ONLINE >/proc/spl/kstat/zfs/tank/state
            {prepare}; OCF_RESKEY_pool=tank exec {AGENT.with_name("ZFS")} stop"""
        done = subprocess.run(["unshare", "--mount", "sh", "-ec", script], cwd=self.folder, capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, 1)
        return done.stderr

    def test_the_mount_of_a_volume(self):
        device = self.make_disk()
        self.must("start")
        said = self.failed_export(f"""ln -s $PWD/proc/self /proc; mkdir dev; cp -a {device} /dev/null dev
            mount --bind dev /dev; mkdir -p /dev/zvol/tank/images; ln -s {device} /dev/zvol/tank/images/one""")
        self.assertIn(f"pool is busy; {device} is mounted at {self.point}\n", said)

    def test_an_export_and_a_nested_mount_but_no_child_dataset(self):
        self.write(self.folder / "tables/fs/nfs/exports", "/my\\040tank/a\t*(rw)\n/tank2\t*(rw)\n")
        self.write(self.folder / "tables/self/mountinfo",
                   "9001 1 0:9001 / /my\\040tank rw - zfs tank rw\n"
                   "9002 9001 0:9002 / /my\\040tank/a rw - zfs tank/a rw\n"
                   "9003 9002 0:9003 / /my\\040tank/a/tmp rw - tmpfs tmpfs rw\n"
                   "9004 1 0:9004 / /tank2 rw - zfs tank2 rw\n"
                   "9005 9004 0:9005 / /tank2/tmp rw - tmpfs tmpfs rw\n")
        self.assertIn("pool is busy; /my tank/a is exported by this node's own NFS server (see exportfs); "
                      "another file system is mounted at /my tank/a/tmp\n", self.failed_export("cp -r tables/* /proc"))


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/dev/loop-control"):
        print("skipped: it needs root and loop devices")
        sys.exit(77)
    if "HAPAIR_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv],
                   os.environ | {"HAPAIR_OWN_MOUNTS": "1"})
    BUILD_FOLDER = Path(sys.argv.pop(1)).resolve()
    os.environ["PATH"] = f"{BUILD_FOLDER}/agent/files:{os.environ['PATH']}"
    unittest.main()
