"""SMB pools on two servers under systemd, with Samba's own clients and domain controller.

usage: smb_test.py BUILD_FOLDER [TEST...]"""

import os
import shlex
import signal
import subprocess
import sys
import time
import unittest
from pathlib import Path

import command_line
import private_systemd
from fresh_servers import other, wait_until
from smb_pair import CLIENT, SmbPair, Writer, dying_with_us

BUILD_FOLDER = ""
OFFICE = "//10.88.2.10"
DOMAIN_PASSWORD = "A-long-passw0rd"
HUNG_DATABASE = ("import socket, time; server = socket.socket(socket.AF_UNIX); "
                 "server.bind('/run/systemd/userdb/org.example.Users'); server.listen(999); time.sleep(999)")
# Written by save_fixtures.py.
RELEASED_POOLS = {release: Path(__file__).resolve().with_name(f"{name}-release-smb.tar.gz")
                  for release, name in (("23cdf917", "third"), ("276b64d5", "fourth"), ("4e75b9d8", "fifth"))}


class WithPair(unittest.TestCase):
    def setUp(self):
        self.pair = SmbPair(BUILD_FOLDER, self.addCleanup)
        self.addCleanup(lambda: self.assertEqual(self.pair.fenced(), []))

    def set_up(self, *pools):
        done = self.pair.set_up(*pools)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Recipe(WithPair):
    def test_start_write_monitor_reload_stop_release_and_read_back(self):
        pair = self.pair

        def server_processes():
            return pair.shell("alpha", "ip netns pids smb-office").split()

        def release_check():
            return pair.run("alpha", f"{BUILD_FOLDER}/agent/daemon/hapaird", "--check-storage",
                            "device:/run/disks/office").returncode

        def monitor():
            settings = {"directory": "/var/lib/office", "name": "office", "netns": "smb-office", "shares": "office"}
            return pair.run("alpha", "PATH=/usr/local/bin:/usr/sbin:/usr/bin",
                            *(f"OCF_RESKEY_{key}={value}" for key, value in settings.items()),
                            "/usr/lib/ocf/resource.d/hapair/smb-server", "monitor").returncode
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        writer = Writer(pair, f"smb:{OFFICE}/office/file")
        writer.wait_writes()
        self.assertEqual((monitor(), release_check(), bool(server_processes())), (0, 4, True))
        self.assertIn("without a restart", pair.set_parameters("office", shares=["office", "new"]).stdout)
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/new", "mkdir folder"))
        pair.hapair("alpha", "pool", "stop", "office", "--wait")
        self.assertEqual((monitor(), release_check(), server_processes()), (7, 0, []))
        pair.hapair("alpha", "pool", "start", "office", "--wait")
        writer.wait_writes()
        self.assertEqual(writer.finish(), 0)
        self.assertIn("folder", pair.smbclient(f"{OFFICE}/new", "ls"))
        self.assertEqual(pair.events("alpha", "resource-failed"), [])

    def test_a_user_of_the_pool_and_a_server_side_copy_survive_a_power_loss(self):
        pair, carol = self.pair, "carol%secret"
        self.set_up(pair.pool("office", "alpha", 10, "share=office(user=@sales)"))
        pair.hapair("alpha", "pool", "add-user", "office", "carol", "--group", "sales", data="secret\nsecret\n")
        self.assertIn("account of a node", pair.run(
            "alpha", "hapair", "pool", "add-user", "office", "alice", input="secret\nsecret\n").stderr)
        self.assertIn("nothing was changed", pair.run(
            "alpha", "hapair", "pool", "add-user", "office", "carol", "--group", "other", input="a\nb\n").stderr)
        self.assertIn("sales", pair.hapair("alpha", "pool", "exec", "office", "--", "id", "carol"))
        pair.shell("beta", "useradd --no-log-init --uid 2005 carol")
        data = pair.folder / "data"
        data.write_bytes(os.urandom(1 << 20))
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", f"put {data} a; scopy a copy; rm a", carol))
        pair.cut_power("alpha", "office")
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", f"get copy {data}.back; mkdir new", carol))
        self.assertEqual(data.with_suffix(".back").read_bytes(), data.read_bytes())
        self.assertEqual(pair.shell("beta", "stat -c %u /var/lib/office/office/*").split(), ["70000", "70000"])
        self.assertRegex(pair.hapair("beta", "pool", "list-users", "office"), r"carol +enabled +pool +sales\n")
        pair.hapair("beta", "pool", "remove-user", "office", "carol")
        self.assertNotIn("carol", pair.hapair("beta", "pool", "list-users", "office"))
        self.assertIn("NT_STATUS_LOGON_FAILURE", pair.smbclient(f"{OFFICE}/office", "ls", carol))

    def open_released_pool(self, release):
        pair = self.pair
        pool = pair.pool("office", "alpha", 10, "clients=desk")
        pair.shell("alpha", f"mount /run/disks/office /mnt; tar --extract --xattrs --xattrs-include='*' "
                            f"--numeric-owner --file {RELEASED_POOLS[release]} --directory /mnt; umount /mnt")
        for node in ("alpha", "beta"):
            pair.shell(node, "echo 'search lab.test' >>/etc/resolv.conf")
        pair.shell("beta", "usermod --uid 2002 alice")
        self.set_up(pool)
        self.assertIn("fixture\n", pair.smbclient(f"{OFFICE}/office", "get file -"))
        pair.move("office", "beta")
        pair.wait_health("beta", "knows this user by the ID 2001")

    def test_a_pool_of_the_third_release_keeps_its_user_and_its_named_client(self):
        self.open_released_pool("23cdf917")

    def test_a_pool_of_the_fourth_release_also_keeps_its_own_account(self):
        self.open_released_pool("276b64d5")
        self.assert_own_account()

    def test_a_pool_of_the_fifth_release_also_keeps_its_own_account(self):
        self.open_released_pool("4e75b9d8")
        self.assert_own_account()

    def assert_own_account(self):
        self.assertIn("fixture\n", self.pair.smbclient(f"{OFFICE}/office", "get file -", "carol%secret"))
        self.assertRegex(self.pair.hapair("beta", "pool", "exec", "office", "--", "id", "carol"), "uid=70000.*sales")


class LocalUsers(WithPair):
    def fail_over(self, home, settings=None):
        """Returns how many acknowledged writes the moved pool has lost."""
        pair, spare = self.pair, other(home)
        self.set_up(pair.pool("office", home, 10), pair.pool("other", spare, 11))
        if settings:
            self.assertEqual(pair.set_parameters("office", **settings).returncode, 0)
        pair.set_password(home, "office")
        pair.set_password(spare, "other")
        moved, staying = Writer(pair, f"smb:{OFFICE}/office/file"), Writer(pair, "smb://10.88.2.11/other/file")
        for step in (lambda: pair.move("office", spare), lambda: pair.move("office", home),
                     lambda: pair.cut_power(home, "office")):
            moved.wait_writes()
            step()
        moved.wait_writes()
        self.assertEqual((staying.finish(), staying.lines("error")), (0, []))
        return moved.finish()

    def test_no_write_is_lost_when_alpha_fails(self):
        self.assertEqual(self.fail_over("alpha"), 0)

    def test_no_write_is_lost_when_beta_fails(self):
        self.assertEqual(self.fail_over("beta"), 0)

    def test_without_durable_writes_some_are_lost_and_health_says_so(self):
        self.assertGreater(self.fail_over("alpha", {"durable": False}), 0)
        self.pair.wait_health("beta", "can lose acknowledged writes")

    def test_shares_change_while_clients_stay_connected(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10, "share=docs,share=Old Files:old"))
        pair.set_password("alpha", "office")
        writer = Writer(pair, f"smb:{OFFICE}/docs/file")
        writer.wait_writes()
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/Old Files", "mkdir one"))
        reload = pair.set_parameters("office", shares=["docs", "Old Files:old(ro)", "new(user=@staff)"])
        self.assertIn("without a restart", reload.stdout, reload.stderr)
        self.assertIn("NT_STATUS_ACCESS_DENIED", pair.smbclient(f"{OFFICE}/Old Files", "mkdir two"))
        self.assertIn("NT_STATUS_ACCESS_DENIED", pair.smbclient(f"{OFFICE}/new", "ls"))
        self.assertIn("Old Files:/var/lib/office/old(ro)", pair.hapair("beta", "pool", "status", "office"))
        pair.shell("alpha", "ln -s /etc /var/lib/office/link")
        for bad in ("link", "x]\r[etc", "state:.hapair-smb", "x(user=a\" \"b)"):
            self.assertNotEqual(pair.set_parameters("office", shares=["docs", bad]).returncode, 0, bad)
        self.assertIn("one", pair.smbclient(f"{OFFICE}/Old Files", "ls"))
        self.assertEqual(pair.set_parameters("office", shares=["docs"]).returncode, 0)
        self.assertIn("NT_STATUS_BAD_NETWORK_NAME", pair.smbclient(f"{OFFICE}/Old Files", "ls"))
        self.assertEqual(pair.set_parameters("office", clients=f"10.88.2.99 {CLIENT}").returncode, 0)
        self.assertEqual((writer.finish(), writer.lines("error")), (0, []))

    def test_open_files_stop_working_when_their_access_is_withdrawn(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        writer = Writer(pair, f"smb:{OFFICE}/office/file")
        for withdrawal in ({"shares": ["office(ro)"]}, {"clients": "10.88.2.99"}):
            self.assertEqual(pair.set_parameters("office", shares=["office"]).returncode, 0)
            writer.wait_writes()
            errors = len(writer.lines("error"))
            self.assertEqual(pair.set_parameters("office", **withdrawal).returncode, 0)
            wait_until(lambda: len(writer.lines("error")) > errors + 3, f"the writer is refused after {withdrawal}")
        self.assertEqual(pair.set_parameters("office", clients="*").returncode, 0)
        writer.wait_writes()

    def test_a_hung_server_is_restarted(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        pair.hapair("alpha", "pool", "exec", "office", "--", "sh", "-c", "kill -STOP $(cat /run/samba/smbd.pid)")
        hung_at = time.monotonic()
        wait_until(lambda: pair.events("alpha", "resource-slow"), "a monitor times out")
        wait_until(lambda: pair.events("alpha", "resource-recovered"), "the server is restarted", patience_s=300)
        print(f"the hung server was replaced after {time.monotonic() - hung_at:.0f} s")
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", "ls"))

    def test_a_replaced_server_is_restarted(self):
        pair = self.pair

        def smbd():
            return pair.run("alpha", "hapair", "pool", "exec", "office", "--", "cat", "/run/samba/smbd.pid").stdout
        pair.shell("alpha", "cp /usr/sbin/smbd /usr/local/bin")
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        before = smbd()
        pair.shell("alpha", "install /bin/false /usr/local/bin/smbd")
        pair.wait_health("alpha", "Samba is partly updated")
        self.assertEqual(smbd(), before)
        job = pair.shell("alpha", "systemd-run --quiet --unit job hapair pool exec office -- sleep 1000; "
                                  "systemctl show --value --property MainPID job").strip()
        pair.shell("alpha", "install /usr/sbin/smbd /usr/local/bin/smbd")
        pair.wait_health("alpha", "Samba was updated")
        pair.wait_health("alpha", "HEALTH OK")
        self.assertEqual(pair.shell("alpha", f"cat /proc/{job}/comm").strip(), "sleep")
        self.assertNotEqual(smbd(), before)
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", "ls"))
        self.assertEqual(pair.events("alpha", "resource-failed"), [])

    def test_a_user_of_the_pool_outlasts_a_change_of_the_nodes_accounts(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        pair.hapair("alpha", "pool", "add-user", "office", "carol", data="secret\nsecret\n")
        pair.hapair("alpha", "maintenance", "on", "--reason", "no monitors")
        pair.shell("alpha", "useradd --no-log-init --uid 2003 dave")
        pair.set_password("alpha", "office", "dave")
        for user in ("carol", "dave"):
            wait_until(lambda: "NT_STATUS" not in pair.smbclient(f"{OFFICE}/office", "ls", f"{user}%secret"), user)
        pair.hapair("alpha", "maintenance", "off")
        pair.wait_health("alpha", "the user dave could not log in, because the account is missing")

    def test_a_hung_user_database_stops_no_move(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        pair.shell("alpha", "useradd --no-log-init --uid 2003 dave")
        pair.set_password("alpha", "office", "dave")
        pair.wait_health("alpha", "the user dave could not log in")
        pair.shell("beta", "mkdir -p /run/systemd/userdb; sed -i 's/^passwd:.*/passwd: files systemd/' "
                           f'/etc/nsswitch.conf; systemd-run --unit users /usr/bin/python3 -c "{HUNG_DATABASE}"')
        wait_until(lambda: pair.run("beta", "timeout", "1", "getent", "passwd", "dave").returncode == 124, "it hangs")
        pair.move("office", "beta")
        pair.wait_health("beta", "a user database of this node does not answer")
        self.assertNotIn("dave", pair.hapair("beta", "pool", "exec", "office", "--", "cat", "/etc/samba/node.conf"))
        pair.hapair("beta", "pool", "exec", "office", "--", "touch", "/var/lib/samba/private/passdb.tdb")
        pair.move("office", "alpha")
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", "ls"))
        self.assertEqual(pair.events("beta", "resource-failed"), [])

    def test_a_user_with_another_id_on_the_other_node_is_locked_out(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        pair.shell("beta", "usermod --uid 2002 alice")
        pair.wait_health("alpha", "office on beta: the user alice could not log in, because the ID is 2002")
        pair.move("office", "beta")
        self.assertIn("NT_STATUS_ACCESS_DENIED", pair.smbclient(f"{OFFICE}/office", "ls"))
        self.pair.wait_health("alpha", "knows this user by the ID 2001")
        pair.shell("beta", "usermod --uid 2001 alice")
        wait_until(lambda: "NT_STATUS" not in pair.smbclient(f"{OFFICE}/office", "ls"), "alice can log in")


class Rehearsals(WithPair):
    def wait_health(self, text):
        wait_until(lambda: text in " ".join(self.pair.health("alpha").split()), f"health says {text}",
                   lambda: self.pair.health("alpha"), 180)

    def test_a_different_include_and_then_a_missing_disk_behind_hung_rehearsals(self):
        pair = self.pair
        self.set_up(*(pair.pool(f"p{number}", "alpha", 10 + number) for number in range(6)))
        for node, port in (("alpha", "445"), ("beta", "445 4455")):
            pair.shell(node, f"echo smb ports = {port} >/etc/more.conf")
        pair.set_parameters("p0", include="/etc/more.conf")
        self.wait_health("/etc/more.conf differs from the partner's")
        pair.shell("beta", "printf '#!/bin/sh\\nsleep 999' >/usr/local/bin/smbd; chmod +x /usr/local/bin/smbd")
        self.wait_health("p3 on beta: a program or user database")
        pair.shell("beta", "rm /run/disks/p5")
        self.wait_health("the disk /run/disks/p5 does not exist")


class Settings(WithPair):
    def effective(self, name, *sections):
        return [self.pair.shell("alpha", "hapair pool exec office -- testparm --suppress-prompt "
                                f"--section-name={section} --parameter-name='{name}' 2>/dev/null").strip()
                for section in sections]

    def test_an_include_keeps_the_modules_and_cannot_allow_write_caching(self):
        pair = self.pair
        for node in ("alpha", "beta"):
            pair.shell(node, "printf '%s\\n' 'VFS Objects = recycle' 'oplocks = yes' '[own]' 'path = /var/lib/office' "
                       "'vfs objects = catia' 'oplocks = yes' '[plain]' 'path = /var/lib/office' >/etc/more.conf")
        self.set_up(pair.pool("office", "alpha", 10))
        self.assertEqual(self.effective("oplocks", "office"), ["No"])
        pair.set_parameters("office", include="/etc/more.conf").check_returncode()
        self.assertEqual(self.effective("vfs objects", "office", "own", "plain"),
                         ["recycle acl_xattr syncops", "catia syncops", "recycle syncops"])
        self.assertEqual(self.effective("oplocks", "office", "own", "plain"), ["No"] * 3)
        pair.set_parameters("office", durable=False).check_returncode()
        self.assertEqual(self.effective("oplocks", "office", "own"), ["Yes"] * 2)

    def test_an_include_keeps_its_module_options_and_can_extend_a_share(self):
        pair = self.pair
        for node in ("alpha", "beta"):
            pair.shell(node, "printf '%s\\n' 'vfs objects = recycle' '[Office]' 'recycle:repository = BIN' '[own]' "
                       "'path = /var/lib/office' 'recycle:repository = OWN' 'fake oplocks = yes' >/etc/more.conf")
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        pair.set_parameters("office", include="/etc/more.conf").check_returncode()
        pair.move("office", "beta")
        self.assertIn("root:", pair.smbclient(f"{OFFICE}/office", "put /etc/passwd file; del file; get BIN/file -"))
        effective = pair.shell("beta", "hapair pool exec office -- testparm -s --section-name own")
        self.assertIn("recycle:repository = OWN", effective)
        self.assertNotIn("fake oplocks", effective)

    def test_an_edited_include_applies_only_after_its_check(self):
        def write(*lines):
            for node in ("alpha", "beta"):
                pair.shell(node, f"printf '%s\\n' {shlex.join(lines)} >/etc/nested.conf")

        def wait_health(text):
            wait_until(lambda: text in " ".join(pair.health("alpha").split()), text, lambda: pair.health("alpha"))
        pair, own = self.pair, ("[own]", "path = /var/lib/office", "oplocks = yes")
        write("[B\u00dcRO]", "veto files = /x/")
        for node in ("alpha", "beta"):
            pair.shell(node, "echo include = /etc/nested.conf >/etc/more.conf")
        self.set_up(pair.pool("office", "alpha", 10, "share=office,share=B\u00fcro:other"))
        pair.set_password("alpha", "office")
        pair.set_parameters("office", include="/etc/more.conf").check_returncode()
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/B\u00fcro", "ls"))

        write(*own, "read only = maybe")
        wait_health("Samba cannot read /etc/more.conf")
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", "ls"))
        write(*own, "[office]", "Read Only = yes")
        wait_health('"Read Only = yes" has no effect on the share office')
        self.assertEqual(self.effective("oplocks", "own"), ["No"])
        write("include = /etc/more.%U")
        wait_health('"include = /etc/more.%U" adds settings that hapair cannot check')

    def test_a_named_stream_of_a_mac_survives_a_power_loss(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10, "macs=true"))
        pair.set_password("alpha", "office")
        self.assertEqual(self.effective("vfs objects", "office"), ["fruit streams_xattr acl_xattr syncops"])
        said = pair.smbclient(f"{OFFICE}/office", "put /etc/passwd file; put /etc/shells file:tag")
        self.assertNotIn("NT_STATUS", said)
        pair.cut_power("alpha", "office")
        self.assertIn("/bin/sh", pair.smbclient(f"{OFFICE}/office", "get file:tag -"))


class Btrfs(WithPair):
    def test_durable_shares_are_refused_and_an_existing_pool_is_reported(self):
        pair = self.pair
        pool = pair.pool("office", "alpha", 10)
        self.set_up([word.replace("ext4", "auto") for word in pool])
        pair.hapair("alpha", "pool", "stop", "office", "--wait")
        pair.shell("alpha", "mkfs.btrfs --quiet --force --mixed /run/disks/office")
        self.assertIn("/var/lib/office is on Btrfs", " ".join(pair.run("alpha", "hapair", "check").stderr.split()))
        pair.hapair("alpha", "pool", "accept-storage", "office")
        pair.hapair("alpha", "pool", "start", "office", "--wait")
        pair.wait_health("alpha", "can lose acknowledged writes when its node fails: /var/lib/office is on Btrfs")
        pair.shell("alpha", """sed -i 's/"fstype": "auto"/"fstype": "btrfs"/' /etc/hapair/hapair.json""")
        refused = pair.run("alpha", "hapair", "check")
        self.assertEqual(refused.returncode, 78)
        self.assertIn("/var/lib/office is on Btrfs, which can lose", " ".join(refused.stderr.split()))


class Names(WithPair):
    def test_a_named_client_follows_dns_and_outlasts_the_name_server(self):
        pair = self.pair

        def has_access():
            return "NT_STATUS" not in pair.smbclient(f"{OFFICE}/office", "ls")
        self.set_up(pair.pool("office", "alpha", 10))
        pair.set_password("alpha", "office")
        self.assertEqual(pair.set_parameters("office", clients="desk").returncode, 0)
        self.pair.wait_health("beta", "the client desk has no access")
        self.assertFalse(has_access())
        pair.start_name_server("alpha", CLIENT)
        wait_until(has_access, "the name resolves", lambda: pair.health("alpha"))
        pair.shell("beta", "echo 'nameserver 10.88.2.99\nsearch lab.test' >/etc/resolv.conf")
        pair.move("office", "beta")
        self.assertTrue(has_access(), "the answer has moved with the pool")
        pair.start_name_server("beta", "10.88.2.98")
        wait_until(lambda: not has_access(), "the name leads elsewhere")


class Domain(WithPair):
    def start_controller(self):
        client, folder = self.pair.client, self.pair.folder / "controller"
        client.run("sh", "-c", "mount -t tmpfs run /run && mount -t tmpfs state /var/lib/samba && mkdir /run/samba")
        settings = ("interfaces=switch lo", "bind interfaces only=yes", f"log file={folder}/log", "dns forwarder=",
                    f"xattr_tdb:file={folder}/xattr.tdb", "vfs objects=dfs_samba4 acl_xattr xattr_tdb")
        client.run("samba-tool", "domain", "provision", f"--targetdir={folder}", "--realm=AD.TEST", "--domain=LAB",
                   "--host-name=dc", f"--host-ip={CLIENT}", f"--adminpass={DOMAIN_PASSWORD}",
                   *(f"--option={each}" for each in settings))
        config = ("-s", f"{folder}/etc/smb.conf")
        for user in ("dora", "emil"):
            client.run("samba-tool", "user", "create", user, DOMAIN_PASSWORD, *config)
        controller = subprocess.Popen(
            dying_with_us(*client.within, "unshare", "--pid", "--kill-child", "samba", "--foreground",
                          "--no-process-group", "--model=single", *config), stdout=subprocess.DEVNULL)
        self.addCleanup(lambda: (controller.kill(), controller.wait()))
        wait_until(lambda: ":389 " in client.run("ss", "-ltn"), "the controller listens")

    def test_one_join_serves_both_nodes_and_files_keep_their_owner_and_acl(self):
        pair, dora = self.pair, f"LAB/dora%{DOMAIN_PASSWORD}"

        def acl(*change):
            return pair.client.run("smbcacls", "-s", "/dev/null", f"{OFFICE}/office", "file", "-U", dora, *change)
        self.start_controller()
        pair.set_up(pair.pool("office", "alpha", 10, "realm=ad.test,workgroup=lab"))
        self.pair.wait_health("alpha", "hapair pool exec office -- net ads join")
        pair.hapair("alpha", "pool", "exec", "office", "--", "net", "ads", "join", "-U",
                    f"Administrator%{DOMAIN_PASSWORD}")
        wait_until(lambda: "putting file" in pair.smbclient(f"{OFFICE}/office", "put /etc/hostname file", dora),
                   "dora writes", lambda: pair.smbclient(f"{OFFICE}/office", "ls", dora) + pair.health("alpha"))
        acl("--add", "ACL:LAB\\emil:ALLOWED/0/READ")
        before = acl(), pair.shell("alpha", "stat -c %u:%g /var/lib/office/office/file")
        self.assertIn("OWNER:LAB\\dora", before[0])
        self.assertIn("ACL:LAB\\emil:ALLOWED/0x0/READ", before[0])
        pair.move("office", "beta")
        self.assertEqual((acl(), pair.shell("beta", "stat -c %u:%g /var/lib/office/office/file")), before)
        pair.cut_power("beta", "office")
        self.assertEqual((acl(), pair.shell("alpha", "stat -c %u:%g /var/lib/office/office/file")), before)


def main():
    global BUILD_FOLDER
    BUILD_FOLDER, tests = command_line.parse_tests(sys.argv[1:])
    if why := private_systemd.why_skipped():
        print(f"skipped: {why}")
        return 77
    # An interrupted test cleans up like one that failed.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    return 0 if unittest.main(argv=[sys.argv[0], "-v", *tests], exit=False).result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
