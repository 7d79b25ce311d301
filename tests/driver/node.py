"""What a test can do with a machine, whether that is a set of namespaces or a VM."""

import json

from .checks import LONG_S, MachineError, show


class Node:
    """A server with a BMC has these faults and repairs. A kind of node may have more.

    power-off, power-on        its BMC keeps answering
    mains-loss, mains-return   its BMC dies too
    hang, resume               nothing on it runs, and its carriers stay up
    split, rejoin              it reaches everything but its partner
    bmc-loss, bmc-return
    """
    node = ""  # its name

    def run(self, command, timeout_s=60):
        """Returns the exit status and all output of a line of shell."""
        raise NotImplementedError

    def faults(self):
        """A function for each name."""
        raise NotImplementedError

    def fault(self, kind):
        faults = self.faults()
        if kind not in faults:
            raise MachineError(f"{self.node} has no fault {kind}; it has {', '.join(faults)}")
        faults[kind]()

    def must(self, command, timeout_s=60):
        status, shown = self.run(command, timeout_s)
        if status != 0:
            raise MachineError(f"{self.node}: {command} ended with {status}:\n{shown}")
        return shown

    def hapair(self, words):
        """Shows the command and its output. It must succeed."""
        said = self.must(f"hapair {words}", 2 * LONG_S)
        show(f"{self.node}# hapair {words}\n{said}".strip())
        return said

    def ask(self, words):
        """The command's JSON, whatever its exit status. Empty if it has printed none."""
        said = self.run(f"hapair {words} --json 2>/dev/null", LONG_S)[1]
        return json.loads(said) if said.startswith("{") else {}

    def serves(self):
        return {pool["name"] for pool in self.ask("status").get("pools", []) if pool["state"] == "serving"}

    def events(self, kind=None):
        lines = self.must("hapair events --last 2000 --json", LONG_S).splitlines()
        return [event for event in map(json.loads, lines) if kind in (None, event.get("kind"))]
