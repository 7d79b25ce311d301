"""Pools that an earlier release has set up and started move to a node with this version, under a stock client."""

import shutil
from functools import partial
from pathlib import Path

from install import expect
from kernel import ROOT, output
from recipe_lab import AGENT_FOLDER, HELPERS, add_agents
from stack_lab import LONG_S, StackLab
from stack_pair import Pool
from stack_story import Story, run_in_lab

POOLS = [Pool("files", "alpha", "nfs", "lvm", "10.9.1.101"), Pool("office", "alpha", "smb", "disk", "10.9.1.108")]
# By installed path, the folder in the release's build.
PROGRAMS = {"usr/sbin/ccmd": "ccm/daemon", "usr/sbin/hapaird": "agent/daemon", "usr/bin/hapair": "agent/cli"}
# The release is built without optimization, and on an emulated processor its hapaird misses faster heartbeats.
SLOWEST_HEARTBEATS = ("""-e 's/"floor_ms": 300/"floor_ms": 1000, "ceiling_ms": 3000, "agent_floor_ms": 3000/' """
                      """-e 's/"pace_ms": 50/"pace_ms": 200, "operation_deadline_ms": 500/'""")


class UpgradeLab(StackLab):
    def __init__(self, release, folder):
        super().__init__(folder)
        self.build = Path(output(f"{ROOT}/tests/released-build", release).strip())

    def add_files(self, root):
        add_agents(root, "current", root.path(AGENT_FOLDER), [root.path(f"/usr/sbin/{name}") for name in HELPERS])
        add_agents(root, "released", self.build.parent / "source/resource-agents",
                   [self.build / "agent" / folder / name for name, folder in HELPERS.items()])
        for path, folder in PROGRAMS.items():
            for version, program in (("current", root.path(f"/{path}")),
                                     ("released", self.build / folder / Path(path).name)):
                copy = Path(root.path(f"/root/{version}/{path}"))
                copy.parent.mkdir(exist_ok=True)
                shutil.copy(program, copy)
        root.run("cp", "-a", "--remove-destination", "/root/released/usr", "/")


class UpgradeStory(Story):
    def upgrade(self, server):
        before = server.must("hapair version", LONG_S)
        server.must("cp -a --remove-destination /root/current/usr / && hapair restart", LONG_S)
        expect(server.must("hapair version", LONG_S) != before, f"{server.node} has left {before.split()[1]}")

    def run(self):
        """A file handle that changed would give the NFS client's open files an I/O error."""
        self.pair.set_up(edits=SLOWEST_HEARTBEATS)
        self.pair.connect()
        self.upgrade(self.beta)
        self.for_moving("move {} beta")
        self.wait_on(self.beta, "a move from the earlier release")
        self.upgrade(self.alpha)
        self.for_moving("clear {}")
        self.wait_on(self.alpha, "the giveback")
        self.pair.verify()
        self.check_events()


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    run_in_lab(lab, given.preset, POOLS, lambda stack_lab: UpgradeStory(stack_lab, POOLS).run(),
               partial(UpgradeLab, given.release))
    return 0
