"""A pair in namespaces, as `hapair init` configures it, with BMCs from ipmi_sim and a client for each pool."""

import argparse
import os
import sys
from contextlib import closing, contextmanager
from pathlib import Path

from .checks import MachineError, expect, wait
from .node import Node

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests/host")]
import bmc  # noqa: E402
import disturbances  # noqa: E402
from demonstration import Demonstration  # noqa: E402
from world.layout import NODES, POOLS, WorldError  # noqa: E402

PATIENCE_S = 120


class NamespaceNode(Node):
    def __init__(self, world, node):
        self.world, self.node = world, node
        self.machine = world.machines[node]

    def run(self, command, timeout_s=60):
        try:
            done = self.machine.execute("sh", "-c", f"exec 2>&1; {command}", timeout=timeout_s)
        except WorldError as error:
            raise MachineError(str(error)) from error
        return done.returncode, done.stdout

    def faults(self):
        world, machine, node = self.world, self.machine, self.node
        return {"power-off": machine.cut_power, "power-on": machine.power_on,
                "mains-loss": lambda: (world.stop_bmcs(node), machine.cut_power()),
                "mains-return": lambda: (world.start_bmcs(node), machine.power_on()),
                "hang": machine.freeze, "resume": lambda: disturbances.thaw(machine),
                "split": world.network.part, "rejoin": lambda: world.network.part(False),
                "bmc-loss": lambda: world.stop_bmcs(node), "bmc-return": lambda: world.start_bmcs(node)}


class NamespacePair:
    """The further arguments are those of bmc.init_shape(). Only the test switches a node on."""

    def __init__(self, build_folder, *arguments, **shape):
        self.world = bmc.BmcWorld(str(build_folder), os.environ.get("HAPAIR_WORLD", "fencing"),
                                  shape=bmc.init_shape(str(build_folder), *arguments, **shape))
        self.demo = Demonstration(argparse.Namespace(keep=False), self.world)
        self.world.on_fenced = lambda node: None
        self.nodes = tuple(NamespaceNode(self.world, node) for node in NODES)

    def start(self, prepare=lambda: None):
        self.world.claim()
        self.world.build()
        prepare()
        self.world.watcher.start()
        for node in self.nodes:
            node.fault("power-on")
        for client in self.world.clients.values():
            client.writes_per_second = 40
            client.start()
        self.wait_home()

    def close(self):
        self.demo.end()

    def describe(self):
        lines = [f"{node}: {record['text']}" for node in NODES for record in self.demo.records(node)[-40:]]
        lines += [f"{pool} {self.demo.holder(pool=pool)} "
                  f"{list(map(client.last, ('progress', 'session-lost', 'dial-failed')))}"
                  for pool, client in self.world.clients.items()]
        return "\n".join([*lines, f"the watcher's exit status: {self.world.watcher.process.poll()}"])

    def wait(self, what, condition):
        """Reads the clients' reports meanwhile."""
        return wait(what, lambda: self.demo.pause(0) or condition(), PATIENCE_S, 0.2, self.describe)

    def wait_served(self, pool, node):
        def served():
            holder, since_ns = self.demo.holder(pool=pool)
            return holder == node and self.demo.writes_since(since_ns, pool)
        self.wait(f"{node} serves {pool}", served)

    def wait_all_on(self, node):
        for pool in POOLS:
            self.wait_served(pool.name, node.node)

    def wait_home(self):
        for pool in POOLS:
            self.wait_served(pool.name, pool.home)
        for node in self.nodes:
            self.wait("the partner is alive",
                      lambda: node.ask("status").get("partner_status", {}).get("verdict") == "alive")

    def wait_healthy(self):
        self.wait_home()
        self.wait("health is ok", lambda: all(node.run("hapair health")[0] == 0 for node in self.nodes))

    def fenced(self):
        return disturbances.fenced(self.world, 0)

    def verify(self):
        expect(self.demo.verify_and_end() == 0, "no pool had two owners, and no write is lost")


@contextmanager
def default_pair(build_folder):
    with closing(NamespacePair(build_folder)) as pair:
        pair.start()
        pair.wait_healthy()
        yield pair
