"""Runs the cases of one kind of pair with pools on DRBD."""

from drbd_cases import DrbdCases
from drbd_layers import LayersCases
from drbd_third_machine import ThirdMachineCases
from drbd_witness import WitnessCases
from failure_logs import keep_logs
from machine import MachineError

SETUPS = {"plain": DrbdCases, "witness": WitnessCases, "third-machine": ThirdMachineCases, "layers": LayersCases}
CASES = tuple(dict.fromkeys(case for setup in SETUPS.values() for case in (*setup.faults, *setup.procedures)))


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair", "hapair-reserve")
    setup = SETUPS[given.setup]
    drbd_lab = setup.lab_class(lab.folder)
    lab.machines = drbd_lab.machines
    try:
        drbd_lab.set_up(given.preset)
        setup(drbd_lab).run(given.case or (*setup.faults, *setup.procedures), given.node or ("alpha", "beta"))
    except MachineError:
        keep_logs(drbd_lab)
        raise
    finally:
        drbd_lab.down()
    return 0
