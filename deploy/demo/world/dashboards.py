"""The web page of each node, on this machine's own loopback, where a browser reaches it. Its program stands outside of the
node, and reaches the node's agent by its socket; so the page also shows a node that has lost its power."""

import shutil
import socket
import subprocess

from .command import ENVIRONMENT
from .layout import NODES, WorldError
from .world import programs_below

PROGRAM = "hapair-dashboard"
FIRST_PORT = 7480  # hapair's own default


def port_for(node):
    """The next after hapair's default; 0, which is any, where another program has it."""
    port = FIRST_PORT + NODES.index(node)
    with socket.socket() as trial:
        trial.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            trial.bind(("127.0.0.1", port))
        except OSError:
            return 0
    return port


def configured(node, configuration):
    """Who reaches this machine's loopback may move the demonstration's pools."""
    return {**configuration, "dashboard": {"port": port_for(node), "actions": True}}


class Dashboards:
    def __init__(self, layout, build_folder):
        self.layout = layout
        self.build_folder = build_folder
        self.processes = {}
        self.addresses = {}

    def start(self):
        found = programs_below(self.build_folder, (PROGRAM,))
        if PROGRAM not in found:
            raise WorldError(f"{self.build_folder} does not have {PROGRAM}: build it")
        program = shutil.copy2(found[PROGRAM], self.layout.programs)
        for node in NODES:
            log = self.layout.node(node, "dashboard.log")
            with open(log, "wb") as err:
                process = subprocess.Popen(
                    [program, "--config", self.layout.node(node, "etc/hapair/hapair.json"), "--socket", self.layout.agent_socket(node),
                     "--state-dir", self.layout.node(node, "var/lib/hapair"), "--any-account"],
                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=err, env=ENVIRONMENT, start_new_session=True)
            self.processes[node] = process
        for node, process in self.processes.items():
            word = process.stdout.readline().decode().split()
            if len(word) != 2:
                with open(self.layout.node(node, "dashboard.log"), encoding="utf-8") as file:
                    raise WorldError(f"the page of {node} is not served: {file.read().strip()}")
            self.addresses[node] = word[1]

    def end(self):
        for process in self.processes.values():
            process.terminate()
        for process in self.processes.values():
            try:
                process.wait(5)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
            process.stdout.close()
        self.processes = {}
