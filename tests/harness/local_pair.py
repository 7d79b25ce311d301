"""Two nodes as plain processes of this machine, with scripted resource agents. They need no root."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from driver import wait
from world.layout import NODES, partner_of

from .config import local_config, shm_rail, write_config

PATIENCE_S = 120
# Runs the node's hook file first, if there is one.
AGENT = """#!/bin/sh
node=${0%/ocf/*}
state=$node/running/$OCF_RESOURCE_INSTANCE
[ ! -e "$node/hook" ] || . "$node/hook"
case $1 in
  start) : >"$state" ;;
  stop) [ ! -e "$state" ] || exec rm "$state" ;;
  monitor) [ -e "$state" ] || exit 7 ;;
esac
"""


def scripted(name, **options):
    return {"name": name, "type": "ocf:test:Scripted", **options}


def commands_in(build_folder):
    places = {"ccmd": "ccm/daemon", "hapaird": "agent/daemon", "hapair": "agent/cli"}
    return {name: [Path(build_folder, place, name).absolute()] for name, place in places.items()}


class LocalPair:
    """pool-a is at home on alpha. Nothing is fenced, and nothing is given back automatically."""

    def __init__(self, build_folder, resources, **pool_options):
        self.commands = commands_in(build_folder)
        self.folder = Path(tempfile.mkdtemp(prefix="hapair-local-", dir="/var/tmp"))
        # Loopback addresses that no other pair uses.
        subnet = f"127.{1 + os.getpid() % 250}.{os.getpid() // 250 % 250}"
        self.addresses = {"alpha": f"{subnet}.1", "beta": f"{subnet}.2"}
        self.node_init = Path(build_folder, "ccm/container/hapair-node-init").absolute()
        self.processes = {}
        self.script_agent("Scripted", "test")
        for node in NODES:
            (self.folder / node / "running").mkdir()
            write_config(self.config(node), local_config(
                "local", node, str(self.folder), state_dir=str(self.folder / node / "state"),
                ccm={"rails": [shm_rail("shm", str(self.folder / "shm"))]},
                takeover={"automatic": False}, giveback={"automatic": False},
                pools=[{"name": "pool-a", "home": "alpha", "resources": resources, **pool_options}]))

    def script_agent(self, name, provider="hapair"):
        for node in NODES:
            agent = self.folder / node / "ocf/resource.d" / provider / name
            agent.parent.mkdir(parents=True, exist_ok=True)
            agent.write_text(AGENT)
            agent.chmod(0o755)

    def config(self, node):
        return self.folder / node / "hapair.json"

    def environment(self, node):
        return os.environ | {"OCF_ROOT": str(self.folder / node / "ocf")}

    def set_hook(self, node, text):
        (self.folder / node / "hook.new").write_text(text + "\n")
        (self.folder / node / "hook.new").rename(self.folder / node / "hook")

    def change_config(self, node, change):
        config = json.loads(self.config(node).read_text())
        change(config)
        write_config(self.config(node), config)

    def use_network(self):
        """An iWARP rail and UDP heartbeats on loopback, and a mailbox disk."""
        self.mailbox = self.folder / "mailbox"
        self.mailbox.write_bytes(bytes(256 << 10))
        for node in NODES:
            ends = {"address": self.addresses[node], "partner_address": self.addresses[partner_of(node)]}
            self.change_config(node, lambda config: config.update(ccm={
                "rails": [{"name": "rail", "fabric": "iwarp", **ends}], "networks": [{"name": "lan", **ends}],
                "mailbox_disks": [{"name": "box", "device": str(self.mailbox)}]}))
        self.hapair("alpha", "mailbox", "init", self.mailbox).check_returncode()

    def stop(self, node, program, number=signal.SIGKILL):
        self.processes[node, program].send_signal(number)
        return self.processes[node, program].wait()

    def start(self, *programs, nodes=NODES):
        for program in programs or ("ccmd", "hapaird"):
            for node in nodes:
                if program == "hapaird" and '"fencing"' in self.config(node).read_text():
                    self.hapair(node, "fence", "accept")
                self.processes[node, program] = subprocess.Popen(
                    ["setpriv", "--pdeathsig", "KILL", *self.commands[program], "--config", self.config(node)],
                    env=self.environment(node), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def start_in_container(self, node):
        """Both daemons, under a watchdog at NODE/watchdog that ends only them. This needs root."""
        self.processes[node, "container"] = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--mount-proc", "--kill-child", self.node_init,
             "--watchdog", self.folder / node / "watchdog", "--", "sh", "-c", '"$1" --config "$0" & "$2" --config "$0"',
             self.config(node), *self.commands["ccmd"], *self.commands["hapaird"]],
            env=self.environment(node), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def hapair(self, node, *words):
        return subprocess.run([*self.commands["hapair"], "--config", self.config(node), *words],
                              env=self.environment(node), capture_output=True, text=True, check=False)

    def status(self, node):
        return json.loads(self.hapair(node, "status", "--json").stdout or "{}")

    def findings(self, node):
        """The codes of its health."""
        health = json.loads(self.hapair(node, "health", "--json").stdout or "{}")
        return {finding["code"] for finding in health.get("findings", [])}

    def pool(self, node):
        return self.status(node).get("pools", [{}])[0]

    def events(self, node, kind):
        path = self.folder / node / "state/records.jsonl"
        lines = path.read_text().split("\n")[:-1] if path.exists() else []
        return [json.loads(line) for line in lines if f'"kind":"{kind}"' in line]

    def wait(self, what, condition):
        wait(what, condition, PATIENCE_S, 0.1,
             lambda: "".join(self.hapair(node, "events", "--last", "30").stdout for node in NODES))

    def wait_partner(self, node, **expected):
        self.wait(f"{node} reports its partner as {expected}",
                  lambda: expected.items() <= self.status(node).get("partner_status", {}).items())

    def wait_served(self, node):
        self.wait(f"{node} serves the pool", lambda: self.pool(node).get("state") == "serving")

    def end(self):
        for process in self.processes.values():
            process.kill()
            process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)
