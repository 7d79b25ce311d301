"""init --apply, apply, pool add, pool remove and join, on two servers under systemd.

usage: apply_test.py BUILD_FOLDER [TEST...]"""

import itertools
import json
import signal
import shlex
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import command_line
import private_systemd
from fresh_servers import NUMBERS, PASSWORD, FreshServers, other, wait_until
from troubles import HOLD_MOUNT

BUILD_FOLDER = ""
FILE = "/etc/hapair/hapair.json"
# Spaces, quotes and shell syntax must stay text.
PASSWORD_FILE = "/etc/hapair/bmc $(reboot) 'password"


class Servers(unittest.TestCase):
    def setUp(self):
        self.pair = FreshServers(BUILD_FOLDER, self.addCleanup)
        self.output = ""
        self.addCleanup(self.assert_harmless)

    def assert_harmless(self):
        self.assertEqual(self.pair.fenced(), [])
        self.assertEqual([
            each
            for each in self.pair.remote_commands if each != "hapair apply-step" and not each.startswith("hapair key ")
        ], [])
        self.assertNotIn(PASSWORD, self.output)

    def hapair(self, node, *words, status=0):
        done = self.pair.run(node, "hapair", *words, *self.pair.via)
        self.output += done.stdout + done.stderr
        if status not in (None, done.returncode):
            self.fail(f"exit status {done.returncode}, not {status}:\n{done.stdout}{done.stderr}{self.details()}")
        return done

    def pool(self, name, home, number):
        if not (self.pair.folder / f"{name}.img").exists():  # otherwise it may be in service
            self.pair.disk(name)
        storage = f"device=/run/disks/{name},directory=/var/lib/{name},fstype=ext4"
        return f"name={name},home={home},{storage},ip=10.88.1.{number}/24"

    def init_words(self, node, home=None):
        fence = f'{self.pair.folder}/fence_test password="{PASSWORD}" ip=10.0.0.1'
        return [
            "init", "--partner",
            other(node), "--fence", fence + str(NUMBERS[other(node)]), "--partner-fence", fence + str(NUMBERS[node]),
            "--pool",
            self.pool("pool-a", home or node, 100), "--without", "reservations"
        ]

    def set_up_pair(self, node="alpha", home=None):
        done = self.hapair(node, *self.init_words(node, home), "--apply")
        self.assertIn("HEALTH OK", done.stdout)

    def set_up_as_before(self):
        """With a file for each node, as scripts for the earlier releases do."""
        done = self.pair.run("alpha", "hapair", *self.init_words("alpha"), "--link", "10.88.0.1=10.88.0.2")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.pair.shell("beta", "mkdir /etc/hapair")
        for source, target in (("pair.key", "pair.key"), ("hapair.beta.json", "hapair.json")):
            content = self.pair.shell("alpha", f"base64 /etc/hapair/{source}")
            self.pair.shell("beta", f"umask 077; base64 -d >/etc/hapair/{target}", content)
        for node in NUMBERS:
            self.pair.shell(node, "hapair prepare; systemctl start ccmd hapaird")
        self.wait_ok()

    def text(self, node):
        return self.pair.shell(node, f"cat {FILE}")

    def edit(self, node, old, new):
        text = self.text(node)
        self.assertIn(old, text)
        self.pair.shell(node, f"cat >{FILE}", text.replace(old, new))

    def pools(self, node):
        return {pool["name"]: (pool["node"], pool["state"]) for pool in self.pair.ask(node, "health").get("pools", [])}

    def details(self):
        return "".join(
            self.pair.run(node, "sh", "-c", "hapair status; hapair events --last 15").stdout for node in NUMBERS)

    def wait_ok(self):
        for node in NUMBERS:
            wait_until(lambda n=node: self.pair.ask(n, "health").get("level") == "ok", f"{node} is ok", self.details)

    def stops(self, node, pool="pool-a"):
        return [event for event in self.pair.events(node, "resource-stopped") if event["pool"] == pool]

    def assert_applied(self, node):
        self.assertEqual(self.text("alpha"), self.text("beta"))
        again = json.loads(self.hapair(node, "apply", "--json").stdout)
        self.assertEqual((again["changed"], again["steps"]), (False, []))
        self.wait_ok()

    def interrupt_everywhere(self, node, *words):
        """Kills the command before and after each step on the partner, always one step further, until it succeeds."""
        for limit in itertools.count():
            moments = itertools.count()
            self.pair.interrupt = lambda _, moments=moments, limit=limit: next(moments) == limit
            done = self.hapair(node, *words, status=None)
            if done.returncode == 0:
                self.pair.interrupt = lambda _: False
                return limit
            self.assertIn(done.returncode, (-9, 137), done.stdout + done.stderr)

    def interrupt_at(self, limit, node, *words):
        """Returns False if the command has fewer steps."""
        moments = itertools.count()
        self.pair.interrupt = lambda _: next(moments) == limit
        done = self.hapair(node, *words, status=None)
        self.pair.interrupt = lambda _: False
        self.assertIn(done.returncode, (0, -9, 137), done.stdout + done.stderr)
        return done.returncode != 0


class Changes(Servers):
    def test_a_pair_is_set_up_and_changed_from_either_node(self):
        self.set_up_pair()
        self.assertEqual(self.pools("beta"), {"pool-a": ("alpha", "serving")})
        self.assertEqual(self.pair.shell("beta", f"stat -c %a {FILE} /etc/hapair/pair.key").split(), ["600", "600"])
        self.assert_applied("beta")

        self.edit("beta", '"pools": [', '# a comment of mine\n  "pools": [ // and another')
        before = self.text("beta")
        pool = self.pool("pool-b", "beta", 101)
        self.assertIn("reload: add pool-b", self.hapair("beta", "pool", "add", pool, "--dry-run").stdout)
        self.assertEqual(self.text("beta"), before)
        self.hapair("beta", "pool", "add", pool)
        self.assertEqual(self.pools("alpha")["pool-b"], ("beta", "serving"))
        self.assertIn("already run", self.hapair("alpha", "pool", "add", pool).stdout)
        self.assertIn("other settings",
                      self.hapair("alpha", "pool", "add", pool.replace(".101", ".102"), status=1).stderr)
        self.assertIn(
            "could not start",
            self.hapair("alpha", "pool", "add", "name=c,home=beta,device=/dev/none,directory=/var/lib/c",
                        status=1).stderr)
        self.pair.shell("beta", "echo data >/var/lib/pool-b/file")
        self.hapair("alpha", "pool", "remove", "pool-b")
        self.assertEqual(self.text("beta"), before)
        self.assertEqual(self.pair.run("beta", "mountpoint", "-q", "/var/lib/pool-b").returncode, 32)
        self.hapair("alpha", "pool", "add", pool)
        self.assertEqual(self.pair.shell("beta", "cat /var/lib/pool-b/file"), "data\n")

        self.edit("alpha", '"pair":', '"giveback": {"stable_ms": 5000}, "pair":')
        self.assertIn("edited there", self.hapair("beta", "apply", status=1).stderr)
        self.hapair("alpha", "apply")
        self.assert_applied("beta")
        self.assertEqual(self.stops("alpha"), [])

    def test_a_failure_leaves_the_pair_working_and_names_each_node_s_state(self):
        self.set_up_pair("beta")
        before = self.text("alpha")
        self.edit("alpha", '"fstype": "ext4"', '"fstype": "ext4", "options": "nonsense"')
        failed = self.hapair("alpha", "apply", status=1).stderr
        self.assertIn(
            "alpha has the new file, but runs its previous configuration, and beta runs its previous configuration",
            failed)
        self.assertEqual(self.text("beta"), before)
        self.edit("alpha", "nonsense", "noatime")
        self.pair.reachable = lambda: False
        self.assertRegex(self.hapair("alpha", "apply", status=1).stderr, "No route to host.*Nothing was changed")
        calls = itertools.count()
        self.pair.reachable = lambda: next(calls) < 3
        self.assertIn("beta does not answer", self.hapair("alpha", "apply", status=1).stderr)
        wait_until(lambda: self.pools("alpha") == {"pool-a": ("beta", "serving")}, "the pool is served")
        self.pair.reachable = lambda: True
        self.hapair("alpha", "apply")
        self.assert_applied("alpha")

    def test_two_files_become_one_and_keep_what_differs(self):
        self.set_up_as_before()
        self.edit("beta", '"pair":', '"giveback": {"stable_ms": 7000}, // only for beta\n  "pair":')
        self.pair.shell("beta", "hapair reload")
        self.edit("alpha", '"pair":', '"takeover": {"silence_ms": 5000},\n  "pair":')
        self.assertIn("keeps its own ccm, fencing, giveback.", self.hapair("alpha", "apply").stdout)
        self.assertIn("// only for beta", self.text("alpha"))
        self.assert_applied("beta")
        self.assertEqual(self.stops("alpha"), [])

    def test_a_copied_key_takes_effect_as_health_says(self):
        self.set_up_pair()
        key = self.pair.shell("beta", "base64 /etc/hapair/pair.key")
        self.pair.shell("beta", "hapair disable takeover --reason test; systemctl stop hapaird ccmd")
        self.pair.shell("beta", "head -c 32 /dev/urandom >/etc/hapair/pair.key")
        self.assertIn("is another key", self.hapair("alpha", "apply", status=78).stderr)
        self.pair.shell("beta", "systemctl start ccmd hapaird; base64 -d >/etc/hapair/pair.key", key)
        wait_until(lambda: "run on beta: hapair restart" in self.pair.run("beta", "hapair", "health").stdout,
                   "health names the fix")
        self.pair.shell("beta", "hapair restart; hapair enable takeover")
        self.wait_ok()

    def test_the_initramfs_is_rebuilt_for_ccmd_s_settings_only(self):
        for node in NUMBERS:
            self.pair.shell(node, """mkdir /run/upper /run/work
                mount -t overlay -o lowerdir=/usr/share,upperdir=/run/upper,workdir=/run/work none /usr/share
                mkdir -p /usr/share/initramfs-tools/hooks; touch /usr/share/initramfs-tools/hooks/hapair
                printf '#!/bin/sh\\necho >>/run/built\\n' >/usr/local/bin/update-initramfs
                chmod +x /usr/local/bin/update-initramfs""")

        def builds():
            return [self.pair.shell(node, "cat /run/built").count("\n") for node in NUMBERS]
        self.set_up_pair()
        self.hapair("alpha", "pool", "add", self.pool("pool-b", "beta", 101))
        self.assertEqual(builds(), [1, 1])
        self.edit("alpha", '"pair":', '"ccm": {"pace_ms": 15}, "pair":')
        self.hapair("alpha", "apply")
        self.assertEqual(builds(), [2, 2])
        self.assert_applied("alpha")


class OlderFeatures(Servers):
    def test_a_failed_link_change_never_invites_a_fence(self):
        self.set_up_pair("alpha", home="beta")
        for node, number in NUMBERS.items():
            self.pair.shell(node,
                            f"ip addr add 10.89.0.{number}/24 dev link0; ip addr add 10.89.1.{number}/24 dev link1")
        self.edit("alpha", 'address": "10.88', 'address": "10.89')
        self.pair.shell("alpha", "hapair disable takeover --reason mine --for 10min")
        self.assertIn("with a time limit", self.hapair("alpha", "apply", status=1).stderr)
        self.pair.shell("alpha", "hapair enable takeover")
        self.pair.shell("beta", "ip rule add to 10.89.0.0/16 blackhole")
        self.assertIn("takeover stays disabled", self.hapair("alpha", "apply", status=1).stderr)
        for node in NUMBERS:
            self.assertNotRegex(
                self.pair.run(node, "hapair", "status").stdout, r"run on \w+: (hapair enable takeover|systemctl)")
        self.edit("alpha", 'address": "10.89', 'address": "10.88')
        self.hapair("alpha", "apply")
        self.assert_applied("beta")
        self.assertEqual(self.stops("beta"), [])

    def test_stopped_daemons_and_a_new_key(self):
        self.set_up_pair()
        self.pair.shell("beta", "systemctl stop ccmd")
        self.hapair("alpha", "apply")
        self.hapair("alpha", "key", "rotate")
        self.hapair("alpha", "pool", "add", self.pool("pool-b", "beta", 101))
        self.pair.shell("beta", "/usr/bin/python3 - /var/lib/pool-b; systemctl stop hapaird", HOLD_MOUNT)
        self.assertIn("beta has the new file, but runs its previous",
                      self.hapair("alpha", "pool", "remove", "pool-b", status=1).stderr)
        self.assertNotIn("each node can", self.pair.run("alpha", "hapair", "health").stdout)
        self.pair.shell("beta", "rm /run/hold")
        wait_until(lambda: self.hapair("alpha", "pool", "remove", "pool-b", status=None).returncode == 0,
                   "the pool is removed", self.details)
        self.assert_applied("beta")

    def test_a_witness_for_a_shared_disk_needs_watchdogs(self):
        self.set_up_pair()
        self.assertRegex(self.hapair("alpha", "witness", "add", "10.88.1.9", status=1).stderr,
                         "alpha has no hardware watchdog.*pool-a is not on DRBD")

    def test_holds_are_shown_on_both_nodes_and_not_dropped(self):
        self.set_up_pair()
        self.pair.shell("alpha", "hapair pool stop pool-a --reason fsck --wait")
        wait_until(lambda: "fsck" in self.pair.run("beta", "hapair", "status").stdout, "beta shows the reason",
                   self.details)
        self.edit("alpha", '"name": "pool-a"', '"name": "pool-z"')
        self.assertIn("is held stopped", self.hapair("alpha", "apply", status=1).stderr)

    def test_a_change_waits_for_a_slow_start_on_the_partner(self):
        self.set_up_pair()
        slow = {"name": "slow", "type": "ocf:heartbeat:Delay",
                "parameters": {"startdelay": "40", "stopdelay": "0", "mondelay": "0"}}
        self.edit("alpha", '"resources": [', f'"resources": [{json.dumps(slow)},')
        self.hapair("alpha", "apply")
        self.pair.shell("beta", "hapair takeover")
        self.hapair("alpha", "pool", "add", self.pool("b", "beta", 101))
        self.assert_applied("alpha")

    def test_one_of_two_simultaneous_changes_succeeds(self):
        self.set_up_pair()
        pools = {node: self.pool(f"pool-{node}", node, 100 + number) for node, number in NUMBERS.items()}
        with ThreadPoolExecutor() as threads:
            done = list(threads.map(lambda node: self.hapair(node, "pool", "add", pools[node], status=None), NUMBERS))
        self.assertIn(0, [each.returncode for each in done], self.output)
        self.assert_applied("alpha")


class Interruptions(Servers):
    def test_the_first_apply(self):
        self.pair.shell("alpha", "mkdir /etc/hapair; cat >/run/password", PASSWORD)
        self.pair.run("alpha", "cp", "/run/password", PASSWORD_FILE)
        words = [word.replace(f'password="{PASSWORD}"', f'password_file="{PASSWORD_FILE}"')
                 for word in self.init_words("alpha")]
        words += ["--link", "10.88.0.1=10.88.0.2"]
        refused = self.pair.run("alpha", "hapair", *words)
        self.assertEqual(refused.returncode, 78, refused.stdout)
        advice, = {line.partition("run: ")[2] for line in refused.stdout.splitlines() if "chmod" in line}
        self.assertEqual(shlex.split(advice), ["chmod", "o-r", PASSWORD_FILE], refused.stdout)
        self.pair.run("alpha", "chmod", "o-r", PASSWORD_FILE)
        self.assertGreater(self.interrupt_everywhere("alpha", "apply"), 5)
        self.assertEqual(self.pair.run("beta", "cat", PASSWORD_FILE).stdout, PASSWORD)
        self.assert_applied("alpha")

    def test_a_change_of_all_link_addresses(self):
        self.set_up_pair("alpha", home="beta")
        for node, number in NUMBERS.items():
            self.pair.shell(node,
                            f"ip addr add 10.89.0.{number}/24 dev link0; ip addr add 10.89.1.{number}/24 dev link1")
        for limit in itertools.count(2):
            old, new = ("10.88", "10.89") if limit % 2 == 0 else ("10.89", "10.88")
            self.edit("alpha", f'address": "{old}', f'address": "{new}')
            interrupted = self.interrupt_at(limit, "alpha", "apply")
            if interrupted and limit % 4 == 0:
                self.pair.shell("alpha", "sleep 5")  # longer than takeover.silence_ms
            self.hapair("alpha", "apply")
            self.assert_applied("alpha")
            if not interrupted:
                break
        self.assertGreater(limit, 10)
        self.assertEqual(self.stops("beta"), [])

    def test_adding_and_removing_a_pool(self):
        self.set_up_as_before()
        pool = self.pool("pool-b", "beta", 101)
        self.assertGreater(self.interrupt_everywhere("alpha", "pool", "add", pool), 5)
        self.assertEqual(self.pools("alpha")["pool-b"], ("beta", "serving"))
        self.assertGreater(self.interrupt_everywhere("alpha", "pool", "remove", "pool-b"), 3)
        self.assert_applied("alpha")
        self.assertEqual((list(self.pools("beta")), self.stops("alpha")), (["pool-a"], []))


class Replacement(Servers):
    def replace(self, node, bmc):
        survivor = other(node)
        cables = self.pair.destroy(node)
        wait_until(lambda: self.pools(survivor) == {"pool-a": (survivor, "serving")}, f"{survivor} serves",
                   self.details)
        self.pair.replace(node, cables, bmc)

    def test_each_server_in_turn(self):
        self.set_up_pair("alpha")
        self.pair.shell("alpha", "echo data >/var/lib/pool-a/file; sync /var/lib/pool-a/file /var/lib/pool-a")
        for node, bmc in (("alpha", "10.0.0.21"), ("beta", "10.0.0.22")):
            survivor = other(node)
            self.replace(node, bmc)
            self.assertIn("hapair join", self.hapair(survivor, "apply", status=1).stderr)
            self.assertIn(f"BMC is {bmc}", self.hapair(survivor, "join").stdout)
            self.pair.shell(survivor, "hapair fence accept")
            self.assert_applied(node)
            wait_until(lambda: self.pools("alpha") == {"pool-a": ("alpha", "serving")}, "the pool is at home")
        self.assertEqual(self.pair.shell("alpha", "cat /var/lib/pool-a/file"), "data\n")

    def test_join_is_interrupted_at_each_step(self):
        self.set_up_pair("alpha")
        for limit in itertools.count():
            self.replace("beta", f"10.0.1.{limit}")
            interrupted = self.interrupt_at(limit, "alpha", "join")
            self.hapair("alpha", "join")
            self.pair.shell("alpha", "hapair fence accept")
            self.assert_applied("beta")
            if not interrupted:
                break
        self.assertGreater(limit, 8)
        self.assertEqual(self.stops("alpha"), [])

    def test_a_survivor_with_a_file_of_its_own(self):
        self.set_up_as_before()
        self.replace("alpha", "10.0.0.21")
        self.assertIn("run on beta: hapair join",
                      self.hapair("alpha", *self.init_words("alpha"), "--apply", status=1).stderr)
        self.pair.shell("alpha", f"mkdir /etc/hapair; cat >{FILE}", self.text("beta"))
        self.assertIn("this file describes beta", self.pair.run("alpha", "hapair", "check").stderr)
        self.assertIn("--partner-fence", self.hapair("beta", "join", status=1).stderr)
        self.hapair("beta", "join", "--partner-fence", f"{self.pair.folder}/fence_test ip=10.0.0.12")
        self.pair.shell("beta", "hapair fence accept")
        self.assert_applied("alpha")

    def test_a_survivor_that_serves_needs_no_proof_by_power(self):
        """As after a takeover by lease: hapaird serves the pool, and no device has told it that the partner is off."""
        self.set_up_pair("alpha")
        cables = self.pair.destroy("alpha")
        wait_until(lambda: self.pools("beta") == {"pool-a": ("beta", "serving")}, "beta serves", self.details)
        (self.pair.folder / "bmc-10.0.0.11").unlink()
        self.pair.shell("beta", "systemctl kill --signal=SIGKILL hapaird; systemctl restart hapaird")
        wait_until(lambda: self.pools("beta") == {"pool-a": ("beta", "serving")}, "beta serves again", self.details)
        self.pair.replace("alpha", cables, "10.0.0.21")
        self.hapair("beta", "join")
        self.pair.shell("beta", "hapair fence accept")
        self.assert_applied("alpha")

    def test_a_server_that_is_not_proven_down_is_not_replaced(self):
        self.set_up_pair("alpha", home="beta")
        (self.pair.folder / "bmc-10.0.0.12").unlink()
        self.pair.servers["beta"].bmc = "unreachable"
        self.pair.replace("beta", self.pair.destroy("beta"), "10.0.0.22")
        # If alpha sees its link go down while the cable moves, it first waits as for a switch that reboots.
        wait_until(lambda: self.pair.events("alpha", "fence-failed"), "the fence fails", patience_s=180)
        self.assertIn("hapair confirm-down beta", self.hapair("alpha", "join", status=1).stderr)
        wait_until(
            lambda: self.pair.run("alpha", "hapair", "confirm-down", "beta", "--force", "--wait").returncode == 0,
            "it is confirmed")
        self.hapair("alpha", "join")
        self.pair.shell("alpha", "hapair fence accept")
        self.assert_applied("beta")


def main():
    global BUILD_FOLDER
    folder, tests = command_line.parse_tests(sys.argv[1:])
    why = private_systemd.why_skipped()
    if why:
        print(f"skipped: {why}")
        return 77
    # An interrupted test cleans up like one that failed.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    BUILD_FOLDER = folder
    return 0 if unittest.main(argv=[sys.argv[0], "-v", *tests], exit=False).result.wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
