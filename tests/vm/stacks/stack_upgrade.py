"""Pools that an earlier release has set up and started move to a node with this version, under a stock client."""

import json
import shutil
from functools import partial
from pathlib import Path

from driver import LONG_S, expect, show, wait
from vm.labs.failure_lab import boot_options
from vm.labs.kernel import ROOT, output
from vm.labs.stack_lab import Server, StackLab
from vm.labs.stack_pair import SLOWEST_HEARTBEATS, Pool, StackPair
from vm.recipes.recipe_lab import AGENT_FOLDER, HELPERS, add_agents
from vm.stacks.stack_story import Story, run_in_lab

POOLS = [Pool("files", "alpha", "nfs", "lvm", "10.9.1.101"), Pool("office", "alpha", "smb", "disk", "10.9.1.108")]
LEASED_POOLS = [POOLS[0], Pool("homes", "beta", "nfs", "disk", "10.9.1.102")]
# By installed path, the folder in the release's build.
PROGRAMS = {"usr/sbin/ccmd": "ccm/daemon", "usr/sbin/hapaird": "agent/daemon", "usr/bin/hapair": "agent/cli"}


def upgrade(server):
    before = server.must("hapair version", LONG_S)
    server.must("cp -a --remove-destination /root/current/usr / && hapair restart && { hapair fence accept || :; }",
                LONG_S)
    expect(server.must("hapair version", LONG_S) != before, f"{server.node} has left {before.split()[1]}")


class UpgradeLab(StackLab):
    def __init__(self, release, *arguments):
        super().__init__(*arguments)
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
                root.add_libraries_of(program)
        root.run("cp", "-a", "--remove-destination", "/root/released/usr", "/")


class UpgradeStory(Story):
    def run(self):
        """A file handle that changed would give the NFS client's open files an I/O error."""
        self.pair.set_up(edits=SLOWEST_HEARTBEATS)
        self.pair.connect()
        upgrade(self.beta)
        self.for_moving("move {} beta")
        self.wait_on(self.beta, "a move from the earlier release")
        upgrade(self.alpha)
        self.for_moving("clear {}")
        self.wait_on(self.alpha, "the giveback")
        self.pair.verify()
        self.check_events()


class ServerWithWatchdog(Server):
    def boot_words(self, fabric):
        return f"{super().boot_words(fabric)} {boot_options()}"

    def more_hardware(self):
        return [*super().more_hardware(), "-device", "i6300esb", "-action", "watchdog=reset"]


class LeasedUpgradeLab(UpgradeLab):
    server_class = ServerWithWatchdog

    def make_disks(self, preset, disks, zfs):
        super().make_disks(preset, [*disks, "mailbox"], zfs)


class LeasedUpgradeStory(UpgradeStory):
    """There is no fence device. Each node serves a pool whenever one loses power."""

    def __init__(self, lab, pools):
        super().__init__(lab, pools)
        self.pair = StackPair(lab, pools, ("4.2",))

    def wait_leased(self):
        self.pair.wait_home()
        for server in self.lab.servers:
            wait(f"{server.node} relies on its partner's lease", lambda: any(
                pool.get("armed") for pool in json.loads(server.must("hapair status --json", LONG_S))["pools"]))
        self.pair.wait_writes()

    def pull_cord(self, victim, step):
        survivor = self.beta if victim is self.alpha else self.alpha
        self.wait_leased()
        victim.must("sync", LONG_S)
        victim.fault("power-off")
        self.pair.wait_served(survivor, self.pair.pools)
        self.pair.wait_writes()
        show(f"{step}: {survivor.node} serves every pool after {victim.node} has lost power")
        self.lab.boot(victim)
        self.wait_leased()

    def test_watchdog(self, observer, server):
        """The upgrade step, under the clients' load."""
        self.wait_leased()
        server.must("touch /etc/untested-devices; hapair watchdog forget", LONG_S)
        wait("the drill can start", lambda: observer.run("hapair drill plan watchdog", LONG_S)[0] == 0)
        observer.must("systemd-run --unit drill --remain-after-exit hapair drill run watchdog --yes pair")
        server.wait_off()
        self.pair.wait_writes()
        self.lab.boot(server)
        wait("the drill has ended", lambda: "running" not in observer.must("systemctl show -P SubState drill"))
        expect("NOT" not in observer.hapair("drill report"), "the drill has passed")

    def run(self):
        limit = """-e 's/"pools": /"giveback": {"limit_within_ms": 60000}, &/'"""
        self.pair.set_up("--mailbox /dev/disk/by-id/virtio-mailbox", f"{SLOWEST_HEARTBEATS} {limit}")
        self.pair.connect()
        self.wait_leased()
        upgrade(self.beta)
        for victim in (self.beta, self.alpha):
            self.pull_cord(victim, "one node is upgraded")
        self.alpha.must("cp -a --remove-destination /root/current/usr / && systemctl restart hapaird", LONG_S)
        self.pull_cord(self.beta, "one ccmd is not upgraded")
        self.alpha.must("hapair restart", LONG_S)
        self.test_watchdog(self.alpha, self.beta)
        for victim in self.lab.servers:
            self.pull_cord(victim, "both nodes are upgraded")
        self.pair.verify()


def scenario(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    pools, story, lab_class = ((LEASED_POOLS, LeasedUpgradeStory, LeasedUpgradeLab) if given.leased_release else
                               (POOLS, UpgradeStory, UpgradeLab))
    run_in_lab(lab, given.preset, pools, lambda stack_lab: story(stack_lab, pools).run(),
               partial(lab_class, given.leased_release or given.release))
    return 0
