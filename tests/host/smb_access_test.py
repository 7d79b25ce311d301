"""With the real smbd: an included file means what it means to plain Samba, and removed access ends at once.

usage: smb_access_test.py BUILD_FOLDER [TEST...]"""

import functools
import shutil
import stat
import struct
import sys
import unittest

import lone_samba
from fresh_servers import wait_until
from lone_samba import HOSTS, INCLUDE, INSIDE, PASSWORD, PLAIN_SERVER, POOL, POOL_SERVER, USERS, connect, run
from smb2_client import OK

DEGRADED = 190
DATA = POOL / "data"
SHARE = f"[data]\npath = {DATA}\n"
WRITABLE = SHARE + "writeable = yes\n"
pool_server = functools.cache(lone_samba.PoolServer)


def empty_folder():
    shutil.rmtree(DATA, ignore_errors=True)
    DATA.mkdir()
    DATA.chmod(0o777)


class Meaning(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.plain, cls.pool = lone_samba.PlainServer(), pool_server()
        wait_until(lambda: run("ss", "-Hltn", "sport = :445"), "the plain server listens")

    @staticmethod
    def rights(server, host, user, share="data"):
        client = connect(server, host, user, share)
        if client is None:
            return "none"
        status = client.open(name=f"{user}-{host}")
        client.disconnect()
        return "write" if status == OK else "read"

    @staticmethod
    def new_files(server):
        """The modes and owners of what alice creates, and whether bob can read her file."""
        empty_folder()
        smbclient = ("smbclient", "-s", "/dev/null", f"//{server}/data", "-c")
        run(*smbclient, "put /etc/shells file; mkdir folder; put /etc/shells folder/file", "-U", "alice%secret")
        found = {str(path.relative_to(DATA)): (stat.filemode(path.stat().st_mode), path.owner(), path.group())
                 for path in DATA.rglob("*")}
        try:
            return found, "/bin/sh" in run(*smbclient, "get file -", "-U", "bob%secret")
        except AssertionError:
            return found, False

    def compare(self, observe, text, **settings):
        with self.subTest(text, **settings):
            self.plain.configure(text)
            self.pool.configure(text, **settings)
            empty_folder()
            expected = observe(PLAIN_SERVER)
            empty_folder()
            self.assertEqual(observe(POOL_SERVER), expected)
            return expected

    def test_masks(self):
        private, is_read = self.compare(self.new_files, WRITABLE + "create mask = 0600\ndirectory mask = 0700\n")
        self.assertEqual((private["file"][0], private["folder"][0], is_read), ("-rw-------", "drwx------", False))
        for text in (WRITABLE, "create mode = 0640\n" + WRITABLE, WRITABLE + "inherit permissions = yes\n",
                     WRITABLE + "force create mode = 0660\nforce directory mode = 2770\nforce group = sales\n",
                     WRITABLE + "vfs objects = acl_xattr\ncreate mask = 0600\n"):
            self.compare(self.new_files, text)

    def test_masks_of_the_pools_own_share(self):
        for text in ("create mask = 0600\n", "[DATA]\nCreate Mask = 0744\n"):
            self.plain.configure(WRITABLE + text if text.startswith("[") else text + WRITABLE)
            self.pool.configure(text, shares="data")
            self.assertEqual(self.new_files(POOL_SERVER), self.new_files(PLAIN_SERVER), text)

    def test_users(self):
        def observe(server):
            return [self.rights(server, HOSTS[0], user) for user in USERS]
        found = [self.compare(observe, text) for text in (
            SHARE + "valid users = @sales\nwrite list = bob\n",
            "invalid users = bob\n" + WRITABLE + "read list = carol",
            "valid users = alice\nread only = no\n" + SHARE + "valid users = bob, \\\n carol\ninvalid users = carol\n")]
        self.assertEqual(found, [["read", "write", "none"], ["write", "none", "read"], ["none", "write", "none"]])

    def test_hosts_need_both_the_parameter_clients_and_the_included_lists(self):
        def observe(server, clients):
            return [host for host in HOSTS if self.rights(server, host, "alice") != "none" and
                    (server == POOL_SERVER or host in clients)]
        first, second, third = HOSTS
        found = [self.compare(functools.partial(observe, clients=clients), text, clients=" ".join(clients))
                 for clients in (HOSTS, HOSTS[:2]) for text in (
            f"hosts allow = {second} {third}\n{WRITABLE}", f"hosts deny = {first}\n{WRITABLE}",
            f"allow hosts = {second} {third}\ndeny hosts = ALL\n{WRITABLE}", f"{WRITABLE}hosts deny = {first}\n",
            f"hosts allow = 10.0.0. EXCEPT {first}\n{WRITABLE}",
            f"{WRITABLE}[global]\nhosts deny = {first}\n")]
        self.assertEqual(found, [[second, third]] * 6 + [[second]] * 6)
        self.assertEqual([connect(POOL_SERVER, host, "alice", "IPC$") is not None for host in HOSTS],
                         [False, True, False])

    def test_lists_that_cannot_all_apply_admit_no_further_host(self):
        first, second, third = HOSTS
        empty_folder()
        self.pool.configure(f"hosts deny = {first}\n{WRITABLE}hosts allow = 10.0.0.\n", clients=f"{first} {second}")
        self.assertEqual([[host for host in HOSTS if self.rights(POOL_SERVER, host, "alice", share) != "none"]
                          for share in ("docs", "data")], [[second], []])
        self.assertIn("admits nobody", self.pool.act("monitor").stderr)

    def test_a_typo_in_the_file_fails_no_other_change(self):
        empty_folder()
        self.pool.configure(WRITABLE)
        self.pool.configure("guest ok = maybe\n", clients=HOSTS[0])
        self.assertEqual([self.rights(POOL_SERVER, host, "alice") for host in HOSTS[:2]], ["write", "none"])
        done = self.pool.act("monitor")
        self.assertEqual((done.returncode, "Samba cannot read" in done.stderr), (DEGRADED, True))

    def test_paths(self):
        def observe(server):
            (DATA / "alice").mkdir()
            (DATA / "alice").chmod(0o777)
            return [self.rights(server, HOSTS[0], user) for user in USERS[:2]], sorted(DATA.rglob("*"))
        for text in (f"[data]\ndirectory = {DATA}/%U\nread only = no\n", WRITABLE + "veto files = /bob*/\n",
                     f"[model]\npath = {DATA}/alice\nread only = no\n[data]\ncopy = model\n",
                     WRITABLE + "available = no\n"):
            self.assertEqual(self.compare(observe, text)[0][1] == "write", "copy" in text)

    def test_the_monitor_names_a_setting_that_cannot_apply(self):
        for line, text in (("bind interfaces only = yes", "interfaces = lo\n{}\n"), ("read only = yes", "[Docs]\n{}\n"),
                           ("include = /etc/samba/smb.conf.local", "{}\n"), ("include = /etc/missing.conf", "{}\n")):
            self.pool.configure(text.format(line))
            done = self.pool.act("monitor")
            self.assertEqual(done.returncode, DEGRADED, line)
            self.assertIn(f'"{line}"', done.stderr)

    def test_an_included_list_does_not_admit_a_user_with_another_id(self):
        empty_folder()
        self.pool.configure(WRITABLE + "invalid users = bob\n")
        self.pool.act("monitor")
        self.addCleanup(self.pool.act, "monitor")
        self.addCleanup(run, "usermod", "--uid", run("id", "-u", "carol").strip(), "carol")
        run("usermod", "--uid", "4321", "carol")
        self.assertIn("carol cannot log in", self.pool.act("monitor").stderr)
        run(*INSIDE, "smbcontrol", "smbd", "ping")
        self.assertEqual([self.rights(POOL_SERVER, HOSTS[0], user) for user in USERS], ["write", "none", "none"])


class Removal(unittest.TestCase):
    """Each client has a file open. The one that keeps its access must keep that handle too."""

    def setUp(self):
        self.pool = pool_server()
        empty_folder()

    def open_file(self, user, host=HOSTS[0], share="data"):
        client = connect(POOL_SERVER, host, user, share)
        self.addCleanup(client.disconnect)
        self.assertEqual((client.open(name=f"{user}-{host}"), client.write(b"before")), (OK, OK))
        return client

    @staticmethod
    def writes(client):
        try:
            return client.write(b"after") == OK
        except (ConnectionError, struct.error):
            return False

    def assert_removed(self, loser, *keepers):
        wait_until(lambda: not self.writes(loser), "the open file is useless", patience_s=20)
        self.assertEqual([self.writes(each) for each in keepers], [True] * len(keepers))

    def test_a_user_or_the_right_to_write(self):
        for before, after in (("data(user=alice,user=bob)", "data(user=alice)"), ("data", "data(user=alice)"),
                              ("data(ro,writer=alice,writer=bob)", "data(ro,writer=alice)"),
                              ("data", "data(ro,writer=alice)")):
            with self.subTest(before=before, after=after):
                self.pool.configure(shares=before)
                bob, alice = self.open_file("bob"), self.open_file("alice")
                self.pool.configure(shares=after)
                self.assert_removed(bob, alice)

    def test_a_share_or_a_host(self):
        for after in ({"shares": "docs"}, {"shares": "docs\ndata(ro)"}, {"shares": "docs\ndata", "clients": HOSTS[0]}):
            with self.subTest(after):
                self.pool.configure(shares="docs\ndata")
                loser, keeper = self.open_file("alice", HOSTS[1]), self.open_file("alice", share="docs")
                self.pool.configure(**after)
                self.assert_removed(loser, keeper)

    def test_a_host_on_another_port(self):
        included = f"smb ports = 445 4455\n{WRITABLE}"
        self.pool.act("stop")
        self.pool.configure(included)
        run("sh", "-ec", f"ip -n smb link set service up; ip -n smb address replace {POOL_SERVER}/24 dev service")
        client = connect(POOL_SERVER, HOSTS[1], "bob", "data", 4455)
        self.addCleanup(client.disconnect)
        self.assertEqual((client.open(name="file"), client.write(b"before")), (OK, OK))
        self.pool.configure(included, clients=HOSTS[0])
        self.assert_removed(client)

    def test_a_changed_map_of_user_names(self):
        self.pool.configure(f"username map = /dev/null\n{WRITABLE}")
        client = self.open_file("bob")
        self.pool.configure(WRITABLE)
        self.assert_removed(client)

    def test_an_edit_of_the_included_file(self):
        for before, after in ((WRITABLE, "valid users = alice\n" + WRITABLE), (WRITABLE, WRITABLE + "read list = bob"),
                              (WRITABLE, WRITABLE + "invalid users = bob"), (WRITABLE, SHARE + "write list = alice"),
                              (WRITABLE, f"hosts deny = {HOSTS[1]}\n{WRITABLE}"),
                              (WRITABLE, f"{WRITABLE}hosts allow = {HOSTS[0]}")):
            with self.subTest(after):
                self.pool.configure(before, clients="10.0.0.0/24")
                bob, alice = self.open_file("bob", HOSTS[1]), self.open_file("alice")
                INCLUDE.write_text(after)
                self.assertEqual(self.pool.act("monitor").stderr, "")
                self.assert_removed(bob, alice)

    def test_a_share_with_a_forced_user_and_a_home_folder(self):
        homes = f"[homes]\npath = {DATA}\n"
        for share, before, after in (
                ("data", SHARE + "force user = carol\nwriteable = yes\n", "invalid users = bob\n"),
                ("data", SHARE + "write list = bob\n", "write list =\n"),
                ("bob", homes + "writeable = yes\n", "writeable = no\n")):
            with self.subTest(before):
                empty_folder()
                self.pool.configure(before)
                bob, alice = self.open_file("bob", share=share), self.open_file("alice", share="docs")
                self.pool.configure(before + after)
                self.assert_removed(bob, *[alice] * (share == "data"))  # each login has a copy of [homes]

    def test_a_user_of_the_pool_or_a_group(self):
        self.pool.configure(shares="data(user=@audit,user=alice)")
        alice = self.open_file("alice")
        for words in (("add-user", "data", "dave", "other"), ("remove-user", "data", "dave")):
            run(*INSIDE, "hapair-files", "add-user", "data", "dave", "audit", data=PASSWORD)
            dave = self.open_file("dave")
            run(*INSIDE, "hapair-files", *words, data=PASSWORD)
            self.assert_removed(dave, alice)
            self.assertIsNone(connect(POOL_SERVER, HOSTS[0], "dave", "data"))
        self.assertNotIn("audit", run(*INSIDE, "id", "dave"))
        with self.assertRaisesRegex(AssertionError, "has no user"):
            run(*INSIDE, "hapair-files", "remove-user", "data", "nobody")

    def test_a_user_whom_sambas_tools_have_disabled_or_removed(self):
        self.pool.configure(shares="data")
        alice = self.open_file("alice")
        for option in ("-d", "-x"):
            self.pool.act("monitor")
            bob = self.open_file("bob")
            run(*INSIDE, "smbpasswd", option, "bob")
            self.assertEqual(self.pool.act("monitor").stderr, "")
            self.assert_removed(bob, alice)
            run(*INSIDE, "smbpasswd", "-sa", "bob", data=PASSWORD)
            run(*INSIDE, "smbpasswd", "-e", "bob")


if __name__ == "__main__":
    sys.exit(lone_samba.main())
