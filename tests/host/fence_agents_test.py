"""The manual's recipes for Redfish, virtual machines and a witness, with Debian's agents and simulated controllers.

usage: fence_agents_test.py BUILD_FOLDER [TEST...]"""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy/demo"))
import disturbances  # noqa: E402
import fencing_test  # noqa: E402
import power_api  # noqa: E402
from world import disks  # noqa: E402
from world.layout import ADDRESSES, NODES, now_ns, partner_of  # noqa: E402

PORT = 8443
WATCHDOG = "/run/hapair-watchdog"


def redfish(node, **more):
    return {"agent": "fence_redfish", "options": {
        "ip": ADDRESSES["client"], "ipport": PORT, "username": power_api.USER, "password": power_api.PASSWORD,
        "systems_uri": f"/redfish/v1/Systems/{node}", "ssl_insecure": 1} | more}


def proxmox(node):
    return {"agent": "fence_pve", "options": {
        "ip": ADDRESSES["client"], "ipport": PORT, "username": power_api.USER, "password": power_api.PASSWORD,
        "plug": {name: number for number, name in power_api.MACHINES.items()}[node], "pve_node_auto": 1,
        "ssl_insecure": 1}}


class Agents(fencing_test.Pair):
    def start_with(self, device, prepare=lambda: None):
        def change(node, configuration):
            configuration["fencing"]["devices"] = [{"name": "power", "action": "off"} | device(partner_of(node))]
            configuration["fencing"]["accept_suspend_risk"] = True

        def start_server():
            self.folder = Path(self.world.layout.base, "power-api")
            self.folder.mkdir()
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", "/CN=bmc", "-keyout", self.folder / "key.pem", "-out", self.folder / "cert.pem"],
                           check=True, capture_output=True)
            # The world's sweep ends every process in its namespaces.
            server = subprocess.Popen(
                ["nsenter", f"--net={self.world.layout.netns_path('client')}", "--", sys.executable, "-B",
                 power_api.__file__, self.folder, self.world.layout.power_socket, ADDRESSES["client"], str(PORT)],
                stdout=subprocess.PIPE)
            self.addCleanup(server.communicate)
            self.addCleanup(server.kill)
            self.assertEqual(server.stdout.readline(), b"ready\n")
            prepare()
        self.start(change=change, prepare=start_server)
        self.wait_health("ok")

    def set_trouble(self, node, trouble):
        (self.folder / node).write_text(trouble)

    def take_over(self, fault, victim="beta"):
        """Returns the event that confirmed the fence."""
        since_ns = now_ns()
        fault()
        self.wait_served("pool-b" if victim == "beta" else "pool-a", partner_of(victim))
        self.assertFalse(self.nodes[victim].is_on)
        return self.wait_event(partner_of(victim), "fence-confirmed", since_ns)["text"]

    def bring_back(self, node):
        self.nodes[node].power_on()
        self.wait_home()


class Redfish(Agents):
    def test_a_power_loss_a_hang_and_a_split(self):
        self.start_with(redfish)
        self.assertIn("already powered off", self.take_over(self.nodes["beta"].cut_power))
        self.bring_back("beta")
        self.set_trouble("alpha", "slow")
        self.take_over(self.nodes["alpha"].freeze, "alpha")
        self.set_trouble("alpha", "")
        self.bring_back("alpha")
        since_ns = now_ns()
        self.take_over(self.world.network.part)
        self.assertEqual(disturbances.fenced(self.world, since_ns), ["beta"])
        self.assert_safe()

    def test_a_bmc_that_does_not_cooperate_proves_nothing(self):
        self.start_with(redfish)
        verifying = redfish("beta")
        del verifying["options"]["ssl_insecure"]
        for device, trouble in ((redfish("beta", password="wrong"), ""), (verifying, ""), (redfish("beta"), "busy")):
            self.set_trouble("beta", trouble)
            self.set_device("alpha", device)
            self.assertIn("power: failed", self.hapair("alpha", "fence", "test").stdout)
        self.set_trouble("beta", "stuck")
        since_ns = self.nodes["beta"].freeze()
        self.wait_event("alpha", "fence-failed", since_ns)
        self.assertEqual(self.events("alpha", "permit", since_ns), [])
        self.set_trouble("beta", "")
        self.wait_served("pool-b", "alpha")
        self.assert_safe()


class VirtualMachines(Agents):
    def test_a_suspended_machine_is_not_taken_for_off_and_a_hung_one_is_stopped(self):
        self.start_with(proxmox)
        since_ns = now_ns()
        self.set_trouble("beta", "suspended")
        disturbances.pause(self.nodes["beta"], 2)
        self.set_trouble("beta", "")
        self.wait_home()
        self.assert_unharmed(since_ns)
        self.take_over(self.nodes["beta"].freeze)
        self.assert_safe()

    def test_fence_virsh_stops_a_hung_machine(self):
        def virsh(node):
            return {"agent": "fence_virsh", "options": {
                "ip": "host", "username": "root", "identity_file": "/etc/hostname", "plug": node,
                "ssh_path": "/usr/local/sbin/ssh-to-host"}}

        def install_host():
            self.install("ssh-to-host", "PS1='[EXPECT]# ' exec bash --noprofile --norc")
            self.install("virsh", f"""
                case $1 in domstate) verb=current ;; destroy) verb=stop ;; start) verb=start ;; esac
                [ $2 = alpha ] && number=101 || number=102
                python3 -c 'import json, ssl, sys, urllib.request as web
print(json.load(web.urlopen(sys.argv[1], context=ssl._create_unverified_context()))["data"]["status"])' \\
                    https://{ADDRESSES['client']}:{PORT}/api2/json/nodes/host/qemu/$number/status/$verb |
                    sed 's/stopped/shut off/'""")
        self.start_with(virsh, install_host)
        self.take_over(self.nodes["beta"].freeze)
        self.assert_safe()


class Witness(fencing_test.Pair):
    def armed(self, node):
        return any(pool.get("armed") for pool in self.status(node)["pools"])

    def test_its_loss_costs_nothing_and_it_covers_a_bmc_that_dies_with_its_server(self):
        def change(_node, configuration):
            configuration["ccm"] |= {
                "mailbox_disks": [{"name": "witness", "device": "/run/disks/witness"}],
                "watchdog": {"device": WATCHDOG, "timeout_ms": 10000, "container_covers_pools": True}}
            configuration |= {"arbiter": "mailbox", "boot_id_file": "/run/hapair-boot-id"}
        self.start(change=change, watchdog=WATCHDOG, more_disks={"witness": 1 << 20})
        self.assertEqual(self.hapair("alpha", "mailbox", "init", "/run/disks/witness").returncode, 0)
        since_ns = now_ns()
        for reachable in (True, False, True):
            for node in NODES:
                disks.set_reachable(self.nodes[node].devices["witness"], reachable)
            self.wait("the leases follow the witness", lambda: all(self.armed(node) == reachable for node in NODES))
        self.assert_unharmed(since_ns)
        self.world.stop_bmcs()
        self.nodes["beta"].cut_power()
        self.wait_served("pool-b", "alpha")
        self.assertEqual(self.events("alpha", "permit", since_ns)[-1]["fields"]["permit"], "expired")
        self.assert_safe()


if __name__ == "__main__":
    sys.exit(fencing_test.main())
