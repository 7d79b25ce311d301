"""pair stop, share, pool grow, --partner-down, backup and restore, on two servers under systemd.

usage: jobs_test.py BUILD_FOLDER [TEST...]"""

import itertools
import json
import os
import re
import sys
import uuid

import apply_test
from apply_test import FILE, Servers
from fresh_servers import NUMBERS, PASSWORD, SOURCE, other, wait_until

AFTER_BOOT_S = 150
# Written by save_fixtures.py.
RELEASED_BACKUPS = {release: SOURCE / f"tests/host/{name}-release.backup"
                    for release, name in (("276b64d5", "fourth"), ("4e75b9d8", "fifth"))}


def install_fence_agent(pair):
    """Under a path that is the same in every run."""
    for node in NUMBERS:
        pair.shell(node, "cat >/usr/local/bin/fence_test; chmod 755 /usr/local/bin/fence_test",
                   f"#!/bin/sh\nexec {pair.folder}/fence_test\n")


class Jobs(Servers):
    def local(self, node, *words, status=0):
        done = self.pair.run(node, "hapair", *words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def kill_at(self, call, number, node, *words):
        """Kills the command as it makes that system call for the `number`th time. Returns False if it ends first."""
        done = self.pair.run(node, "strace", "-o", "/dev/null", "-e", f"trace={call}", "-e",
                             f"inject={call}:signal=KILL:when={number}", "hapair", *words)
        self.assertIn(done.returncode, (0, -9, 137), done.stdout + done.stderr)
        return done.returncode != 0

    def set_power(self, node, state):
        (self.pair.folder / f"bmc-{self.pair.servers[node].bmc}").write_text(state + "\n")

    def power_off(self, node):
        """For a node that has nothing mounted."""
        self.set_power(node, "off")
        self.pair.shell(node, """systemctl kill --signal=SIGSTOP hapaird ccmd; ip rule add to 10.88.0.0/16 blackhole
            systemctl stop --no-block hapaird ccmd; systemctl kill --signal=SIGKILL hapaird ccmd || true
            systemctl stop hapaird ccmd""")

    def power_on(self, node):
        self.set_power(node, "on")
        self.pair.shell(node, f"""echo {uuid.uuid4()} >/run/boot_id; rm -rf /run/hapair/*
            ip rule del to 10.88.0.0/16 blackhole; systemctl start ccmd hapaird""")

    def wait_pools(self, node, expected, patience_s=60):
        wait_until(lambda: self.pools(node) == expected, f"the pools are {expected}", self.details, patience_s)

    def next_steps(self, node):
        return {finding["next_step"] for finding in self.pair.ask(node, "health").get("findings", [])}


class WholePair(Jobs):
    def test_service_resumes_after_a_boot_in_either_order(self):
        self.set_up_pair()
        for name, number in (("pool-b", 101), ("pool-c", 102)):
            self.hapair("alpha", "pool", "add", self.pool(name, "beta", number))
        self.local("beta", "pool", "stop", "pool-c", "--wait")
        served = {"pool-a": ("alpha", "serving"), "pool-b": ("beta", "serving"), "pool-c": ("", "stopped")}
        self.assertEqual(self.pair.ask("beta", "pair", "stop", "--dry-run")["pools"], ["pool-a", "pool-b"])
        self.assertEqual(self.pools("alpha"), served)
        for _ in range(2):
            self.assertIn("after a boot.", self.local("beta", "pair", "stop").stdout)
        self.local("alpha", "pair", "start")
        self.wait_pools("beta", served)
        for first in NUMBERS:
            self.local(first, "pair", "stop")
            self.power_off(first)
            self.pair.shell(other(first), "sleep 6")  # longer than takeover.silence_ms
            self.power_off(other(first))
            self.power_on(first)
            self.power_on(other(first))
            self.wait_pools(first, served, AFTER_BOOT_S)
        self.assertEqual((self.stops("alpha", "pool-b"), self.stops("beta", "pool-a")), ([], []))

    def test_stop_and_start_are_interrupted_at_each_request(self):
        self.set_up_pair()
        self.hapair("alpha", "pool", "add", self.pool("pool-b", "beta", 101))
        states = {"stop": {"pool-a": ("", "stopped"), "pool-b": ("", "stopped")},
                  "start": {"pool-a": ("alpha", "serving"), "pool-b": ("beta", "serving")}}
        for request in range(1, 5):  # the status, one for each pool, and the wait
            for verb, expected in states.items():
                self.assertTrue(self.kill_at("connect", request, "alpha", "pair", verb))
                self.local("beta" if request % 2 else "alpha", "pair", verb)
                self.wait_pools("alpha", expected)
        self.wait_ok()

    def test_nothing_starts_while_the_pair_is_stopped(self):
        self.set_up_pair()
        self.local("alpha", "pool", "stop", "pool-a", "--for", "1h", "--wait")
        self.local("alpha", "pair", "stop")
        self.assertEqual([hold["left_ns"] for hold in self.pair.ask("alpha", "health")["holds"]], [None])
        self.assertEqual(self.next_steps("beta"), {"run: hapair pair start"})
        self.assertIn("the pair is stopped",
                      self.hapair("beta", "pool", "add", self.pool("pool-b", "beta", 101), status=1).stderr)
        self.power_off("beta")
        wait_until(lambda: "a boot of this node" in self.pair.run("alpha", "hapair", "pair", "stop").stdout,
                   "the command names the node that must boot", self.details)

    def test_a_ups_stops_the_pair_and_one_node_returns(self):
        self.set_up_pair("alpha", home="beta")
        command = re.search(r"SHUTDOWNCMD .*", (SOURCE / "docs/operations.md").read_text())[0]
        self.pair.shell("alpha", """mkdir -m 700 /run/ups; cd /run/ups
            echo 'ups.status: OL' >state.dev
            printf '[ups]\\ndriver = dummy-ups\\nport = state.dev\\n' >ups.conf
            echo 'LISTEN 127.0.0.1' >upsd.conf
            printf '[monitor]\\npassword = test\\nupsmon primary\\nactions = SET\\n' >upsd.users
            printf 'MONITOR ups@127.0.0.1 1 monitor test primary\\nPOLLFREQ 1\\nFINALDELAY 0\\n' >upsmon.conf
            cat >>upsmon.conf
            export NUT_CONFPATH=/run/ups NUT_STATEPATH=/run/ups
            (/lib/nut/dummy-ups -a ups -u root; /lib/nut/upsd -u root; /lib/nut/upsmon -u root) >log 2>&1 </dev/null
            until upsrw -s 'ups.status=OB LB' -u monitor -p test ups@127.0.0.1; do sleep 1; done""",
                        command.replace("systemctl poweroff", "touch /run/ups/off") + "\n")
        wait_until(lambda: self.pair.run("alpha", "test", "-e", "/run/ups/off").returncode == 0, "NUT has shut down",
                   lambda: self.pair.shell("alpha", "cat /run/ups/log"))
        self.assertEqual(self.pools("beta"), {"pool-a": ("", "stopped")})
        for node in NUMBERS:
            self.power_off(node)
        self.power_on("alpha")
        self.wait_pools("alpha", {"pool-a": ("alpha", "serving")}, AFTER_BOOT_S)


class Shares(Jobs):
    def listed(self, node):
        return self.local(node, "share", "list", "office").stdout.splitlines()

    def test_each_change_is_interrupted_at_each_step(self):
        self.set_up_pair()
        self.assertIn("exactly one", self.hapair("alpha", "share", "add", "pool-a", "share=x", status=1).stderr)
        self.hapair("alpha", "pool", "add", self.pool("office", "beta", 101) + ",service=smb,clients=*")
        self.edit("alpha", '"office"]', '"office" // mine\n]')
        self.hapair("alpha", "apply")
        self.assertGreater(self.interrupt_everywhere("alpha", "share", "add", "office", "share=docs(ro)"), 3)
        self.assertEqual(self.listed("beta"), ["share=office", "share=docs(ro)", "clients=*"])
        self.pair.shell("beta", "test -d /var/lib/office/docs")
        self.assertIn("--replace", self.hapair("beta", "share", "add", "office", "clients=10.88.1.1", status=1).stderr)
        self.hapair("beta", "share", "add", "office", "clients=10.88.1.1,10.88.1.9", "--replace")
        self.assertIn("allowed: share= or clients=",
                      self.hapair("beta", "share", "add", "office", "lun=/dev/x", status=2).stderr)
        self.assertIn("has no clients=10.88.1.8",
                      self.hapair("beta", "share", "remove", "office", "clients=10.88.1.8", status=1).stderr)
        self.assertGreater(self.interrupt_everywhere("alpha", "share", "remove", "office", "clients=10.88.1.9"), 3)
        self.hapair("beta", "share", "remove", "office", "clients=10.88.1.1", status=78)
        self.assertEqual(self.listed("alpha"), ["share=office", "share=docs(ro)", "clients=10.88.1.1"])
        self.assertIn("// mine", self.text("beta"))
        self.assert_applied("alpha")
        self.assertEqual(self.stops("beta", "office"), [])


class Growth(Jobs):
    def free_bytes(self, node):
        return int(self.pair.ask(node, "pool", "status", "big")["pool"]["free_bytes"] or 0)

    def test_a_pool_whose_disks_are_unknown_is_refused(self):
        self.set_up_pair()
        self.edit("alpha", '"pools": [', """"pools": [{"name": "other", "home": "alpha",
            "resources": [{"name": "any", "type": "ocf:heartbeat:Dummy"}]},""")
        self.hapair("alpha", "apply")
        self.assertIn("cannot be checked", self.hapair("beta", "pool", "grow", "other", status=1).stderr)

    def test_a_full_pool_grows_from_the_other_node(self):
        self.set_up_pair()
        pool = self.pool("big", "beta", 101).replace("ext4", "xfs")
        image = self.pair.folder / "big.img"
        os.truncate(image, 320 << 20)
        for node in NUMBERS:
            self.pair.shell(node, "losetup --set-capacity /run/disks/big")
        self.pair.shell("beta", "mkfs.xfs -q -f /run/disks/big")
        self.hapair("alpha", "pool", "add", pool)
        self.pair.shell("beta", """cd /var/lib/big; echo data >file
            fallocate -l $(($(df --output=avail . | tail -n 1) - 4096))K filler""")
        wait_until(lambda: any("hapair pool grow big" in step for step in self.next_steps("alpha")), "health warns",
                   self.details)
        self.assertLess(self.free_bytes("alpha"), 8 << 20)
        os.truncate(image, 640 << 20)
        self.hapair("alpha", "pool", "grow", "big", "--dry-run")
        self.assertEqual(self.pair.shell("alpha", "blockdev --getsize64 /run/disks/big").strip(), str(320 << 20))
        self.assertGreater(self.interrupt_everywhere("alpha", "pool", "grow", "big"), 3)
        self.assertIn("No volume or file system had to grow", self.hapair("beta", "pool", "grow", "big").stdout)
        self.wait_ok()
        self.assertRegex(self.local("alpha", "metrics").stdout, r'hapair_pool_free_bytes\{.*pool="big"')
        self.assertEqual(self.stops("beta", "big"), [])
        self.local("alpha", "pool", "move", "big", "alpha", "--wait")
        self.assertEqual(self.pair.shell("alpha", "cat /var/lib/big/file"), "data\n")
        wait_until(lambda: self.free_bytes("beta") > 300 << 20, "the new space is shown", self.details)


class PartnerDown(Jobs):
    def test_the_partner_serves_nothing_from_its_old_file(self):
        self.set_up_pair("alpha", home="beta")
        self.local("alpha", "pool", "move", "pool-a", "alpha", "--wait")
        self.edit("alpha", '"fstype": "ext4"', '"fstype": "ext4", "options": "noatime"')
        self.assertIn("not proven to be down", self.hapair("alpha", "apply", "--partner-down", status=1).stderr)
        self.power_off("beta")
        self.pair.reachable = lambda: False
        self.local("alpha", "pool", "clear", "pool-a")
        wait_until(lambda: "--partner-down" in self.hapair("alpha", "apply", status=1).stderr, "apply names the flag",
                   self.details)
        for _ in range(2):
            self.hapair("alpha", "apply", "--partner-down")
        self.hapair("alpha", "pool", "add", self.pool("pool-b", "beta", 101), "--partner-down")
        on_alpha = {"pool-a": ("alpha", "serving"), "pool-b": ("alpha", "serving")}
        self.wait_pools("alpha", on_alpha)
        self.power_on("beta")
        self.pair.reachable = lambda: True
        for node in NUMBERS:
            wait_until(lambda n=node: self.next_steps(n) == {"run on alpha: hapair apply"}, f"{node} names the command",
                       self.details)
        self.assertIn("has missed a change", self.hapair("beta", "apply", status=1).stderr)
        self.pair.shell("alpha", "sleep 12")  # longer than giveback.stable_ms
        self.assertEqual(self.pools("alpha"), on_alpha)
        self.assertGreater(self.interrupt_everywhere("alpha", "apply"), 3)
        self.wait_pools("alpha", {"pool-a": ("beta", "serving"), "pool-b": ("beta", "serving")})
        self.assertIn("noatime", self.pair.shell("beta", "grep pool-a /proc/self/mounts"))
        self.assert_applied("beta")

    def test_the_change_is_interrupted_at_each_step(self):
        self.set_up_pair()
        words = ("pool", "add", self.pool("pool-b", "beta", 101), "--partner-down")
        self.power_off("beta")
        wait_until(lambda: self.hapair("alpha", *words, "--dry-run", status=None).returncode == 0, "beta is down")

        def is_interrupted(call, number):
            killed = self.kill_at(call, number, "alpha", *words)
            wait_until(lambda: self.pools("alpha"), "hapaird answers")
            if "pool-b" in self.text("alpha"):
                self.assertIn("standby", [hold["kind"] for hold in self.pair.ask("alpha", "health")["holds"]])
            return killed
        self.assertTrue(is_interrupted("connect", 2) and is_interrupted("rename", 1) and is_interrupted("rename", 2))
        self.assertGreater(next(n for n in itertools.count(1) if not is_interrupted("connect", n)), 2)
        self.wait_pools("alpha", {"pool-a": ("alpha", "serving"), "pool-b": ("alpha", "serving")})
        self.power_on("beta")
        wait_until(lambda: self.next_steps("beta") == {"run on alpha: hapair apply"}, "beta is back", self.details)
        self.hapair("alpha", "apply")
        self.wait_pools("alpha", {"pool-a": ("alpha", "serving"), "pool-b": ("beta", "serving")})
        self.assert_applied("beta")

    def test_a_confirmation_that_takes_no_pool_allows_the_change(self):
        self.set_up_pair()
        self.power_off("beta")
        self.set_power("beta", "on")
        wait_until(lambda: "nothing had to move" in self.pair.run("alpha", "hapair", "confirm-down", "beta",
                                                                  "--wait").stdout, "beta is confirmed down")
        self.edit("alpha", '"pair":', '"giveback": {"stable_ms": 5000}, "pair":')
        self.hapair("alpha", "apply", "--partner-down")
        self.local("alpha", "standby", "off", "beta", "--ignore-vetoes")

    def test_an_operator_s_standby_remains(self):
        self.set_up_pair()
        self.local("beta", "standby", "on", "--wait")
        self.power_off("beta")
        self.edit("alpha", '"pair":', '"giveback": {"stable_ms": 5000}, "pair":')
        wait_until(lambda: self.hapair("alpha", "apply", "--partner-down", status=None).returncode == 0,
                   "the change is accepted", lambda: self.output)
        self.power_on("beta")
        wait_until(lambda: self.next_steps("beta") == {"run on alpha: hapair apply"}, "beta is back", self.details)
        for node, verb in itertools.product(NUMBERS, ("on", "off")):
            self.assertIn("run on alpha: hapair apply", self.local(node, "standby", verb, "beta", status=1).stderr)
        self.hapair("alpha", "apply")
        self.assertEqual(self.next_steps("alpha"), {"run: hapair standby off beta"})


class Restore(Jobs):
    def test_an_interrupted_backup_leaves_the_previous_one(self):
        self.set_up_pair()
        backup = self.pair.folder / "backups/pair.backup"
        backup.parent.mkdir()
        self.hapair("alpha", "backup", str(backup))
        previous = backup.read_bytes()
        self.edit("alpha", '"pair":', '// newer\n"pair":')
        for call in ("fchmod", "fsync", "rename"):
            self.assertTrue(self.kill_at(call, 1, "alpha", "backup", str(backup), *self.pair.via))
            self.assertEqual(backup.read_bytes(), previous)
        for limit in itertools.count():
            if not self.interrupt_at(limit, "alpha", "backup", str(backup)):
                break
            self.assertEqual(backup.read_bytes(), previous)
        self.assertGreater(limit, 3)
        self.assertNotEqual(backup.read_bytes(), previous)
        self.assertEqual({path.stat().st_mode & 0o777 for path in backup.parent.iterdir()}, {0o600})

    def renew_servers(self):
        for node, cables in [(node, self.pair.destroy(node)) for node in ("beta", "alpha")]:
            self.pair.replace(node, cables, f"10.0.0.1{NUMBERS[node]}")

    def files(self, node):
        return self.pair.shell(node, "cd /etc/hapair; stat -c '%n %a %U %G' . *; find * -type f -exec cksum {} +")

    def test_the_name_of_a_backup_may_be_relative_but_no_pipe(self):
        self.set_up_pair()
        self.pair.shell("alpha", f"cd /run; hapair backup pair.backup {' '.join(self.pair.via)}; test -s pair.backup")
        self.assertIn("not a regular file", self.hapair("alpha", "backup", "/dev/stdout", status=1).stderr)

    def test_restored_servers_start_only_the_recorded_storage(self):
        self.set_up_pair()
        self.wait_ok()
        backup = str(self.pair.folder / "pair.backup")
        self.assertNotIn("the record of", self.hapair("alpha", "backup", backup).stdout)
        self.pair.shell("beta", "rm /var/lib/hapair/storage")
        self.assertIn("beta: the record of the storage of pool-a (there is none yet",
                      self.hapair("alpha", "backup", backup, "--dry-run").stdout)
        self.pair.disk("other")
        self.renew_servers()
        for node in NUMBERS:
            self.pair.shell(node, "ln -sf $(readlink /run/disks/other) /run/disks/pool-a")
        self.pair.run("alpha", "hapair", "restore", backup, "--yes", *self.pair.via)
        for node in NUMBERS:
            self.assertIn("accept-storage pool-a", self.pair.run(node, "hapair", "health").stdout)
            self.assertNotIn("/var/lib/pool-a", self.pair.shell(node, "cat /proc/mounts"))
        self.pair.shell("alpha", "hapair pool accept-storage pool-a")
        self.wait_ok()

    def test_a_server_in_use_is_never_changed(self):
        for node in NUMBERS:
            self.pair.shell(node, "mkdir /etc/hapair; umask 077; echo old >/etc/hapair/bmc")
        self.hapair("alpha", *(word.replace(f'password="{PASSWORD}"', "password_file=/etc/hapair/bmc")
                               for word in self.init_words("alpha")), "--apply")
        backup = str(self.pair.folder / "pair.backup")
        self.hapair("alpha", "backup", backup)
        for node in NUMBERS:
            self.pair.shell(node, "echo new >/etc/hapair/bmc")
        before = [self.files(node) for node in NUMBERS]
        for words in (["--dry-run"], ["--yes", "--force"]):
            self.assertIn("is in use", self.hapair("alpha", "restore", backup, *words, status=1).stderr)
        self.assertEqual([self.files(node) for node in NUMBERS], before)
        self.pair.replace("beta", self.pair.destroy("beta"), "10.0.0.12")
        self.assertIn("alpha: this server is in use", self.hapair("beta", "restore", backup, "--yes", status=1).stderr)
        self.assertEqual(self.files("alpha"), before[0])
        self.pair.shell("beta", "test ! -e /etc/hapair")

    def test_every_named_file_returns_with_its_mode(self):
        for node in NUMBERS:
            self.pair.shell(node, f"""mkdir /etc/hapair; cd /etc/hapair; echo key-of-{node} >host-key
                chmod 640 host-key; chmod 750 .; mkdir -m 700 private; cp host-key private/more
                for name in password alert veto; do printf '#!/bin/sh\\n' >$name; chmod 750 $name; done
                printf '#!/bin/sh\\nexec {self.pair.folder}/fence_test\\n' >fence; chmod 700 fence""")
        options = "password_script=/etc/hapair/password identity_file=/etc/hapair/host-key ssh_path=/usr/bin/env"
        self.hapair("alpha", *(word.replace(f'{self.pair.folder}/fence_test password="{PASSWORD}"',
                                            f"/etc/hapair/fence {options}")
                               for word in self.init_words("alpha")), "--apply")
        self.edit("alpha", '"pools":', '"alerts": [{"path": "/etc/hapair/alert", "options": '
                  '{"token_file": "/etc/hapair/private/more"}}], "pools":')
        self.edit("alpha", '"home":', '"vetoes": [{"name": "mine", "program": ["/etc/hapair/veto"]}], "home":')
        self.hapair("alpha", "apply")
        self.pair.shell("alpha", f"chmod 600 {FILE}")
        self.pair.shell("beta", f"chgrp nogroup {FILE}; chmod 640 {FILE}")
        backup = str(self.pair.folder / "pair.backup")
        for node in NUMBERS:  # these servers have their own /var/lib
            self.pair.shell(node, """mkdir -p /var/lib/dpkg/info; cd /var/lib/dpkg
                echo /usr/bin/env >info/coreutils.list
                printf 'Package: coreutils\\nStatus: install ok installed\\nVersion: 1\\n' >status""")
        self.assertIn("/usr/bin/env (it belongs to the package coreutils)",
                      self.hapair("beta", "backup", backup).stdout)
        before = [self.pair.shell(node, "rm -f /etc/hapair/*~") + self.files(node) for node in NUMBERS]
        self.renew_servers()
        self.hapair("alpha", "restore", backup, "--dry-run")
        self.hapair("alpha", "restore", backup, "--yes")
        self.assertEqual([self.files(node) for node in NUMBERS], before)
        self.wait_ok()

    def test_a_backup_of_the_fourth_release_that_lacks_a_script_leaves_a_file_to_correct(self):
        install_fence_agent(self.pair)
        self.pair.disk("pool-a")
        self.pair.shell("beta", "mkdir /etc/hapair; umask 077; echo newer >/etc/hapair/bmc")
        for flag in ("--dry-run", "--yes"):
            done = self.hapair("alpha", "restore", str(RELEASED_BACKUPS["276b64d5"]), flag, status=78)
            self.assertIn("/etc/hapair/alert", done.stderr)
            self.assertIn("beta keeps its own /etc/hapair/bmc", done.stdout)
        self.edit("alpha", '"alerts": [{"path": "/etc/hapair/alert"}],', "")
        self.hapair("alpha", "apply")
        self.assertEqual([self.pair.shell(node, "cat /etc/hapair/bmc") for node in NUMBERS],
                         ["password-of-alpha\n", "newer\n"])
        self.assertEqual(self.pair.shell("beta", "cat /etc/hapair/bmc.from-backup"), "password-of-beta\n")
        self.assert_applied("beta")

    def test_a_backup_of_the_fifth_release_has_its_script_and_both_passwords(self):
        install_fence_agent(self.pair)
        self.pair.disk("pool-a")
        self.hapair("alpha", "restore", str(RELEASED_BACKUPS["4e75b9d8"]), "--yes")
        for node in NUMBERS:
            self.assertEqual(self.pair.shell(node, "cd /etc/hapair; cat bmc; stat -c %a bmc alert").split(),
                             [f"password-of-{node}", "600", "755"])
        self.wait_ok()

    def test_two_fresh_servers_serve_the_disks(self):
        for node in NUMBERS:
            self.pair.shell(node, "umask 077; cat >/run/password", PASSWORD + node)
        words = [word.replace(f'password="{PASSWORD}"', "password_file=/run/password")
                 for word in self.init_words("alpha")]
        self.hapair("alpha", *words, "--apply")
        self.pair.shell("alpha", "echo data >/var/lib/pool-a/file; sync /var/lib/pool-a/file /var/lib/pool-a")
        backup, text = str(self.pair.folder / "pair.backup"), self.text("alpha")
        self.assertIn("is not a backup", self.hapair("beta", "backup", FILE, status=1).stderr)
        self.assertEqual(len(json.loads(self.hapair("beta", "backup", backup, "--json").stdout)["files"]), 8)
        self.assertEqual(os.stat(backup).st_mode & 0o777, 0o600)
        self.edit("alpha", '"pair":', ' "pair":')
        self.assertIn("hapair join", self.hapair("beta", "restore", backup, "--yes", status=1).stderr)
        self.renew_servers()
        self.assertIn("--yes", self.hapair("beta", "restore", backup, status=1).stderr)
        self.hapair("beta", "restore", backup, "--dry-run")
        self.pair.shell("alpha", "test ! -e /etc/hapair -a ! -e /run/password")
        for limit in itertools.count():
            if not self.interrupt_at(limit, "beta", "restore", backup, "--yes"):
                break
        self.assertGreater(limit, 8)
        self.assert_applied("alpha")
        self.assertEqual(self.text("alpha"), text)
        self.assertEqual([self.pair.shell(node, "cat /run/password") for node in NUMBERS],
                         [PASSWORD + node for node in NUMBERS])
        self.assertEqual(self.pair.shell("alpha", "cat /var/lib/pool-a/file"), "data\n")


if __name__ == "__main__":
    sys.exit(apply_test.main())
