"""Is `hapair health` true? Each test breaks one thing, follows the printed next steps until health is ok,
breaks it again, and then crashes each node in turn.

usage: truth_test.py BUILD_FOLDER [Truth.test_FAULT...]"""

import re
import sys

import fencing_test
import health_faults
from health_pair import HealthPair
from health_samples import HealthSamples
from world.layout import NODES, POOLS, now_ns, partner_of

NO_TAKEOVER_S = 12  # three times takeover.silence_ms
LEVELS = ("ok", "warning", "critical")
# These explain a problem, and may exit with 1 while it lasts.
DIAGNOSES = ("hapair why", "hapair rails", "hapair status", "hapair health")


class Truth(HealthPair):
    def reported(self, fault):
        fault.inject()

        def says_so(node):
            done = self.hapair(node, "health")
            return done.returncode == LEVELS.index(fault.level) and fault.expected() in done.stdout
        self.wait_for_both(f"both nodes report: {fault.expected()}", says_so)

    def follow_next_steps(self, fault):
        findings = self.health(fault.other)["findings"]
        if any(finding["next_step"] == f"run on {fault.node}: hapair health" for finding in findings):
            findings = self.health(fault.node)["findings"]
        self.assertTrue(all(finding["next_step"] for finding in findings), findings)
        steps = [re.fullmatch(r"(?:(.*), then )?run(?: on (\w+))?: (.*)|(.*)", step).groups()
                 for step in dict.fromkeys(finding["next_step"] for finding in findings)]
        if any(before or prose or command.startswith("apt ") for before, _, command, prose in steps):
            fault.repair()
        for _, node, command, _ in steps:
            if command and not command.startswith("apt "):
                # These nodes have no systemd and no ssh; apply_test.py runs these steps.
                if command in ("hapair restart", "hapair apply"):
                    continue
                done = self.nodes[node or fault.other].execute("sh", "-c", command)
                self.assertIn(done.returncode, (0, 1) if command.startswith(DIAGNOSES) else (0, ),
                              f"{command}: {done.stderr}")
        self.wait_ok()

    def settled_health(self, node):
        """The same answer for longer than a giveback takes."""
        seen = []

        def steady():
            health = self.health(node)
            seen.append(
                (health["summary"], [(pool["node"], pool["state"]) for pool in health["pools"]], health["directions"]))
            self.pair.pause(0.8)
            return seen[-5:] == [seen[-1]] * 5 and all(
                pool["state"] != "moving" for pool in health["pools"]) and not any(
                    finding["code"] == "unchecked"
                    for finding in health["findings"]) and not any(pool["giveback_due_ns"]
                                                                   for pool in self.status(node)["pools"])
        self.wait(f"the health of {node} settles", steady)
        return self.health(node)

    def crash(self, victim):
        survivor = partner_of(victim)
        health = self.settled_health(survivor)
        direction = next(each for each in health["directions"] if each["to"] == survivor)
        pools = [pool["name"] for pool in health["pools"] if pool["node"] == victim]
        blocked = direction["blocked_pools"] or ([] if direction["possible"] else pools)
        print(f"{victim} crashes with {pools}: {health['summary']}")
        since = self.nodes[victim].cut_power()
        if not direction["known"]:
            return
        for pool in set(pools) - set(blocked):
            self.wait(f"{survivor} serves {pool}", lambda: self.serves(survivor, pool))
        if blocked:
            self.pair.pause(max(0, NO_TAKEOVER_S - (now_ns() - since) / 1e9))
            self.assertEqual([pool for pool in set(blocked) & set(pools) if self.serves(survivor, pool)], [])

    def serves(self, node, name):
        pool = next(pool for pool in POOLS if pool.name == name)
        return self.nodes[node].execute("mountpoint", "-q", pool.directory).returncode == 0 and any(
            each["name"] == name and each["state"] == "serving" for each in self.status(node)["pools"])

    def boot(self, node, cut_off):
        since = now_ns()
        self.nodes[node].power_on()
        self.wait_event(node, "agent-started", since)
        self.wait(f"{node} answers", lambda: "nodes" in self.health(node) and self.health(node)["nodes"])
        if not cut_off:
            self.wait(f"{node} rejoins", lambda: self.status(partner_of(node))["partner_status"]["verdict"] == "alive")

    def try_fault(self, kind, node):
        self.start_healthy()
        fault = kind(self, node)
        if fault.level != "ok":
            self.reported(fault)
            self.follow_next_steps(fault)
            self.wait_home()
        self.reported(fault)
        self.crash(fault.other)
        self.boot(fault.other, fault.cuts_contact)
        self.crash(node)
        fault.undo()
        self.boot(node, False)
        for hold in self.health(node)["holds"]:
            where, command = re.fullmatch(r"run(?: on (\w+))?: (.*)", hold["release"]).groups()
            self.assertEqual(self.nodes[where or node].execute("sh", "-c", command).returncode, 0, command)
        for pool in POOLS:
            self.wait(f"{pool.name} is written to", lambda: self.pair.writes_since(now_ns() - 10**9, pool.name))
        self.assert_safe()

    def test_a_node_that_boots_with_a_fault_is_never_ok(self):
        self.start_healthy()
        fault = health_faults.WrongBmcPort(self, "beta")
        self.reported(fault)
        self.crash("beta")
        with HealthSamples(self.health, ["alpha"]) as samples:
            self.boot("beta", False)
            self.wait("alpha names the fault", lambda: fault.expected() in self.hapair("alpha", "health").stdout)
        self.assertEqual(samples.with_level("ok"), [])
        self.assertNotEqual(samples.with_level("critical"), [])
        self.wait_home()
        self.follow_next_steps(fault)


for number, (name, each) in enumerate(health_faults.FAULTS.items()):
    setattr(Truth, f"test_{name}", lambda self, kind=each, node=NODES[number % 2]: self.try_fault(kind, node))

if __name__ == "__main__":
    sys.exit(fencing_test.main())
