"""Fence devices that lead to the wrong server, or to none. The BMCs are ipmi_sim, which needs cipher 3.

usage: wrong_bmc_test.py BUILD_FOLDER"""

import json
import sys
from contextlib import closing
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect  # noqa: E402
from driver.namespaces import NamespacePair, bmc  # noqa: E402

FILE = "/etc/hapair/hapair.json"
# A node has no IPMI driver here, so it reaches its own BMC over the network, unless a file has the GUID.
IPMITOOL = """#!/bin/sh
[ "$1" = -I ] && exec /usr/bin/ipmitool "$@"
[ "$1" = raw ] && cat /etc/hapair/own-guid 2>/dev/null && exit
exec /usr/bin/ipmitool -I lanplus -C 3 -H {ip} -p {ipport} -U {username} -P {password} "$@"
"""


def use_wrapper(_node, configuration):
    configuration["fencing"]["devices"][0]["options"]["ipmitool_path"] = "/etc/hapair/ipmitool"


def install_wrappers(pair):
    for node in pair.nodes:
        path = Path(pair.world.layout.node(node.node, "etc/hapair/ipmitool"))
        path.write_text(IPMITOOL.format(**bmc.options_for(node.node, "ipmi")))
        path.chmod(0o700)
        path.with_name("untested-devices").touch()


def device_of(node):
    return node.ask("status").get("fence_health", [{}])[0]


def change_options(pair, node, change):
    path = Path(pair.world.layout.node(node.node, FILE[1:]))
    configuration = json.loads(path.read_text())
    change(configuration["fencing"]["devices"][0]["options"])
    path.write_text(json.dumps(configuration))
    node.hapair("reload")


def point_at(pair, node, target):
    change_options(pair, node, lambda options: options.update(ipport=bmc.PORTS[target.node]))


def wait_identified(pair):
    pair.wait("each BMC is known to be the partner's", lambda: all(device_of(n).get("identified") for n in pair.nodes))
    pair.wait_healthy()


def survive_a_hang_without_switching(pair, victim, survivor):
    failures = len(survivor.events("fence-failed"))
    victim.fault("hang")
    pair.wait("the fence fails", lambda: len(survivor.events("fence-failed")) > failures)
    expect(pair.fenced() == [], "nothing was switched off")
    victim.fault("resume")


def test_swapped(pair):
    alpha, beta = pair.nodes
    for node in pair.nodes:
        point_at(pair, node, node)
    for node in pair.nodes:
        pair.wait(f"{node.node} knows its own BMC", lambda: "own BMC" in device_of(node).get("problem", ""))
        expect(node.run("hapair health")[0] == 2, "health is critical")
    expect(alpha.run("hapair drill run power-off --yes demo")[0] == 1, "the drill is refused")
    survive_a_hang_without_switching(pair, beta, alpha)
    point_at(pair, alpha, beta)
    point_at(pair, beta, alpha)
    wait_identified(pair)


def test_stranger(pair):
    """beta gets a new mainboard, and its old address leads to another server."""
    alpha, beta = pair.nodes
    beta.must("seq -s ' ' 20 35 >/etc/hapair/own-guid; hapair reload")
    pair.wait("alpha notices", lambda: "another system GUID" in device_of(alpha).get("problem", ""))
    change_options(pair, alpha, lambda options: options.update(privlvl="administrator"))
    expect(device_of(alpha)["health"] == "misconfigured", "another option does not make it another BMC")
    survive_a_hang_without_switching(pair, beta, alpha)
    beta.must("rm /etc/hapair/own-guid")
    pair.wait("beta reloads", lambda: beta.run("hapair reload")[0] == 0)
    wait_identified(pair)


def test_without_a_cipher(pair):
    alpha, beta = pair.nodes
    change_options(pair, alpha, lambda options: options.pop("cipher"))
    wait_identified(pair)
    alpha.hapair("drill run power-off --yes demo")
    beta.fault("bmc-loss")
    said = " ".join(alpha.run("hapair fence test")[1].split())
    expect("does not answer" in said and "IPMI over LAN" in said, f"the message has the usual causes: {said}")


def main():
    with closing(NamespacePair(sys.argv[1], "ipmi", use_wrapper)) as pair:
        pair.start(lambda: install_wrappers(pair))
        wait_identified(pair)
        for test in (test_swapped, test_stranger, test_without_a_cipher):
            test(pair)
        pair.verify()


main()
