"""Simulated BMCs (OpenIPMI's ipmi_sim) that switch the demo nodes, and the configuration that hapair init writes."""

import json
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path

from world.layout import ADDRESSES, NODES, WorldError
from world.shape import Shape
from world.world import World, programs_below

PASSWORD = "bmc-secret"
PORTS = {"alpha": 9623, "beta": 9624}
LAN = """name "bmc"
set_working_mc 0x20
startlan 1
  addr {address} {port}
  priv_limit admin
  allowed_auths_admin md5
  guid 0123456789abcdef0123456789ab{port:04x}
endlan
chassis_control "{chassis}"
user 2 true "hapair" "{password}" admin 10 md5
"""
EMULATION = "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 0 0x9f 0 0\nmc_enable 0x20\n"
# ipmi_sim calls this with "get power" or "set power 0|1".
CHASSIS = """#!/usr/bin/python3 -IS
import _socket, sys
action = "status" if sys.argv[1] == "get" else "on" if sys.argv[3] == "1" else "off"
controller = _socket.socket(_socket.AF_UNIX, _socket.SOCK_STREAM)
controller.connect("{socket}")
controller.sendall(action.encode() + b" {node}\\n")
answer = controller.recv(4096).split()
if answer[0] != b"ok":
    sys.exit(1)
if action == "status":
    print("power:%d" % (answer[1] == b"on"))
"""


def options_for(node, agent):
    """Of the device that fences `node`. `agent` is "ipmi" or "fence_ipmilan"."""
    options = {"ip": ADDRESSES["client"], "ipport": PORTS[node], "username": "hapair", "password": PASSWORD,
               "cipher": 3}
    return options if agent == "ipmi" else options | {"lanplus": 1}


def init_shape(build_folder, agent="ipmi", change=lambda node, configuration: None, powers_on=False, **more):
    """Both nodes as hapair init configures them over one link. Only the paths and the pools are the demo's.

    Without `powers_on`, a fenced node stays off until the test has examined it."""
    def fence(node):
        return " ".join([agent, *(f"{name}={value}" for name, value in options_for(node, agent).items())])

    hapair = programs_below(build_folder, ["hapair"]).get("hapair")
    if hapair is None:
        raise WorldError(f"{build_folder} has no hapair program: build it first")
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "resource.d").mkdir()
        Path(folder, "resource.d/hapair").symlink_to(Path(__file__).resolve().parents[2] / "resource-agents")
        done = subprocess.run(
            [hapair, "init", "--dir", folder, "--pair", "demo",
             "--node", "alpha", "--partner", "beta", "--link", f"{ADDRESSES['alpha']}={ADDRESSES['beta']}",
             "--fence", fence("beta"), "--partner-fence", fence("alpha"),
             "--pool", "name=pool-a,home=alpha,device=/dev/null,directory=/srv/pool-a",
             *["--without", "power-on"] * (not powers_on)],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
            env=os.environ | {"OCF_ROOT": folder})
        if done.returncode != 0:
            raise WorldError(f"hapair init failed: {done.stdout}{done.stderr}")
        written = {node: re.sub(r"(?m)^\s*//.*$", "", Path(folder, name).read_text())
                   for node, name in zip(NODES, ("hapair.json", "hapair.beta.json"))}

    def configure(node, demo):
        kept = ("key_file", "boot_id_file", "drills", "pools")
        configuration = json.loads(written[node]) | {key: demo[key] for key in kept}
        change(node, configuration)
        return configuration
    return Shape(configure=configure, **more)


class BmcWorld(World):
    """The BMCs listen on the client's address, which both nodes reach during a split."""

    def __init__(self, *arguments, **named):
        super().__init__(*arguments, **named)
        self.simulators = {}

    def build(self, *arguments, **named):
        super().build(*arguments, **named)
        self.start_bmcs()

    def start_bmcs(self, *nodes):
        self.simulators |= {node: self._start(node) for node in nodes or NODES if node not in self.simulators}

    def stop_bmcs(self, *nodes):
        for node in set(nodes or NODES) & set(self.simulators):
            simulator = self.simulators.pop(node)
            simulator.kill()
            simulator.wait()

    def _start(self, node):
        folder = Path(self.layout.base, f"bmc-{node}")
        folder.mkdir(exist_ok=True)
        (folder / "chassis").write_text(CHASSIS.format(socket=self.layout.power_socket, node=node))
        (folder / "chassis").chmod(0o700)
        (folder / "lan.conf").write_text(
            LAN.format(address=ADDRESSES["client"], port=PORTS[node], chassis=folder / "chassis", password=PASSWORD))
        (folder / "bmc.emu").write_text(EMULATION)
        # The world's sweep ends every process in its namespaces, even if this one is killed.
        simulator = subprocess.Popen(
            ["nsenter", f"--net={self.layout.netns_path('client')}", "--", "ipmi_sim", "-c", folder / "lan.conf",
             "-f", folder / "bmc.emu", "-s", folder, "-n"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        while simulator.poll() is None:
            if f":{PORTS[node]:04X} " in Path(f"/proc/{simulator.pid}/net/udp").read_text():
                return simulator
            time.sleep(0.01)
        raise WorldError(f"ipmi_sim ended with status {simulator.returncode}")

    def destroy(self, keep=False):
        self.stop_bmcs()
        return super().destroy(keep)
