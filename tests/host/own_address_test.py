"""A service address must not be a node's own, and a node never loses its own address.

usage: own_address_test.py BUILD_FOLDER [TEST...]"""

import subprocess
import sys
import unittest
from pathlib import Path

import fencing_test
from fresh_servers import FreshServers, wait_until
from harness.network import NewNamespace

NOT_RUNNING = 7


class Actions(unittest.TestCase):
    def setUp(self):
        self.node = NewNamespace(mounts=True)
        self.addCleanup(self.node.end)
        self.node.run("mount", "-t", "tmpfs", "run", "/run")
        self.node.ip("link", "add", "eth0", "up", "type", "veth", "peer", "name", "eth1")
        self.node.ip("link", "set", "eth1", "up")
        for address in ("192.0.2.1/24", "fd00:1::1/64", "fe80::1/64"):
            self.node.ip("address", "add", address, "dev", "eth0", *["nodad"] * (":" in address))

    def act(self, actions, ip, nic="", netns=""):
        program = Path(fencing_test.BUILD_FOLDER, "agent/daemon/hapaird").absolute()
        return [subprocess.run([*self.node.within, program, "--address", action, ip, "", nic, netns],
                               stdin=subprocess.DEVNULL, check=False).returncode for action in actions.split()]

    def addresses(self):
        return [line for line in self.node.run("ip", "-oneline", "address").splitlines() if "::1/" in line or
                " inet " in line]

    def test_an_own_address_is_served_and_stays_unchanged(self):
        before = self.addresses()
        for ip in ("192.0.2.1", "fd00:1:0::1"):
            self.assertEqual(self.act("monitor stop start monitor stop monitor", ip),
                             [NOT_RUNNING, 0, 0, 0, 0, NOT_RUNNING])
        self.assertEqual(self.addresses(), before)

    def test_an_added_address_is_removed_even_if_run_is_full(self):
        before = self.addresses()
        self.node.run("sh", "-c", "mount -o remount,size=4k /run; head -c 4096 /dev/zero >/run/filler")
        self.assertEqual(self.act("start start monitor stop monitor", "192.0.2.10"), [0, 0, 0, 0, NOT_RUNNING])
        self.assertEqual(self.addresses(), before)

    def test_a_link_local_address_of_another_interface_stays(self):
        before = self.addresses()
        self.assertEqual(self.act("monitor start monitor stop", "fe80::1", "eth1"), [NOT_RUNNING, 0, 0, 0])
        self.assertEqual(self.addresses(), before)

    def test_a_start_in_a_namespace_is_not_refused(self):
        before = self.addresses()
        self.node.ip("netns", "add", "pool")
        self.assertEqual(self.act("start monitor stop", "192.0.2.1", netns="pool"), [0, 0, 0])
        self.assertEqual(self.addresses(), before)


class Rule(unittest.TestCase):
    def setUp(self):
        self.pair = FreshServers(str(Path(fencing_test.BUILD_FOLDER).absolute()), self.addCleanup)
        self.disk = self.pair.disk("files")

    def init(self, ip):
        fence = f"{self.pair.folder}/fence_test ip=10.0.0.1"
        return self.pair.run("alpha", "hapair", "init", "--apply", "--force", "--partner", "beta", "--link",
                             "10.88.0.1=10.88.0.2", "--fence", f"{fence}2", "--partner-fence", f"{fence}1",
                             "--without", "client-heartbeats", "--pool", f"name=files,home=alpha,device={self.disk},"
                             f"directory=/var/lib/files,fstype=ext4,ip={ip}/24", *self.pair.via)

    def has(self, node, ip):
        return f" {ip}/" in self.pair.shell(node, "ip address")

    def test_init_refuses_an_address_of_either_node(self):
        for node, ip in (("alpha", "10.88.1.1"), ("beta", "10.88.1.2")):
            done = self.init(ip)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"{ip} is {node}'s own address on link1", " ".join((done.stdout + done.stderr).split()))
            self.assertTrue(self.has(node, ip))

    def test_a_running_pair_tells_the_pools_address_from_a_nodes(self):
        pair, ip = self.pair, "10.88.1.10"

        def health():
            return " ".join(pair.run("alpha", "hapair", "health").stdout.split())
        done = self.init(ip)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        pair.shell("alpha", "hapair check")

        # An earlier release has left no record of the address.
        pair.shell("alpha", "hapair maintenance on --reason upgrade; systemctl stop hapaird; "
                            "rm -r /run/hapair/addresses; hapair check; systemctl start hapaird; hapair check")
        wait_until(lambda: pair.run("alpha", "hapair", "maintenance", "off").returncode == 0, "maintenance ends")
        wait_until(lambda: "HEALTH OK" in health(), "health is OK", health)
        pair.shell("alpha", "hapair pool stop files --wait")
        self.assertFalse(self.has("alpha", ip))

        pair.shell("alpha", f"ip address add {ip}/24 dev link1; hapair pool start files --wait")
        wait_until(lambda: f"{ip} is alpha's own address" in health(), "health names the address", health)
        pair.shell("alpha", "hapair pool stop files --wait")
        self.assertTrue(self.has("alpha", ip))


if __name__ == "__main__":
    sys.exit(fencing_test.main())
