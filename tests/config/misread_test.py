"""Values that earlier releases accepted with another meaning than the user's.

usage: misread_test.py BUILD_FOLDER"""

import json
import re
import shutil
import sys
import unittest
from pathlib import Path

import recipes_test

FILES = "device=/dev/disk/by-id/x,directory=/srv/p"
ISCSI = "device=/dev/disk/by-id/x,ip=192.0.2.10/24,service=iscsi,clients=*"
SMB = f"{FILES},ip=192.0.2.10/24,service=smb,clients=10.1.0.0/24"
USAGE, EX_CONFIG = 2, 78


class Misread(recipes_test.WithAgents):
    def said(self, pool, code, fence="ip=127.0.0.12 password=p"):
        done = self.files.run("init", "--force", "--dir", self.file.parent, "--node", "alpha", "--partner", "beta",
                              "--link", "127.0.0.1=127.0.0.2", "--without", "reservations", "--fence", f"ipmi {fence}",
                              "--partner-fence", "ipmi ip=127.0.0.11 password=p", "--pool", f"name=p,home=alpha,{pool}",
                              input="")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def secret_file(self, content):
        path = Path(self.files.folder, "secret")
        path.write_bytes(content)
        path.chmod(0o600)
        return path

    def test_pools_are_refused_with_the_right_spelling(self):
        for pool, code, text in (
                (f"{FILES} ip=192.0.2.10/24 service=nfs", USAGE, "by commas"),
                (f"{FILES},ip=192.0.2.10/24,service=nfs,clients=10.1.0.0/24 ro", EX_CONFIG, "192.0.2.0/24(ro)"),
                (f"{SMB},share=docs ro", EX_CONFIG, "docs(ro)"),
                (f"{SMB},share=docs ro(user=alice)", EX_CONFIG, "docs(ro)"),
                (f"{FILES},ip=192.0.2.10/24,service=smb,clients=10.1.0.0/24 ro", EX_CONFIG, "docs(ro)"),
                *((f"{FILES},ip=192.0.2.10/24,service={service},clients=10.1.0.0/24 EXCEPT 10.1.0.3", EX_CONFIG,
                   "excludes nobody") for service in ("nfs", "smb")),
                (f"{FILES};ip=192.0.2.10/24", USAGE, "by commas"),
                *((f"{SMB},share={share}", EX_CONFIG, text) for share, text in (
                    ("forms(writer=bob)", "ro,writer=bob"), ("forms:ro", "docs(ro)"), ("forms read only", "docs(ro)"),
                    ("forms(user=alice bob)", "user=alice,user=bob"))),
                (f"{SMB},share=B\udcfcro", USAGE, "not UTF-8"),
                (f"{FILES},ip=192.0.2.10/24,service=nfs,export=/srv/p/my files 10.1.0.5(rw)", EX_CONFIG, "in quotes"),
                (f"{FILES},ip=192.0.2.10/24,service=nfs,clients=10.1.0.0/24 10.1.0.9/24(ro)", EX_CONFIG,
                 "same network"),
                (f"{FILES},ip=127.0.0.9/8", EX_CONFIG, "loopback"),
                (f"{FILES},ip=224.0.0.1/24", EX_CONFIG, "multicast"),
                (f"{FILES},ip=ff02::1/64", EX_CONFIG, "multicast"),
                *((f"device=/dev/disk/by-id/x,directory={folder}", EX_CONFIG, "the system needs")
                  for folder in ("/var/lib/hapair", "/run/hapair/", "/usr/lib", "/var/log", self.file.parent,
                                 "/etc/lvm", "/var/lib/drbd", "/usr/lib/modules/x", "/var/lib/samba/private"))):
            with self.subTest(pool=pool):
                self.assertIn(text, self.said(pool, code))

    def test_a_quoted_export_keeps_its_clients(self):
        said = self.said(f'{FILES},export="/srv/p/my files" 10.1.0.5(rw,sync),ip=192.0.2.10/24,service=nfs', 0)
        self.assertIn("/srv/p/my files is exported to 10.1.0.5 (read and write)", said)

    def test_a_pool_without_clients_is_refused_with_a_setting_that_works(self):
        for service in ("nfs,directory=/srv/p", "smb,directory=/srv/p,share=docs", "iscsi", "nvme"):
            pool = f"device=/dev/disk/by-id/x,ip=192.0.2.10/24,service={service}"
            self.said(f'{pool},clients=" "', USAGE)
            setting = re.search(r"clients=\S+", self.said(pool, USAGE))[0]
            self.assertFalse(self.file.exists())
            self.assertIn(re.split("[=,]", setting)[1], self.said(f"{pool},{setting}", 0))
            self.file.unlink()

    def test_a_folder_cannot_give_less_than_the_export_above_it(self):
        pool = f"{FILES},ip=192.0.2.10/24,service=nfs,clients=10.1.0.0/24,export=/srv/p/hr "
        for clients in ("10.1.0.7(rw)", "*(ro)"):
            said = " ".join(self.said(pool + clients, EX_CONFIG).split())
            self.assertIn("/srv/p/hr gives some clients less", said)
            self.assertIn("also to 10.1.0.0/24 (read and write) through /srv/p", said)
        self.said(pool + "10.1.0.0/24(rw) 10.2.0.7(ro)", 0)

    def test_a_share_cannot_give_less_than_the_share_above_it(self):
        for above, below, accepted in (
                ("", "(user=alice)", False), ("", "(ro)", False), ("(user=bob)", "(user=alice)", False),
                ("(ro,writer=bob)", "(ro,writer=alice)", False), ("(user=bob)", "(ro,user=bob)", False),
                ("(ro)", "", True), ("(user=Bob)", "(user=alice,user=bob)", True),
                ("(user=bob)", "(ro,writer=bob)", True), ("(ro,user=bob)", "(ro,user=alice,writer=bob)", True)):
            with self.subTest(above=above, below=below):
                said = self.said(f"{SMB},share=all:teams{above},share=hr:teams/hr{below}", 0 if accepted else EX_CONFIG)
                self.assertEqual("hr gives some users less" in " ".join(said.split()), not accepted)
        self.said(f"{SMB},share=all:teams,share=hr:teams-hr(user=alice),share=view:teams(ro)", 0)

    def test_a_password_that_everyone_can_read_is_refused(self):
        secret = self.secret_file(b"secret\n")
        secret.chmod(0o644)
        self.said(FILES, 0, f"ip=127.0.0.12 password_file={secret}")  # its folder is private
        Path(self.files.folder).chmod(0o755)
        self.assertIn("chmod o-r", self.said(FILES, EX_CONFIG, f"ip=127.0.0.12 password_file={secret}"))
        secret.chmod(0o600)
        for path, password in ((secret, f"password_file={secret}"), (self.file, "password=p")):
            self.said(FILES, 0, f"ip=127.0.0.12 {password}")
            path.chmod(0o644)
            done = self.files.run("check", self.file)
            self.assertEqual(done.returncode, EX_CONFIG)
            self.assertIn(f"chmod o-r {path}", done.stderr)
            secret.chmod(0o600)
        self.said(FILES, 0)
        self.assertEqual(self.files.run("check", self.file).returncode, 0, "the copy of the old file is private")

    @unittest.skipUnless(shutil.which("testparm"), "needs Samba")
    def test_a_misspelled_samba_setting_is_refused(self):
        include = self.files.write("include", "[global]\nhosts alow = 10.1.0.7\n")
        self.said(SMB, 0)
        self.file.write_text(self.file.read_text().replace('"shares":', f'"include": "{include}", "shares":'))
        self.assertIn('no setting "hosts alow"', self.files.run("check", self.file).stderr)

    def test_an_open_target_is_named_unless_that_was_asked_for(self):
        warning = "can read and write its disks"
        self.assertNotIn(warning, self.said(ISCSI, 0))
        self.file.write_text(re.sub(r'"initiators": "\*",', "", self.file.read_text()))
        self.assertIn("first name the clients in initiators", self.files.run("check", self.file).stderr)
        served_before = Path(self.files.write("old/state", "")).parent
        self.file.write_text(self.file.read_text().replace('"pools":', f'"state_dir": "{served_before}", "pools":'))
        self.assertIn(warning, " ".join(json.loads(self.files.run("check", "--json", self.file).stdout)["warnings"]))
        self.assertIn("no host may", self.said(ISCSI.replace("*", "none"), 0))
        self.file.write_text(self.file.read_text().replace('"initiators": "none"', '"initiators": []'))
        self.assertIn("an empty list admits every host", self.files.run("check", self.file).stderr)

    def test_fence_options_that_cannot_work(self):
        for address in ("https://127.0.0.12/", "127.0.0.12/24", "127.0.0.12:623", "[::1]:623"):
            self.assertIn("only the address", self.said(FILES, EX_CONFIG, f"ip={address} password=p"))
        for content in (b"", b"\n", "secret".encode("utf-16"), "secret".encode("utf-8-sig")):
            fence = f"ip=127.0.0.12 password_file={self.secret_file(content)}"
            self.assertIn("in its first line", self.said(FILES, EX_CONFIG, fence))

    def test_an_agents_own_delay_is_shown_and_kept_from_the_agent(self):
        agent = Path(self.files.write("fence_slow", '#!/bin/sh\ngrep delay && exit 1\nexit 0\n'))
        agent.chmod(0o755)
        self.said(FILES, 0)
        text = self.file.read_text().replace('"type": "ipmi",', f'"agent": "{agent}",')
        for delay, code, said in (("20", 0, "a fence first waits 20"), ("soon", 1, "from 0 to 600")):
            self.file.write_text(text.replace('"password": "p"', f'"delay": "{delay}"'))
            done = self.files.run("--config", self.file, "fence", "test")
            self.assertEqual((done.returncode, said in done.stdout + done.stderr), (code, True), done)

    def test_verbs_needs_rdma_devices(self):
        done = self.files.run("init", "--dir", self.file.parent, "--node", "alpha", "--partner", "beta", "--link",
                              "127.0.0.1=127.0.0.2", "--fabric", "verbs", input="")
        self.assertEqual((done.returncode, "no link has an RDMA device" in done.stderr), (USAGE, True))

    def test_a_program_or_setting_that_others_can_change_is_named(self):
        script, include = (Path(self.files.write(f"open/{name}", "#!/bin/sh\n")) for name in ("script", "include"))
        self.said(SMB, 0)
        text = self.file.read_text()
        for old, new, path in (
                ('"pools":', f'"alerts": [{{"path": "{script}"}}], "pools":', script),
                ('"type": "ipmi",', '"agent": "/bin/true",', None),
                ('"password": "p"', f'"password_script": "{script} bmc"', script),
                ('"shares":', f'"include": "{include}", "shares":', include)):
            self.assertIn(old, text)
            if path is None:
                text = text.replace(old, new)
                continue
            self.file.write_text(text.replace(old, new))
            for mode in (0o755, 0o757):
                path.chmod(mode)
                problems = json.loads(self.files.run("check", "--json", self.file).stdout)["problems"]
                self.assertEqual(any(f"other accounts can change {path}" in each for each in problems), mode == 0o757)

    def test_other_storage_under_an_old_name_gets_a_new_identity(self):
        for service, keys in (("iscsi", ",clients=*"), ("nvme", ",clients=*"),
                              ("nfs", ",directory=/srv/p,export=/srv/p/x *(rw)")):
            def identities(storage, service=service, keys=keys):
                said = self.said(f"{storage},ip=192.0.2.10/24,service={service}{keys}", 0)
                return set(re.findall(r"(?:serial|uuid|fsid)=([\w-]+)", self.file.read_text())), said
            for one, other in (("device=/dev/disk/by-id/x", "device=/dev/disk/by-id/y"), ("lvm=vg0/a", "lvm=vg0/b"),
                               ("drbd=/dev/disk/by-id/x", "drbd=/dev/disk/by-id/y")):
                with self.subTest(service=service, storage=one):
                    first, _ = identities(one)
                    self.assertEqual(identities(one)[0], first)
                    second, said = identities(other)
                    self.assertIn("gets a new identity", said)
                    self.file.unlink()
                    self.assertEqual(len(first | second | identities(one)[0]), 3 * (2 if service == "nfs" else 1))

    def test_chap_files(self):
        quoted = self.secret_file(b'user "a-long-random-secret"')
        self.assertIn("has quotes", self.said(f"{ISCSI},chap_file={quoted}", EX_CONFIG))
        for content, text in (("\u201cuser\u201d \u201ca-long-random-secret\u201d", "has quotes"),
                              ("user: a-long-random-secret", "has a separator"),
                              ("username=u password=a-long-random-secret", "has labels"),
                              ("username a-very-long-name\npassword a-long-random-secret", "has labels")):
            self.assertIn(text, self.said(f"{ISCSI},chap_file={self.secret_file(content.encode())}", EX_CONFIG))
        marked = self.secret_file("# The first line is a comment\nuser a-long-random-secret".encode("utf-8-sig"))
        self.assertIn("with CHAP", self.said(f"{ISCSI},chap_file={marked}", 0))


if __name__ == "__main__":
    recipes_test.BUILD_FOLDER = sys.argv.pop(1)
    unittest.main()
