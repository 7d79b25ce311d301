"""Storage that would lose acknowledged writes is made durable or refused. Scripts stand in for lvm and zfs.

usage: lost_writes_test.py BUILD_FOLDER [TEST...]"""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BUILD_FOLDER = Path()
TOOLS = Path("/usr/local/sbin")  # hapair searches it first
AGENTS = Path(__file__).resolve().parents[2] / "resource-agents"
CLIENTS = {"iscsi": "iqn.2026-01.org.example:c", "nvme": "nqn.2026-01.org.example:c"}


def run(*words, **variables):
    return subprocess.run(words, env=os.environ | variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)


class WithFolder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def script(self, path, text):
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        self.addCleanup(path.unlink, missing_ok=True)


class Rules(WithFolder):
    def setUp(self):
        super().setUp()
        self.file = self.folder / "etc/hapair.json"
        (self.folder / "ocf/resource.d/hapair").mkdir(parents=True)
        for agent in AGENTS.iterdir():
            self.script(self.folder / "ocf/resource.d/hapair" / agent.name, "")

    def hapair(self, *words):
        """Returns why it refuses, or an empty text."""
        done = run(BUILD_FOLDER / "agent/cli/hapair", *words, OCF_ROOT=str(self.folder / "ocf"))
        return " ".join(done.stdout.split()) if done.returncode else ""

    def init(self, settings):
        return self.hapair("init", "--force", "--dir", self.file.parent, "--node", "alpha", "--partner", "beta",
                           "--link", "10.11.0.1=10.11.0.2", "--fence", f"{self.fence()} ip=10.0.0.12",
                           "--partner-fence", f"{self.fence()} ip=10.0.0.11", "--without", "reservations",
                           "--pool", f"name=p,home=alpha,ip=192.0.2.10/24,{settings}")

    def fence(self):
        self.script(self.folder / "fence_test", "")
        return self.folder / "fence_test"

    def test_each_lun_is_judged_by_its_volume(self):
        for service, client in CLIENTS.items():
            self.file.unlink(missing_ok=True)
            pool = f"lvm=vg/data,lun=/dev/vg/more,service={service},clients={client}"
            for kind, refused in (("linear|", False), ("thin|", True), ("vdo|", True), ("writecache|", True),
                                  ("cache|writeback", True), ("cache|writethrough", False)):
                self.script(TOOLS / "lvm", f"[ $1 = lvs ] && echo 'vg|data|linear|\nvg|more|{kind}'")
                said = self.init(pool)
                self.assertEqual((bool(said), "vg/more is a" in said), (refused, refused), f"{kind}: {said}")
            self.script(TOOLS / "lvm", "[ $1 = lvs ] && echo 'vg|more|thin|'")
            self.assertIn("is a thin or VDO volume", self.hapair("check", self.file))
            self.assertEqual(self.init(pool + ",durable=false"), "")
            self.assertEqual(self.init(pool), "", "the choice is kept")

    def test_the_file_system_behind_auto_is_read_from_the_disk(self):
        image = self.folder / "disk"
        pool = f"device={image},directory=/srv/p,fstype=auto,service=smb,clients=192.0.2.0/24,share=p(user=alice)"
        run("truncate", "--size=128M", image)
        self.assertIn("name its type", self.init(pool))
        run("mkfs.btrfs", "--quiet", image).check_returncode()
        self.assertIn("/srv/p is on Btrfs", self.init(pool))
        run("mkfs.ext4", "-qF", image).check_returncode()
        self.assertEqual(self.init(pool), "")

    def test_reservations_are_kept_or_refused(self):
        pool = f"device=/dev/disk/by-id/scsi-a,service=iscsi,clients={CLIENTS['iscsi']}"
        self.assertEqual(self.init(pool), "")
        self.file.write_text(re.sub(r',\s*"reservations": "none"', "", self.file.read_text()))
        self.assertIn("set the parameter reservations", self.hapair("check", self.file))
        self.assertIn("reservations=none", self.init(pool))
        self.assertEqual(self.init(pool + ",reservations=none"), "")


class Volumes(WithFolder):
    """No module is loaded, so each start ends after its work on the volumes."""

    def start(self, agent, status_of_set=0, **settings):
        calls = self.folder / "calls"
        calls.write_text("")
        self.script(TOOLS / "modprobe", "exit 1")
        self.script(TOOLS / "zfs", f'[ $1 = get ] || {{ echo "$@" >>{calls}; exit {status_of_set}; }}\n'
                    r"printf 'tank/a\talways\ntank/b\tstandard\ntank/c\tdisabled\n'")
        disks = "1 /dev/zvol/tank/a\n2 /dev/zvol/tank/b\n3 /dev/zvol/tank/c-part1\n4 /dev/vg/plain"
        settings |= {"iqn": "iqn.2026-01.org.example:t", "nqn": "nqn.2026-01.org.example:t", "portals": "192.0.2.10",
                     "luns": disks, "namespaces": disks}
        done = run(BUILD_FOLDER / "agent/block/hapair-block", agent, "start",
                   **{f"OCF_RESKEY_{key}": value for key, value in settings.items()})
        return calls.read_text(), done.stdout

    def test_a_start_makes_every_volume_synchronous_before_it_serves(self):
        run("mount", "-t", "tmpfs", "none", "/sys/module").check_returncode()
        for agent in ("iscsi-target", "nvme-target"):
            self.assertEqual(self.start(agent)[0], "set sync=always tank/b tank/c\n")
            self.assertEqual(self.start(agent, durable="false")[0], "")
            self.assertIn("cannot make tank/b keep acknowledged writes", self.start(agent, status_of_set=1)[1])


def main():
    global BUILD_FOLDER
    if os.geteuid() != 0:
        print("skipped: needs root")
        return 77
    if "OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", "--net", sys.executable, "-B", *sys.argv],
                   os.environ | {"OWN_MOUNTS": "1"})
    BUILD_FOLDER = Path(sys.argv[1]).resolve()
    run("mount", "-t", "tmpfs", "none", TOOLS).check_returncode()
    return 0 if unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]], exit=False).result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
