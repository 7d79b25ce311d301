"""ocf:hapair:smb-server with persistent handles, on Samba from Debian 13's backports. Each start has another device
number, as on another node.

usage: persistent_handles_test.py BUILD_FOLDER"""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from smb2_client import FILE_NOT_AVAILABLE, LOCK_NOT_GRANTED, OK, Smb2Client

HERE = Path(__file__).resolve().parent
SETTINGS = {"directory": "/srv/pool", "name": "office", "netns": "office", "shares": "docs",
            "persistent_handles": "true"}
INSIDE = "nsenter --net=/run/netns/office --mount=/run/hapair-smb/office.mnt --uts=/run/hapair-smb/office.uts"
# Makes the root in $1 the root of these namespaces, with its changes in memory below $2.
ENTER = """mount -t tmpfs changes $2; cd $2; mkdir upper work root
mount -t overlay -o lowerdir=$1,upperdir=upper,workdir=work root root
cp $3/*.py root/root; cp $4 root/usr/sbin
cp $(ldd $4 | grep -Eo '/[^ ]*lib(fmt|sodium)[^ ]*') root/usr/lib/x86_64-linux-gnu
cd root; mount --rbind /dev dev; mount -t proc proc proc; mount --rbind /sys sys; mount -t tmpfs run run
pivot_root . mnt; umount --lazy mnt; mount --make-rshared /; ln -sf /proc/self/mounts etc/mtab
python3 -B /root/persistent_handles_test.py inside"""


def shell(script):
    return subprocess.run(script, shell=True, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


class PersistentHandles(unittest.TestCase):
    def act(self, action):
        settings = {f"OCF_RESKEY_{key}": value for key, value in SETTINGS.items()}
        done = subprocess.run(["hapair-files", "smb-server", action], env=os.environ | settings, check=False)
        self.assertEqual(done.returncode, 0, action)

    def start(self, image):
        """The device has one name, as a logical volume has. An open descriptor keeps its number from being reused."""
        device = shell(f"losetup --find --show {image}")
        self.enterContext(open(device, "rb"))
        shell(f"losetup --detach {device}; ln -sfn {device} /run/pool; "
              "mount --mkdir --no-canonicalize -o sync /run/pool /srv/pool")
        self.act("start")
        with open("/run/netns/office", "rb") as namespace:
            os.setns(namespace.fileno())

    def connect(self, guid=None):
        password_hash = bytes.fromhex(shell(f"{INSIDE} pdbedit --list --smbpasswd-style alice").split(":")[3])
        client = Smb2Client(self.enterContext(socket.create_connection(("127.0.0.1", 445), 60)), "docs", "alice",
                            password_hash, guid)
        self.addCleanup(client.replies.close)
        return client

    def stop(self, image, loses_power):
        """Returns the image that the next node finds."""
        if loses_power:
            processes = shell("ip netns pids office").split()
            for number in (signal.SIGSTOP, signal.SIGKILL):
                for pid in set(map(int, processes)) - {os.getpid()}:
                    subprocess.run(f"kill -{int(number)} {pid} 2>/dev/null", shell=True, check=False)
            shutil.copy(image, f"{image}+")
        self.act("stop")
        shell("umount /srv/pool")
        return image + "+" * loses_power

    def test_an_open_file_keeps_its_lock_through_moves_and_power_losses(self):
        image = "/root/image"
        shell(f"mkfs.ext4 -q {image} 32M; useradd alice")
        self.start(image)
        shell(f"printf 'secret\\nsecret\\n' | {INSIDE} smbpasswd -s -a alice")
        owner = self.connect()
        self.assertEqual((owner.open_persistent(), owner.lock()), (OK, OK))
        for number, loses_power in enumerate((False, True, True, False)):
            self.assertEqual(owner.write(b"step %d" % number), OK)
            image = self.stop(image, loses_power)
            self.start(image)
            rival, handle, owner = self.connect(), owner.handle, self.connect(owner.guid)
            self.assertEqual(rival.open(), FILE_NOT_AVAILABLE, number)
            self.assertEqual((owner.reopen(handle), owner.read(6)), (OK, b"step %d" % number))
            self.assertEqual((rival.open(), rival.lock(), rival.close()), (OK, LOCK_NOT_GRANTED, OK))
            self.act("monitor")
        self.assertEqual((owner.close(), rival.open(), rival.lock()), (OK, OK, OK))
        self.stop(image, False)


if __name__ == "__main__":
    if (given := sys.argv.pop(1)) == "inside":
        unittest.main()
    root = subprocess.check_output([HERE.parent / "samba-backports-root"], text=True).strip()
    program = Path(given).resolve() / "agent/files/hapair-files"
    with tempfile.TemporaryDirectory() as changes:
        sys.exit(subprocess.call(["unshare", "--mount", "--net", "--uts", "--pid", "--fork", "--kill-child",
                                  "sh", "-ec", ENTER, "sh", root, changes, HERE, program]))
