"""The recipes of `hapair init` at a stock client: a planned move, a reboot and a power-off under load."""

from driver import show
from vm.labs.stack_pair import Pool
from vm.stacks import stack_block, stack_files, stack_volumes, stack_zfs
from vm.stacks.stack_story import Story, run_in_lab

STACKS = {
    "nfs": [Pool("files", "alpha", "nfs", "lvm", "10.9.1.101"), Pool("homes", "beta", "nfs", "disk", "10.9.1.102")],
    "exports": [stack_files.EXPORTS],
    "smb": [stack_files.OFFICE],
    "iscsi": stack_block.ISCSI,
    "nvme": stack_block.NVME,
    "zfs": [stack_zfs.TANK, Pool("zvols", "alpha", "nvme", "zfs", "10.9.1.106")],
    "volumes": stack_volumes.POOLS,
}
STORIES = {"exports": stack_files.ExportsStory, "zfs": stack_zfs.ZfsStory, "iscsi": stack_block.BlockStory,
           "nvme": stack_block.BlockStory, "volumes": stack_volumes.VolumesStory}
# An emulated processor cannot start and monitor more of them within the timeouts.
GROUPS = (("nfs",), ("zfs",), ("exports", "smb"), ("iscsi", "nvme"), ("volumes",))


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    for group in [given.stack] if given.stack else GROUPS:
        show(f"stacks: {', '.join(group)}")
        pools = [pool for stack in group for pool in STACKS[stack]]
        # Each story adds its own steps, so several can be combined.
        story = type("Combined", (*dict.fromkeys(STORIES[stack] for stack in group if stack in STORIES), Story), {})
        run_in_lab(lab, given.preset, pools, lambda stack_lab: story(stack_lab, pools).run(), story.lab_class)
    return 0
