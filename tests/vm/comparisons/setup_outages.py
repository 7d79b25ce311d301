"""Clients' pauses in each recommended setup, under hapair and then under Pacemaker on the same machines."""

import re
import subprocess
import time
from dataclasses import replace

from driver import LONG_S, expect, show, wait
from vm.comparisons import expert_pacemaker
from vm.comparisons.stack_outage import longest_pauses, spread, write_times
from vm.labs.failure_lab import ReplicatingServer
from vm.labs.nvme_site import NvmeArray
from vm.labs.site_lab import MAILBOX, PATIENT_CLIENTS, SiteLab
from vm.labs.stack_pair import Pool, StackPair

# By name: the storage, and the options of hapair init.
SETUPS = {"reserved-disks": ("disk", ""), "mailbox-disk": ("disk", f"--mailbox {MAILBOX} --without reservations"),
          "drbd-witness": ("drbd", f"--mailbox {MAILBOX}"), "reserved-nvme": ("disk", "")}
FAULTS = ("move", "power-off", "hang", "cord")
# Each node fails more often than the default limit allows, and the pools stay where they are.
EDITS = """-e 's/"fencing": {/&"limit": 0,/' -e 's/"pools":/"giveback": {"automatic": false}, &/'"""
PROGRAMS = "for n in $(seq 100); do /bin/grep -q x /etc/passwd; done"


class NfsServer(ReplicatingServer):
    def boot_words(self, fabric):
        return super().boot_words(fabric).replace("systemd.mask=nfs-server.service", "")


class ComparisonLab(SiteLab):
    server_class = NfsServer
    more_packages = expert_pacemaker.PACKAGES

    def add_files(self, root):
        root.install_modules(*expert_pacemaker.MODULES)
        root.run("systemctl", "disable", "nfs-server", "sbd")


class NvmeComparisonLab(NvmeArray, ComparisonLab):
    pass


class UnderHapair:
    name = "hapair"
    begins, ends = "acquiring -> starting", "starting -> serving"
    steps = r"\S+ (?:started|stopped) in .*"

    def is_ready(self, owner):
        return owner.ask("health").get("level") == "ok"

    def prepare(self, victim, fault):
        """Its configuration covers every fault."""

    def move(self, target):
        target.must("hapair takeover", LONG_S)


class UnderPacemaker:
    name = "Pacemaker"
    begins = r"Requesting local execution of (?:start|promote) operation for (?:files|luns)"
    ends = r"Result of start operation for \w+-unblock"
    steps = r"Result of (?:start|stop|promote) operation for \S+|Requesting fencing|was terminated"

    def __init__(self, cluster):
        self.cluster = cluster

    def is_ready(self, owner):
        return ("Online: [ alpha beta ]" in owner.run("crm_mon -1", LONG_S)[1] and
                owner.run("grep -s ds: /proc/drbd | grep -v UpToDate/UpToDate")[0] != 0 and
                owner.run("crm_resource --wait --timeout 100s", LONG_S)[0] == 0)

    def prepare(self, victim, fault):
        self.cluster.choose_fence(victim, fault != "cord")
        victim.must("crm_resource --resource files --clear && crm_resource --wait", LONG_S)
        peers = victim.must("ss -Htn state established '( sport = 2049 or sport = 3260 )' | awk '{print $4}'").split()
        survivor, lists = self.cluster.lab.partner_of(victim), f"cat {expert_pacemaker.TICKLES}/*"
        wait("the survivor knows each connection", lambda: set(peers) <= set(survivor.run(lists)[1].split()))

    def move(self, target):
        target.must(f"crm_resource --resource files --move --node {target.node}", LONG_S)


class Comparison:
    def __init__(self, lab, pools, given):
        self.lab, self.given = lab, given
        self.files, self.luns = pools
        self.pair = StackPair(lab, pools)
        self.disks = {}  # on the client, by its settings

    def log_in(self):
        client, printed = self.lab.client, self.pair.client_commands[1]
        steps = [step.replace("--mode node", "--mode node --interface usual") for step in printed.split(" && ")]
        usual = " && ".join(("iscsiadm -m iface -I usual -o new", steps[0], steps[-1]))
        for name, command in (("default", usual), ("printed", printed)):
            def new_disks():
                return set(client.run("ls /dev/sd? 2>/dev/null")[1].split()) - set(self.disks.values())
            client.must(command, LONG_S)
            wait("the client has the disk", new_disks)
            self.disks[name], = new_disks()
        client.must(f"touch /root/no-locks; {PATIENT_CLIENTS}")

    def start_writers(self, system):
        """A block contains its writer's name, so one system's writes cannot pass for the other's."""
        self.lab.client.must("rm -rf /root/stop /root/load")
        self.pair.writers = {}
        self.pair.mount_export(self.files, f"{system.name}-nfs", self.files.directory)
        for (name, disk), first_block in zip(self.disks.items(), (256, 20000)):
            self.pair.writers[f"{system.name}-iscsi-{name}"] = (self.luns, f"{disk}@{first_block}")
        self.pair.start_writers(self.pair.writers)

    def owner(self):
        mounted = f"grep -q ' {self.files.directory} ' /proc/mounts"
        return next((server for server in self.lab.servers if server.pid() and server.run(mounted)[0] == 0), None)

    @staticmethod
    def logged(server, pattern, since):
        lines = server.must("journalctl --boot --output short-monotonic --lines 500 --no-pager", LONG_S)
        found = re.findall(rf"(?m)^\[ *([0-9.]+)\].*?({pattern})", lines)
        return [(float(when) - since, text) for when, text in found if float(when) > since]

    def trial(self, system, fault):
        """Returns the seconds until the start begins and until it ends, and then each client's pause."""
        victim = self.owner()
        survivor = self.lab.partner_of(victim)
        wait("both nodes are ready", lambda: system.is_ready(victim))
        system.prepare(victim, fault)
        since = write_times(self.pair)
        began = float(survivor.must("read up _ </proc/uptime; echo $up"))
        if fault == "move":
            system.move(survivor)
            wait("the pools have moved", lambda: self.owner() is survivor)
        else:
            victim.fault("mains-loss" if fault == "cord" else fault)
        self.pair.wait_writes(3 * LONG_S)
        if fault != "move":
            victim.fault("power-off")
            victim.fault("mains-return")
        wait("both starts have ended", lambda: len(self.logged(survivor, system.ends, began)) >= 2)
        figures = (self.logged(survivor, system.begins, began)[0][0], self.logged(survivor, system.ends, began)[1][0],
                   *longest_pauses(self.pair, since).values())
        show(f"{system.name}, {fault} of {victim.node}: {' '.join(f'{each:.1f}' for each in figures)}\n" +
             "; ".join(f"{when:.1f} {text}" for when, text in self.logged(survivor, system.steps, began)))
        if fault != "move":
            victim.wait_multi_user()
        return figures

    def measure(self, system, trials):
        wait("a node serves the pools", lambda: system.is_ready(self.lab.alpha) and self.owner())
        self.start_writers(system)
        for fault in self.given.fault or FAULTS:
            columns = zip(*[self.trial(system, fault) for _ in range(trials)])
            print(f"| {fault} | {system.name} | {trials} | {' | '.join(map(spread, columns))} |", flush=True)
        wait("both nodes are ready", lambda: system.is_ready(self.lab.alpha))
        self.pair.verify()
        self.lab.client.must(f"umount /mnt/{system.name}-nfs", LONG_S)

    def show_slowdown(self):
        began = time.monotonic()
        subprocess.run(PROGRAMS, shell=True, check=True)
        between = time.monotonic()
        self.lab.beta.must(PROGRAMS, LONG_S)
        show(f"a short program takes {(time.monotonic() - between) / (between - began):.0f} times as long in a node")

    def run(self):
        setup, options = self.given.setup.replace("nvme", "disks"), SETUPS[self.given.setup][1]
        self.show_slowdown()
        told = self.pair.set_up(f"{self.lab.fence_options()} --without power-on {options}", EDITS)
        expect(told["setup"]["text"] == f"Setup: {setup}", f"hapair init has chosen {setup}")
        self.log_in()
        print("Seconds, min / median / max. The nodes fail in turn.\n"
              "| Fault | System | n | The start begins | It ends | NFS | iSCSI, default | iSCSI, as printed |")
        self.measure(UnderHapair(), self.given.trials)
        if self.given.peer_trials != 0:
            cluster = expert_pacemaker.ExpertPacemaker(self.lab, self.files, self.luns, self.lab.alpha.has_watchdog)
            cluster.start()
            self.measure(UnderPacemaker(cluster), self.given.peer_trials or self.given.trials)


def measure(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    storage = SETUPS[given.setup][0]
    kind = NvmeComparisonLab if given.setup == "reserved-nvme" else ComparisonLab
    pools = [Pool("files", "alpha", "nfs", storage, "10.9.1.101", fstype="ext4"),
             Pool("luns", "alpha", "iscsi", storage, "10.9.1.103")]
    with kind(lab.folder, pools, mailbox=given.setup != "reserved-disks", local_bytes=128 << 20) as site:
        paths = site.set_up(given.preset)
        Comparison(site, [replace(pool, disk=paths.get(pool.name, "")) for pool in pools], given).run()
    return 0
