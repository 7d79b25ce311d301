"""A new pair whose BMCs show no identity, from the first start to its acceptance. The BMCs are ipmi_sim.

usage: acceptance_test.py BUILD_FOLDER [--more]

  --more  instead: a BMC that only presses the power button, a reload during the test, and a stranger in a level"""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import jsonschema

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect  # noqa: E402
from driver.namespaces import ROOT, NamespacePair, bmc  # noqa: E402

ACCEPT = "hapair drill run acceptance --yes demo"
# These nodes have no systemd, and their init restarts hapaird whenever it can run.
SYSTEMCTL = """#!/bin/sh
[ "$1" = start ] && exec umount /usr/local/sbin/hapaird
mount --bind /bin/false /usr/local/sbin/hapaird
pid=$(cut -d' ' -f1 /var/lib/hapair/lock)
kill "$pid"
while [ -e "/proc/$pid" ]; do sleep 0.1; done
"""
# A BMC whose power is a file. It fails "off" and then acts, or with /run/button accepts it and stays on.
STRANGER = """#!/bin/sh
case "$*" in
  *"power off") echo off >>/run/stranger-log
    [ ! -e /run/button ] || exit 0
    setsid -f sh -c 'sleep 2; echo off >/run/stranger' >/dev/null 2>&1
    exit 1 ;;
  *"power on") echo on >/run/stranger ;;
  *"power status") echo "Chassis Power is $(cat /run/stranger 2>/dev/null || echo on)" ;;
  *) exit 1 ;;
esac
"""


def prepare(pair):
    for name, text in (("systemctl", SYSTEMCTL), ("stranger", STRANGER)):
        Path(pair.world.layout.programs, name).write_text(text)
        Path(pair.world.layout.programs, name).chmod(0o755)
    for node in pair.nodes:
        Path(pair.world.layout.node(node.node, "etc/hapair/untested-devices")).touch()


def use_default_drills(_node, configuration):
    configuration["drills"] = {"partner_command": configuration["drills"]["partner_command"]}


def change(pair, node, edit):
    path = Path(pair.world.layout.node(node.node, "etc/hapair/hapair.json"))
    configuration = json.loads(path.read_text())
    edit(configuration)
    path.write_text(json.dumps(configuration))
    pair.wait("the file is reloaded", lambda: node.run("hapair reload")[0] == 0)


def set_program(pair, node, program):
    change(pair, node, lambda config: config["fencing"]["devices"][0]["options"].update(ipmitool_path=program))


def codes(node):
    return {finding["code"] for finding in node.ask("health").get("findings", [])}


def states(report):
    return {(node["node"], step["name"]): step["state"] for node in report["nodes"] for step in node["steps"]}


def test_an_untested_device_is_not_used(pair):
    alpha, beta = pair.nodes
    set_program(pair, alpha, "/usr/local/sbin/stranger")
    for node in pair.nodes:
        pair.wait("health names the test", lambda: codes(node) == {"fence-unconfirmed", "no-confirmed-fence"})
    expect(alpha.run("hapair drill run power-off --yes demo")[0] == 1, "a takeover is not drilled yet")
    beta.fault("hang")
    pair.wait("the fence fails", lambda: alpha.events("fence-failed"))
    expect(alpha.run("test -e /run/stranger-log")[0] == 1, "the stranger stays on")
    expect(alpha.serves() == {"pool-a"}, "alpha does not start the pool of beta")
    beta.fault("resume")
    pair.wait_home()


def test_a_stranger_fails_its_test(pair):
    alpha, _ = pair.nodes
    status, said = alpha.run(ACCEPT, 300)
    expect(status == 1 and "beta kept running" in said, f"the acceptance finds the stranger:\n{said}")
    expect(alpha.must("cat /run/stranger").strip() == "on", "the stranger is on again")
    expect(alpha.ask("status")["fence_health"][0]["unconfirmed"] and pair.fenced() == [], "the device stays unused")
    set_program(pair, alpha, "/usr/bin/ipmitool")


def test_a_power_button_fails_its_test(pair):
    alpha, _ = pair.nodes
    alpha.must("touch /run/button")
    change(pair, alpha, lambda config: config["fencing"]["devices"].pop())
    status, said = alpha.run(ACCEPT, 300)
    expect(status == 1 and "only press the power button" in said, f"the acceptance names the cause:\n{said}")
    pair.wait_home()
    expect(alpha.ask("status")["fence_health"][0]["unconfirmed"], "the device stays unused")


def test_nothing_begins_unless_both_nodes_allow_it(pair):
    alpha, _ = pair.nodes
    change(pair, alpha, lambda config: config["drills"].update(allow=["planned"]))
    status, said = alpha.run(ACCEPT, 300)
    expect(status == 1 and "drills.allow on alpha" in said and pair.fenced() == [], f"it is refused at once: {said}")
    change(pair, alpha, lambda config: config["drills"].pop("allow"))


def test_a_result_holds_only_for_the_address_that_was_switched(pair):
    alpha, _ = pair.nodes
    pair.wait("the drill can start", lambda: alpha.run("hapair drill plan power-device")[0] == 0)
    with ThreadPoolExecutor() as threads:
        drill = threads.submit(alpha.run, "hapair drill run power-device --yes demo", 300)
        pair.wait("beta is switched off", pair.fenced)
        change(pair, alpha, lambda config: config["fencing"]["devices"][0]["options"].update(
            ip="127.0.0.2", ipmitool_path="/usr/local/sbin/stranger"))
        status, said = drill.result()
    expect(status == 1 and "changed during its test" in said, f"the drill fails:\n{said}")
    expect(alpha.ask("status")["fence_health"][0]["unconfirmed"], "the new address stays unused")


def test_a_stranger_does_not_pass_with_its_level(pair):
    alpha, _ = pair.nodes

    def add_stranger(config):
        power = config["fencing"]["devices"][0] | {"level": 1}
        config["fencing"]["devices"] = [power | {"name": "second"}, power | {
            "options": bmc.options_for("beta", "ipmi")}]
    change(pair, alpha, add_stranger)
    pair.wait("the drill can start", lambda: alpha.run("hapair drill plan power-device")[0] == 0)
    status, said = alpha.run("hapair drill run power-device --yes demo", 300)
    expect(status == 1 and "went off before second" in said, f"the drill fails:\n{said}")
    expect(alpha.run("test -e /run/stranger-log")[0] == 1, "the stranger stays on")
    pair.wait_home()


def test_both_nodes_are_accepted(pair):
    alpha, beta = pair.nodes
    said = alpha.run(ACCEPT, 300)[1]
    expect("beta now tests alpha" in said and "is accepted" not in said, f"the session ends with its node:\n{said}")
    status, said = beta.run(ACCEPT, 300)
    expect(status == 0 and "The pair demo is accepted" in said, f"the same command follows the rest:\n{said}")
    pair.wait_healthy()
    report = alpha.ask("drill report acceptance")
    jsonschema.validate(report, json.loads((ROOT / "deploy/schema/acceptance.schema.json").read_text()))
    for node in pair.nodes:
        expect(states(report)[node.node, "power devices"] == states(report)[node.node, "power loss"] == "passed",
               f"{node.node} was tested")
    expect(bmc.PASSWORD not in json.dumps(report), "the report has no password")
    drills = alpha.hapair("drill report --all")
    expect(alpha.run(ACCEPT)[0] == 0 and alpha.hapair("drill report --all") == drills, "nothing is repeated")
    alpha.hapair("fence forget")
    pair.wait("a forgotten test ends the acceptance", lambda: alpha.ask("drill report acceptance")["outdated"])
    alpha.hapair("fence accept")


def test_a_new_mainboard_is_tested_again(pair):
    alpha, beta = pair.nodes
    # The machine's identity is read at the start of hapaird.
    beta.must("""mount -t tmpfs sys /sys/class; mkdir -p /sys/class/dmi/id; echo new >/sys/class/dmi/id/product_uuid
                 kill -9 $(cut -d' ' -f1 /var/lib/hapair/lock)""")
    pair.wait("alpha stops using the device", lambda: alpha.ask("status")["fence_health"][0]["unconfirmed"])
    expect(not beta.ask("status")["fence_health"][0]["unconfirmed"], "the device for alpha stays in use")


def main():
    with closing(NamespacePair(sys.argv[1], "ipmi", use_default_drills)) as pair:
        pair.start(lambda: prepare(pair))
        usual = (test_an_untested_device_is_not_used, test_a_stranger_fails_its_test,
                 test_nothing_begins_unless_both_nodes_allow_it, test_both_nodes_are_accepted,
                 test_a_new_mainboard_is_tested_again)
        more = (test_a_result_holds_only_for_the_address_that_was_switched,
                test_a_stranger_does_not_pass_with_its_level, test_a_power_button_fails_its_test)
        for test in more if "--more" in sys.argv else usual:
            test(pair)
        pair.verify()


main()
