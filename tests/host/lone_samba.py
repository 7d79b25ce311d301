"""A pool's Samba server that only its agent runs, a plain one beside it, and their clients.

Everything lives in the namespaces that main() creates, and ends with them."""

import os
import shutil
import socket
import struct
import subprocess
import sys
import unittest
from pathlib import Path

from smb2_client import Smb2Client

FOLDER = Path("/srv")
POOL, INCLUDE = FOLDER / "pool", Path("/etc/more.conf")
POOL_SERVER, PLAIN_SERVER = "10.0.0.10", "10.0.0.20"
HOSTS = ("10.0.0.1", "10.0.0.2", "10.0.0.3")
USERS = ("alice", "bob", "carol")  # the first two are in the group sales
PASSWORD, PASSWORD_HASH = "secret\nsecret\n", bytes.fromhex("878d8014606cda29677a44efa1353fc7")
INSIDE = ("nsenter", "--net=/run/netns/smb", "--mount=/run/hapair-smb/smb.mnt", "--uts=/run/hapair-smb/smb.uts")
PREPARE = f"""mount --make-rprivate /; mount -t tmpfs -o mode=755 none {FOLDER}; mkdir {FOLDER}/upper {FOLDER}/work
    mount -t overlay -o lowerdir=/etc,upperdir={FOLDER}/upper,workdir={FOLDER}/work none /etc
    for folder in /run /var/lib/samba /var/cache /var/log; do mount -t tmpfs -o mode=755 none $folder; done
    mkdir /var/log/samba; mount --make-rshared /; ip link set lo up
    truncate -s 64M {FOLDER}/disk; mkfs.ext4 -q {FOLDER}/disk; mount --mkdir -o loop {FOLDER}/disk {POOL}
    groupadd sales; useradd -lM -G sales alice; useradd -lM -G sales bob; useradd -lM carol"""


def run(*words, data=None):
    done = subprocess.run(words, input=data, capture_output=True, text=True, check=False, timeout=120)
    if done.returncode != 0:
        raise AssertionError(f"{words}: {done.stdout}{done.stderr}")
    return done.stdout


class PoolServer:
    def __init__(self):
        self.settings = {}
        self.configure()
        run("sh", "-ec", f"ip link add clients type veth peer name service netns smb; ip link set clients up;"
            f"ip -n smb address add {POOL_SERVER}/24 dev service; ip -n smb link set service up;"
            f"for host in {' '.join(HOSTS)} {PLAIN_SERVER}; do ip address add $host/24 dev clients; done")
        for user in USERS:
            run(*INSIDE, "smbpasswd", "-sa", user, data=PASSWORD)

    def act(self, action):
        variables = {f"OCF_RESKEY_{key}": str(value) for key, value in self.settings.items()}
        return subprocess.run(["hapair-files", "smb-server", action], env=os.environ | variables, capture_output=True,
                              text=True, check=False, timeout=120)

    def configure(self, included="", **settings):
        """Starts the server, or reloads it."""
        INCLUDE.write_text(included)
        self.settings = {"directory": POOL, "name": "office", "netns": "smb", "shares": "docs",
                         "include": INCLUDE if included else ""} | settings
        done = self.act("start")
        if done.returncode != 0:
            raise AssertionError(done.stderr)
        run(*INSIDE, "smbcontrol", "smbd", "ping")  # it has then read the reload's messages


class PlainServer:
    FILE = FOLDER / "plain.conf"

    def __init__(self):
        self.write("")
        for user in USERS:
            run("smbpasswd", "-c", self.FILE, "-sa", user, data=PASSWORD)
        run("smbd", "--daemon", "--configfile", self.FILE)

    def write(self, text):
        for name in ("/run/samba", "/var/cache/samba", "/var/lib/samba/private"):
            Path(name).mkdir(exist_ok=True)
        self.FILE.write_text(f"[global]\nsmb ports = 445\nload printers = no\n{text}")

    def configure(self, text):
        self.write(text)
        for message in ("reload-config", "ping"):
            run("smbcontrol", "--configfile", self.FILE, "smbd", message)


def connect(server, host, user, share, port=445):
    """Returns None if the server refuses the host, the user or the share."""
    connection = socket.create_connection((server, port), 60, (host, 0))
    try:
        return Smb2Client(connection, share, user, PASSWORD_HASH)
    except (ConnectionError, struct.error):
        connection.close()
        return None


def main():
    if os.geteuid() != 0 or not os.path.exists("/usr/sbin/smbd"):
        print("skipped: needs root and Samba")
        return 77
    if "LONE_SAMBA" not in os.environ:
        # The shell is the first process, and reaps the daemons.
        os.execvpe("unshare", ["unshare", "--mount", "--net", "--uts", "--pid", "--fork", "--kill-child",
                               "--mount-proc", "bash", "-c", '"$@"; exit', "-", sys.executable, "-B", *sys.argv],
                   os.environ | {"LONE_SAMBA": "1"})
    os.environ["PATH"] = f"{POOL}:/usr/sbin:/usr/bin"
    run("sh", "-ec", PREPARE)
    shutil.copy(Path(sys.argv[1], "agent/files/hapair-files"), POOL)  # the server may not see the build folder
    result = unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]], exit=False, warnings="ignore").result
    return 0 if result.wasSuccessful() else 1
