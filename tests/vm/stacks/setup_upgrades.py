"""A rolling upgrade of a setup with BMCs, in which each node loses mains power while the releases differ,
and one afterwards."""

from driver import LONG_S
from vm.drbd.drbd_witness import WitnessCases, WitnessLab
from vm.failures.failures import FILES, HOMES, Failures
from vm.labs.failure_lab import SHORT_LIMITS, FailureLab
from vm.labs.stack_pair import SLOWEST_HEARTBEATS
from vm.stacks.stack_upgrade import UpgradeLab, upgrade


class Upgrade:
    edits = f"{SHORT_LIMITS} {SLOWEST_HEARTBEATS}"

    def upgrade_with_mains_losses(self):
        alpha, beta = self.lab.servers
        self.set_up()
        for server, victims in ((beta, (beta, alpha)), (alpha, (alpha,))):
            upgrade(server)
            self.wait_redundant()
            for victim in victims:
                victim.must("sync", LONG_S)
                self.mains(victim)
                self.wait_redundant()
        self.pair.verify()


class ReservedUpgradeLab(UpgradeLab, FailureLab):
    pass


class ReservedUpgrade(Upgrade, Failures):
    pass


class WitnessUpgradeLab(UpgradeLab, WitnessLab):
    pass


class WitnessUpgrade(Upgrade, WitnessCases):
    pass


def with_reserved_disks(folder, given):
    with ReservedUpgradeLab(given.release, folder, True) as lab:
        disks = lab.start(given.preset, [FILES.name, HOMES.name], False)
        ReservedUpgrade(lab, (FILES, HOMES), disks).upgrade_with_mains_losses()


def with_drbd_and_witness(folder, given):
    with WitnessUpgradeLab(given.release, folder) as lab:
        lab.set_up(given.preset)
        cases = WitnessUpgrade(lab)
        cases.upgrade_with_mains_losses()
        cases.compare_copies()


SETUPS = {"reserved-disks": with_reserved_disks, "drbd-witness": with_drbd_and_witness}


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair", "hapair-reserve")
    SETUPS[given.setup](lab.folder, given)
    return 0
