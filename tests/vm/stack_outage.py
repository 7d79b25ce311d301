"""The outage at a stock client after a planned move and after a power-off, under hapair and under Pacemaker."""

import statistics
from dataclasses import dataclass

from early_boot import show
from stack_figures import cib_of, start_pacemaker
from stack_lab import LONG_S, wait
from stack_pair import Pool, StackPair
from stack_story import run_in_lab

FAULTS = ("planned move", "power-off")
SMB_CONF = "[global]\ndisable netbios = yes\nsync always = yes\n[office]\npath = /srv/office/office\nread only = no\n"


@dataclass(frozen=True)
class Subject:
    pool: Pool
    rival: list  # the resources of Pacemaker's group
    rival_setup: str = "true"  # on each node


def resource(name, agent, **parameters):
    return {"name": name, "type": agent if ":" in agent else f"ocf:heartbeat:{agent}", "parameters": parameters}


OFFICE = Pool("office", "alpha", "smb", "disk", "10.9.1.108")
SUBJECTS = {
    "smb": Subject(OFFICE, [resource("fs", "Filesystem", device=OFFICE.path, directory="/srv/office", fstype="xfs",
                                     options="dirsync", force_unmount="safe"),
                            resource("smb", "systemd::smbd"),
                            resource("ip", "IPaddr2", ip=OFFICE.address, cidr_netmask=24)],
                   f"printf '{SMB_CONF}' >/etc/samba/smb.conf && printf 'secret\\nsecret\\n' | smbpasswd -s -a alice"),
}


def spread(values):
    return f"{min(values):.2f} / {statistics.median(values):.2f} / {max(values):.2f}"


class Outages:
    def __init__(self, lab, subject, trials):
        self.lab, self.subject, self.trials = lab, subject, trials
        self.pair = StackPair(lab, [subject.pool])
        self.system = "hapair"
        self.owner, self.standby = lab.servers

    def is_ready(self):
        if self.system == "hapair":
            health = self.owner.run("hapair health --json")[1]
            return health.count('"possible":true') == 2 and '"state":"serving"' in health
        shown = self.owner.run("crm_mon -1 && crmadmin -S $(crmadmin -qD)", LONG_S)[1]
        return "Online: [ alpha beta ]" in shown and "S_IDLE" in shown and \
            shown.count(f"Started {self.owner.node}") == len(self.subject.rival)

    def settle(self):
        wait("both nodes are ready", self.is_ready)
        self.pair.wait_writes()

    def move(self):
        if self.system == "hapair":
            self.standby.must(f"hapair pool move {self.subject.pool.name} {self.standby.node} --wait", LONG_S)
        else:
            self.standby.must(f"crm_resource --resource pool --move --node {self.standby.node}", LONG_S)

    def power_off(self):
        self.owner.power_off()
        self.standby.must("echo off >/tmp/partner-power")

    def longest_pauses(self, since):
        def pause(name):
            lines = self.lab.client.must(f"cut -d ' ' -f 3 /root/load/{name} | tail -n 2000").split()
            times = [when for when in map(float, lines) if when >= since[name]]
            return max(later - earlier for earlier, later in zip(times, times[1:]))
        return {name: pause(name) for name in self.pair.writers}

    def has_pool(self, server):
        address = self.subject.pool.address
        return address in server.run("ip -o address; ip -all netns exec ip -o address")[1]

    def trial(self, fault):
        since = {name: float(words[2]) for name, words in self.pair.last_lines().items()}
        self.move() if fault == "planned move" else self.power_off()
        self.owner, self.standby = self.standby, self.owner
        self.pair.wait_writes()
        wait(f"{self.owner.node} has the pool", lambda: self.has_pool(self.owner))
        self.pair.wait_writes()
        pauses = self.longest_pauses(since)
        show(f"{self.system}, {fault} of {self.standby.node}: {pauses}")
        self.owner.must("hapair pool clear " + self.subject.pool.name if self.system == "hapair" else
                        "crm_resource --resource pool --clear", LONG_S)
        if fault == "power-off":
            self.owner.must("echo on >/tmp/partner-power")
            self.lab.boot(self.standby)
        self.settle()
        return pauses

    def rows(self):
        self.settle()
        results = [[self.trial(fault) for _ in range(self.trials)] for fault in FAULTS]
        return [f"| {self.system} | {name} | " + " | ".join(spread([each[name] for each in trials]) for trials in results)
                + " |" for name in self.pair.writers]

    def hand_to_pacemaker(self):
        self.owner.must(f"hapair pool stop {self.subject.pool.name} --wait", LONG_S)
        self.lab.on_servers(lambda server: server.must(self.subject.rival_setup, LONG_S))
        start_pacemaker(self.lab, cib_of(self.subject.rival, fencing=True))
        self.system = "Pacemaker"
        wait("Pacemaker starts the pool", lambda: any(map(self.has_pool, self.lab.servers)))
        self.owner, self.standby = sorted(self.lab.servers, key=self.has_pool, reverse=True)

    def run(self):
        self.pair.set_up(edits="""-e 's/"pools":/"giveback": {"automatic": false}, &/'""")
        self.pair.connect()
        rows = self.rows()
        self.hand_to_pacemaker()
        rows += self.rows()
        print(f"\nSeconds between two acknowledged writes, min / median / max, n = {self.trials}\n")
        print(f"| System | Client | {' | '.join(FAULTS)} |", *rows, sep="\n")
        self.pair.verify()


def measure(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    subject = SUBJECTS[given.outage]
    run_in_lab(lab, given.preset, [subject.pool], lambda stack_lab: Outages(stack_lab, subject, given.trials).run())
    return 0
