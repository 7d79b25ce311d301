"""Seeded faults. Each must be found by the check that is meant for it."""

from contextlib import contextmanager

from driver import LONG_S, expect
from vm.chaos import chaos_checks
from vm.chaos.chaos_actions import Command, Episode, Mains
from vm.chaos.chaos_checks import Violation
from vm.chaos.chaos_loads import LOG
from vm.labs.stack_lab import DISK_BYTES

SCHEDULE = """protection bmc
pool one alpha nfs lvm
pool two beta nvme drbd
pool three beta iscsi lvm
"""
SHORT_PATIENCE_S = 30


class StrayWrite(Episode):
    """One block behind the volume."""

    def begin(self):
        self.server.must(f"dd if=/dev/zero of={self.pool.disk} bs=4k count=1 seek={DISK_BYTES // 4096 - 1} "
                         "oflag=direct")


class NeedlessFence(Command):
    command = "hapair drill run power-off --yes lab || true"


class WrongCommand(Command):
    command = "hapair pool move no-such-pool {other}"


class UnlistedMains(Mains):
    """As if health had not listed this failure."""
    kinds = ()


class ForgottenStop(Episode):
    def begin(self):
        self.server.hapair(f"pool stop {self.pool.name} --wait")


@contextmanager
def found_by(check, chaos, patience_s=LONG_S):
    found = None
    chaos.patience_s = patience_s
    try:
        yield
    except Violation as violation:
        found = violation
    chaos.patience_s = LONG_S
    expect(found and found.check == check, f"{check} finds its seeded fault ({str(found)[:150]})")


@contextmanager
def damaged(image, offset_bytes):
    with open(image, "r+b", buffering=0) as file:
        file.seek(offset_bytes)
        saved = file.read(8)
        file.seek(offset_bytes)
        file.write(b"damaged!")
        yield
        file.seek(offset_bytes)
        file.write(saved)


def prove_round_checks(chaos):
    lab, files = chaos.lab, chaos.pair.pools[0]
    with found_by("one-writer", chaos):
        chaos.play([StrayWrite(lab, "beta", files)])
    with found_by("commands-work", chaos):
        chaos.play([WrongCommand(lab, "beta", files)])
    with found_by("no-needless-fence", chaos):
        chaos.play([NeedlessFence(lab, "alpha", files)])
    mains = UnlistedMains(lab, "alpha", files)
    with found_by("true-health", chaos, SHORT_PATIENCE_S):
        chaos.play([mains])
    chaos.repair([mains])
    with found_by("service-returns", chaos, SHORT_PATIENCE_S):
        chaos.play([ForgottenStop(lab, "alpha", files)])
    lab.alpha.hapair(f"pool start {files.name} --wait")
    chaos.pair.wait_healthy()
    chaos.check_locks()
    chaos.mirror.start()
    chaos.mirror.receiver.must(f"dd if=/dev/zero of={LOG} bs=4k count=1 seek=1 conv=notrunc")
    with found_by("no-lost-record", chaos):
        chaos.mirror.check()
    with found_by("mirror-works", chaos):  # the check above has stopped it
        chaos.mirror.check()
    reservation, = chaos.reservations
    reservation.persist(f"--out --release --param-rk={reservation.key:x} --prout-type=1")
    with found_by("no-lost-reservation", chaos):
        reservation.check()


def prove_final_checks(chaos):
    lab, (files, replicated, _) = chaos.lab, chaos.pair.pools
    path, = chaos.pair.locked.values()
    lab.alpha.must(f"dd if=/dev/zero of={path} bs=4k count=1 seek=260 conv=notrunc,fsync")
    with found_by("no-lost-write", chaos):
        chaos.read_back()
    with found_by("no-lost-lock", chaos, SHORT_PATIENCE_S):  # the writer has ended, and released its lock
        chaos.check_locks()
    chaos.check_disks()
    free_space_header = chaos_checks.data_offset_bytes(lab, files) + 512
    with damaged(chaos_checks.images_of(lab, files)[0], free_space_header), found_by("clean-file-system", chaos):
        chaos.check_disks()
    with damaged(chaos_checks.images_of(lab, replicated)[1], 1 << 20), found_by("equal-copies", chaos):
        chaos.check_disks()
