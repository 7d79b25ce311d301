"""What an ordinary account, a reader and a stranger on the network can do to two servers under systemd.

usage: access_test.py BUILD_FOLDER [TEST...]"""

import json
import subprocess
import sys
import tarfile

import smb_test
from fresh_servers import SOURCE, wait_until
from smb_pair import FILE
from smb_test import OFFICE

NOBODY = "setpriv --reuid=nobody --regid=nogroup --clear-groups"
# Locks every file and folder that it can open, as soon as it is free.
LOCKER = """import fcntl, glob, os, threading, time
def hold(path):
    try:
        fcntl.flock(os.open(path, os.O_RDONLY | os.O_NONBLOCK), fcntl.LOCK_EX)
    except OSError:
        pass
for pattern in ("/run/hapair*", "/run/hapair*/*", "/run/netns", "/etc/hapair", "/etc/hapair/*", "/var/lib/hapair"):
    for path in glob.glob(pattern):
        threading.Thread(target=hold, args=(path,)).start()
print("ready", flush=True)
time.sleep(1000)"""
FOLLOWERS = """import subprocess, sys, time
followers = [subprocess.Popen([sys.argv[1], "events", "--follow"], stdout=subprocess.DEVNULL) for _ in range(40)]
time.sleep(1000)"""
LISTENER = """import json, select, socket, sys
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
wire.setsockopt(socket.SOL_SOCKET, 33, 1 << 26)  # SO_RCVBUFFORCE
print(flush=True)
seen = bytearray()
while wire in select.select([wire, sys.stdin], [], [])[0]:
    seen += wire.recv(1 << 17)
print(json.dumps({"frames": b"HAPRELAY" in seen, "text": b"only-for-the-partner" in seen}))"""
# What other accounts may reach: a name, and its type, mode and group. Everything else is private to root.
PUBLIC = {
    "/etc/hapair": "d 755 root", "/etc/hapair/hapair.json": "f 644 root", "/etc/hapair/hapair.beta.json": "f 644 root",
    "/etc/hapair/node": "f 644 root", "/etc/hapair/hapair.json~": "f 644 root",
    "/etc/hapair/hapair.beta.json~": "f 644 root",
    "/run/hapair": "d 755 root", "/run/hapair/phase": "f 644 root", "/run/hapair/ccm.sock": "s 660 root",
    "/run/hapair/hapair.sock": "s 660 hapair", "/run/hapair/alerts.sock": "s 660 haclient",
    "/var/lib/hapair": "d 711 root",
}


class Access(smb_test.WithPair):
    def setUp(self):
        super().setUp()
        for node in ("alpha", "beta"):
            self.pair.shell(node, f"systemd-sysusers {SOURCE}/deploy/sysusers/hapair.conf; groupadd -f haclient")

    def start_pair(self):
        self.set_up(self.pair.pool("office", "alpha", 10))

    def in_background(self, node, unit, account, script, *words):
        self.pair.shell(node, f"cat >/run/{unit}.py; systemd-run --unit {unit} {account} /usr/bin/python3 "
                              f"/run/{unit}.py {' '.join(words)}", script)

    def test_a_running_node_has_only_the_expected_owners_and_modes(self):
        self.start_pair()
        self.pair.set_password("alpha", "office")
        self.pair.move("office", "beta")
        self.pair.hapair("alpha", "key", "rotate", *self.pair.via)
        self.pair.move("office", "alpha")
        listing = self.pair.shell("alpha", "find /etc/hapair /run/hapair* /var/lib/hapair /var/lib/office/.hapair-smb "
                                           "-printf '%p|%u|%y %m %g\\n' -type d ! -perm /011 -prune")
        unexpected = []
        for name, owner, kind in (line.split("|") for line in listing.splitlines()):
            if owner != "root" or not (kind == PUBLIC.get(name) or kind.split()[1].endswith("00")):
                unexpected.append(f"{name} {owner} {kind}")
        self.assertIn("/run/hapair/ccmd.lock", listing)
        self.assertEqual(unexpected, [])

    def test_no_other_account_can_hold_a_lock(self):
        pair = self.pair
        self.start_pair()
        for node in ("alpha", "beta"):
            pair.shell(node, "mkdir -p /run/netns")
            self.in_background(node, "locker", NOBODY, LOCKER)
            wait_until(lambda node=node: pair.run(node, "flock", "-n", "/etc/hapair", "true").returncode, "it locks")
        pair.hapair("alpha", "restart")
        self.assertEqual(pair.shell("alpha", "stat -c %a /run/hapair/ccmd.lock"), "600\n")
        pair.wait_health("alpha", "HEALTH OK")
        pair.move("office", "beta")
        pair.shell("alpha", f"echo '// changed' >>{FILE}")
        pair.hapair("alpha", "apply", *pair.via)

    def test_readers_and_followers_leave_room_for_root(self):
        pair = self.pair
        self.start_pair()
        pair.shell("beta", f"install -m 755 {pair.build}/agent/cli/hapair /usr/local/bin/reader")
        self.in_background("beta", "readers", NOBODY.replace("--clear-groups", "--groups hapair-view"), FOLLOWERS,
                           "/usr/local/bin/reader")
        wait_until(lambda: pair.ask("beta", "status")["control"]["turned_away"] == 8, "32 readers follow")
        self.in_background("beta", "followers", "", FOLLOWERS, "/usr/local/bin/reader")
        wait_until(lambda: pair.ask("beta", "status").get("control", {}).get("clients") == 64, "root follows too")
        wait_until(lambda: pair.run("beta", "hapair", "takeover", "office", "--wait").returncode == 0, "the takeover")

    def test_modes_are_kept_and_loose_ones_are_flagged(self):
        pair = self.pair
        self.start_pair()
        pair.shell("beta", f"chmod 600 {FILE}")
        options = '"hexadecimal_kg": "0123abcd", "odd": "unknown-value"'
        pair.shell("alpha", f"""sed -i 's/"ip": "10.0.0.1[12]"/&, {options}/' {FILE}; chmod 666 {FILE}""")
        self.assertIn("other accounts can change", pair.run("alpha", "hapair", "check", "--json").stdout)
        refused = pair.run("alpha", "hapair", "reload")
        self.assertEqual((refused.returncode, "other accounts can change" in refused.stderr), (1, True))
        pair.shell("alpha", f"chmod 644 {FILE}")
        self.assertIn("every account can read the passwords", pair.run("alpha", "hapair", "check").stderr)
        pair.wait_health("beta", "every account can read the passwords")
        pair.hapair("alpha", "apply", *pair.via)
        self.assertEqual(pair.shell("beta", f"stat -c %a {FILE} {FILE}~").split(), ["600", "600"])
        pair.hapair("alpha", "report", "--output", f"{pair.folder}/report.tar.gz")
        with tarfile.open(pair.folder / "report.tar.gz") as archive:
            report = b"".join(archive.extractfile(each).read() for each in archive if each.isfile()).decode()
        self.assertEqual([text in report for text in ("0123abcd", "unknown-value", "10.0.0.12")], [False, False, True])
        pair.shell("alpha", f"chmod 600 {FILE}")
        pair.wait_health("beta", "HEALTH OK")

    def test_a_new_password_and_its_copy_are_kept_private(self):
        pair = self.pair
        self.start_pair()
        pair.shell("alpha", f"""sed -i 's/"ip": "10.0.0.1[12]"/&, "password": "a-secret"/' {FILE}""")
        pair.hapair("alpha", "apply", *pair.via)
        self.assertEqual(pair.shell("beta", f"stat -c %a {FILE}"), "600\n")
        pair.shell("alpha", f"cp {FILE} {FILE}~; chmod 644 {FILE}~; chmod 600 {FILE}")
        pair.wait_health("beta", f"the passwords in {FILE}~")

    def test_a_stranger_learns_nothing_and_the_last_client_cannot_be_removed(self):
        pair = self.pair
        self.set_up(pair.pool("office", "alpha", 10, "clients=10.88.2.0/24"))
        pair.set_password("alpha", "office")

        def users_for(account):
            return subprocess.run([*pair.client.within, "rpcclient", "-s", "/dev/null", "-U", account, OFFICE[2:], "-c",
                                   "enumdomusers"], capture_output=True, text=True, check=False, timeout=120).stdout
        self.assertIn("alice", users_for("alice%secret"))
        self.assertNotIn("alice", users_for("%"))
        self.assertRegex(pair.hapair("alpha", "check"), r"office: every user .* from\s+10.88.2.0/24")
        self.assertIn("every host would have access", pair.set_parameters("office", clients=[]).stderr)
        self.assertIn("an empty list admits every host", pair.run("alpha", "hapair", "check").stderr)

    def test_links_in_the_state_lead_nowhere(self):
        pair = self.pair
        self.start_pair()
        state = "/var/lib/office/.hapair-smb"
        self.assertNotEqual(pair.run("alpha", "mv", state, "/var/lib/office/moved").returncode, 0)
        pair.shell("alpha", f"echo kept >/etc/victim; ln -sf /etc/victim {state}/state/users.new; "
                            f"ln -sf /etc/created {state}/state/users")
        pair.set_password("alpha", "office")
        pair.hapair("alpha", "pool", "stop", "office", "--wait")
        pair.shell("alpha", """mount /run/disks/office /mnt; cd /mnt/.hapair-smb; rm -r reserve state/names
            ln -s /etc/created reserve; ln -s /etc state/names; cd /; umount /mnt""")
        pair.hapair("alpha", "pool", "start", "office", "--wait")
        self.assertNotIn("NT_STATUS", pair.smbclient(f"{OFFICE}/office", "ls"))
        self.assertEqual(pair.shell("alpha", "cat /etc/victim; test ! -e /etc/created"), "kept\n")

    def test_the_metrics_are_written_as_the_folders_owner(self):
        pair, folder = self.pair, "/var/lib/prometheus/node-exporter"
        unit = (SOURCE / "deploy/systemd/hapair-metrics.service").read_text()
        pair.shell("alpha", f"""cat >/run/systemd/system/hapair-metrics.service; systemctl daemon-reload
            install -d -o nobody -g nogroup {folder} {folder}/..; echo kept >/etc/victim
            {NOBODY} ln -s /etc/victim {folder}/hapair.new; systemctl start hapair-metrics""",
                   unit.replace("/usr/bin/hapair", f"{pair.build}/agent/cli/hapair"))
        self.assertIn("hapair_up 0", pair.shell("alpha", f"cat {folder}/hapair.prom"))
        pair.shell("alpha", f"cd {folder}/..; {NOBODY} sh -c 'mv node-exporter old; ln -s /etc node-exporter'")
        pair.run("alpha", "systemctl", "start", "hapair-metrics")
        self.assertEqual(pair.shell("alpha", "cat /etc/victim; test ! -e /etc/hapair.prom"), "kept\n")

    def test_the_rails_do_not_show_the_relay(self):
        pair = self.pair
        self.start_pair()
        # Otherwise the port's encryption would hide whether the relay has its own.
        pair.shell("alpha", f"""sed -i 's/"fabric": "iwarp"/&, "encrypt_ports": false/' {FILE}""")
        pair.hapair("alpha", "apply", *pair.via)
        pair.hapair("beta", "disable", "giveback", "--reason", "only-for-the-partner")
        listener = subprocess.Popen(pair.command("alpha", "/usr/bin/python3", "-c", LISTENER), text=True,
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(listener.kill)
        listener.stdout.readline()
        self.assertIn("only-for-the-partner", pair.hapair("alpha", "events", "--both", "--json"))
        self.assertEqual(json.loads(listener.communicate("", 60)[0]), {"frames": True, "text": False})


if __name__ == "__main__":
    sys.exit(smb_test.main())
