"""`hapair drill run watchdog` on QEMU's i6300esb, and on the Intel timer of its q35 chipset, which resets at its
second expiry or never. There is no fence device, so only a lease can allow a takeover."""

import json
import time

from driver import expect, show, wait
from vm.labs.machine import NODES
from vm.labs.pair import PROGRAMS, other
from vm.watchdog.drills import SSH, DrillPair
from vm.watchdog.leases import CLOCKS_MS, MAILBOX, LeaseLab, LeaseMachine, LeasePair
from vm.watchdog.watchdog import Resets

TIMEOUT_MS = 5000
# These machines have no systemd.
SYSTEMCTL = b"""#!/bin/sh
case $1 in
  stop) kill -INT $(pidof hapaird); while [ -S /run/hapair/hapair.sock ]; do sleep 0.1; done ;;
  start) setsid hapaird >>/tmp/hapaird.log 2>&1 </dev/null & ;;
  *) exit 1 ;;
esac
"""


class IntelMachine(LeaseMachine):
    resets = True

    def watchdog_hardware(self):
        return ["-global", f"ICH9-LPC.noreboot={'false' if self.resets else 'true'}"]


class IntelLab(LeaseLab):
    more_modules = (*LeaseLab.more_modules, "lpc_ich", "iTCO_wdt")

    def __init__(self, folder, resets):
        super().__init__(folder)
        self.machines["beta"] = IntelMachine(folder, "beta")
        self.machines["beta"].resets = resets


class UntestedPair(LeasePair, DrillPair):
    watchdog_ms = TIMEOUT_MS
    watchdog_modules = {"alpha": "i6300esb", "beta": "lpc_ich iTCO_wdt"}

    def configuration(self, node):
        configuration = super().configuration(node)
        del configuration["drills"]["allow"]
        return configuration

    def configure(self, node):
        super().configure(node)
        self.machines[node].put("/usr/bin/systemctl", SYSTEMCTL, "755")

    def accept_watchdog(self, node):
        """Only the drill does that here."""

    def boot_again(self, node):
        self.machines[node].control = None
        self.machines[node].wait_ready()
        self.configure(node)
        self.start(node)

    def untested(self, node):
        findings = self.machines[node].ask("health").get("findings", [])
        return {finding["node"] for finding in findings if finding["code"] == "watchdog-untested"}

    def serves(self, node, pool):
        return self.pools(node).get(pool, {}).get("state") == "serving"

    def test_watchdog(self, node):
        """Returns the watchdog's part of the report."""
        observer, machine = self.machines[other(node)], self.machines[node]
        wait("the pair is ready for the drill", lambda: observer.run("hapair drill plan watchdog")[0] == 0, 40,
             details=lambda: observer.run("hapair drill plan watchdog")[1])
        machine.forget_console()
        with Resets(machine) as resets:
            observer.must("rm -f /tmp/drill.*; (setsid hapair drill run watchdog --yes verbs --json >/tmp/drill.json "
                          "2>&1; touch /tmp/drill.ended) >/dev/null 2>&1 </dev/null &")
            self.wait(lambda: resets.times or observer.run("ls /tmp/drill.ended")[0] == 0, "a reset or the end")
        if resets.times:
            expect(self.serves(other(node), f"pool-{node[0]}"), f"{node} had handed over its pool")
            self.boot_again(node)
        self.wait(lambda: observer.run("ls /tmp/drill.ended")[0] == 0, "the drill ends")
        show(observer.run("hapair drill report")[1])
        report = json.loads(observer.must("cat /tmp/drill.json"))
        expect(report["ok"] == bool(resets.times), "the drill passes if, and only if, QEMU has reset the machine")
        return report["watchdog"]

    def hang_and_kill_ccmd(self, node):
        """The worst case: the kernel feeds the watchdog once more, shortly before it would have fired."""
        machine, survivor, pool = self.machines[node], other(node), f"pool-{node[0]}"
        reset_ms = machine.ask("status")["ccm"]["watchdog"]["reset_ms"]
        machine.forget_console()
        since_ms = time.monotonic() * 1000
        with Resets(machine) as resets:
            machine.must("kill -STOP $(pidof hapaird)")
            machine.must(f"(until grep -q 'no longer fed' /tmp/ccmd.log; do sleep 0.05; done; "
                         f"sleep {(reset_ms - TIMEOUT_MS / 4) / 1000 - 1}; kill -KILL $(pidof ccmd)) >/dev/null 2>&1 &")
            self.wait(lambda: self.serves(survivor, pool), f"{survivor} serves {pool}")
            expect(resets.times, f"{node} has been reset")
        margin_ms = self.told_ms(survivor, "resource-started", pool, since_ms) - resets.times[0] * 1000
        expect(margin_ms > CLOCKS_MS, f"{node} was reset {margin_ms:.0f} ms before {survivor} started {pool}")
        self.boot_again(node)


def start_pair(lab, programs):
    lab.up(("none", "none"), programs)
    pair = UntestedPair(lab)
    pair.patience_s = 120
    for node in NODES:
        pair.configure(node)
    pair.machines["alpha"].must(f"hapair mailbox init {MAILBOX}")
    for node in NODES:
        pair.start(node)
    pair.wait_well()
    pair.wait(lambda: all(pair.untested(node) == set(NODES) for node in NODES), "health names both watchdogs")
    expect(not any(pool.get("armed") for node in NODES for pool in pair.pools(node).values()), "there is no lease")
    return pair


def with_working_watchdogs(pair):
    """A reset loses these machines' state, so each is tested just before its turn."""
    for node, expiries in (("beta", 2), ("alpha", 1)):
        result = pair.test_watchdog(node)
        expect(round(result["reset_ms"] / TIMEOUT_MS) == expiries, result["text"])
        pair.wait(lambda: pair.pools(other(node))[f"pool-{node[0]}"].get("armed"), f"{node} has a lease")
        pair.hang_and_kill_ccmd(node)
        pair.wait_well()


def with_a_watchdog_that_never_resets(pair):
    beta = pair.machines["beta"]
    beta.must(f"hapair watchdog accept --reset-ms {TIMEOUT_MS}")
    result = pair.test_watchdog("beta")
    expect(not result["ok"] and "did not reset" in result["text"], result["text"])
    pair.wait(lambda: "beta" in pair.untested("alpha"), "the operator's word no longer counts")
    pair.wait_well()
    pair.wait(lambda: not pair.pools("alpha")["pool-b"].get("armed"), "the lease is cancelled")
    beta.must("kill -STOP $(pidof hapaird ccmd)")
    pair.wait(lambda: "confirm-down" in pair.machines["alpha"].ask("status").get("to_do", ""), "alpha asks for help")
    expect(pair.runs("beta", "pool-b") and not pair.runs("alpha", "pool-b"), "only beta runs pool-b")


def scenario(lab, built, given):
    programs = [*built(given.preset, *PROGRAMS), *SSH]
    for resets, story in ((True, with_working_watchdogs), (False, with_a_watchdog_that_never_resets)):
        intel = IntelLab(lab.folder, resets)
        lab.machines = intel.machines
        story(start_pair(intel, programs))
        lab.down()
    return 0
