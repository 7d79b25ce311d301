"""What can happen to a pair in a chaos run, and what hapair may do about it."""

import time
from contextlib import suppress

from driver import LONG_S, MachineError, wait
from vm.failures.failure_array import ALUA_ACTIVE, ALUA_TRANSITIONING, CONFIGFS


class Action:
    needs = ()  # features of the pair
    kinds = ()  # health may list these as needing an operator

    def __init__(self, lab, node, pool, alone=False):
        """With `alone`, the partner is dead."""
        self.lab = lab
        self.alone = alone
        self.server = lab.machines[node]
        self.partner = lab.partner_of(self.server)
        self.pool = pool

    def may_go_down(self):
        """The servers that may be switched off or reset because of it."""
        return set()

    def stops(self, pool):
        """Whether the pool is meant to be down until undo()."""
        return False

    def begin(self):
        raise NotImplementedError

    def end(self):
        """Repairs the fault. Either server may be off."""

    def undo(self):
        """Runs when both servers are up again."""


class NodeFailure(Action):
    kinds = ("partner-down",)

    def may_go_down(self):
        return {self.server}


class PowerOff(NodeFailure):
    def begin(self):
        self.server.fault("power-off")


class Mains(NodeFailure):
    kinds = ("partner-down", "mains-lost", "standby-copy-lost")

    def begin(self):
        self.server.fault("mains-loss")

    def end(self):
        self.server.fault("mains-return")


class Reset(NodeFailure):
    def begin(self):
        self.server.fault("reset")


class Reboot(NodeFailure):
    kinds = ("partner-reboots",)

    def begin(self):
        self.lab.reboot(self.server)


class Hang(NodeFailure):
    """It never resumes, because its watchdog is paused too."""

    def begin(self):
        self.pid = self.server.pid()
        self.server.fault("hang")

    def end(self):
        if self.server.pid() == self.pid:
            self.server.fault("reset")


class DaemonHang(NodeFailure):
    kinds = ("daemon-lost",)
    unit = "hapaird"

    def begin(self):
        self.server.must(f"systemctl kill --kill-whom=main --signal=STOP {self.unit}")
        time.sleep(45)  # longer than takeover.agent_silent_ms

    def end(self):
        with suppress(MachineError, OSError):
            self.server.run(f"systemctl kill --kill-whom=main --signal=CONT {self.unit}", 20)


class CcmdHang(DaemonHang):
    kinds = ("ccmd-lost",)
    unit = "ccmd"


class Episode(Action):
    """It has ended when begin() returns."""


class Blackout(Episode):
    def may_go_down(self):
        return set(self.lab.servers)

    def begin(self):
        for server in self.lab.servers:
            server.fault("mains-loss")
        self.server.fault("mains-return")
        time.sleep(20)
        self.partner.fault("mains-return")


class Pause(Episode):
    def begin(self):
        self.server.fault("hang")
        time.sleep(1.5)
        self.server.fault("resume")


class DaemonCrash(Episode):
    unit = "hapaird"

    def begin(self):
        self.server.must(f"systemctl kill --kill-whom=main --signal=KILL {self.unit}")
        time.sleep(30)  # a defect must last until a late restart has had its effect


class CcmdCrash(DaemonCrash):
    unit = "ccmd"


class ArrayPause(Episode):
    needs = ("array",)

    def begin(self):
        state = f"tee {CONFIGFS}/core/*/*/alua/default_tg_pt_gp/alua_access_state"
        self.lab.client.must(f"echo {ALUA_TRANSITIONING} | {state}; sleep 20; echo {ALUA_ACTIVE} | {state}")


class ArrayLinkFlap(Episode):
    needs = ("array",)

    def begin(self):
        self.server.set_ports(False, "rail2")
        time.sleep(20)
        self.server.set_ports(True, "rail2")


def stall(server, disk, stalled):
    limits = dict.fromkeys(("bps_rd", "bps_wr", "iops", "iops_rd", "iops_wr"), 0)
    with suppress(OSError):  # it is off, and the next boot has no limit
        server.qmp("block_set_io_throttle", device=disk, bps=int(stalled), **limits)


class LocalDiskStall(Episode):
    needs = ("drbd",)

    def begin(self):
        stall(self.server, self.lab.own_disks[0], True)
        time.sleep(25)
        stall(self.server, self.lab.own_disks[0], False)


class Split(Action):
    """The carriers stay up. Without signs of life on a disk, one node has to be fenced."""
    kinds = ("all-links-lost",)

    def may_go_down(self):
        if "mailbox" in self.lab.features or self.lab.features & {"reservations", "drbd"} == {"reservations"}:
            return set()
        return set([server for server, power in self.lab.power.items() if "off" in power.commands][:1])

    def begin(self):
        self.server.fault("split")
        time.sleep(30)

    def end(self):
        with suppress(MachineError, OSError):
            self.server.fault("rejoin")


class Defect(Action):
    """It lasts, and on its own it costs no service."""


class LinkCut(Defect):
    kinds = ("replication-lost",)
    port = "rail0"

    def begin(self):
        self.server.set_ports(False, self.port)

    def end(self):
        with suppress(OSError):
            self.server.set_ports(True, self.port)


class ClientLinkCut(LinkCut):
    kinds = ()
    port = "rail1"


class BmcLoss(Defect):
    needs = ("bmc",)

    def begin(self):
        self.server.fault("bmc-loss")

    def end(self):
        self.server.fault("bmc-return")


class MailboxLoss(Defect):
    needs = ("mailbox",)

    def may_go_down(self):
        """No partner can agree to cancel the lease, so the watchdog may end a slow stop."""
        return {self.server} if self.alone else set()

    def begin(self):
        for server in self.lab.servers:
            stall(server, "mailbox", True)

    def end(self):
        for server in self.lab.servers:
            stall(server, "mailbox", False)


class Spoil(Defect):
    """The pool's service cannot start on the standby."""
    files = {"nfs": "/usr/sbin/rpc.mountd", "smb": "/usr/lib/x86_64-linux-gnu/libsmbconf.so.0"}
    ports = {"iscsi": 3260, "nvme": 4420}

    def __init__(self, lab, node, pool, alone=False):
        super().__init__(lab, node if alone else lab.partner_of(lab.machines[pool.home]).node, pool, alone)

    def begin(self):
        if file := self.files.get(self.pool.service):
            self.server.must(f"mv {file} {file}.away; sync")
        else:
            # create_server sets SO_REUSEADDR, because the service's closed connections may still have the port.
            self.server.must("systemd-run --collect --unit spoil python3 -c \"import socket, time; "
                             f"s = socket.create_server(('', {self.ports[self.pool.service]})); time.sleep(9000)\"")
            listens = f"ss -Hltnp sport = {self.ports[self.pool.service]} | grep -q python"
            wait("the port is taken", lambda: self.server.run(listens)[0] == 0, 60)

    def undo(self):
        file = self.files.get(self.pool.service)
        self.server.must(f"mv {file}.away {file}; sync" if file else "systemctl stop spoil; true", LONG_S)


class FailedStart(Spoil):
    """Only for a node that is alone."""

    def begin(self):
        def failures():
            return sum(event["kind"] in ("resource-failed", "resource-unusable") for event in self.server.events())
        self.server.must(f"hapair pool stop {self.pool.name} --wait", LONG_S)
        before = failures()
        super().begin()
        self.server.run(f"hapair pool start {self.pool.name}", LONG_S)
        wait("the start fails", lambda: failures() > before)


class Command(Action):
    """It runs in the background, so that something else can happen meanwhile."""
    command = ""
    reverse = "true"

    def fill(self, text):
        other = "beta" if self.pool.home == "alpha" else "alpha"
        client = {"iscsi": "iqn.2026-01.lab:other", "nvme": "nqn.2026-01.lab:other"}.get(self.pool.service, "10.9.1.7")
        export = f"'export={self.pool.directory}/extra 10.9.1.0/24(rw{',no_subtree_check' * self.pool.on_zfs})'"
        share = export if self.pool.service == "nfs" else "share=extra"
        return text.format(node=self.server.node, pool=self.pool.name, other=other, client=client, share=share,
                           alone=" --partner-down" * self.alone)

    def check_effect(self):
        """Runs after the command has succeeded."""

    def begin(self):
        self.server.must(f"touch /run/command.busy; ( (({self.fill(self.command)}); echo status $?; "
                         "rm /run/command.busy) >/run/command.log 2>&1 &)")

    def output(self):
        """Waits for the command. Empty after a reboot."""
        wait(f"{self.fill(self.command)} ends", lambda: self.server.run("test -e /run/command.busy")[0] != 0)
        return self.server.run("cat /run/command.log 2>/dev/null")[1]

    def undo(self):
        self.output()
        reverse = self.fill(self.reverse)
        wait(f"{reverse} succeeds", lambda: self.server.run(f"({reverse}) >/run/undo.log 2>&1", LONG_S)[0] == 0)


class Move(Command):
    command = "hapair pool move {pool} {other} --wait"
    reverse = "hapair pool clear {pool}"


class ResourceRestart(Command):
    command = "hapair resource restart {pool}/ip --wait"


class Restart(Command):
    command = "hapair restart"


class ServiceRestart(Command):
    command = "systemctl restart hapaird"


class AddClient(Command):
    command = "hapair share add {pool} clients={client}{alone}"
    reverse = f"{command} && {command.replace('add', 'remove')}"


class AddShare(Command):
    """An NFS export or an SMB share."""
    command = "hapair share add {pool} {share}{alone}"
    reverse = f"{command} && {command.replace('add', 'remove')}"

    def is_shared(self):
        if self.pool.service == "smb":
            return self.lab.client.run(f"mount -t cifs //{self.pool.address}/extra /media "
                                       "-o username=alice,password=secret,nosharesock && umount /media", LONG_S)[0] == 0
        exports = f"{self.pool.inside} grep -q /extra /var/lib/nfs/etab"
        return any(server.run(exports)[0] == 0 for server in ([self.server] if self.alone else self.lab.servers))

    def check_effect(self):
        wait("the new share is served", self.is_shared)

    def undo(self):
        super().undo()
        wait("the share is gone", lambda: not self.is_shared())


class KeyRotation(Command):
    command = reverse = "hapair key rotate"


class Hold(Command):
    """It can prevent a takeover, so it has taken effect before anything else happens."""


class Standby(Hold):
    command = "hapair standby on {node} --wait"
    reverse = "hapair standby off {node}"


class Maintenance(Hold):
    command = "hapair maintenance on --reason chaos"
    reverse = "hapair maintenance off"


class PoolStop(Hold):
    command = "hapair pool stop {pool} --wait"
    reverse = "hapair pool start {pool} --wait"

    def stops(self, pool):
        return pool == self.pool


class PairStop(Hold):
    command = "hapair pair stop"
    reverse = "hapair pair start"

    def stops(self, pool):
        return True


ACTIONS = {"power-off": PowerOff, "mains": Mains, "reset": Reset, "reboot": Reboot, "hang": Hang,
           "hapaird-hang": DaemonHang, "ccmd-hang": CcmdHang, "blackout": Blackout, "pause": Pause,
           "hapaird-crash": DaemonCrash, "ccmd-crash": CcmdCrash, "array-pause": ArrayPause,
           "array-link-flap": ArrayLinkFlap, "local-disk-stall": LocalDiskStall, "split": Split, "link-cut": LinkCut,
           "client-link-cut": ClientLinkCut, "bmc-loss": BmcLoss, "mailbox-loss": MailboxLoss, "move": Move,
           "resource-restart": ResourceRestart, "restart": Restart, "add-client": AddClient,
           "key-rotation": KeyRotation, "standby": Standby, "maintenance": Maintenance, "pool-stop": PoolStop,
           "pair-stop": PairStop, "spoil": Spoil, "failed-start": FailedStart, "service-restart": ServiceRestart,
           "add-share": AddShare}
DEATHS = ("power-off", "mains", "hang")
ONLY_ALONE = ("failed-start",)
# What can happen to a node whose partner is dead.
ALONE = (*ONLY_ALONE, "reset", "reboot", "pause", "hapaird-crash", "ccmd-crash", "array-pause", "array-link-flap",
         "local-disk-stall", "client-link-cut", "mailbox-loss", "resource-restart", "restart", "service-restart",
         "add-client", "add-share", "maintenance", "pool-stop", "pair-stop")
