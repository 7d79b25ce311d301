"""Fencing rules that need real daemons. tests/scenario has the others.

usage: fence_rules_test.py BUILD_FOLDER [TEST...]"""

import json
import signal
import struct
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import bmc  # noqa: E402
import disturbances  # noqa: E402
import fencing_test  # noqa: E402
from harness.local_pair import LocalPair, scripted  # noqa: E402
from world import disks  # noqa: E402
from world.layout import NODES, now_ns  # noqa: E402

# This host has no SCSI disks. A sign of life takes as many seconds as the file "slow" says.
RESERVE = """array=/dev/shm/hapair/array action=$1
while [ $# -gt 0 ]; do
  case $1 in --node) node=$2 ;; --partner) partner=$2 ;; --title) pool=${2%/*} ;; --keep|--no-preempt) keep=1 ;; esac
  shift
done
case $action in
  start) echo "$node" >"$array/$pool" ;;
  stop) [ -n "$keep" ] || rm -f "$array/$pool" ;;
  monitor) grep -qsx "$node" "$array/$pool" || exit 7 ;;
  pulse) sleep "$(cat "$array/slow")"; echo >>"$array/$node.count" ;;
  listen) stat -c %s "$array/$partner.count" >&2 ;;
esac"""


class Local(unittest.TestCase):
    def setUp(self):
        self.pair = LocalPair(fencing_test.BUILD_FOLDER, [scripted("one")])
        self.addCleanup(self.pair.end)

    def test_without_a_partner_a_restart_keeps_the_pool_running_and_a_stop_does_not(self):
        self.pair.start()
        self.pair.wait_served("alpha")
        self.pair.stop("beta", "hapaird")
        self.pair.wait_partner("alpha", verdict="agent-hung")
        self.pair.stop("alpha", "hapaird", signal.SIGTERM)
        self.pair.start("hapaird", nodes=["alpha"])
        self.pair.wait_served("alpha")
        self.assertEqual(self.pair.events("alpha", "resource-stopped"), [])
        self.pair.stop("alpha", "hapaird", signal.SIGINT)
        self.assertEqual(list((self.pair.folder / "alpha/running").iterdir()), [])

    def test_pools_are_added_and_removed_without_a_ballot_on_the_mailbox_disk(self):
        def reload(change):
            for node in NODES:
                self.pair.change_config(node, change)
                self.assertEqual(self.pair.hapair(node, "reload").returncode, 0)

        self.pair.use_network()
        for node in NODES:
            self.pair.change_config(node, lambda config: (
                config["ccm"].update(watchdog={"device": str(self.pair.folder / "none"), "timeout_ms": 10000}),
                config.update(arbiter="mailbox")))
        self.pair.start()
        self.pair.wait_served("alpha")
        for name in ("old", "new"):
            pool = {"name": name, "home": "alpha", "resources": [scripted(name)]}
            reload(lambda config: config["pools"].append(pool))
            self.pair.wait(f"{name} is served", lambda: self.pair.status("alpha")["pools"][-1]["state"] == "serving")
            self.assertIn(f"{name}: no owner committed yet", self.pair.hapair("alpha", "mailbox", "show").stdout)
            # The reload has restarted hapaird, and the check also needs the partner's heartbeats.
            self.pair.wait("the disk passes", lambda: self.pair.hapair("alpha", "mailbox", "check").returncode == 0)
            reload(lambda config: config["pools"].pop())
            self.pair.wait("the pool is gone", lambda: all(len(self.pair.status(n)["pools"]) == 1 for n in NODES))


class Nodes(fencing_test.Pair):
    def start_with_reserved_disks(self):
        """Returns the folder in which a file for each reserved pool names its holder."""
        def reserve(_node, configuration):
            for pool in configuration["pools"]:
                for resource in pool["resources"]:
                    if resource.get("after") == []:
                        resource["after"] = ["disks"]
                pool["resources"].insert(
                    0, {"name": "disks", "type": "scsi:reservation", "devices": [f"/dev/disk/by-id/{pool['name']}"]})

        def prepare():
            Path(self.world.layout.shm, "array").mkdir()
            Path(self.world.layout.shm, "array/slow").write_text("0")
            self.install("hapair-reserve", RESERVE)
        self.start(change=reserve, prepare=prepare)
        self.wait_health("ok")
        return Path(self.world.layout.shm, "array")

    def test_a_stop_frees_the_disks_only_on_the_partners_own_word(self):
        array = self.start_with_reserved_disks()
        self.assertEqual(self.hapair("alpha", "pool", "stop", "pool-a", "--wait").returncode, 0)
        self.assertFalse((array / "pool-a").exists())
        self.nodes["beta"].cut_power()
        self.wait_served("pool-b", "alpha")
        self.assertEqual(self.hapair("alpha", "pool", "stop", "pool-b", "--wait").returncode, 0)
        self.assertEqual((array / "pool-b").read_text(), "alpha\n")
        for pool in ("pool-a", "pool-b"):
            self.hapair("alpha", "pool", "start", pool)
            self.wait_served(pool, "alpha")
        self.assert_safe()

    def test_a_bmc_that_both_files_name_is_not_used(self):
        def same(_node, configuration):
            configuration["fencing"]["devices"][0]["options"]["ipport"] = bmc.PORTS["alpha"]
        self.start(change=same)
        self.wait_health("misconfigured")
        self.assertIn("names the same BMC", " ".join(self.hapair("alpha", "health").stdout.split()))
        since_ns = self.nodes["beta"].freeze()
        self.wait_event("alpha", "fence-failed", since_ns)
        self.assertEqual(disturbances.fenced(self.world, since_ns), [])
        self.wait("the round ends", lambda: "fencing was not confirmed" in self.status("alpha").get("reason", ""))
        self.set_device("alpha", {"type": "ipmi", "options": bmc.options_for("beta", "ipmi")})
        self.assertEqual(self.hapair("alpha", "fence", "accept").returncode, 0)
        self.wait_served("pool-b", "alpha")
        self.assert_safe()

    def test_a_reload_outlasts_a_brief_silence(self):
        self.start()
        self.wait_health("ok")
        since_ns = self.nodes["alpha"].freeze()
        self.wait("pool-a is claimed", lambda: self.status("beta")["pools"][0]["state"] == "fencing")
        device = {"type": "ipmi", "options": bmc.options_for("alpha", "ipmi"), "timeout_ms": 19000}
        with ThreadPoolExecutor() as executor:
            reload = executor.submit(self.set_device, "beta", device)
            self.wait_event("beta", "reload-refused", since_ns)
            disturbances.thaw(self.nodes["alpha"])
            reload.result()
        self.wait_health("ok")
        self.assertEqual(disturbances.fenced(self.world, since_ns), [])
        self.assert_safe()

    def test_a_reload_in_a_silence_repairs_the_device_but_keeps_the_turns(self):
        def wrong_password(node, configuration):
            if node == "beta":
                configuration["fencing"]["devices"][0]["options"]["password"] = "wrong"
        self.start(change=wrong_password)
        self.wait_health("failed", "beta")
        path = Path(self.world.layout.node("beta", "etc/hapair/hapair.json"))
        original = path.read_text()
        self.nodes["alpha"].freeze()
        self.wait("pool-a is claimed", lambda: self.status("beta")["pools"][0]["state"] == "fencing")
        for change in (lambda config: config.update(takeover={"silence_ms": 3000}),
                       lambda config: config["pools"][0].update(home="beta")):
            configuration = json.loads(original)
            change(configuration)
            path.write_text(json.dumps(configuration))
            self.wait("the reload is refused", lambda: "would shift the turns" in self.hapair("beta", "reload").stderr)
            self.assertIn("would shift the turns", self.hapair("beta", "reload", "--dry-run").stderr)
        path.write_text(original)
        self.set_device("beta", {"type": "ipmi", "options": bmc.options_for("alpha", "ipmi")})
        self.wait_served("pool-a", "beta")
        self.assert_safe()

    def test_a_restart_in_a_split_keeps_the_turns(self):
        def wrong_password(_node, configuration):
            configuration["fencing"]["devices"][0]["options"]["password"] = "wrong"

        def saved(node):
            """The turns in the boot record, if its flag says that the contact has ended."""
            record = bytes.fromhex(self.nodes[node].execute("od", "-An", "-v", "-tx1", "/run/hapair/proof").stdout)
            return record[40:80] if record[2] & 2 else None

        def wait_verdict(node, verdict):
            self.wait(f"{node} finds its partner {verdict}",
                      lambda: any(verdict in event["text"] for event in self.events(node, "verdict", since_ns)))
        self.start(change=wrong_password)
        self.wait_health("failed")
        since_ns = now_ns()
        self.world.network.part()
        self.wait_event("alpha", "fence-started", since_ns)
        for node in NODES:
            self.wait("the turns are saved", lambda: saved(node))
            terms = saved(node)
            for program in ("hapaird", "ccmd"):
                since_ns = self.nodes[node].signal_program(program, signal.SIGKILL)
                wait_verdict(node, "unreachable")
                self.assertEqual(saved(node), terms)

        # The split ends and a second one begins, unseen by beta's hapaird.
        since_ns = self.nodes["beta"].signal_program("hapaird", signal.SIGSTOP)
        self.world.network.part(False)
        wait_verdict("alpha", "agent-hung")
        self.world.network.part()
        since_ns = self.nodes["beta"].signal_program("hapaird", signal.SIGKILL)
        wait_verdict("beta", "unreachable")
        self.assertNotEqual(saved("beta"), terms)
        self.world.network.part(False)
        self.wait("the turns are forgotten", lambda: not any(saved(node) for node in NODES))
        self.assert_safe()

    def test_a_slow_bmc_is_measured_and_the_event_is_on_disk_first(self):
        self.start()
        self.wait_health("ok")
        self.assertGreater(self.status("beta")["tie_break_delay_ns"], 20e9)
        at_once, logged = self.world.power.handle, []

        def late(action, node):
            if action != "off":
                return at_once(action, node)
            logged.append(Path(self.world.layout.node("alpha", "var/lib/hapair/records.jsonl")).read_text())
            threading.Timer(13, at_once, [action, node]).start()
            return "ok off"
        self.world.power.handle = late
        since_ns = now_ns()
        self.world.network.part()
        self.wait_served("pool-b", "alpha")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["beta"])
        self.assertIn("power: running", [json.loads(line)["text"] for line in logged[0].splitlines()])
        stored = Path(self.world.layout.node("alpha", "var/lib/hapair/fence-trust"))

        def longest_off_10ms():
            return max(off for off, in struct.iter_unpack("<34xH", stored.read_bytes()[16:-4]) if off < 2000)
        self.wait("the time is stored", lambda: longest_off_10ms() >= 1300)
        self.assert_safe()

    def test_a_drill_measures_the_slow_bmc_of_a_partner_without_a_pool(self):
        self.start()
        for node in NODES:
            path = Path(self.world.layout.node(node, "etc/hapair/hapair.json"))
            path.write_text(path.read_text().replace('"home": "beta"', '"home": "alpha"'))
            self.assertEqual(self.hapair(node, "reload").returncode, 0)
        self.wait_served("pool-b", "alpha")
        self.wait("a drill may start", lambda: self.hapair("alpha", "drill", "plan", "power-off").returncode == 0)
        at_once = self.world.power.handle

        def late(action, node):
            if action != "off":
                return at_once(action, node)
            threading.Timer(5, at_once, [action, node]).start()
            return "ok off"
        self.world.power.handle = late
        done = self.nodes["alpha"].execute("hapair", "drill", "run", "power-off", "--yes=demo", "--json", timeout=300)
        failed = {check["name"] for check in json.loads(done.stdout)["checks"] if not check["ok"]}
        self.assertLessEqual(failed, {"verdict in time"})
        self.assertFalse(self.status("alpha")["fence_health"][0]["untested"])
        self.assertEqual(self.status("alpha")["partner_status"]["verdict"], "alive")
        self.assert_safe()

    def test_a_node_that_boots_alone_serves_and_leaves_its_partner_off(self):
        def reboots(_node, configuration):
            configuration["fencing"]["devices"][0]["action"] = "reboot"
        self.start(change=reboots)
        for survivor, other in (NODES, NODES[::-1]):
            self.wait_health("ok")
            for machine in self.nodes.values():
                since_ns = machine.cut_power()
            self.nodes[survivor].power_on()
            self.wait_event(survivor, "taken-alone", since_ns, count=2)
            for pool in ("pool-a", "pool-b"):
                self.wait_served(pool, survivor)
            self.pair.pause(8)  # longer than fencing.off_ms
            self.assertEqual(self.status(survivor)["partner_status"]["verdict"], "unreachable")
            self.assertEqual(self.events(survivor, "fence-started", since_ns), [])
            self.nodes[other].power_on()
            self.wait_home()
        self.assert_safe()

    def test_only_a_node_that_hapair_switched_off_comes_back(self):
        self.start(powers_on=True)
        for victim, survivor in (NODES, NODES[::-1]):
            self.wait_health("ok")
            since_ns = self.nodes[victim].freeze()
            self.wait_event(survivor, "fence-confirmed", since_ns)
            self.wait_served(f"pool-{victim[0]}", survivor)
            self.wait_home()
        self.wait_health("ok")
        self.nodes["beta"].cut_power()
        self.wait_served("pool-b", "alpha")
        self.pair.pause(8)  # longer than fencing.off_ms
        self.assertFalse(self.nodes["beta"].is_on)
        self.assertIn("Next: switch beta on", self.hapair("alpha", "health").stdout)
        self.assert_safe()

    def test_a_node_comes_back_although_hapaird_is_killed_and_the_bmc_refuses_once(self):
        self.start(powers_on=True)
        self.wait_health("ok")
        handle, refusals = self.world.power.handle, ["failed busy"]
        self.world.power.handle = (
            lambda action, node: refusals.pop() if action == "on" and refusals else handle(action, node))
        since_ns = self.nodes["beta"].freeze()
        self.wait_event("alpha", "fence-confirmed", since_ns)
        self.wait_served("pool-b", "alpha")
        self.nodes["alpha"].signal_program("hapaird", signal.SIGKILL)
        self.wait("beta is switched on", lambda: self.nodes["beta"].is_on)
        self.assertEqual(refusals, [])
        self.wait_home()
        self.assert_safe()

    def test_with_a_mailbox_disk_a_node_that_has_lost_it_goes_last(self):
        def add_disk(_node, configuration):
            configuration["ccm"]["mailbox_disks"] = [{"name": "mailbox", "device": "/run/disks/mailbox"}]
        self.start(change=add_disk, more_disks={"mailbox": 1 << 20})
        self.assertEqual(self.hapair("alpha", "mailbox", "init", "/run/disks/mailbox").returncode, 0)
        self.wait_health("ok")
        self.wait("beta needs no turn", lambda: self.status("beta")["tie_break_delay_ns"] == 0)
        self.pair.pause(2)  # until alpha knows that too
        since_ns = now_ns()
        self.world.network.part()
        disks.set_reachable(self.nodes["alpha"].devices["mailbox"], False)
        self.wait_served("pool-a", "beta")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["alpha"])
        self.assertEqual(self.events("alpha", "fence-started", since_ns), [])
        self.assert_safe()

    def test_signs_of_life_that_become_slow_leave_a_survivor(self):
        array = self.start_with_reserved_disks()
        self.wait("beta needs no turn", lambda: self.status("beta")["tie_break_delay_ns"] == 0)
        self.pair.pause(2)  # until alpha knows that too
        at_once = self.world.power.handle

        def late(action, node):
            if action != "off":
                return at_once(action, node)
            threading.Timer(1.5, at_once, [action, node]).start()
            return "ok off"
        self.world.power.handle = late
        since_ns = now_ns()
        self.world.network.part()
        for node in NODES:
            self.wait_event(node, "disk-life", since_ns)
        (array / "slow").write_text("6.5")
        for node in NODES:
            self.wait_event(node, "disk-life-unknown", since_ns)
        self.pair.pause(20)  # without the rule, both nodes are off by now
        self.assertTrue(any(machine.is_on for machine in self.nodes.values()))
        self.assert_safe()

    def test_a_node_that_hears_nothing_is_fenced(self):
        self.start()
        self.wait_health("ok")
        since_ns = now_ns()
        self.nodes["alpha"].execute("nft", "add table inet fw; add chain inet fw in { type filter hook input "
                                    "priority 0; policy drop; }; add rule inet fw in iif lo accept").check_returncode()
        self.wait_served("pool-a", "beta")
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["alpha"])
        self.assert_safe()


if __name__ == "__main__":
    sys.exit(fencing_test.main())
