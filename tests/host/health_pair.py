"""The demo's pools with the built-in address and one more resource, under the configuration of hapair init."""

import json
import subprocess

import fencing_test
from world.layout import NODES


def configure(_node, configuration):
    configuration["giveback"] = {"stable_ms": 2000}
    for pool in configuration["pools"]:
        address = pool["resources"].pop()
        pool["resources"] += [
            {"name": "address", "type": "address", "after": ["lun"],
             "parameters": {key: address["parameters"][key] for key in ("ip", "cidr_netmask")}},
            {"name": "extra", "type": "ocf:heartbeat:Dummy", "parameters": {"state": f"/run/extra-{pool['name']}"},
             "monitor_interval_ms": 1000, "start_timeout_ms": 300_000}]


class HealthPair(fencing_test.Pair):
    def start_healthy(self, change=lambda node, configuration: None, **more):
        self.start(change=lambda node, configuration: (configure(node, configuration), change(node, configuration)),
                   **more)
        self.wait_ok()

    def health(self, node):
        return json.loads(self.hapair(node, "health", "--json").stdout)

    def wait_for_both(self, what, condition):
        try:
            self.wait(what, lambda: all(condition(node) for node in NODES))
        except Exception:
            print("".join(f"{node}: {self.hapair(node, 'health').stdout}" for node in NODES if self.nodes[node].is_on))
            raise

    def wait_ok(self):
        self.wait_for_both("both nodes report ok", lambda node: self.health(node)["level"] == "ok")

    def in_switch(self, *command):
        subprocess.run(["ip", "netns", "exec", self.world.network.net, *command], check=True)
