"""Two operators who change a pair at once, and faults that must stay on their node.

usage: operators_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import random
import subprocess
import sys
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

import apply_test
from fresh_servers import NUMBERS, SOURCE, wait_until
from smb_pair import FILE, SmbPair, Writer

KILLED = (-9, 137)
KILLING_AGENT = """#!/bin/sh
case $1 in
  start) [ ! -e /run/deadly ] || { kill -KILL $PPID; exit 1; }; touch /run/started ;;
  stop) rm -f /run/started ;;
  monitor) [ -e /run/started ] || exit 7 ;;
  meta-data) echo '<resource-agent name="deadly"/>' ;;
esac
"""


class Office(unittest.TestCase):
    def set_up(self, settings=""):
        self.pair = SmbPair(apply_test.BUILD_FOLDER, self.addCleanup)
        self.addCleanup(lambda: self.assertEqual(self.pair.fenced(), []))
        done = self.pair.set_up(self.pair.pool("office", "beta", 100, settings))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return self.pair


class Commands(Office):
    ROUNDS = 3

    def shares(self, node):
        listed = self.pair.ask(node, "share", "list", "office")["shares"]
        return {each["value"] for each in listed if each["key"] == "share"}

    def start_dashboards(self):
        config = json.loads(self.pair.shell("alpha", f"grep -v '^ *//' {FILE}")) | {"dashboard": {"actions": True}}
        self.pair.shell("alpha", f"cat >{FILE}", json.dumps(config))
        self.pair.hapair("alpha", "apply", *self.pair.via)
        for node in NUMBERS:
            self.pair.shell(node, f"systemd-run {self.pair.build}/agent/dashboard/hapair-dashboard")
            wait_until(lambda: self.operate(node, action="pool-clear").returncode == 0, "the dashboard answers")

    def operate(self, node, /, **operation):
        return self.pair.run(node, "/usr/bin/python3", "-B", SOURCE / "tests/host/dashboard_operator.py",
                             json.dumps({"pool": "office"} | operation))

    def pin(self, node):
        return self.pair.ask(node, "status")["pools"][0].get("pinned_to") or None

    def expect_pinned_to_one_of(self, targets):
        wait_until(lambda: self.pin("alpha") == self.pin("beta"), "the nodes agree on the pin")
        self.assertIn(self.pin("alpha"), targets)
        self.pair.wait_served(self.pin("alpha") or "beta", "office")

    def run_round(self, draw, commands):
        """Also moves the pool from each dashboard. Returns the commands' results, and the accepted moves' targets."""
        def move(node, target, delay_s):
            time.sleep(delay_s)
            return target if self.operate(node, action="pool-move", node=target).returncode == 0 else None

        def run(node, words, limit_s):
            return self.pair.run(node, "timeout", "--signal=KILL", str(limit_s), "hapair", *words, *self.pair.via)
        with ThreadPoolExecutor(len(commands) + len(NUMBERS)) as pool:
            moves = [pool.submit(move, node, draw.choice(tuple(NUMBERS)), draw.uniform(0, 6)) for node in NUMBERS]
            runs = [pool.submit(run, draw.choice(tuple(NUMBERS)), words, draw.choice((draw.uniform(0.1, 6), 300, 300)))
                    for words in commands]
        return [each.result() for each in runs], {each.result() for each in moves} - {None}

    def test_the_result_is_that_of_the_successful_commands(self):
        """Each command of a round names another share, so every order leaves the same shares."""
        draw = random.Random(int(os.environ.get("HAPAIR_SEED", 1)))
        pair = self.set_up("share=docs,share=first,share=second")
        self.start_dashboards()
        present, successes, moves = self.shares("alpha"), 0, 0
        for number in range(self.ROUNDS):
            changes = [("add", f"new{number}{letter}") for letter in "ab"]
            changes += [("remove", name) for name in draw.sample(sorted(present - {"docs"}), len(present) > 1)]
            commands = [("share", verb, "office", f"share={name}") for verb, name in changes]
            pinned = self.pin("alpha")
            results, targets = self.run_round(draw, commands + [("key", "rotate")] * 2)
            self.expect_pinned_to_one_of(targets or {pinned})
            moves += len(targets)
            killed = any(done.returncode in KILLED for done in results)
            for done in results:
                self.assertTrue(done.returncode == 0 or killed, done.stdout + done.stderr)
            if killed:
                pair.hapair("alpha", "key", "rotate", *pair.via)
                pair.hapair("alpha", "apply", *pair.via)
            found = self.shares("alpha")
            for (verb, name), done in zip(changes, results):
                successes += done.returncode == 0
                if done.returncode == 0 or (done.returncode in KILLED and (name in found) == (verb == "add")):
                    present ^= {name}
            self.assertEqual(found, present, [done.stdout + done.stderr for done in results])
            for command in (f"cat {FILE}", "hapair key status"):
                self.assertEqual(pair.shell("alpha", command), pair.shell("beta", command))
        self.assertGreater(successes, 0)
        self.assertGreater(moves, 0)

    def test_commands_on_both_nodes_take_turns_over_a_slow_shell(self):
        pair = self.set_up()
        slow = pair.folder / "slow"
        slow.write_text(f'#!/bin/sh\nsleep 0.5\n{pair.via[1]} "$@" && sleep 0.5\n')
        slow.chmod(0o755)
        with ThreadPoolExecutor() as pool:
            runs = [pool.submit(pair.hapair, node, "apply", "--via", str(slow)) for node in ("alpha", "beta", "beta")]
        self.assertEqual([each.exception() for each in runs], [None] * 3)

    def test_a_partner_gets_the_files_that_it_lacks(self):
        pair = self.set_up()
        pair.shell("alpha", "mkdir -m 750 /etc/more; umask 027; echo 'server string = ours' >/etc/more/smb.conf")
        config = json.loads(pair.shell("alpha", f"grep -v '^ *//' {FILE}"))
        server = next(each for each in config["pools"][0]["resources"] if each["name"] == "smb")
        server["parameters"]["include"] = "/etc/more/smb.conf"
        pair.shell("alpha", f"cat >{FILE}", json.dumps(config))
        self.assertIn("copy /etc/more/smb.conf", pair.hapair("alpha", "apply", "--dry-run", *pair.via))
        pair.shell("beta", "test ! -e /etc/more")
        for change, refusal in (("truncate -s 5M $f", "cannot be copied"),
                                ("groupadd staff2; chgrp staff2 $f", "belongs to the group staff2")):
            pair.shell("alpha", f"f=/etc/more/smb.conf; cp -p $f $f.kept; {change}")
            done = pair.run("alpha", "hapair", "apply", *pair.via)
            self.assertIn(refusal, " ".join((done.stdout + done.stderr).split()))
            pair.shell("beta", "test ! -e /etc/more")
            pair.shell("alpha", "f=/etc/more/smb.conf; mv $f.kept $f")
        pair.shell("beta", "mkdir /etc/more; ln -s /not/mounted /etc/more/smb.conf")
        self.assertNotIn("copy /etc/more", pair.run("alpha", "hapair", "apply", "--dry-run", *pair.via).stdout)
        pair.shell("beta", "rm -r /etc/more")
        pair.hapair("alpha", "apply", *pair.via)
        pair.wait_served("beta", "office")
        self.assertEqual(pair.shell("beta", "stat -c %a /etc/more /etc/more/*; cat /etc/more/smb.conf"),
                         "750\n640\nserver string = ours\n")

    def test_standby_off_waits_until_the_pools_are_home(self):
        pair = self.set_up()
        pair.hapair("alpha", "standby", "on", "beta", "--wait")
        pair.hapair("alpha", "standby", "off", "beta", "--wait")
        self.assertEqual(pair.ask("beta", "status")["pools"][0]["state"], "serving")
        done = subprocess.run([*pair.command("alpha", "hapair", "pool", "stop", "office"), b"--reason=B\xfcro"],
                              capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, "UTF-8" in done.stderr), (2, True), done.stderr)


class Faults(Office):
    def test_a_frozen_pool_moves(self):
        pair = self.set_up()
        pair.set_password("beta", "office")
        writer = Writer(pair, "smb://10.88.2.100/office/file")
        writer.wait_writes()
        self.addCleanup(pair.run, "beta", "fsfreeze", "--unfreeze", "/var/lib/office")
        pair.shell("beta", "fsfreeze --freeze /var/lib/office")
        wait_until(lambda: "D" in pair.shell("beta", "ps -L -o state= -C smbd"), "a write waits for the thaw")
        pair.move("office", "alpha")
        writer.wait_writes()
        self.assertEqual(writer.finish(), 0)

    def test_a_node_with_a_full_run_folder_reloads_and_takes_over(self):
        pair = self.set_up()
        config = json.loads(pair.shell("alpha", f"grep -v '^ *//' {FILE}"))
        config["pools"].append({"name": "b", "home": "beta", "resources": [
            {"name": "ip", "type": "address", "parameters": {"ip": "10.88.1.101", "cidr_netmask": 24}}]})
        pair.shell("alpha", "mount -o remount,size=$(( $(df -k --output=used /run | tail -1) + 256 ))k /run")
        pair.run("alpha", "dd", "if=/dev/zero", "of=/run/filler", "bs=4k", "count=512")
        for node in NUMBERS:
            pair.shell(node, f"cat >{FILE}; hapair reload", json.dumps(config))
        pair.wait_served("beta", "b")
        self.assertEqual(len(pair.events("alpha", "reloaded")), 1)
        pair.wait_health("beta", "/run is full")
        pair.run("alpha", "dd", "if=/dev/zero", "of=/run/filler2", "bs=4k", "count=512")
        pair.cut_power("beta", "office")

    def test_a_start_that_kills_hapaird_leaves_the_pool_to_the_partner(self):
        pair = self.set_up()
        config = json.loads(pair.shell("alpha", f"grep -v '^ *//' {FILE}"))
        config["pools"][0]["resources"].append({"name": "deadly", "type": "ocf:test:deadly"})
        for node in NUMBERS:
            pair.shell(node, "cd /usr/lib/ocf/resource.d; mkdir test; cat >test/deadly; chmod 755 test/deadly",
                       KILLING_AGENT)
        pair.shell("alpha", f"cat >{FILE}", json.dumps(config))
        pair.hapair("alpha", "apply", *pair.via)
        pair.shell("alpha", "touch /run/deadly")
        pair.run("beta", "hapair", "pool", "move", "office", "alpha")
        wait_until(lambda: "has ended during each" in str(pair.events("alpha", "resource-failed")), "the start fails",
                   lambda: pair.shell("alpha", "hapair events --last 20"))
        pair.wait_served("beta", "office")

    def test_an_emptied_record_needs_no_operator(self):
        pair = self.set_up()
        pair.hapair("alpha", "pair", "stop")
        for node in NUMBERS:
            pair.shell(node, "systemctl stop hapaird ccmd")
        pair.shell("alpha", ": >/var/lib/hapair/state")
        for node in NUMBERS:
            pair.shell(node, f"echo {uuid.uuid4()} >/run/boot_id; rm -rf /run/hapair/*; systemctl start ccmd hapaird")
        pair.wait_served("beta", "office")
        self.assertEqual(len(pair.events("alpha", "record-damaged")), 1)
        pair.wait_health("alpha", "HEALTH OK")


if __name__ == "__main__":
    sys.exit(apply_test.main())
