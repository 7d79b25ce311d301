"""The built-in address resource, seen by a client's own TCP stack.

usage: address_test.py BUILD_FOLDER [TEST...]"""

import select
import socket
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
import fencing_test  # noqa: E402
import troubles  # noqa: E402
from harness.network import NewNamespace, in_namespace  # noqa: E402
from world.command import run  # noqa: E402
from world.layout import POOLS, now_ns  # noqa: E402

POOL_A, POOL_B = POOLS
IPV6 = "fd00:36::10"
DROP_INVALID = "table inet client { chain input { type filter hook input priority 0; ct state invalid drop; }; }"


def use_built_in_addresses(_node, configuration):
    for pool, planned in zip(configuration["pools"], POOLS):
        # So long that only an event can explain a repair.
        pool["resources"][-1].update(type="address", parameters={"ip": planned.address}, monitor_interval_ms="1h")
    configuration["pools"][0]["resources"].append(
        {"name": "ipv6", "type": "address", "parameters": {"ip": IPV6, "cidr_netmask": 64, "nic": "eth0"}})
    configuration["giveback"] = {"automatic": False}


class Address(fencing_test.Pair):
    def wait_listed(self, count):
        self.wait(f"both nodes list {count} connections", lambda: all(
            count == sum(resource["connections"] for resource in self.status(node)["pools"][0]["resources"])
            for node in ("alpha", "beta")))

    def connect(self):
        """Idle connections, which notice nothing unless they get a packet. Returns once the partner knows them."""
        self.wait_listed(1)  # only the writer's, so that an old list is not taken for the new one
        connections = in_namespace(self.world.layout.netns_path("client"),
                                   lambda: [socket.create_connection((ip, 3260), 60) for ip in (POOL_A.address, IPV6)])
        for connection in connections:
            self.addCleanup(connection.close)
        self.wait_listed(len(connections) + 1)
        return connections

    def assert_reset(self, connections):
        for connection in connections:
            self.wait("the connection ends", lambda: select.select([connection], [], [], 0)[0])
            self.assertRaises(ConnectionResetError, connection.recv, 1)

    def test_clients_are_reset_after_each_move_and_a_lost_address_returns(self):
        self.start(change=use_built_in_addresses)
        run("nsenter", f"--net={self.world.layout.netns_path('client')}",
            "ip", "address", "add", "fd00:36::1/64", "dev", "eth0", "nodad")
        run("nsenter", f"--net={self.world.layout.netns_path('client')}", "nft", DROP_INVALID)
        connections = self.connect()
        self.assertEqual(self.hapair("beta", "takeover", "pool-a", "--wait").returncode, 0)
        self.assert_reset(connections)
        self.assertNotIn(IPV6, self.nodes["alpha"].execute("ip", "address").stdout)

        since = now_ns()
        troubles.run(self.nodes["beta"], "ip", "address", "del", f"{IPV6}/64", "dev", "eth0")
        self.assertIn("pool-a/ipv6", self.wait_event("beta", "resource-recovered", since)["text"])

        connections = self.connect()
        self.nodes["beta"].cut_power()
        self.assert_reset(connections)
        for pool in POOLS:
            self.wait_served(pool.name, "alpha")
        self.assert_safe()


class InANamespace(unittest.TestCase):
    """The actions alone, on a node with a gateway. The client's second address is behind that gateway."""

    def set_up(self, own, gateway, far):
        self.node, self.client = NewNamespace(mounts=True), NewNamespace()
        self.addCleanup(self.node.end)
        self.addCleanup(self.client.end)
        self.client.ip("link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", str(self.node.pid))
        for host, address in ((self.node, own), (self.client, gateway), (self.client, far)):
            host.ip("address", "add", address, "dev", "eth0", *["nodad"] * (":" in address))
            host.ip("link", "set", "eth0", "up")
        self.node.ip("route", "add", "default", "via", gateway.partition("/")[0])
        self.node.run("mount", "-t", "tmpfs", "run", "/run")

    def act(self, action, ip):
        program = Path(fencing_test.BUILD_FOLDER, "agent/daemon/hapaird").absolute()
        return subprocess.run([*self.node.within, program, "--address", action, ip, "", "", "pool"],
                              stdin=subprocess.DEVNULL, capture_output=True).returncode

    def test_the_address_is_reached_from_everywhere_and_leaves_nothing(self):
        for ip, own, gateway, far in (("192.0.2.10", "192.0.2.1/24", "192.0.2.254/24", "198.51.100.7"),
                                      ("fd00:1::10", "fd00:1::1/64", "fd00:1::fe/64", "fd00:2::7")):
            with self.subTest(ip):
                self.set_up(own, gateway, far)
                before = self.node.run("ip", "-br", "link")
                self.assertEqual([self.act(action, ip) for action in ("start", "monitor", "stop")], [1, 7, 0])
                self.node.ip("netns", "add", "pool")
                self.assertEqual([self.act(action, ip) for action in ("start", "start", "monitor")], [0, 0, 0])
                for host, source in ((self.client, []), (self.client, ["-I", far]), (self.node, [])):
                    host.run("ping", "-c", "1", "-w", "30", *source, ip)
                self.assertEqual([self.act(action, ip) for action in ("stop", "stop", "monitor")], [0, 0, 7])
                self.assertEqual(self.node.run("ip", "-br", "link"), before)

    def test_an_address_in_a_namespace_without_a_name_does_not_count_as_stopped(self):
        ip = "192.0.2.10"
        self.set_up("192.0.2.1/24", "192.0.2.254/24", "198.51.100.7")
        self.node.ip("netns", "add", "pool")
        self.assertEqual(self.act("start", ip), 0)
        with open(f"/proc/{self.node.pid}/root/run/netns/pool"):  # keeps the namespace alive
            self.node.ip("netns", "delete", "pool")
            self.assertEqual([self.act(action, ip) for action in ("monitor", "stop")], [1, 1])


if __name__ == "__main__":
    sys.exit(fencing_test.main())
