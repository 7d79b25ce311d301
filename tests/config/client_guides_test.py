"""What `hapair pool connect --for` prints. UPDATE_GOLDEN=1 rewrites recipes/clients.txt.

usage: client_guides_test.py BUILD_FOLDER"""

import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

import recipes_test

GOLDEN = Path(__file__).resolve().parent / "recipes/clients.txt"
CLIENTS = ("proxmox", "libvirt", "esxi", "windows")
POOLS = ("lvm=vg0/data,directory=/srv/a,ip=192.0.2.10/24,service=nfs,clients=192.0.2.0/24",
         "lvm=vg1/data,directory=/srv/b,ip=192.0.2.11/24,service=nfs,clients=*(rw,no_root_squash),versions=4.0,4.1",
         "lvm=vg2/data,directory=/srv/c,ip=192.0.2.12/24,service=smb,clients=*,share=Bob's files",
         "lvm=vg3/data,ip=192.0.2.13/24,service=iscsi,clients=*,target=iqn.2026-01.org.example:a,block_size=4096",
         "lvm=vg4/data,state=/dev/vg4/state,ip=192.0.2.14/24,ip=2001:db8::14/64,service=iscsi,clients=*,block_size=512,"
         "target=iqn.2026-01.org.example:b",
         "lvm=vg5/data,ip=192.0.2.15/24,service=nvme,clients=*,target=nqn.2026-01.org.example:c")


class ClientGuides(recipes_test.WithAgents):
    def guide(self, pool, client):
        done = self.files.run("--config", self.file, "pool", "connect", f"Pool_{pool}", "--for", client)
        return f"== Pool_{pool} for {client}: {done.returncode}\n{done.stdout}{done.stderr}"

    def edit(self, old, new):
        text, count = re.subn(old, new, self.file.read_text())
        self.assertGreater(count, 0, old)
        self.file.write_text(text)

    def test_each_service_for_each_client(self):
        self.init(*POOLS, more=("--fence", "/bin/true", "--partner-fence", "/bin/true"))
        text = "\n".join(self.guide(pool, client) for pool in range(len(POOLS)) for client in CLIENTS)
        if os.environ.get("UPDATE_GOLDEN"):
            GOLDEN.write_text(text)
        self.assertEqual(text, GOLDEN.read_text())

    def test_the_timeouts_follow_the_configuration(self):
        def hold_time():
            return int(re.search(r"MaxRequestHoldTime -Value (\d+)", self.guide(0, "windows"))[1])
        self.init(POOLS[3])
        self.edit('"name": "target",', '"name": "target", "start_timeout_ms": 100000,')
        before = hold_time()
        self.edit("100000", "150000")
        self.assertEqual(hold_time(), before + 50)
        self.assertIn("add the wait for an operator's command", self.guide(0, "windows"))

    def test_windows_is_warned_of_a_long_chap_secret(self):
        secret = Path(self.files.folder, "chap")
        for length, warns in ((12, False), (16, False), (17, True)):
            secret.write_text("user " + "s" * length)
            secret.chmod(0o600)
            self.init(f"{POOLS[3]},chap_file={secret}")
            self.assertEqual("12 to 16 characters; change" in self.guide(0, "windows"), warns, length)

    def test_mutual_chap_is_in_each_client_s_steps(self):
        secret = Path(self.files.folder, "chap")
        for lines in (1, 2):
            secret.write_text("".join(f"user{number} {number}-secret-of-15\n" for number in range(lines)))
            secret.chmod(0o600)
            self.init(f"{POOLS[3]},chap_file={secret}")
            for client, words in zip(CLIENTS, ("username_in", "username_in", "--direction mutual", "MUTUALCHAP")):
                self.assertEqual(words in self.guide(0, client), lines == 2, client)

    def test_pasted_commands_ask_for_the_credentials(self):
        secret = Path(self.files.folder, "chap")
        secret.write_text("client secret-of-client\nserver secret-of-server\n")
        secret.chmod(0o600)
        self.init(f"{POOLS[3]},chap_file={secret}", POOLS[2])
        programs = 'iscsiadm() { printf "<%s>" "$@"; }; mount() { iscsiadm "$@"; }\n'
        for pool, typed, wanted in (
                ("Pool_0", "a b\\$c*\nd e;f\n", ("username><--value><a>", "password><--value><b\\$c*>",
                                                 "username_in><--value><d>", "password_in><--value><e;f>")),
                ("Pool_1", "Ann Lee\n", ("<X-mount.mkdir,username=Ann Lee,hard>",))):
            commands = self.files.run("--config", self.file, "pool", "connect", pool).stdout
            self.assertNotIn("secret-of", commands)
            for shell in ("sh", "bash"):
                done = subprocess.run([shell, "-ec", programs + commands], input=typed, capture_output=True, text=True,
                                      check=True)
                for words in wanted:
                    self.assertIn(words, done.stdout)

    def test_a_writable_share_is_chosen(self):
        pool = POOLS[2].replace("Bob's files", "forms(ro)")
        self.init(f"{pool},share=backup")
        self.assertIn("--share backup", self.guide(0, "proxmox"))
        self.init(pool)
        self.assertIn("the share forms is read-only", self.guide(0, "proxmox"))

    def test_windows_gets_an_ipv6_address_as_a_name(self):
        self.init(POOLS[0].replace("192.0.2.10/24", "2001:db8::10/64"))
        self.assertIn(r"\\2001-db8--10.ipv6-literal.net\srv\a", self.guide(0, "windows"))


class NewDefaults(recipes_test.WithAgents):
    def test_a_state_volume_is_mounted_before_the_target_and_keeps_the_identity(self):
        self.init(POOLS[4])
        first = self.resources()
        self.assertEqual(list(first)[:3], ["lvm", "state", "target"])
        self.assertEqual(first["target"]["reservations"], first["state"]["directory"])
        self.init(POOLS[4].replace(",block_size=512", ""))
        self.assertEqual(self.resources(), first)

    def test_a_new_lun_gets_the_block_size_of_the_others(self):
        self.init(POOLS[3])
        self.init(POOLS[3].replace("block_size=4096", "lun=/dev/vg3/more"))
        self.assertEqual([lun.split()[-1] for lun in self.resources()["target"]["luns"]], ["block_size=4096"] * 2)

    def test_a_state_volume_that_is_also_a_lun_is_refused(self):
        self.init(POOLS[4])
        self.file.write_text(self.file.read_text().replace("/dev/vg4/state", "/dev/vg4/data"))
        done = self.files.run("check", self.file)
        self.assertEqual(done.returncode, recipes_test.EX_CONFIG)
        self.assertIn("/dev/vg4/data is also mounted", done.stderr)

    def test_a_folder_that_the_pool_does_not_mount_is_refused(self):
        self.init(POOLS[3])
        self.file.write_text(self.file.read_text().replace('"reservations": "none"', '"reservations": "/srv/other"'))
        done = self.files.run("check", self.file)
        self.assertEqual(done.returncode, recipes_test.EX_CONFIG)
        self.assertIn("mounts a file system on /srv/other", done.stdout + done.stderr)

    def test_pools_of_earlier_releases_keep_their_behavior(self):
        self.init(POOLS[0], POOLS[3])
        self.assertEqual((self.resources(0)["nfs"]["versions"], self.resources(1)["target"]["reservations"]),
                         ("3 4.1 4.2", "none"))
        self.file.write_text(re.sub(r', "versions": "[^"]*"', "", self.file.read_text()))
        earlier = [self.resources(0), self.resources(1)]
        self.init(POOLS[0], POOLS[3])
        self.assertEqual([self.resources(0), self.resources(1)], earlier)


if __name__ == "__main__":
    recipes_test.BUILD_FOLDER = sys.argv.pop(1)
    unittest.main()
