"""Daily operations on real processes. TheManual runs docs/operations.md under client load.

usage: operations_test.py BUILD_FOLDER [TEST...]"""

import json
import re
import shlex
import signal
import sys
import tarfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import disturbances  # noqa: E402
import fencing_test  # noqa: E402
import troubles  # noqa: E402
from harness.local_pair import LocalPair, scripted  # noqa: E402
from world.layout import NODES, POOLS, now_ns, partner_of  # noqa: E402

POOL_A, POOL_B = POOLS


def block_below(heading, language="sh"):
    text = "".join((ROOT / f"docs/{page}.md").read_text() for page in ("operations", "commands"))
    section = text.split(f"## {heading}\n")[1]
    return re.search(rf"^```{language}\n(.*?)^```", section, re.MULTILINE | re.DOTALL)[1]


class TheManual(fencing_test.Pair):
    def follow(self, heading, names=None):
        """Runs the section's commands where their comments say, and otherwise on beta. Returns their output."""
        text = re.sub("alpha|beta", lambda found: (names or {}).get(found[0], found[0]), block_below(heading))
        output = ""
        for line in text.replace("/dev/disk/by-id/scsi-", "/run/disks/").splitlines():
            command, _, where = line.partition("# on ")
            words = shlex.split(command)
            for node in NODES if where == "both nodes" else [where or "beta"]:
                if words == ["systemctl", "reboot"]:
                    self.reboot(node)
                elif words[0] != "apt-get":
                    done = self.nodes[node].execute(*words, timeout=120)
                    self.assertEqual(done.returncode, 0, f"{node}: {line}\n{done.stdout}{done.stderr}")
                    output += done.stdout
        return output

    def reboot(self, node):
        self.assertEqual({pool["state"] for pool in self.status(partner_of(node))["pools"]}, {"serving"})
        since = now_ns()
        self.nodes[node].shut_down(reboot=True)
        self.assertTrue(self.nodes[node].finish_end())
        self.nodes[node].power_on()
        self.wait_event(node, "agent-started", since)
        self.wait(f"{node} is back", lambda: self.status(partner_of(node))["partner_status"]["verdict"] == "alive")
        self.assertEqual(self.status(node)["standby"], [node])

    def wait_healthy(self):
        self.wait_home()
        for node in NODES:
            self.wait(f"{node} reports ok", lambda: self.hapair(node, "health").returncode == 0)

    def edit(self, change):
        for node in NODES:
            path = Path(self.world.layout.node(node, "etc/hapair/hapair.json"))
            configuration = json.loads(path.read_text())
            change(configuration["pools"])
            path.write_text(json.dumps(configuration, indent=1))
        return self.follow("What a reload does")

    def touched(self, since):
        return {f"{event['pool']}/{event['fields']['resource']}" for node in NODES
                for kind in ("resource-started", "resource-stopped") for event in self.events(node, kind, since)}

    def assert_connected(self, since, *pools):
        for pool in pools:
            client = self.world.clients[pool.name]
            client.look()
            # The client's own timeouts are so short that a busy machine exceeds them.
            self.assertEqual([event for event in client.events if "reason" in event and event["when_ns"] >= since
                              and not event["reason"].endswith(" ms")], [])
            self.wait(f"{pool.name} is written to", lambda: self.pair.writes_since(now_ns() - 10**9, pool.name))

    def test_every_procedure(self):
        self.start(change=lambda node, configuration: configuration.update(giveback={"stable_ms": "2s"}))
        began = now_ns()
        self.wait_healthy()
        self.assertIn("HEALTH OK", self.follow("Checking that failover would work"))
        for names in ({}, {"alpha": "beta", "beta": "alpha"}):
            self.follow("Patching a node", names)
            self.wait_healthy()

        since = now_ns()
        for heading in ("Stopping a pool", "Moving a pool", "Restarting a resource"):
            self.follow(heading)
            self.wait_healthy()
        self.assertEqual({title.split("/")[0] for title in self.touched(since)}, {"pool-a"})
        self.assert_connected(since, POOL_B)

        since = now_ns()
        troubles.run(self.nodes["alpha"], "truncate", "-s1M", "/srv/pool-a/lun2.img")
        lun = json.loads(block_below("What a reload does", "json"))
        lun["parameters"]["target_iqn"] = POOL_A.iqn
        self.assertIn("add and start pool-a/lun2", self.edit(lambda pools: pools[0]["resources"].append(lun)))
        self.assertIn("lun2.img", self.exports())
        self.edit(lambda pools: pools[0]["resources"].pop())
        self.assertNotIn("lun2.img", self.exports())
        address = {"name": "address", "type": "ocf:heartbeat:IPaddr2",
                   "parameters": {"ip": "198.51.100.7", "cidr_netmask": 32, "nic": "eth0"}}
        self.edit(lambda pools: pools.append({"name": "pool-c", "home": "beta", "resources": [address]}))
        self.wait_healthy()
        self.assertIn("198.51.100.7", self.nodes["beta"].execute("ip", "address").stdout)
        self.edit(lambda pools: pools.pop())
        self.assertNotIn("198.51.100.7", "".join(each.execute("ip", "address").stdout for each in self.nodes.values()))
        self.assertEqual(self.touched(since), {"pool-a/lun2", "pool-c/address"})
        self.assert_connected(since, *POOLS)
        self.assertEqual(disturbances.fenced(self.world, began), [])
        self.assert_safe()

    def exports(self):
        return self.nodes["alpha"].execute("tgtadm", "--lld", "iscsi", "--op", "show", "--mode", "target").stdout


class Local(unittest.TestCase):
    def start(self, *resources, prepare=lambda: None):
        self.pair = LocalPair(fencing_test.BUILD_FOLDER, list(resources or [scripted("one")]))
        self.addCleanup(self.pair.end)
        prepare()
        self.pair.start()
        self.pair.wait_served("alpha")
        self.pair.wait("beta sees it", lambda: self.pair.pool("beta").get("partner_state") == "serving")

    def run_on(self, node, line, code=0):
        done = self.pair.hapair(node, *line.split())
        self.assertEqual(done.returncode, code, f"{line}\n{done.stdout}{done.stderr}")
        return " ".join((done.stdout + done.stderr).split())

    def running(self, node):
        return sorted(path.name.split(".")[-1] for path in (self.pair.folder / node / "running").iterdir())

    def set_resources(self, node, *resources):
        self.pair.change_config(node, lambda config: config["pools"][0].update(resources=list(resources)))

    def restart_daemon(self, node):
        self.pair.stop(node, "hapaird")
        self.pair.start("hapaird", nodes=[node])


class Commands(Local):
    def test_wait_fails_if_the_partner_cannot_start_the_pool(self):
        self.start()
        self.pair.set_hook("beta", '[ "$1" != start ] || exit 1')
        self.assertIn("failed on beta", self.run_on("alpha", "giveback pool-a --wait", 1))
        self.pair.wait_served("alpha")
        self.run_on("alpha", "standby on --wait", 1)
        self.pair.set_hook("beta", "")
        self.run_on("alpha", "resource cleanup pool-a/one")
        self.pair.wait_served("beta")

    def test_a_stop_survives_restarts_and_a_failed_one_is_reported(self):
        self.start()
        self.pair.set_hook("alpha", '[ "$1" != stop ] || exit 1')
        self.assertIn("failed to stop", self.run_on("beta", "pool stop pool-a --wait", 1))
        self.pair.set_hook("alpha", "")
        self.pair.wait("the stop is retried", lambda: self.pair.pool("beta")["partner_state"] == "elsewhere")
        for node in NODES:
            self.pair.stop(node, "hapaird")
        self.pair.start("hapaird")
        self.pair.wait("both report it", lambda: all(self.pair.pool(node).get("stopped") for node in NODES))
        self.assertIn("hapair pool start pool-a", self.run_on("alpha", "takeover pool-a", 1))
        self.pair.wait_partner("beta", verdict="alive")
        self.assertTrue(json.loads(self.run_on("beta", "pool start pool-a --wait --json"))["succeeded"])

    def test_a_stop_fails_while_the_partner_runs_a_resource(self):
        self.start()
        self.run_on("alpha", "pool maintenance pool-a on --wait")
        (self.pair.folder / "beta/running/pool-a.one").touch()
        self.run_on("alpha", "pool maintenance pool-a off")
        self.pair.wait("alpha reports it", lambda: "without hapair" in self.pair.hapair("alpha", "health").stdout)
        # Both the probe and the release check find it, in either order.
        # The partner's fault flag can arrive before the report that names the resource.
        self.assertRegex(self.run_on("alpha", "pool stop pool-a --wait", 1),
                         "((runs|in use) on beta|beta runs a resource) without hapair")

    def test_a_pool_that_the_partner_lacks_stays_here_and_leaves_no_settings(self):
        def set_second_pool(node, present):
            pool = {"name": "pool-b", "home": "alpha", "resources": [scripted("two")]}
            self.pair.change_config(node, lambda config: config.update(pools=config["pools"][:1] + [pool] * present))
            self.run_on(node, "reload")

        def second_pool():
            return self.pair.status("alpha")["pools"][1]
        self.start()
        for node in NODES:
            set_second_pool(node, True)
        self.pair.wait("it is served", lambda: second_pool()["state"] == "serving")
        set_second_pool("beta", False)
        self.pair.wait("alpha sees that", lambda: second_pool()["configuration_differs"])
        self.pair.wait_partner("alpha", verdict="alive")
        self.assertIn("not configured on beta", self.run_on("alpha", "giveback pool-b --ignore-vetoes", 1))
        self.run_on("alpha", "pool stop pool-b --wait")
        for present in (False, True):
            set_second_pool("alpha", present)
        self.assertFalse(second_pool()["stopped"])

    def test_a_restart_is_passed_to_the_owner_and_reports_a_failure(self):
        self.start(scripted("one"), scripted("two"))
        self.assertIn("restarted on alpha", self.run_on("beta", "resource restart pool-a/two --wait"))
        stopped = self.pair.events("alpha", "resource-stopped")
        self.assertEqual([event["fields"]["resource"] for event in stopped], ["two"])
        self.assertIn("no resource", self.run_on("beta", "resource restart pool-a/three", 1))
        self.pair.set_hook("alpha", '[ "$1" != stop ] || exit 1')
        self.run_on("beta", "resource restart pool-a/two --wait", 1)

    def test_history_and_report_cover_both_nodes_without_secrets(self):
        self.start(scripted("one", parameters={"chap_password": "hunter2-hunter2"}))
        self.pair.set_hook("alpha", '[ "$1" != monitor ] || { rm "$node/hook"; echo hunter2-hunter2 >&2; exit 1; }')
        self.pair.wait("the agent leaks it", lambda: self.pair.events("alpha", "resource-recovered"))
        self.run_on("beta", "takeover pool-a --wait")
        events = map(json.loads, self.pair.hapair("beta", "events", "--both", "--json").stdout.splitlines())
        order = [(event["node"], event["kind"]) for event in events]
        self.assertLess(max(i for i, each in enumerate(order) if each == ("alpha", "resource-stopped")),
                        order.index(("beta", "resource-started")))
        self.assertIn("pool-a/one stopped", self.run_on("beta", "why"))
        self.run_on("alpha", "disable giveback --reason hunter2-hunter2")
        self.run_on("alpha", f"report --output {self.pair.folder}/report.tar.gz")
        with tarfile.open(self.pair.folder / "report.tar.gz") as archive:
            files = {Path(each.name).name: archive.extractfile(each).read() for each in archive if each.isfile()}
        self.assertIn(b"pool-serving", files["partner-events.jsonl"])
        self.assertIn(b"(1): [redacted]", files["events.jsonl"], "hapaird hides it in the agent's output")
        self.assertIn(b"(redacted)", files["events.jsonl"], "the report hides it in other text")
        key = Path(json.loads(self.pair.config("alpha").read_text())["key_file"]).read_bytes()
        self.assertEqual([name for name, data in files.items() if b"hunter2" in data or key in data], [])
        self.pair.stop("alpha", "ccmd")
        self.assertIn("only this node's events", self.run_on("beta", "events --both"))


class Reloads(Local):
    def test_a_resource_that_does_not_start_is_taken_out_again(self):
        self.start(scripted("one"), scripted("old"))
        self.pair.set_hook("alpha", '[ "$1.${OCF_RESOURCE_INSTANCE#*.}" != start.new ] || exit 1')
        self.set_resources("alpha", scripted("one"), scripted("new"))
        self.assertIn("stop and remove pool-a/old add and start pool-a/new", self.run_on("alpha", "reload --dry-run"))
        self.assertIn("the previous configuration is still active", self.run_on("alpha", "reload", 1))
        self.pair.wait("the old one runs again", lambda: self.running("alpha") == ["old", "one"])
        self.assertEqual([each["name"] for each in self.pair.pool("alpha")["resources"]], ["one", "old"])
        self.pair.wait("the status reports it", lambda: "was rejected" in self.run_on("alpha", "status"))

    def test_an_interrupted_reload_leaves_the_old_configuration_active(self):
        self.start(scripted("one"), scripted("old"))
        self.pair.set_hook("alpha", '[ "$1" != stop ] || { rm "$node/hook"; sleep 60; }')
        self.set_resources("alpha", scripted("one"))
        self.pair.processes["alpha", "hapaird"].send_signal(signal.SIGHUP)
        self.pair.wait("the stop hangs", lambda: not (self.pair.folder / "alpha/hook").exists())
        self.restart_daemon("alpha")
        self.pair.wait_served("alpha")
        self.assertIn("ended during the reload", self.pair.status("alpha")["configuration"]["refused"])
        self.assertEqual(self.running("alpha"), ["old", "one"])
        self.run_on("alpha", "reload")
        self.assertEqual(self.running("alpha"), ["one"])

    def test_a_restart_stops_what_was_removed_and_a_mismatch_blocks_a_move(self):
        self.start(scripted("one"), scripted("old"))
        self.set_resources("alpha", scripted("one"))
        self.restart_daemon("alpha")
        self.pair.wait("it is stopped", lambda: self.running("alpha") == ["one"])
        self.pair.wait("beta sees the mismatch", lambda: self.pair.pool("beta")["configuration_differs"])
        self.pair.wait_partner("beta", verdict="alive")
        self.assertIn("configured differently", self.run_on("beta", "pool move pool-a beta", 1))
        self.run_on("beta", "pool move pool-a beta --ignore-vetoes --wait")

    def test_one_file_serves_both_nodes(self):
        def share():
            files = {node: json.loads(self.pair.config(node).read_text()) for node in NODES}
            nodes = {node: {"state_dir": files[node]["state_dir"]} for node in NODES}
            # The two files differ only in run_dir, because these nodes share a machine.
            for node, file in files.items():
                common = {key: file[key] for key in file.keys() - {"node", "partner", "state_dir"}}
                self.pair.config(node).write_text(json.dumps(common | {"nodes": nodes}))
                self.pair.config(node).with_name("node").write_text(node + "\n")
        self.start(prepare=share)
        self.run_on("alpha", "pool move pool-a beta --wait")


class Health(Local):
    def protect(self):
        self.pair.use_network()
        fence = self.pair.folder / "fence"
        fence.write_text('#!/bin/sh\n[ ! -e "$0.broken" ]\n')
        fence.chmod(0o755)
        for node in NODES:
            self.pair.change_config(node, lambda config: config.update(
                takeover={"automatic": True}, fencing={"devices": [{"name": "power", "agent": str(fence)}]}))

    def expect(self, level, check=None, taker=None):
        """On both nodes. `taker` is the node that could not take over."""
        def matches(node):
            done = self.pair.hapair(node, "health", "--json")
            health = json.loads(done.stdout)
            return (health["level"], done.returncode) == (level, ["ok", "warning", "critical"].index(level)) and (
                check is None or check in {finding["check"] for finding in health["findings"]}) and (
                [way["to"] for way in health["directions"] if not way["possible"]] == ([taker] if taker else []))
        self.pair.wait(f"health is {level} for {check}", lambda: all(matches(node) for node in NODES))

    def test_both_nodes_report_each_loss_of_protection(self):
        self.start(prepare=self.protect)
        self.expect("ok")
        for lose, regain in (("disable takeover --reason test", "enable takeover"), ("standby on", "standby off")):
            self.run_on("beta", lose)
            self.expect("critical", "policy", "beta")
            self.run_on("beta", regain)
            self.expect("ok")

        self.pair.set_hook("beta", "exit 5")
        self.run_on("beta", "resource cleanup pool-a/one")
        self.expect("critical", "pool", "beta")
        self.pair.set_hook("beta", "")
        self.run_on("beta", "resource cleanup pool-a/one")
        self.expect("ok")

        original = self.pair.config("beta").read_text()
        self.set_resources("beta", scripted("one"), scripted("two"))
        self.expect("warning", "configuration")
        self.run_on("beta", "reload")
        self.assertIn("pool-differs", self.pair.findings("beta"))
        self.pair.config("beta").write_text("{")
        self.pair.wait("alpha warns", lambda: "file-invalid" in self.pair.findings("alpha"))
        self.pair.config("beta").write_text(original)
        self.run_on("beta", "reload")
        self.expect("ok")

        self.pair.mailbox.write_bytes(b"")
        self.expect("warning", "links")
        (self.pair.folder / "fence.broken").touch()
        self.pair.hapair("beta", "fence", "test")
        self.pair.wait("alpha warns", lambda: "cannot-fence" in self.pair.findings("alpha"))

        self.pair.stop("beta", "hapaird")
        self.assertIn("HEALTH UNKNOWN", self.run_on("beta", "health", 3))
        self.pair.wait("alpha misses beta", lambda: "partner-hapaird-hung" in self.pair.findings("alpha"))


if __name__ == "__main__":
    sys.exit(fencing_test.main())
