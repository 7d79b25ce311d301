"""A pair whose client has Debian's outside tools, and the programs that run on it during moves."""

import shutil
import time
from pathlib import Path

from driver import LONG_S, MachineError, expect, show, wait
from vm.labs.kernel import ROOT
from vm.labs.stack_lab import StackLab
from vm.labs.stack_pair import Pool, StackPair

DISK = "/dev/disk/by-id/virtio-"


def parameters(resources, name):
    return next(each for each in resources if each["name"] == name)["parameters"]


class StatePool(Pool):
    """The first partitions are LUNs, and the last keeps their reservations."""

    def creation(self):
        return f"mkfs.ext4 -q {self.path}-part{self.partitions}"

    def option(self):
        last = f"{self.path}-part{self.partitions}"
        return super().option().replace(f"lun={last},", f"state={last},")


class ClientLab(StackLab):
    more_packages = ("libiscsi-bin", "samba-testsuite", "fio", "qemu-utils", "qemu-block-extra")

    def make_disks(self, preset, disks, zfs):
        super().make_disks(preset, [*disks, "plain"], zfs)

    def partition_sizes(self, count):
        return ["40M"] * count if count < 9 else ["1M"] * (count - 1) + ["32M"]

    def add_files(self, root):
        for name in ("fence_each_other", "fio_load", "lock_files", "qemu_load"):
            shutil.copy(Path(ROOT, "tests/vm/guest", name), root.path("/root"))


class Loads:
    """Programs on the client. Each prints "turn N" as it goes, and last "done N" or "error TEXT"."""

    def __init__(self, client):
        self.client = client
        self.names = []
        client.must("rm -rf /root/stop /root/turns; mkdir /root/turns")

    def start(self, name, command):
        self.client.must(f": >/root/turns/{name}; ({command}) >>/root/turns/{name} 2>&1 & true")
        self.names.append(name)

    def last_lines(self):
        lines = self.client.must("(cd /root/turns; "
                                 "for n in *; do echo $n $(grep -m1 error $n || tail -n 1 $n); done)")
        last = {words[0]: words[1:] or ["turn", "0"] for words in map(str.split, lines.splitlines())}
        if errors := {name: " ".join(words) for name, words in last.items() if words[0] not in ("turn", "done")}:
            raise MachineError(f"a client has failed: {errors}")
        return last

    def wait_turns(self, count=2):
        before = self.last_lines()
        wait(f"{self.names} go on", lambda: all(int(words[1]) >= int(before[name][1]) + count
                                                for name, words in self.last_lines().items()))

    def finish(self):
        self.client.must("touch /root/stop")
        wait(f"{self.names} end", lambda: all(words[0] == "done" for words in self.last_lines().values()))
        show(f"no error; turns: { {name: int(words[1]) for name, words in self.last_lines().items()} }")


class ClientPair(StackPair):
    def owner(self, pool):
        return next(server for server in self.lab.servers if pool.name in server.serves())

    def other(self, server):
        return next(each for each in self.lab.servers if each is not server)

    def move(self, pool):
        """Returns the seconds that it took. A node that has just booted may not be ready yet."""
        owner = self.owner(pool)
        until = time.monotonic() + LONG_S
        while True:
            began = time.monotonic()
            status, said = owner.run(f"hapair pool move {pool.name} {self.other(owner).node} --wait", LONG_S)
            if status == 0:
                return time.monotonic() - began
            if began > until:
                raise MachineError(f"{pool.name} does not move: {said}")
            time.sleep(2)

    def cut_power(self, victim, meanwhile):
        survivor = self.other(victim)
        victim.power_off()
        survivor.must("echo off >/tmp/partner-power")
        self.wait_served(survivor, self.pools)
        meanwhile()
        survivor.must("echo on >/tmp/partner-power")
        self.lab.boot(victim)
        wait(f"{victim.node} can take over",
             lambda: all(each["possible"] for each in survivor.ask("health")["directions"]))

    def target_of(self, pool):
        command = self.client_commands[self.pools.index(pool)]
        return command.split("--targetname ")[1].split()[0]

    def check_kernels(self):
        for machine in self.lab.machines.values():
            complaints = machine.run("dmesg | grep -A 12 -E 'WARNING: CPU|BUG:|protection fault'")[1]
            expect(not complaints, f"the kernel of {machine.node} has logged no fault {complaints}".strip())
