"""Faults for the truth test. Each breaks one thing on `node`, whose partner serves `pool`."""

import json
import subprocess
from pathlib import Path

import troubles
from world.layout import ADDRESSES, POOLS, partner_of

DUMMY = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
FAULTS = {}


class Fault:
    level = "critical"
    text = ""  # both nodes must print it
    cuts_contact = False

    def __init_subclass__(cls):
        if "text" in vars(cls):
            FAULTS[cls.__name__] = cls

    def __init__(self, test, node):
        self.test, self.node, self.other = test, node, partner_of(node)
        self.machine = test.nodes[node]
        self.pool = next(pool for pool in POOLS if pool.home == self.other)
        self.file = Path(test.world.layout.node(node, "etc/hapair/hapair.json"))
        self.original = self.file.read_text()

    def expected(self):
        return self.text.format(node=self.node, other=self.other, pool=self.pool.name)

    def shell(self, script):
        return troubles.run(self.machine, "sh", "-ec", script)

    def hapair(self, *words):
        troubles.run(self.machine, "hapair", *words)

    def inject(self):
        pass

    def repair(self):
        """What an operator does by hand. The commands are taken from the output of `hapair health`."""

    def undo(self):
        """After the crashes, while the node is off."""
        self.file.write_text(self.original)


class Nothing(Fault):
    level, text = "ok", "each node can take over from the other"


class Command(Fault):
    command = ""

    def inject(self):
        self.hapair(*self.command.format(node=self.node, pool=self.pool.name).split())


class Standby(Command):
    command, text = "standby on --wait", "{node} does not take over: it is in standby"


class TakeoverDisabled(Command):
    command, text = "disable takeover --reason test", "Next: run on {node}: hapair enable takeover"


class GivebackDisabled(Command):
    command, level, text = "disable giveback --reason test", "ok", "each node can"


class Maintenance(Command):
    command, text = "maintenance on --reason test", "neither node can take over"


class PoolMaintenance(Command):
    command, text = "pool maintenance {pool} on --wait", "{node} cannot take over {pool}\n"


class PoolStopped(Command):
    command, level, text = "pool stop {pool} --wait", "warning", "{pool} was stopped by an operator"


class PoolPinned(Command):
    command, level, text = "pool move {pool} {node} --wait", "ok", "each node can"


class DiskMissing(Fault):
    text = "{node} cannot serve {pool}: the disk /run/disks/{pool} does not exist"

    def inject(self):
        troubles.hide_disk(self.machine, self.pool)

    def repair(self):
        troubles.repair(self.machine)


class DiskUnreadable(DiskMissing):
    text = "{node} cannot serve {pool}: the disk /run/disks/{pool} cannot be read"

    def inject(self):
        super().inject()
        self.shell(f"mknod /run/disks/{self.pool.name} b 60 0")  # a major number without a driver


class StateDiskReadOnly(DiskMissing):
    text = "{node} cannot take over: its state disk is unwritable"

    def inject(self):
        troubles.make_state_read_only(self.machine)


class Hidden(Fault):
    program = ""

    def inject(self):
        self.shell(f"mount --bind /dev/null $(realpath $(command -v {self.program}))")

    def repair(self):
        self.shell(f"for at in /usr/bin /usr/sbin; do umount $at/{self.program} 2>/dev/null || :; done")


class TargetProgramMissing(Hidden):
    program, text = "tgtadm", "{node} cannot serve {pool}: tgtadm is not installed"

    def inject(self):
        own = next(pool.name for pool in POOLS if pool.home == self.node)
        self.hapair("pool", "move", own, self.other, "--wait")  # a running pool would fail without the program
        super().inject()
        self.hapair("pool", "clear", own)


class IpmitoolMissing(Hidden):
    program, text = "ipmitool", "{node} cannot take over: none of its fence devices"


class Agent(Fault):
    """Changes the agent of the pool's resource `extra` on this node."""
    hook = ""

    def inject(self):
        hook = f'case $OCF_RESKEY_state in *{self.pool.name}*) {self.hook};; esac'
        self.shell(f"cp {DUMMY} /run/Dummy; cat >/run/hooked <<'END'\n"
                   f"#!/bin/sh\n{hook}\nexec sh /run/Dummy \"$@\"\nEND\n"
                   f"chmod +x /run/hooked; mount --bind /run/hooked {DUMMY}")
        self.probe()

    def probe(self):
        self.hapair("resource", "cleanup", f"{self.pool.name}/extra")

    def repair(self):
        self.shell(f"umount -l {DUMMY}")


class AgentNotInstalled(Agent):
    hook, text = "exit 5", "{node} cannot serve {pool}: extra cannot run there"


class AgentMisconfigured(Agent):
    hook, text = "exit 6", "{node} cannot serve {pool}: extra cannot run there"


class ProbeFails(Agent):
    hook = '[ $1 != monitor ] || [ -e $OCF_RESKEY_state ] || { echo no answer >&2; exit 1; }'
    level, text = "warning", "the probe of {pool}/extra fails on {node}"


class StartFailed(Agent):
    hook, text = "[ $1 != start ] || exit 1", "{node} may be unable to serve {pool}: it failed there recently"

    def probe(self):
        self.test.hapair(self.node, "takeover", self.pool.name, "--wait")
        self.test.wait_served(self.pool.name, self.other)
        health = " ".join(self.test.hapair(self.node, "health").stdout.split())
        self.test.assertIn("it failed there recently: extra: start failed", health)
        self.test.assertIn(f"hapair resource cleanup {self.pool.name}/extra", health)


class RestartHangs(Agent):
    hook = '[ $1 != start ] || while [ -e /run/hang ]; do sleep 0.1; done'
    text = "{pool} is recovering on {node}: extra failed"

    def __init__(self, test, node):
        super().__init__(test, node)
        self.pool = next(pool for pool in POOLS if pool.home == node)

    def probe(self):
        self.shell(f"touch /run/hang; rm /run/extra-{self.pool.name}")

    def repair(self):
        self.shell("rm /run/hang")
        super().repair()


class StrayResource(Fault):
    text = "{pool}/extra runs on {node} without hapair"

    def inject(self):
        self.shell(f"touch /run/extra-{self.pool.name}")
        self.hapair("resource", "cleanup", f"{self.pool.name}/extra")

    def repair(self):
        self.shell(f"rm /run/extra-{self.pool.name}")


class Edit(Fault):
    reloads = True

    def inject(self):
        configuration = json.loads(self.original)
        self.change(configuration)
        self.file.write_text(json.dumps(configuration))
        if self.reloads:
            self.hapair("reload")

    def change(self, configuration):
        raise NotImplementedError

    def entry(self, configuration):
        return next(pool for pool in configuration["pools"] if pool["name"] == self.pool.name)

    def repair(self):
        self.file.write_text(self.original)


class NotReloaded(Edit):
    reloads, level, text = False, "warning", "the configuration file on {node} differs from the active one"

    def change(self, configuration):
        configuration["giveback"]["stable_ms"] = json.loads(self.file.read_text())["giveback"]["stable_ms"] + 100


class InvalidFile(Edit):
    reloads, level, text = False, "warning", "{node} would not rejoin after a reboot"

    def change(self, configuration):
        configuration["unknown"] = 1


class EditAndReload(Edit):
    def repair(self):
        super().repair()
        self.hapair("reload")


class ManualTakeover(EditAndReload):
    text = "{node} does not take over: automatic takeover is disabled"

    def change(self, configuration):
        configuration.setdefault("takeover", {})["automatic"] = False


class WrongBmcPort(EditAndReload):
    text = "{node} cannot take over: none of its fence devices"

    def change(self, configuration):
        configuration["fencing"]["devices"][0]["options"]["ipport"] = "9"


class PoolDiffers(EditAndReload):
    level, text = "warning", "{pool} is configured differently on the two nodes"

    def change(self, configuration):
        self.entry(configuration)["resources"][0]["parameters"]["options"] = "noatime"


class PingTargetLost(EditAndReload):
    text = "{pool} on {node}: 10.86.0.77 does not answer ping"

    def change(self, configuration):
        self.entry(configuration)["ping_targets"] = ["10.86.0.77"]


class KeyReplaced(Fault):
    level, text = "warning", " key "  # the nodes can no longer exchange the details

    def __init__(self, test, node):
        super().__init__(test, node)
        self.file = self.file.with_name("pair.key")
        self.key = self.file.read_bytes()

    def inject(self):
        self.file.write_bytes(bytes(reversed(self.key)))

    def repair(self):
        self.file.write_bytes(self.key)

    undo = repair


class BmcsDown(Fault):
    text = "neither node can take over"

    def inject(self):
        self.test.world.stop_bmcs()

    def repair(self):
        self.test.world.start_bmcs()

    undo = repair


class AddressTaken(Fault):
    text = "of {pool} is also used by the host 02:00:00:00:00:77"

    def at_switch(self, commands):
        subprocess.run(["ip", "-n", self.test.world.network.net, "-batch", "-"], input=commands, text=True, check=True)

    def inject(self):
        self.at_switch("link add other address 02:00:00:00:00:77 type veth peer name other-port\n"
                       f"link set other-port master switch up\n"
                       f"addr add {self.pool.address}/32 dev other\nlink set other up\n")
        self.test.in_switch("sysctl", "-qw", "net.ipv4.conf.all.arp_ignore=1")

    def repair(self):
        self.at_switch("link del other\n")

    undo = repair


class Filter(Fault):
    """Drops packets between the nodes."""
    match = ""

    def inject(self):
        nodes = f"{{ {ADDRESSES['alpha']}, {ADDRESSES['beta']} }}"
        self.test.in_switch("nft", "add table bridge f; "
                                   f"add chain bridge f c {{ type filter hook forward priority 0; }}; "
                                   f"add rule bridge f c ip saddr {nodes} ip daddr {nodes} {self.match} drop")

    def repair(self):
        self.test.in_switch("nft", "delete table bridge f")

    undo = repair


class LargeFramesLost(Filter):
    match, text, cuts_contact = "ip length > 1000", "drops packets above 1000 bytes, but its MTU is 1500", True


class RailBlocked(Filter):
    match, text, cuts_contact = "ip protocol tcp", "is not connected", True


class HeartbeatsBlocked(Filter):
    match, level, text = "ip protocol udp", "warning", "is silent"
