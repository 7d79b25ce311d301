"""The pools that `hapair init` writes for each service and kind of storage, checked against the real agents.

usage: recipes_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from node_files import NodeFiles

ROOT = Path(__file__).resolve().parents[2]
BUILD_FOLDER = None
EX_CONFIG = 78
STORAGE = {"device=/dev/disk/by-id/one": [], "lvm=vg0/data": ["lvm"], "zfs=tank/data": ["zfs"]}


class WithAgents(unittest.TestCase):
    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        agents = Path(self.files.folder, "ocf/resource.d")
        shutil.rmtree(agents / "heartbeat")
        (agents / "heartbeat").symlink_to("/usr/lib/ocf/resource.d/heartbeat")
        (agents / "hapair/filesystem").unlink()
        (agents / "hapair").rmdir()
        (agents / "hapair").symlink_to(ROOT / "resource-agents")
        (agents.parent / "lib").symlink_to("/usr/lib/ocf/lib")
        self.file = Path(self.files.folder, "etc/hapair.json")

    def init(self, *pools, code=0, more=()):
        options = [word for i, pool in enumerate(pools) for word in ("--pool", f"name=Pool_{i},home=alpha,{pool}")]
        done = self.files.run("init", "--force", "--json", "--dir", self.file.parent, "--node", "alpha", "--partner",
                              "beta", "--link", "127.0.0.1=127.0.0.2", "--without", "fencing", *more, *options,
                              stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def resources(self, pool=0):
        pools = json.loads(re.sub(r"(?m)^\s*//.*$", "", self.file.read_text()))["pools"]
        return {resource["name"]: resource["parameters"] for resource in pools[pool]["resources"]}


class Init(WithAgents):
    def test_each_service_on_each_storage_passes_the_check(self):
        services = {"nfs": ["nfs", "ip"], "smb": ["smb", "ip"], "iscsi": ["target", "ip"],
                    "nvme": ["subsystem", "ip", "port"]}
        for storage, first in STORAGE.items():
            for service, last in services.items():
                with self.subTest(storage=storage, service=service):
                    mounts = service in ("nfs", "smb") and first != ["zfs"]
                    told = self.init(f"{storage},ip=192.0.2.10/24,service={service},clients=*"
                                     + ",directory=/srv/a" * mounts)
                    self.assertEqual(list(self.resources()), first + ["fs"] * mounts + last)
                    self.assertIn("hapair prepare", told["next"][0])
                    self.assertIn("192.0.2.10", told["connect"][0])
                    for files in ([self.file], [self.file, self.file.with_name("hapair.beta.json")]):
                        done = self.files.run("check", *files)
                        self.assertEqual(done.returncode, 0, done.stderr)

    def test_nfs_is_exported_to_its_clients_from_its_own_namespace(self):
        told = self.init("zfs=tank/a,ip=192.0.2.200/27,service=nfs,clients=192.0.2.192/27",
                         "zfs=other,ip=fd00:0:0:1f::5/60,service=nfs,clients=fd00:0:0:10::/60",
                         "lvm=vg/c,directory=/srv/it's,ip=192.0.2.9,service=nfs,clients=localhost *")
        servers = [self.resources(pool)["nfs"] for pool in range(3)]
        self.assertEqual([each["clients"] for each in servers], ["192.0.2.192/27", "fd00:0:0:10::/60", "localhost *"])
        self.assertEqual([each["netns"] for each in servers], [self.resources(i)["ip"]["netns"] for i in range(3)])
        self.assertEqual(told["connect"], ["mount -t nfs -o X-mount.mkdir 192.0.2.200:/tank/a /mnt/Pool_0",
                                           "mount -t nfs -o X-mount.mkdir '[fd00:0:0:1f::5]:/other' /mnt/Pool_1",
                                           r"mount -t nfs -o X-mount.mkdir '192.0.2.9:/srv/it'\''s' /mnt/Pool_2"])

    def test_exports_shares_and_gateways_are_written_as_typed(self):
        told = self.init(
            "zfs=tank,ip=192.0.2.10/24,ip=fd00::10/64,gateway=fd00::1,service=nfs,export=/tank/a *(rw,anonuid=5),"
            "export=/tank/b 10.1.0.5,10.1.0.6(ro)",
            "zfs=other,ip=192.0.2.11/24,service=smb,share=Team Files(ro,user=a),share=b,realm=ad.example.org,"
            "clients=*")
        files, office = self.resources(0), self.resources(1)
        self.assertEqual([re.sub(r" -fsid=\d+", "", each) for each in files["nfs"]["exports"]],
                         ["/tank/a *(rw,anonuid=5)", "/tank/b 10.1.0.5,10.1.0.6(ro)"])
        self.assertEqual([files[name].get("gateway") for name in ("ip", "ip2")], [None, "fd00::1"])
        self.assertEqual(list(office), ["zfs", "ip", "smb"])
        self.assertEqual(office["smb"]["shares"], ["Team Files(ro,user=a)", "b"])
        self.assertEqual(told["connect"], ["mount -t nfs -o X-mount.mkdir 192.0.2.10:/tank/a /mnt/Pool_0",
                                           "printf 'SMB user: ' && read -r smb_user && mount -t cifs //192.0.2.11/b "
                                           '/mnt/Pool_1 -o X-mount.mkdir,username="$smb_user",hard'])

    def test_check_refuses_a_second_server_and_a_line_break_in_a_list(self):
        self.init("zfs=tank,ip=192.0.2.10/24,service=nfs,clients=*")
        config = json.loads(re.sub(r"(?m)^\s*//.*$", "", self.file.read_text()))
        resources = config["pools"][0]["resources"]
        for change, said in ((lambda: resources.append({
                **resources[1], "name": "second"
        }), "in this namespace already"), (lambda: resources[1]["parameters"].update(exports=["/tank/a *\n/tank *"]),
                                           "line breaks"),
                             (lambda: resources[1]["parameters"].update(exports=["/tank *"] * 20000),
                              "at most 130000")):
            change()
            self.file.write_text(json.dumps(config))
            done = self.files.run("check", self.file)
            self.assertEqual(done.returncode, EX_CONFIG)
            self.assertIn(said, done.stderr)

    def identities(self, address):
        self.init(f"lvm=a/b,ip={address}1,service=iscsi,clients=*", f"lvm=c/d,ip={address}2,service=nvme,clients=*")
        target, subsystem = self.resources(0)["target"], self.resources(1)["subsystem"]
        return {target["iqn"], target["luns"][0], subsystem["nqn"], subsystem["serial"], subsystem["namespaces"][0]}

    def test_disks_of_two_pairs_have_different_identities(self):
        first = self.identities("192.0.2.1")
        self.file.unlink()
        self.assertEqual(self.identities("192.0.2.1") & first, set())

    def test_disks_keep_their_identities_when_init_runs_again_with_another_address(self):
        self.assertEqual(self.identities("192.0.2.1"), self.identities("192.0.2.2"))

    def test_a_node_is_not_ready_with_a_chap_file_that_others_can_read(self):
        chap = Path(self.files.write("chap", "client a-long-enough-secret\n"))
        for mode, refused in ((0o600, False), (0o644, True)):
            chap.chmod(mode)
            said = subprocess.run([f"{BUILD_FOLDER}/agent/daemon/hapaird", "--check-readiness", f"file:{chap}:chap"],
                                  capture_output=True, text=True, check=True).stdout
            self.assertEqual(said.startswith("blocks"), refused and os.geteuid() == 0, said)

    def test_a_node_is_not_ready_while_another_server_has_the_portals_port(self):
        script = ("import socket, subprocess, sys; server = socket.create_server((sys.argv[1], 3260)); "
                  "subprocess.run(sys.argv[2:], check=True)")
        for address, need, refused in (("0.0.0.0", "port:3260:", True), ("127.0.0.1", "port:3260:", False),
                                       ("0.0.0.0", "port:3261:", False), ("0.0.0.0", "port:3260:6", False)):
            said = subprocess.check_output(
                ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                 sys.executable, "-c", script, address, f"{BUILD_FOLDER}/agent/daemon/hapaird", "--check-readiness",
                 need], text=True)
            self.assertEqual(said.startswith("blocks"), refused, (address, need))

    def test_the_client_commands_cover_each_address_of_one_pool(self):
        self.init("lvm=a/b,ip=192.0.2.1,ip=fd00::1,service=iscsi,clients=*,target=iqn.2026-01.org.example:a",
                  "lvm=c/d,ip=192.0.2.11,service=nvme,clients=*,transport=rdma")
        iscsi, nvme = (self.files.run("--config", self.file, "pool", "connect", f"Pool_{i}").stdout for i in range(2))
        self.assertEqual(re.findall(r"--portal (\S+)", iscsi), ["192.0.2.1:3260", "'[fd00::1]:3260'"])
        self.assertIn("--targetname iqn.2026-01.org.example:a --login", iscsi)
        self.assertIn("no_path_retry queue", iscsi)
        self.assertIn("--transport rdma --traddr 192.0.2.11 ", nvme)

    def test_pools_that_cannot_work_are_refused(self):
        for pools, said in (
                (["lvm=a/b,ip=192.0.2.1,service=afp"], "nfs, smb, iscsi, nvme or none"),
                (["zfs=a,ip=192.0.2.1/24,service=nfs,share=x"], "share= works only"),
                (["zfs=a,ip=192.0.2.1/24,service=nfs,gateway=192.0.3.1"], "a router in the subnet"),
                (["lvm=a/b,service=nvme"], "the address of the service"),
                (["lvm=a,ip=192.0.2.1,service=nvme"], "GROUP/VOLUME"),
                (["lvm=-a/b c,ip=192.0.2.1,service=nvme"], "GROUP/VOLUME"),
                (["zfs=tank,ip=192.0.2.1,service=nvme"], "POOL/VOLUME"),
                (["zfs=tank,device=/dev/a"], "only one of"),
                (["lvm=a/b,directory=/a,ip=192.0.2.1,service=iscsi"], "remove directory="),
                (["lvm=a/b,ip=192.0.2.1,service=nvme,chap_file=/x"], "chap_file= works only"),
                (["zfs=tank/a", "zfs=tank/b"], "a different ZFS pool"),
                (["lvm=a/b,directory=/b", "lvm=a/c,directory=/c"], "a different volume group")):
            with self.subTest(pools):
                self.assertIn(said, json.dumps(self.init(*pools, code=2)))
                self.assertFalse(self.file.exists())

    def test_a_bad_or_repeated_target_name_is_reported(self):
        pool = "device=/dev/{0},ip=192.0.2.{0},service=iscsi,clients=*,target={1}".format
        self.assertIn("a name such as", self.init(pool(1, "disk"), code=EX_CONFIG)["problems"][0])
        name = "iqn.2026-01.org.example:a"
        self.assertIn(f"target {name} is a", self.init(pool(1, name), pool(2, name), code=EX_CONFIG)["problems"][0])


class Prepare(WithAgents):
    """Only dry runs: tests/vm/run stacks changes real nodes."""

    def steps(self):
        done = self.files.run("--config", self.file, "prepare", "--dry-run", "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)["steps"]

    def test_a_plain_file_system_needs_nothing(self):
        self.init("device=/dev/a,directory=/a")
        self.assertEqual(self.steps(), [])

    def test_missing_modules_and_packages_are_named(self):
        self.init("device=/dev/a,ip=192.0.2.1,service=nvme,clients=*", "zfs=tank")
        said = " ".join(self.steps())
        self.assertEqual("module nvmet_tcp" in said, not Path("/sys/module/nvmet_tcp").exists())
        self.assertEqual("apt install zfsutils-linux" in said, not shutil.which("zpool"))


class BlockDevice(WithAgents):
    def act(self, action, device):
        environment = {"PATH": "/usr/bin:/bin", "HA_RSCTMP": self.files.folder, "OCF_RESKEY_device": device}
        return subprocess.run([ROOT / "resource-agents/block-device", action], env=environment,
                              capture_output=True).returncode

    def test_what_is_no_block_device_does_not_start(self):
        self.assertEqual([self.act(action, self.files.key) for action in ("start", "monitor", "stop")], [1, 7, 0])
        self.assertEqual(self.act("start", "sda"), 6)


if __name__ == "__main__":
    BUILD_FOLDER = str(Path(sys.argv[1]).absolute())
    if not Path("/usr/lib/ocf/resource.d/heartbeat").exists():
        print("skipped: resource-agents is not installed")
        sys.exit(77)
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
