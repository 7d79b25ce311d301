"""What the array and the disk images show about a chaos run."""

import itertools
import subprocess
from contextlib import contextmanager

from driver import LONG_S, MachineError
from vm.labs.kernel import quietly

TRACING = "/sys/kernel/tracing"
# WRITE with 6, 10, 12 and 16 bytes, WRITE SAME with 10 and 16, and UNMAP.
WRITE_OPCODES = (0x0a, 0x2a, 0xaa, 0x8a, 0x41, 0x93, 0x42)


class Violation(MachineError):
    def __init__(self, check, text):
        super().__init__(f"{check}: {text}")
        self.check = check


@contextmanager
def checking(check):
    try:
        yield
    except Violation:
        raise
    except MachineError as error:
        raise Violation(check, str(error)) from error


def require(holds, check, text):
    if not holds:
        raise Violation(check, text)


class WriterWatch:
    """The array records the initiator of each write that it accepts. Each new owner raises the pool's epoch, so the
    writer of a disk may change only that often. One late write by an old owner makes two changes too many."""

    def __init__(self, lab):
        self.lab = lab
        self.pools = self.read_pools()
        if not lab.luns:
            return
        event = f"{TRACING}/events/target/target_cmd_complete"
        writes = " || ".join(f"opcode == {opcode}" for opcode in WRITE_OPCODES)
        lab.client.must(f"echo 16384 >{TRACING}/buffer_size_kb && echo 'scsi_status == 0 && ({writes})' "
                        f">{event}/filter && echo 1 >{event}/enable && : >{TRACING}/trace")

    def read_pools(self):
        return {pool["name"]: pool for pool in self.lab.alpha.ask("status")["pools"]}

    def check(self):
        """Call it while no pool moves."""
        before, self.pools = self.pools, self.read_pools()
        changes = self.lab.client.must(
            f"grep -o '[a-z]* <- LUN [0-9]*' {TRACING}/trace | awk 'last[$4] != $1 {{ last[$4] = $1; print $4, $1 }}'"
            f" && : >{TRACING}/trace", LONG_S)
        for lun, name in enumerate(self.lab.luns):
            seen = [node for number, node in map(str.split, changes.splitlines()) if int(number) == lun]
            require(seen, "one-writer", f"the array has recorded no write to {name}")
            writers = [node for node, _ in itertools.groupby([before[name]["owner"], *seen])]
            epochs = int(self.pools[name]["epoch"]) - int(before[name]["epoch"])
            require(len(writers) - 1 <= epochs, "one-writer",
                    f"{name} was written by {', '.join(writers[:12])} in turn, but its epoch has risen by {epochs}")
        for server in self.lab.servers:
            require("Split-Brain" not in server.must("dmesg", LONG_S), "one-writer", "DRBD's copies have diverged")


def scrub(owner, pool):
    said = owner.must(f"zpool scrub -w {pool.name}; zpool status {pool.name}", LONG_S)
    require("repaired 0B" in said and "with 0 errors" in said, "clean-file-system", said)


def images_of(lab, pool):
    return [machine.disk_file(pool.name) for machine in (lab.servers if pool.storage == "drbd" else [lab.client])]


def data_offset_bytes(lab, pool):
    """LVM aligns its first volume to the disk's preferred size of a request, in whole MiB."""
    with open(images_of(lab, pool)[0], "rb") as image:
        start = image.read(64 << 20)
    return next((offset for offset in range(0, len(start), 1 << 20) if start.startswith(b"XFSB", offset)), 0)


def check_file_system(lab, pool):
    """The pool is stopped."""
    volume = lab.folder / "volume"
    quietly("dd", f"if={images_of(lab, pool)[0]}", f"of={volume}", "bs=1M", "conv=sparse", "iflag=skip_bytes",
            f"skip={data_offset_bytes(lab, pool)}")
    done = subprocess.run(["xfs_repair", "-n", "-f", volume], capture_output=True, text=True, check=False)
    volume.unlink()
    require(done.returncode == 0, "clean-file-system", f"{pool.name}: {done.stderr[-2000:]}")


def check_copies(lab, pool):
    """The pool is stopped. DRBD's metadata follows the data, and differs between the nodes."""
    sectors = int(lab.alpha.must(f"cat /sys/block/drbd$(drbdadm sh-minor {pool.name})/size", LONG_S))
    done = subprocess.run(["cmp", f"--bytes={512 * sectors}", *images_of(lab, pool)], capture_output=True, text=True,
                          check=False)
    require(sectors and done.returncode == 0, "equal-copies", f"{pool.name}: {done.stdout}{done.stderr}")
