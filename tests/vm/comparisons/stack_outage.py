"""The outage at a stock client after a planned move and after a power-off, under hapair and under Pacemaker."""

import json
import re
import statistics

from driver import LONG_S, show, wait
from vm.comparisons.debian_agents import resource, with_debian_agents
from vm.comparisons.pacemaker_cluster import cib_of, start_pacemaker
from vm.labs.stack_lab import Server
from vm.labs.stack_pair import Pool, StackPair
from vm.stacks.stack_story import run_in_lab

# Like a real agent, it passes its monitor while the other node is off.
FENCE_AGENT = """#!/bin/sh
options=$(cat)
case $options in *action=monitor*) exit 0 ;; esac
echo "$options" | fence_lab
"""
FAULTS = ("planned move", "power-off")
SMB_CONF = "[global]\ndisable netbios = yes\nsync always = yes\n[office]\npath = /srv/office/office\nread only = no\n"


OFFICE = Pool("office", "alpha", "smb", "disk", "10.9.1.108")
SUBJECTS = {
    "nfs": Pool("files", "alpha", "nfs", "disk", "10.9.1.101"),
    "smb": OFFICE,
    "iscsi": Pool("luns", "alpha", "iscsi", "disk", "10.9.1.103"),
    "iscsi-64": Pool("many", "alpha", "iscsi", "disk", "10.9.1.109", partitions=64),
    "nvme": Pool("fast", "alpha", "nvme", "disk", "10.9.1.104"),
}


def spread(values):
    return f"{min(values):.2f} / {statistics.median(values):.2f} / {max(values):.2f}"


def write_times(pair):
    return {name: float(words[2]) for name, words in pair.last_lines().items()}


def longest_pauses(pair, since):
    def pause(name):
        lines = pair.lab.client.must(f"cut -d ' ' -f 3 /root/load/{name} | tail -n 2000").split()
        times = [when for when in map(float, lines) if when >= since[name]]
        return max(later - earlier for earlier, later in zip(times, times[1:]))
    return {name: pause(name) for name in pair.writers}


class Outages:
    def __init__(self, lab, pool, trials):
        self.lab, self.pool, self.trials = lab, pool, trials
        self.pair = StackPair(lab, [pool], nfs_versions=("4.2",))
        self.system = "hapair"
        self.owner, self.standby = lab.servers

    def is_ready(self):
        if self.system == "hapair":
            health = json.loads(self.owner.run("hapair health --json", LONG_S)[1])
            return [each["possible"] for each in health["directions"]] == [True, True]
        return "Online: [ alpha beta ]" in self.owner.run("crm_mon -1", LONG_S)[1] and \
            self.owner.run("crm_resource --wait --timeout 100s", LONG_S)[0] == 0

    def settle(self):
        wait("both nodes are ready", self.is_ready)
        self.pair.wait_writes()

    def move(self):
        if self.system == "hapair":
            self.standby.must(f"hapair pool move {self.pool.name} {self.standby.node} --wait", LONG_S)
        else:
            self.standby.must(f"crm_resource --resource pool --move --node {self.standby.node}", LONG_S)

    def power_off(self):
        self.owner.power_off()
        self.standby.must("echo off >/tmp/partner-power")

    def has_pool(self, server):
        address = self.pool.address
        return address in server.run("ip -o address; ip -all netns exec ip -o address")[1]

    def trial(self, fault):
        since = write_times(self.pair)
        self.move() if fault == "planned move" else self.power_off()
        self.owner, self.standby = self.standby, self.owner
        self.pair.wait_writes()
        wait(f"{self.owner.node} has the pool", lambda: self.has_pool(self.owner))
        self.pair.wait_writes()
        pauses = longest_pauses(self.pair, since)
        show(f"{self.system}, {fault} of {self.standby.node}: {pauses}")
        if self.system == "hapair":
            self.show_steps()
        self.owner.must("hapair pool clear " + self.pool.name if self.system == "hapair" else
                        "crm_resource --resource pool --clear", LONG_S)
        if fault == "power-off":
            self.owner.must("echo on >/tmp/partner-power")
            self.lab.boot(self.standby)
        self.settle()
        return pauses

    def rows(self):
        self.settle()
        results = [[self.trial(fault) for _ in range(self.trials)] for fault in FAULTS]
        return [
            f"| {self.system} | {name} | " + " | ".join(spread([each[name] for each in trials])
                                                        for trials in results) + " |" for name in self.pair.writers
        ]

    def show_steps(self):
        for server in filter(Server.pid, (self.standby, self.owner)):
            show(server.must("hapair events --last 40 | grep -E ' (pool|resource)-' | tail -n 10", LONG_S))

    def rival_resources(self):
        """What Debian offers for the same service."""
        address = resource("ip", "IPaddr2", ip=self.pool.address, cidr_netmask=24)
        text = re.sub(r"(?m)^\s*//.*$", "", self.owner.must("cat /etc/hapair/hapair.json"))
        own = json.loads(text)["pools"][0]["resources"]
        if not self.pool.has_files:
            return with_debian_agents(own, address)
        directory = self.pool.directory
        mount = resource("fs", "Filesystem", **own[0]["parameters"], force_unmount="safe")
        if self.pool.service == "nfs":
            # nfsdcld must start after the agent has put the pool's folder on its database. With the init script, the
            # agent would leave nfsdcld running, and so fail to stop.
            self.lab.on_servers(lambda server: server.must(
                "systemctl disable --now nfs-server; systemctl stop nfsdcld; rm /etc/init.d/nfs-kernel-server", LONG_S))
            return [mount, resource("nfs", "nfsserver", nfs_shared_infodir=f"{directory}/info",
                                    nfs_ip=self.pool.address, nfs_server_scope=self.pool.address),
                    resource("export", "exportfs", directory=directory, clientspec="10.9.1.0/24", fsid=1,
                             options="rw,sync,no_subtree_check"), address]
        self.lab.on_servers(lambda server: server.must(
            f"printf '{SMB_CONF}' >/etc/samba/smb.conf && printf 'secret\\nsecret\\n' | smbpasswd -s -a alice", LONG_S))
        return [mount, resource("smb", "systemd::smbd"), address]

    def connect_twice(self):
        """One session has the printed settings, and one the client's defaults. They write to different blocks."""
        client, printed = self.lab.client, self.pair.client_commands[0]
        if self.pool.service == "nvme":
            # Otherwise the two connections would be paths to one disk.
            client.must("modprobe -r nvme-tcp nvme-fabrics nvme-core; modprobe nvme-core multipath=N && "
                        "grep N /sys/module/nvme_core/parameters/multipath")
            # nvme-cli refuses a second connection to an address.
            nqn = printed.split("--nqn ")[1].split()[0]
            usual = (f"echo transport=tcp,traddr={self.pool.address},trsvcid=4420,nqn={nqn},duplicate_connect "
                     ">/dev/nvme-fabrics")
        else:
            steps = [step.replace("--mode node", "--mode node --interface usual") for step in printed.split(" && ")]
            usual = " && ".join(("iscsiadm -m iface -I usual -o new", steps[0], steps[-1]))
        sessions = (("printed", printed, 256), ("default", usual, 40000))
        for name, command, first in sessions[:1] if self.pool.partitions else sessions:
            listing = "ls /dev/sd? /dev/nvme?n? 2>/dev/null"
            before = set(client.run(listing)[1].split())
            client.must(f"{command} && udevadm settle --timeout 300", LONG_S)
            wait("the client has the disk", lambda: set(client.run(listing)[1].split()) - before)
            disk = self.pair.client_disks(self.pool)[-1] if self.pool.partitions else \
                min(set(client.run(listing)[1].split()) - before)
            self.pair.writers[name] = (self.pool, f"{disk}@{first}")
        self.pair.start_writers(self.pair.writers)

    def hand_to_pacemaker(self):
        for server in self.lab.servers:
            server.put("/usr/sbin/fence_rival", FENCE_AGENT.encode(), "755")
        start_pacemaker(self.lab, cib_of(self.rival_resources(), fencing=True), self.pool.name)
        self.system = "Pacemaker"
        wait("Pacemaker starts the pool", lambda: any(map(self.has_pool, self.lab.servers)))
        self.owner, self.standby = sorted(self.lab.servers, key=self.has_pool, reverse=True)

    def run(self):
        self.pair.set_up(edits="""-e 's/"pools":/"giveback": {"automatic": false}, &/'""")
        if self.pool.service == "nfs":
            self.lab.client.must("touch /root/no-locks")  # a lock cannot pass from one system to the other
        self.pair.connect() if self.pool.has_files else self.connect_twice()
        rows = self.rows()
        # Debian's agents would take minutes for many LUNs.
        if not self.pool.partitions:
            self.hand_to_pacemaker()
            rows += self.rows()
        print(f"\nSeconds between two acknowledged writes, min / median / max, n = {self.trials}\n")
        print(f"| System | Client | {' | '.join(FAULTS)} |", *rows, sep="\n")
        self.pair.verify()


def measure(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    pool = SUBJECTS[given.outage]
    run_in_lab(lab, given.preset, [pool], lambda stack_lab: Outages(stack_lab, pool, given.trials).run())
    return 0
