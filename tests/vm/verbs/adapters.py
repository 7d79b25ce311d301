"""The fabric on soft devices that imitate real adapters (verbs/adapter_shim.cc), and a pair whose firmware stalls."""

import json
import time

from driver import expect
from vm.labs.machine import NODES
from vm.labs.pair import PROGRAMS, Pair
from vm.verbs.contracts import SUITES, run_suite

# The soft device, alpha's profile and beta's, and the tests. alpha connects, and beta accepts.
CASES = {
    "no-windows": ("rxe", "no-windows", "no-windows", "*"),
    "slow-firmware": ("rxe", "slow-firmware", "slow-firmware", "*Contract*"),
    "small-depth": ("rxe", "small-depth", "none", "*Contract*"),
    "small-depth-partner": ("rxe", "none", "small-depth", "*Contract*"),
    "long-ack": ("rxe", "long-ack", "long-ack", "*Contract*"),
    "bond": ("rxe", "bond", "none", "*ABond*"),
    "iwarp-access": ("siw", "iwarp-access", "iwarp-access", "*Contract*"),
}
# The kernel reports a failover only if it changes the bond's hardware address, as it always does on InfiniBand.
BOND = ("modprobe -a bonding dummy && ip link add bond5 type bond mode active-backup fail_over_mac active && "
        "for port in port0 port1; do ip link add $port type dummy && ip link set $port master bond5; done && "
        "ip link set bond5 up && ip addr add 10.9.5.1/24 dev bond5 && "
        "rdma link add bonded type rxe netdev bond5").replace("ip ", "/usr/bin/ip ")


def environment(profile):
    return f"LD_PRELOAD=/usr/bin/adapter_shim ADAPTER={profile}"


class TwoRails(Pair):
    """alpha's firmware is slow."""

    def configuration(self, node):
        config = super().configuration(node)
        one = config["ccm"]["rails"][0]
        two = {key: one[key].replace("10.9.0.", "10.9.1.") for key in ("address", "partner_address")}
        config["ccm"]["rails"] = [one | {"traffic_class": 106}, one | two | {"name": "two"}]
        return config

    def start_ccmd(self, node):
        words = environment("slow-firmware" if node == "alpha" else "none")
        self.machines[node].must(f"{words} setsid ccmd --phase root >> /tmp/ccmd.log 2>&1 < /dev/null & "
                                 "echo $! > /tmp/ccmd.pid; until [ -S /run/hapair/ccm.sock ]; do sleep 0.05; done", 60)

    def rails(self, node):
        return {rail["name"]: rail for rail in json.loads(self.hapair(node, "rails") or '{"rails": []}')["rails"]}

    def connected(self, node):
        return {name for name, rail in self.rails(node).items() if rail["handshake"] == "connected"}

    def wait_connected(self, *names):
        self.wait(lambda: all(self.connected(node) == set(names) for node in NODES), f"{names} are connected")

    def acceptance_test(self, node, words=""):
        status, shown = self.machines[node].run(f"{words} hapair rails test --json", 90)
        return status, json.loads(shown)["rails"][0]


def stall(lab):
    """The stall lasts until the test ends it, so whatever happens meanwhile has not waited for it."""
    pair = TwoRails(lab)
    alpha, beta = lab.machines.values()
    for node in NODES:
        pair.configure(node)
    status, rail = pair.acceptance_test("alpha", environment("no-windows"))
    expect(status == 1 and rail["device"]["memory_windows"] == "advertised-only",
           "without ccmd, rails test fails and still reports the device")
    for node in NODES:
        pair.start_ccmd(node)
    pair.wait_connected("one", "two")
    for node, machine in lab.machines.items():
        classes = machine.must("cd /tmp; ls class.*").split()
        expect(classes == ["class.rxe0.106", "class.rxe1.0"], f"{node} uses each rail's traffic class: {classes}")
    alpha.must("touch /tmp/stall /tmp/guard-main-thread")
    beta.must("kill $(cat /tmp/ccmd.pid); while kill -0 $(cat /tmp/ccmd.pid) 2>/dev/null; do sleep 0.1; done")
    pair.start_ccmd("beta")
    pair.wait(lambda: alpha.run("test -e /tmp/stalled")[0] == 0, "the setup on rail one stalls")
    pair.wait_connected("two")
    before = {node: pair.rails(node)["two"] for node in NODES}
    time.sleep(2)
    for node in NODES:
        now = pair.rails(node)["two"]
        expect(now["reads"] > before[node]["reads"] and now["sessions"] == before[node]["sessions"],
               f"during the stall, {node} made {now['reads'] - before[node]['reads']} reads over rail two")
    status, rail = pair.acceptance_test("beta")
    expect(status == 1 and rail["handshake"][0]["result"] == "failed", f"rails test reports {rail['problems']}")
    alpha.must("rm /tmp/stall")
    pair.wait_connected("one", "two")
    status, shown = beta.run("hapair rails test", 90)
    print(shown, flush=True)
    expect(status == 0 and "soft-RoCE" in shown, "after the stall, both rails pass")
    return 0


def port_clash(lab):
    """An iWARP adapter takes its ports from the host's TCP, where the dashboard has the same default."""
    pair = TwoRails(lab)
    pair.configure("alpha")
    lab.machines["alpha"].must("nc -l -p 7480 > /dev/null 2>&1 < /dev/zero & "
                               "until netstat -ltn | grep -q :7480; do sleep 0.1; done", 20)
    _, rail = pair.acceptance_test("alpha", environment("iwarp-access"))
    expect("listens on TCP port 7480" in json.dumps(rail["problems"]), f"rails test reports {rail['problems']}")
    return 0


# The soft device and the test of each case that runs hapair's programs.
PAIR_CASES = {"stall": ("rxe", stall), "port-clash": ("siw", port_clash)}
NAMES = (*CASES, *PAIR_CASES)


def contracts(lab, name):
    fabric, *profiles, tests = CASES[name]
    if name == "bond":
        lab.machines["alpha"].must(BOND)
    suites = ["fabric"] if name == "bond" else SUITES
    return max(run_suite(lab, fabric, suite, tests, [environment(profile) for profile in profiles]) for suite in suites)


def scenario(lab, built, given):
    names = given.case or NAMES
    tools = [program for suite in SUITES.values() for program in suite]
    programs = built(given.preset, "adapter_shim", *tools, *PROGRAMS)
    lab.more_modules = ("bonding", "dummy")
    failed = []
    for name in names:
        print(f"adapter: {name}", flush=True)
        fabric = (CASES | PAIR_CASES)[name][0]
        lab.up((fabric, fabric), programs)
        if contracts(lab, name) if name in CASES else PAIR_CASES[name][1](lab):
            failed.append(name)
        lab.down()
    print(f"{len(names) - len(failed)} of {len(names)} passed", *failed)
    return 1 if failed else 0
