"""A power loss under writes to every LUN of targets on ZFS and LVM, and to file servers on ZFS."""

from driver import LONG_S, expect, wait
from vm.labs.stack_pair import Pool
from vm.stacks.stack_story import Story


class UnpreparedPool(Pool):
    """A block pool has two volumes. ZFS ignores flushes, and is exported, so `hapair prepare` cannot correct that."""

    def creation(self):
        commands = [super().creation()]
        if not self.on_zfs:
            return f"{commands[0]} && lvcreate --yes -L 32M -n more {self.name}"
        commands += [f"zfs create -V {self.zvol_mb}M {self.name}/more"] * (not self.has_files)
        return " && ".join([*commands, f"zfs set sync=disabled acltype=posix xattr=sa {self.name}", "udevadm settle",
                            f"zpool export {self.name}"])


POOLS = [UnpreparedPool("zluns", "alpha", "iscsi", "zfs", "10.9.1.113", settings="lun=/dev/zvol/zluns/more"),
         UnpreparedPool("zfast", "alpha", "nvme", "zfs", "10.9.1.114", settings="lun=/dev/zvol/zfast/more"),
         UnpreparedPool("lluns", "alpha", "iscsi", "lvm", "10.9.1.115", settings="lun=/dev/lluns/more"),
         UnpreparedPool("lfast", "alpha", "nvme", "lvm", "10.9.1.118", settings="lun=/dev/lfast/more"),
         UnpreparedPool("zshare", "alpha", "smb", "zfs", "10.9.1.116", settings="share=zshare(user=alice)"),
         UnpreparedPool("zfiles", "alpha", "nfs", "zfs", "10.9.1.117")]
WANTED = {"zluns/data": "always", "zluns/more": "always", "zfast/data": "always", "zfast/more": "always",
          "zshare/data": "always", "zfiles/data": "standard"}


class VolumesStory(Story):
    def are_durable(self):
        lines = self.alpha.must(f"zfs get -H -o name,value sync {' '.join(WANTED)}", LONG_S).splitlines()
        return dict(line.split() for line in lines) == WANTED

    def run(self):
        self.begin()
        expect(self.are_durable(), "every volume and dataset is durable when its pool serves")
        self.alpha.must(f"zfs inherit sync {' '.join(WANTED)}", LONG_S)
        wait("the monitors have restored that", self.are_durable, LONG_S)
        # From here on, only the intent log can keep a write.
        self.alpha.must("echo 3600 >/sys/module/zfs/parameters/zfs_txg_timeout && zpool sync", LONG_S)
        for _ in range(8):
            self.pair.wait_writes()
        self.alpha.fault("power-off")
        self.beta.must("echo off >/tmp/partner-power")
        self.wait_on(self.beta, "alpha's power failure")
        self.pair.verify()
