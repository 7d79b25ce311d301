"""A witness on a third machine, made by the commands of the manual."""

import re
import time
from pathlib import Path

from driver import LONG_S, expect, wait
from vm.drbd.drbd_cases import DISK_BYTES, DrbdLab
from vm.drbd.drbd_witness import WitnessCases
from vm.labs.failure_lab import ARRAY_ADDRESS, Array
from vm.labs.kernel import ROOT

SERVICE = "rtslib-fb-targetctl"
LATE_S = 150  # longer than the login retries of open-iscsi


def manual():
    """Returns the commands for the witness and for a node, and the disk. Only the address differs."""
    text = Path(ROOT, "docs/arbitration.md").read_text().partition("### A witness\n")[2].partition("\n## ")[0]
    text = text.replace("192.0.2.9", ARRAY_ADDRESS)
    on_witness, on_node = re.findall(r"```sh\n(.*?)```", text, re.DOTALL)
    return on_witness, on_node, re.search(r"--mailbox ([^`]+)`", text)[1]


def run_script(machine, script):
    machine.put("/root/witness.sh", script.encode())
    machine.must("sh -e /root/witness.sh && sync", LONG_S)


class ThirdMachine(Array):
    def boot_words(self, fabric):
        return super().boot_words(fabric).replace(f" systemd.mask={SERVICE}.service", "")


class ThirdMachineLab(DrbdLab):
    client_class = ThirdMachine

    def set_up(self, preset):
        for server in self.servers:
            server.has_watchdog = True
        self.start(preset, list(DISK_BYTES), False)
        on_witness, on_node, disk = manual()
        run_script(self.client, on_witness)
        for server in self.servers:
            server.must(f"echo InitiatorName=iqn.2026-01.org.example:{server.node} >/etc/iscsi/initiatorname.iscsi && "
                        "systemctl restart iscsid", LONG_S)
            run_script(server, on_node)
            wait(f"{server.node} has the witness", lambda: server.run(f"test -b {disk}")[0] == 0)


class ThirdMachineCases(WitnessCases):
    lab_class = ThirdMachineLab
    faults = ("mains", "witness-boots-late")
    init_options = f"--mailbox {manual()[2]}"

    def witness_boots_late(self, victim):
        """The witness is off while a node boots. Its service then restores the target, as at its own boot."""
        survivor = self.partner_of(victim)
        boots = self.lab.power[survivor].boots
        self.lab.client.must(f"systemctl stop {SERVICE}", LONG_S)
        self.wait_witnessed(False)
        power = self.lab.power[victim]
        own_boots = power.boots
        victim.send("systemctl reboot")
        wait(f"{victim.node} boots", lambda: power.boots > own_boots)
        victim.wait_multi_user()
        self.pair.wait_home()
        time.sleep(LATE_S)
        self.lab.client.must(f"systemctl start {SERVICE}", LONG_S)
        self.wait_witnessed(True)
        expect(self.lab.power[survivor].boots == boots, f"{survivor.node} was not reset")
