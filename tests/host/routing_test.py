"""The routes of a service address, on a node with a client network and a management network.

usage: routing_test.py BUILD_FOLDER [TEST...]"""

import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import fencing_test  # noqa: E402
from harness.network import NewNamespace  # noqa: E402


class Ipv4(unittest.TestCase):
    """The router has both networks, and stands for the far client too."""
    service, node_address, router_address, far, far_network = (
        "192.0.2.10", "192.0.2.1", "192.0.2.254", "198.51.100.7", "198.51.100.0/24")
    managed, management_router, second, second_host, length = "10.5.0.1", "10.5.0.254", "10.6.0.1", "10.6.0.9", 24

    def setUp(self):
        self.node, self.router = NewNamespace(mounts=True), NewNamespace()
        self.addCleanup(self.node.end)
        self.addCleanup(self.router.end)
        self.node.run("mount", "-t", "tmpfs", "run", "/run")
        self.node.ip("netns", "add", "pool")
        for name in ("eth0", "mgmt"):
            self.router.ip("link", "add", name, "up", "type", "veth", "peer", "name", name, "netns", str(self.node.pid))
            self.node.ip("link", "set", name, "up")
        for host, interface, address in ((self.node, "eth0", self.node_address), (self.node, "mgmt", self.managed),
                                         (self.router, "eth0", self.router_address), (self.router, "lo", self.far),
                                         (self.router, "mgmt", self.management_router)):
            self.add(host, interface, address)

    def add(self, host, interface, address):
        length = "" if interface == "lo" else f"/{self.length}"
        host.ip("address", "add", address + length, "dev", interface, *["nodad"] * (":" in address))

    def route(self, *words):
        self.node.ip("-6" if ":" in self.service else "-4", *words)

    def hapaird(self, *words):
        program = Path(fencing_test.BUILD_FOLDER, "agent/daemon/hapaird").absolute()
        return subprocess.run([*self.node.within, program, *words], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False)

    def act(self, action, gateway="", netns="pool"):
        done = self.hapaird("--address", action, self.service, "", "", netns, gateway)
        self.assertEqual(done.returncode, 0, done.stderr)

    def assert_reached(self, source=None):
        self.router.run("ping", "-c", "1", "-w", "30", "-I", source or self.far, self.service)

    def way(self, within=("-n", "pool")):
        """How an answer to the far client leaves."""
        return self.node.run("ip", *within, "route", "get", self.far, "from", self.service, check=False)

    def gap(self):
        return self.hapaird("--check-readiness", f"route:{self.far_network} {self.service}:").stdout

    def test_a_default_route_on_the_management_network(self):
        self.route("route", "add", "default", "via", self.management_router)
        self.act("start")
        if ":" in self.service:
            self.assertIn("there is no route", self.gap())
        else:
            self.assertEqual(self.gap(), "")
            self.assert_reached()
        self.act("start", self.router_address)
        self.assertIn(f"via {self.router_address} ", self.way())
        self.assert_reached()

    def test_source_routing(self):
        self.route("route", "add", "default", "via", self.management_router)
        self.route("route", "add", "default", "via", self.router_address, "table", "100")
        self.route("rule", "add", "from", self.node_address, "table", "100")
        self.act("start")
        self.assertIn(f"via {self.router_address} ", self.way())
        self.assertEqual(self.gap(), "")
        self.assert_reached()

    def test_routes_that_come_and_go(self):
        self.act("start")
        self.assertIn(f"no route from {self.service} to the clients in {self.far_network}", self.gap())
        self.route("route", "add", self.far_network, "via", self.router_address)
        self.act("monitor")
        self.assertIn(f"via {self.router_address} ", self.way())
        self.assert_reached()
        self.route("route", "del", self.far_network)
        self.act("monitor")
        self.assertNotIn(" via ", self.way())

    def test_a_second_subnet_on_the_interface_and_a_router_in_it(self):
        self.add(self.node, "eth0", self.second)
        self.add(self.router, "eth0", self.second_host)
        self.route("route", "add", "default", "via", self.second_host)
        self.act("start")
        self.assertIn(f"via {self.second_host} ", self.way())
        self.assert_reached(self.second_host)
        self.assert_reached()

    def test_a_gateway_without_a_namespace_changes_only_that_address_and_leaves_nothing(self):
        def state():
            return self.node.run("sh", "-c", "ip rule; ip -6 rule; ip route show table all | grep via")
        self.route("route", "add", "default", "via", self.management_router)
        before = state()
        self.act("start", self.router_address, "")
        self.act("monitor", self.router_address, "")
        self.assertIn(f"via {self.router_address} ", self.way(()))
        self.assertIn(f"via {self.management_router} ", self.node.run("ip", "route", "get", self.far))
        self.assert_reached()
        self.act("stop", self.router_address, "")
        self.assertEqual(state(), before)


class Ipv6(Ipv4):
    service, node_address, router_address, far, far_network = (
        "fd00:1::10", "fd00:1::1", "fd00:1::fe", "fd00:2::7", "fd00:2::/64")
    managed, management_router, second, second_host, length = "fd00:5::1", "fd00:5::fe", "fd00:6::1", "fd00:6::9", 64


if __name__ == "__main__":
    sys.exit(fencing_test.main())
