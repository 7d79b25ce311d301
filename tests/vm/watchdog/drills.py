"""`hapair drill run` on a pair over soft-RoCE: faults that only a whole machine can have. alpha drills, beta has the fault, and the two
speak by ssh (dropbear), as an operator's pair does. The power switch is the host: it does what alpha's fence agent asks for."""

import json
import os
import subprocess
import time

from driver import MachineError, show
from vm.labs.kernel import quietly
from vm.labs.machine import NODES
from vm.labs.pair import HERE, PROGRAMS, Pair, other

FAULTS = ("clock-jump", "memory-load", "power-off", "panic", "reset")
SSH = ("/usr/sbin/dropbear", "/usr/bin/dbclient")
DRILL_PATIENCE_S = 300


class DrillPair(Pair):
    def __init__(self, lab, fabrics=None):
        super().__init__(lab, fabrics)
        self.keys = {}
        for name in ("host", "client"):
            path = os.path.join(lab.folder, f"{name}.key")
            quietly("dropbearkey", "-t", "ed25519", "-f", path)
            with open(path, "rb") as file:
                self.keys[name] = file.read()
            told = subprocess.run(["dropbearkey", "-y", "-f", path], check=True, capture_output=True, text=True).stdout
            self.keys[f"{name}.public"] = next(line for line in told.splitlines() if line.startswith("ssh-")).encode() + b"\n"

    def configuration(self, node):
        configuration = super().configuration(node)
        configuration["fencing"]["devices"][0] |= {"agent": "/usr/bin/fence_host", "timeout_ms": 60000}
        configuration["fencing"]["limit"] = 10  # each drill takes one
        configuration["drills"] = {
            "partner_command": ["/usr/bin/dbclient", "-T", "-y", "-y", "-i", "/root/.ssh/id", f"root@10.9.1.{NODES.index(other(node)) + 1}"],
            "allow": list(FAULTS), "longest_ms": 240000}
        return configuration

    def configure(self, node):
        super().configure(node)
        machine = self.machines[node]
        with open(os.path.join(HERE, "guest", "fence_host"), "rb") as file:
            machine.put("/usr/bin/fence_host", file.read(), "755")
        machine.must("mkdir -p /root/.ssh; chmod 700 /root /root/.ssh")
        machine.put("/root/.ssh/host", self.keys["host"])
        machine.put("/root/.ssh/id", self.keys["client"])
        machine.put("/root/.ssh/authorized_keys", self.keys["client.public"])
        machine.must("setsid dropbear -s -r /root/.ssh/host -P /tmp/dropbear.pid > /dev/null 2>&1 < /dev/null")


class Switch:
    """beta's power, for alpha's fence agent. A machine that boots is set up again as soon as it can be."""

    def __init__(self, pair):
        self.pair = pair
        self.alpha, self.beta = pair.machines["alpha"], pair.machines["beta"]
        self.boots = False

    def turn(self):
        """Carries out what was asked for since the last time."""
        told = self.alpha.must("for order in /tmp/power-orders/*[0-9]; do [ -e $order ] && echo \"$order $(cat $order)\"; done; true")
        for order, action in (line.split() for line in told.splitlines()):
            show(f"  the power switch of beta: {action}")
            if action == "off":
                self.beta.power_off()
                self.boots = False
            elif self.beta.pid() is None:
                with open(self.beta.path("how.json"), encoding="utf-8") as file:
                    self.beta.start(**json.load(file), owned=True)
                self.boots = True
            self.pair.power("alpha", action)
            self.alpha.must(f"rm {order}")
        if self.boots and "LAB READY" in self.beta.console():
            self.boots = False
            self.pair.configure("beta")
            self.pair.start("beta")


def drill(pair, switch, fault):
    """What was not as expected."""
    alpha = pair.machines["alpha"]
    pair.wait_well()
    pair.wait(lambda: alpha.run(f"hapair drill plan {fault}")[0] == 0, f"the pair is ready for {fault}")
    alpha.must(f"rm -f /tmp/drill.*; (setsid hapair drill run {fault} --yes verbs --patience 3m --json > /tmp/drill.json 2> /tmp/drill.said; "
               "echo $? > /tmp/drill.status) > /dev/null 2>&1 < /dev/null &")
    until = time.monotonic() + DRILL_PATIENCE_S
    while not (status := alpha.run("cat /tmp/drill.status 2>/dev/null")[1].strip()):
        if time.monotonic() > until:
            raise MachineError(f"{fault}: no end in {DRILL_PATIENCE_S} s\n{pair.logs()}")
        switch.turn()
        time.sleep(0.05)
    said = alpha.must("cat /tmp/drill.said").strip()
    if said:
        return [f"{fault}: {said}"]
    show(alpha.must("hapair drill report").rstrip())
    report = json.loads(alpha.must("cat /tmp/drill.json"))
    problems = [f"{fault}: {check['text']}" for check in report["checks"] if not check["ok"]]
    if report["problem"]:
        problems.append(f"{fault}: {report['problem']}")
    if status != "0" and not problems:
        problems.append(f"{fault}: hapair drill run ended with {status}")
    return problems


def scenario(lab, built, preset):
    """Exit status: 0 only if each drill went as its catalogue says."""
    began = time.monotonic()
    _, booted = lab.up(("rxe", "rxe"), [*built(preset, *PROGRAMS), *SSH])
    show(f"two machines with soft-RoCE, up in {booted:.1f} s")
    pair = DrillPair(lab)
    for node in NODES:
        pair.configure(node)
    for node in NODES:
        pair.start(node)
    pair.wait_well()
    switch = Switch(pair)
    problems = []
    for fault in FAULTS:
        problems += drill(pair, switch, fault)
    for problem in problems:
        show(f"NOT AS EXPECTED: {problem}")
    show(f"{len(FAULTS)} drills, {len(problems)} surprises, {time.monotonic() - began:.0f} s")
    if not problems:
        return 0
    raise MachineError("not every drill went as expected")
