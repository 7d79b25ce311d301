"""Runs the cases of one kind of pair with pools on DRBD."""

from vm.drbd.drbd_cases import DrbdCases
from vm.drbd.drbd_gate import GateCases
from vm.drbd.drbd_layers import LayersCases
from vm.drbd.drbd_third_machine import ThirdMachineCases
from vm.drbd.drbd_witness import WitnessCases

SETUPS = {"plain": DrbdCases, "witness": WitnessCases, "gate": GateCases, "third-machine": ThirdMachineCases,
          "layers": LayersCases}
CASES = tuple(dict.fromkeys(case for setup in SETUPS.values() for case in (*setup.faults, *setup.procedures)))


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair", "hapair-reserve")
    setup = SETUPS[given.setup]
    with setup.lab_class(lab.folder) as drbd_lab:
        drbd_lab.set_up(given.preset)
        setup(drbd_lab).run(given.case or (*setup.faults, *setup.procedures), given.node or ("alpha", "beta"))
    return 0
