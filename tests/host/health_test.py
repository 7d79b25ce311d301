"""What status, health and the holds show, on real daemons. With UPDATE_DOCS=1, the manual's samples are rewritten.

usage: health_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import fencing_test
import health_faults
import troubles
from health_pair import HealthPair
from operations_test import Local
from harness.local_pair import scripted
from world.layout import ADDRESSES, NODES, POOLS, now_ns

MANUAL = fencing_test.ROOT / "docs/monitoring.md"
# A FUSE file system whose server never answers.
HANG = """import os, subprocess, time
os.mkdir("/run/hung")
fd = os.open("/dev/fuse", os.O_RDWR)
subprocess.run(["mount", "-i", "-t", "fuse", "-o", f"fd={fd},rootmode=40000,user_id=0,group_id=0", "hung", "/run/hung"],
               pass_fds=[fd], check=True)
if os.fork() == 0:
    os.closerange(0, 3)
    while not os.path.exists("/run/wake"):
        time.sleep(0.2)
"""


class Output(HealthPair):
    def assert_sample(self, title, output):
        sample = re.compile(rf"(?<=```console\n\$ {re.escape(title)}\n)[^`]*(?=```\n)")
        if os.environ.get("UPDATE_DOCS"):
            MANUAL.write_text(sample.sub(lambda _: output, MANUAL.read_text(), count=1))
        self.assertEqual(sample.search(MANUAL.read_text())[0], output)

    def neighbor(self, address):
        return subprocess.run(["ip", "-n", self.world.layout.netns("client"), "neighbor", "show", address],
                              capture_output=True, text=True, check=True).stdout

    def test_both_nodes_show_the_same_short_truth(self):
        self.start_healthy()
        self.wait_for_both("each pool has its client",
                           lambda node: [pool["clients"] for pool in self.health(node)["pools"]] == [1, 1])
        shown = []
        self.wait("both nodes agree", lambda: shown.append({self.hapair(node, "status").stdout for node in NODES}) or (
            len(shown[-1]) == 1 and next(iter(shown[-1])).count("  1  ") == 2 and "HEALTH OK" in next(iter(shown[-1]))))
        status = shown[-1].pop()
        self.assertLessEqual(len(status.splitlines()), 12)
        self.assertLessEqual(max(map(len, status.splitlines())), 100)
        self.assert_sample("hapair status", status)
        self.assertRegex(self.hapair("alpha", "pool", "list").stdout, r"FREE\n.* [0-9.]+ [MG]iB\n")
        self.assertIn("silence", self.hapair("alpha", "status", "--verbose").stdout)
        self.wait_for_both(
            "the client is listed",
            lambda node: f"Clients:   {ADDRESSES['client']}\n" in self.hapair(node, "pool", "status", "pool-a").stdout)
        self.assertIn("STATE ON alpha", self.hapair("beta", "pool", "status", "pool-a").stdout)

        fault = health_faults.DiskMissing(self, "beta")
        fault.inject()
        self.wait_for_both("the disk is missed", lambda node: "does not exist" in self.hapair(node, "health").stdout)
        self.assert_sample("hapair health", self.hapair("alpha", "health").stdout)
        self.assert_sample("hapair check | head -n 2",
                           "".join(self.hapair("beta", "check").stdout.splitlines(True)[:2]))

        since = now_ns()
        for node, command in (("alpha", "giveback pool-a"), ("beta", "takeover pool-a"), ("alpha",
                                                                                          "pool move pool-a beta")):
            self.assertIn("beta is not ready to serve pool-a", self.hapair(node, *command.split()).stderr)
        done = self.hapair("alpha", "standby", "on", "--wait")
        self.assertEqual(done.returncode, 1)
        self.assertIn("pool-a stays on alpha, because beta cannot serve pool-a", done.stdout)
        self.assertEqual(self.events("alpha", "resource-stopped", since), [])
        fault.repair()
        self.wait_served("pool-a", "beta")
        self.assert_safe()

    def test_clients_return_when_an_address_conflict_ends(self):
        self.start_healthy()
        fault = health_faults.AddressTaken(self, "beta")
        fault.inject()
        self.wait_for_both("the conflict is reported",
                           lambda node: fault.expected() in self.hapair(node, "health").stdout)
        fault.repair()
        # The client has learned the other host's address, and does not ask again.
        in_client = ["ip", "netns", "exec", self.world.layout.netns("client")]
        subprocess.run([*in_client, "sysctl", "-qw", "net.ipv4.neigh.eth0.base_reachable_time_ms=3000000"], check=True)
        subprocess.run([
            *in_client, "ip", "neighbor", "replace", fault.pool.address, "dev", "eth0", "lladdr", "02:00:00:00:00:77",
            "nud", "reachable"
        ], check=True)
        self.wait("the client learns the right address",
                  lambda: "02:00:00:00:00:77" not in self.neighbor(fault.pool.address))
        self.wait_ok()
        self.assert_safe()


class HungDisk(HealthPair):
    def test_it_delays_neither_health_nor_a_heartbeat(self):
        if not os.path.exists("/dev/fuse"):
            self.skipTest("there is no FUSE")
        self.start_healthy()
        since = now_ns()
        beta = self.nodes["beta"]
        troubles.run(beta, "/usr/bin/python3", "-c", HANG)
        troubles.hide_disk(beta, POOLS[0])
        troubles.run(beta, "ln", "-s", "/run/hung/disk", "/run/disks/pool-a")
        levels = set()

        def names_the_disk(node):
            levels.add(self.health(node)["level"])
            return "/run/disks/pool-a does not answer" in self.hapair(node, "health").stdout
        self.wait_for_both("the disk is reported", names_the_disk)
        self.assertNotIn("unknown", levels)
        self.assert_unharmed(since)
        troubles.run(beta, "sh", "-ec", "touch /run/wake; rm /run/disks/pool-a")
        troubles.repair(beta)
        self.wait_for_both("the disk is back", lambda node: "does not answer" not in self.hapair(node, "health").stdout)
        self.assert_safe()


class Load(HealthPair):
    def test_a_loaded_pair_is_ok_for_ten_minutes(self):
        self.start_healthy()
        scratch = Path(self.world.layout.base, "load")
        loops = ["while :; do :; done"] * (2 * os.cpu_count()) + [
            f"while :; do dd if=/dev/zero of={scratch} bs=1M count=200 conv=fsync; done"
        ]
        for loop in loops:
            process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "sh", "-c", loop], stderr=subprocess.DEVNULL)
            self.addCleanup(lambda process=process: (process.kill(), process.wait()))
        samples = []
        for _ in iter(lambda end=time.monotonic() + 600: time.monotonic() < end, False):
            samples += [self.health(node) for node in NODES]
            self.pair.pause(0.5)
        print(f"{len(samples)} samples")
        self.assertEqual([each["findings"] for each in samples if each["level"] != "ok"], [])


class Holds(Local):
    def holds(self, node):
        return self.pair.status(node).get("health", {}).get("holds")

    def wait_holds(self, *expected):
        self.pair.wait(
            f"both nodes list {expected}", lambda: all([(hold["kind"], hold["reason"], hold["left_ns"] is not None)
                                                        for hold in self.holds(node) or []] == list(expected)
                                                       for node in NODES))

    def test_each_has_a_reason_and_ends_on_time(self):
        self.start()
        for kind, command in (("stopped", "pool stop pool-a"), ("pinned", "pool move pool-a alpha"),
                              ("pool-maintenance", "pool maintenance pool-a on"), ("standby", "standby on beta")):
            self.run_on("alpha", f"{command} --reason <b>test</b> --for 1h --wait")
            self.wait_holds((kind, "<b>test</b>", True))
            self.assertIn("for another 59 min", self.run_on("beta", "status"))
            self.run_on("beta", f"{command} --for 1s", 1)
            self.wait_holds((kind, "<b>test</b>", True))
            self.assertIn('gave the reason "<b>test</b>"; the hold ends after 3600 s',
                          self.run_on("alpha", "events --json").replace('\\"', '"'))
            self.run_on("beta", f"{command} --for 1s --shorten")
            self.wait_holds()
            self.pair.wait_served("alpha")
        self.run_on("alpha", "pool maintenance pool-a off --for 1h", 2)
        self.run_on("alpha", "pool stop pool-a --for soon", 2)

    def test_a_hold_without_a_limit_gets_one_only_on_request(self):
        self.start()
        self.run_on("alpha", "disable giveback --reason tonight")
        self.run_on("alpha", "disable giveback --reason other --for 1h", 1)
        self.run_on("alpha", "disable giveback --reason other --for 1h --shorten")
        self.run_on("alpha", "disable giveback --reason longer --for 2h")
        self.wait_holds(("no-giveback", "longer", True))
        self.run_on("beta", "takeover pool-a --reason cables --wait")
        self.assertIn("cables", self.run_on("beta", "why"))

    def test_a_limit_survives_restarts_and_is_replaced_by_a_later_hold(self):
        self.start()
        self.run_on("alpha", "pool stop pool-a --reason first --for 1h --wait")
        self.wait_holds(("stopped", "first", True))
        for node in NODES:
            self.pair.wait("the note is stored", (self.pair.folder / node / "state/holds").exists)
        for node in NODES:
            self.pair.stop(node, "hapaird")
        self.pair.start("hapaird")
        self.wait_holds(("stopped", "first", True))
        self.pair.stop("alpha", "hapaird", signal.SIGUSR2)
        self.run_on("beta", "pool stop pool-a --reason second")
        self.pair.start("hapaird", nodes=["alpha"])
        self.wait_holds(("stopped", "second", False))


class Mailbox(Local):
    def setUp(self):
        def use_leases(config):
            config["arbiter"] = "mailbox"
            config["ccm"]["watchdog"] = {"device": str(self.pair.folder / "no-watchdog"), "timeout_ms": 6000}

        def prepare():
            self.pair.use_network()
            for node in NODES:
                self.pair.change_config(node, use_leases)
        self.start(prepare=prepare)

    def wait_text(self, node, text, present=True):
        self.pair.wait(f"{node}: {text}",
                       lambda: (text in " ".join(self.pair.hapair(node, "health").stdout.split())) == present)

    def test_an_idle_node_notices_that_it_could_not_claim(self):
        tasks = Path(f"/proc/{self.pair.processes['beta', 'hapaird'].pid}/task")

        def children():
            return " ".join(path.read_text() for path in tasks.glob("*/children")).split()
        self.pair.wait("only the disk process runs", lambda: len(children()) == 1)
        disk_process = min(map(int, children()))
        for number in (signal.SIGSTOP, signal.SIGCONT):
            os.kill(disk_process, number)
            for node in NODES:
                self.pair.wait(f"{node} follows beta's disk", lambda: (
                    "too-few-mailbox-disks" in self.pair.findings(node)) == (number == signal.SIGSTOP))

    def test_no_restart_is_advised_for_a_pool_in_another_pools_slot(self):
        first = {"name": "first", "home": "alpha", "resources": [scripted("two")]}
        self.pair.change_config("alpha", lambda config: config["pools"].insert(0, first))
        self.assertIn("only at the end", self.run_on("alpha", "reload", 1))
        self.wait_text("alpha", "correct that, then run on alpha: hapair reload")


class History(Local):
    def test_a_resource_failure_is_its_own_decision_and_a_refusal_does_not_hide_it(self):
        self.start(scripted("one", monitor_interval_ms=200))
        started = self.pair.events("alpha", "pool-serving")[-1]["decision"]
        next((self.pair.folder / "alpha/running").iterdir()).unlink()
        self.pair.wait("the resource recovers", lambda: self.pair.events("alpha", "resource-recovered"))
        self.run_on("alpha", "takeover pool-a", 1)
        why = json.loads(self.run_on("alpha", "why --json"))
        self.assertGreater(why["decision"], started)
        self.assertEqual(why["records"][0]["kind"], "resource-restarting")

    def test_alert_programs_learn_of_each_change_of_health(self):
        def prepare():
            program = self.pair.folder / "alert"
            program.write_text('#!/bin/sh\n[ "$CRM_alert_kind" != attribute ] ||\n'
                               '  echo "$CRM_alert_attribute_name $CRM_alert_attribute_value '
                               '$CRM_alert_desc" >>"$0.log"\n')
            program.chmod(0o755)
            for node in NODES:
                self.pair.change_config(node, lambda config: config.update(takeover={"automatic": True}, fencing={
                    "devices": [{"name": "power", "agent": "/bin/true"}]}))
            self.pair.change_config("alpha", lambda config: config.update(alerts=[{"path": str(program)}]))
        self.start(prepare=prepare)
        log = self.pair.folder / "alert.log"
        self.run_on("beta", "standby on")
        self.pair.wait("the alert arrives",
                       lambda: log.exists() and "beta cannot take over from alpha" in log.read_text())
        self.assertRegex(log.read_text().splitlines()[-1], "^hapair-health critical health is critical: ")
        self.run_on("beta", "standby off")
        self.pair.wait("the end arrives", lambda: log.read_text().splitlines()[-1].startswith("hapair-health ok "))


if __name__ == "__main__":
    sys.exit(fencing_test.main())
