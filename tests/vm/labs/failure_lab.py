"""Two Debian servers, each with a BMC (ipmi_sim) and a mains cord, and a client that is their switch and disk array."""

import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from driver import LONG_S, MachineError, wait
from vm.labs.kernel import ROOT
from vm.labs.stack_lab import Client, Server, StackLab

sys.path[:0] = [f"{ROOT}/deploy/demo", f"{ROOT}/tests/host"]
from bmc import CHASSIS, EMULATION, LAN, PASSWORD  # noqa: E402

HOST_ADDRESS = "10.0.2.2"  # the host's loopback, as QEMU's user network shows it
ARRAY_ADDRESS = "10.9.2.3"
TARGET = "iqn.2026-01.lab:disks"
# Each case needs a boot, and under emulation these take half of its time. `tests/vm/run stacks` runs with them.
UNUSED_UNITS = ("e2scrub_reap.service rtslib-fb-targetctl.service nvmf-autoconnect.service systemd-logind.service "
                "nvmefc-boot-connections.service getty.target serial-getty@ttyS0.service zfs.target "
                "systemd-udev-settle.service nfs-server.service nfs-blkmap.service ipmievd.service "
                "systemd-binfmt.service").split()
# The test fails each node more often in an hour than hapair would put up with.
SHORT_LIMITS = ('-e \'s/"fencing": {/&"limit_within_ms": 60000,/\' '
                '-e \'s/"pools": /"giveback": {"limit_within_ms": 60000}, &/\'')


def network(name, address):
    return f"[Match]\nName={name}\n[Network]\nAddress={address}/24\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n"


def initiator_name(node):
    return {"/etc/iscsi/initiatorname.iscsi": f"InitiatorName=iqn.2026-01.lab:{node}\n"}


def boot_options():
    return " ".join(["8250.nr_uarts=1", *(f"systemd.mask={unit}" for unit in UNUSED_UNITS)])


class PoweredServer(Server):
    """eth0 is the link to the partner, eth1 goes to the clients, eth2 to the disks, and eth3 to the BMCs."""
    has_watchdog = False
    power = None

    def boot_words(self, fabric):
        return f"{super().boot_words(fabric)} {boot_options()}"

    def links(self):
        return [*super().links(), ("client", self.number + 1)]

    def more_hardware(self):
        return [*super().more_hardware(), "-netdev", "user,id=bmc,ipv6=off", "-device", "virtio-net-pci,netdev=bmc",
                *["-device", "i6300esb", "-action", "watchdog=reset"] * self.has_watchdog]

    def own_files(self):
        networks = {f"/etc/systemd/network/{port}.network": network(f"eth{port}", f"10.9.{port}.{self.number}")
                    for port in range(3)}
        return networks | {"/etc/systemd/network/3.network": network("eth3", "10.0.2.15")} | initiator_name(self.node)

    def set_ports(self, up, *names):
        for name in names:
            self.qmp("set_link", name=name, up=up)

    def route_to_partner(self, verb):
        return "; ".join(f"ip route {verb} blackhole 10.9.{subnet}.{3 - self.number}" for subnet in (0, 1))

    def faults(self):
        power = self.power
        return super().faults() | {
            "power-off": lambda: power.switch(False), "power-on": lambda: power.switch(True),
            "mains-loss": power.pull_cord, "mains-return": power.plug_in, "reset": self.power_off,
            "bmc-loss": power.stop_bmc, "bmc-return": power.start_bmc,
            "split": lambda: self.must(self.route_to_partner("add")),
            "rejoin": lambda: self.run(self.route_to_partner("del"), 20)}

    def serves(self):
        try:
            return super().serves()
        except (MachineError, OSError):  # it is off or booting
            return set()


class ReplicatingServer(PoweredServer):
    def disk_file(self, disk):
        return f"{self.lab}/{disk}.img" if disk == "mailbox" else self.path(f"{disk}.img")

    def new_disks(self, sizes):
        for disk, size in sizes.items():
            with open(self.disk_file(disk), "wb") as file:
                file.truncate(size)

    def replication(self, pool):
        return next((each["replication"] for each in self.ask("status").get("pools", []) if each["name"] == pool.name),
                    {})


class Array(Client):
    has_disks = False

    def boot_words(self, fabric):
        return f"{super().boot_words(fabric)} {boot_options()}"

    def links(self):
        return [*super().links(), ("alpha", 2), ("beta", 2)]

    def more_hardware(self):
        return self.hardware_with_disks() if self.has_disks else super().more_hardware()

    def own_files(self):
        files = {}
        for bridge, subnet, ports in (("switch", 1, "eth0 eth1"), ("array", 2, "eth2 eth3")):
            files |= {f"{bridge}.netdev": f"[NetDev]\nName={bridge}\nKind=bridge\n",
                      f"{2 * subnet - 2}.network": network(bridge, f"10.9.{subnet}.3"),
                      f"{2 * subnet - 1}.network": f"[Match]\nName={ports}\n[Network]\nBridge={bridge}\n"}
        return {f"/etc/systemd/network/{name}": text for name, text in files.items()} | initiator_name(self.node)


class Power:
    """One server's power. A server that resets ends its QEMU, so this starts another while the power is on."""

    def __init__(self, lab, server):
        self.lab = lab
        self.server = server
        server.power = self
        self.on = False
        self.stays_off = False  # when its QEMU next ends, as after a shutdown
        self.boots = 0
        self.firmware_ends = 0
        self.commands = []  # that the BMC has carried out
        self.ended = False
        self.simulator = None
        self.folder = Path(server.folder, "bmc")
        self.folder.mkdir()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as free:
            free.bind(("127.0.0.1", 0))
            self.port = free.getsockname()[1]
        self.listener = socket.create_server(str(self.folder / "socket"), family=socket.AF_UNIX)
        self.listener.settimeout(0.1)
        # QEMU ends with the thread that started it.
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    @property
    def device(self):
        return f"ipmi ip={HOST_ADDRESS} ipport={self.port} username=hapair password={PASSWORD}"

    def run(self):
        while not self.ended:
            ended = self.on and self.server.pid() is None
            if ended and self.stays_off:
                self.on = self.stays_off = False
            elif ended and self.on and time.monotonic() >= self.firmware_ends:
                self.server.boot(self.lab.kernel, "../initramfs")
                while self.server.pid() is None and not self.ended:
                    time.sleep(0.01)
                self.boots += 1
            try:
                connection, _ = self.listener.accept()
            except TimeoutError:
                continue
            with connection:
                action = connection.recv(100).split()[0].decode()
                if action != "status":
                    self.commands.append(action)
                    self.switch(action == "on")
                connection.sendall(b"ok on" if self.on else b"ok off")

    def switch(self, on):
        self.on = on
        if not on:
            self.server.power_off()

    def start_bmc(self):
        if self.simulator and self.simulator.poll() is None:
            return
        chassis = self.folder / "chassis"
        chassis.write_text(CHASSIS.format(socket=self.folder / "socket", node=self.server.node))
        chassis.chmod(0o700)
        (self.folder / "lan.conf").write_text(
            LAN.format(address="127.0.0.1", port=self.port, chassis=chassis, password=PASSWORD))
        (self.folder / "bmc.emu").write_text(EMULATION)
        self.simulator = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "ipmi_sim", "-c", self.folder / "lan.conf", "-f",
             self.folder / "bmc.emu", "-s", self.folder, "-n"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def stop_bmc(self):
        if self.simulator:
            self.simulator.kill()
            self.simulator.wait()

    def pull_cord(self):
        self.stop_bmc()
        self.switch(False)

    def delay_boot(self, seconds):
        """Until then, a server that is switched on stays in its firmware."""
        self.firmware_ends = time.monotonic() + seconds

    def plug_in(self):
        self.start_bmc()
        self.switch(True)

    def end(self):
        self.pull_cord()
        self.ended = True
        self.thread.join()
        self.listener.close()


class FailureLab(StackLab):
    """With `reservable`, the disks are LUNs of the client's LIO target. Otherwise they are shared virtio disks."""
    server_class = PoweredServer
    client_class = Array
    own_disks = ()  # each server has these for itself

    def __init__(self, folder, reservable):
        super().__init__(folder)
        self.reservable = reservable
        self.client.has_disks = reservable
        for server in self.servers:
            server.has_watchdog = not reservable
        self.power = {server: Power(self, server) for server in self.servers}

    def start(self, preset, disks, zfs):
        """Returns each disk's path on the servers."""
        self.make_disks(preset, disks, zfs)
        for server in self.servers:
            server.disks = (*(() if self.reservable else disks), *self.own_disks)
            self.power[server].plug_in()
        self.boot(self.client)
        self.on_servers(PoweredServer.wait_multi_user)
        if not self.reservable:
            return {disk: f"/dev/disk/by-id/virtio-{disk}" for disk in disks}
        return self.share(disks) if disks else {}

    def share(self, disks):
        self.client.must(f"/root/share_disks {ARRAY_ADDRESS} {' '.join(disks)}", LONG_S)
        return self.log_in(disks)

    def log_in(self, disks, servers=()):
        """Connects these servers to the array, or else both."""
        luns = [f"/dev/disk/by-path/ip-{ARRAY_ADDRESS}:3260-iscsi-{TARGET}-lun-{lun}" for lun in range(len(disks))]
        self.on_servers(lambda server: server.must(
            f"iscsiadm -m node -T {TARGET} -p {ARRAY_ADDRESS} -o new && "
            "iscsiadm -m node -o update -n node.startup -v automatic && systemctl restart open-iscsi", LONG_S), servers)
        for server in self.servers:
            wait(f"{server.node} has the disks", lambda: server.run(f"ls {' '.join(luns)}")[0] == 0)
        return {disk: self.alpha.must(
            f"udevadm settle; find -L /dev/disk/by-id -name 'wwn-*' -samefile {lun}", LONG_S).strip()
                for disk, lun in zip(disks, luns)}

    def down(self):
        for power in self.power.values():
            power.end()
        super().down()
