"""Runs the commands of the guide, with the lab's addresses and disks, and with slower heartbeats."""

import re
import shlex
from contextlib import suppress
from pathlib import Path

from driver import LONG_S, MachineError, expect, show, wait
from harness.guide import blocks_of, guide_pages
from vm.labs.failure_lab import HOST_ADDRESS, PASSWORD, ReplicatingServer
from vm.labs.kernel import ROOT
from vm.labs.site_lab import MAILBOX, SiteLab
from vm.labs.stack_lab import SLOWER_HEARTBEATS
from vm.labs.stack_pair import SLOWEST_HEARTBEATS, Pool

LUNS = ("pool-a", "pool-b", "files", "office", "luns", "fast")
# Blocks with these words need other machines, and run in these tests.
ELSEWHERE = {"apt install": "vm/admin/install.py", "while date": "vm/admin/install.py",
             "hapair join": "vm/admin/install.py", "deploy/setup": "host/upgrade_test.py",
             "systemctl enable": "vm/labs/stack_pair.py", "hapair restore": "host/jobs_test.py",
             "hapair confirm-down": "host/consumers_test.py", "hapair standby on": "host/operations_test.py",
             "hapair resource restart": "host/operations_test.py", "ansible-playbook": "host/ansible_test.py",
             "hapair witness": "vm/drbd/drbd_third_machine.py"}
# What an administrator would type at a terminal, or do next.
ANSWERS = {"drill run power-off": "drill run power-off --yes lab", "BMC-PASSWORD": PASSWORD,
           "hapair pool add-user": "yes secret | head -n 2 | hapair pool add-user", ",hard": ",hard,password=secret",
           "hapair pair stop": "hapair pair stop; hapair pair start"}
UNTESTED = {"fence-unconfirmed", "watchdog-untested"}
ACCEPTANCE_S = 1800
SETUPS = ("reserved-disks", "mailbox-disk", "drbd-witness")
PARTS = (*SETUPS, "pages")
SLOW_DOWN = f"""sed -i -e 's/"ccm": *{{/{SLOWER_HEARTBEATS}/' {SLOWEST_HEARTBEATS} /etc/hapair/hapair*.json"""


class GuideServer(ReplicatingServer):
    def disk_file(self, disk):
        return f"{self.lab}/{disk}.img" if disk == "shared" else super().disk_file(disk)


class GuideLab(SiteLab):
    server_class = GuideServer

    def add_files(self, root):
        root.write("/etc/untested-devices", "")


def parts_of(text):
    return set(re.findall(r'"(?:type|arbiter|action|stop_ms|timeout_ms)": [^,}\s]+', text))


class Reader:
    def __init__(self, lab, disks):
        self.lab = lab
        self.accepted = False
        self.values = ANSWERS | {f"/dev/disk/by-id/scsi-{name}": path for name, path in disks.items()} | {
            "--witness 192.0.2.9": f"--mailbox {MAILBOX}",  # drbd_third_machine.py runs that option
            "192.0.2.": "10.9.1.", "10.11.0.": "10.9.0.", "198.51.100.": "10.9.2.",
            "/dev/disk/by-partlabel/hapair": MAILBOX,
            "device=/dev/disk/by-partlabel/pool-a": "device=/dev/disk/by-id/virtio-shared",
            "drbd=/dev/disk/by-partlabel/pool-a": "drbd=/dev/disk/by-id/virtio-local"} | {
            f"ip=10.0.0.1{server.number}": f"ip={HOST_ADDRESS} ipport={power.port}"
            for server, power in lab.power.items()}

    def type(self, line):
        """On alpha, unless its comment says otherwise."""
        lab = self.lab
        command, _, comment = line.partition("  # ")
        for example, value in self.values.items():
            command = command.replace(example, value)
        if "drill run acceptance" in command:
            return self.accept(command)
        if " --apply" in command:
            command = command.replace(" --apply", "") + f"; {SLOW_DOWN}; hapair apply"
        places = {"on beta": [lab.beta], "on both nodes": lab.servers, "on a client": [lab.client]}
        for machine in places.get(comment, [lab.alpha]):
            show(f"{machine.node}# {line}")
            machine.must(f"sh -ec {shlex.quote(command)}", LONG_S)

    def accept(self, command):
        """The session on alpha ends when beta tests that node."""
        alpha, beta = self.lab.servers
        show(f"alpha# {command}")
        command += " --yes " + alpha.ask("status")["pair"]
        with suppress(MachineError, OSError):
            if (ended := alpha.run(command, ACCEPTANCE_S))[0] == 0:
                return
            raise AssertionError(f"the acceptance has failed before alpha was tested:\n{ended[1]}")
        status, said = beta.run(command, ACCEPTANCE_S)
        expect(status == 0 and PASSWORD not in said, f"the pair is accepted:\n{said}")
        alpha.wait_multi_user()
        self.accepted = True
        self.wait_healthy()

    def wait_healthy(self):
        def is_healthy():
            health = self.lab.alpha.ask("health")
            codes = {finding["code"] for finding in health.get("findings", [])} - (set() if self.accepted else UNTESTED)
            return "pools" in health and not codes and all(pool["node"] == pool["home"] for pool in health["pools"])
        wait("each pool is at home, and health is ok", is_healthy)

    def follow(self, page):
        for block in blocks_of(page):
            if any(words in block for words in ELSEWHERE):
                continue
            for line in block.splitlines():
                self.type(line)
            if re.search(r"(?m)^hapair ", block):
                self.wait_healthy()

    def try_setup(self, name, command):
        alpha = self.lab.alpha
        alpha.must(f"mkdir -p /etc/hapair; (umask 077; echo {PASSWORD} >/etc/hapair/ipmi-password)")
        self.type(command)
        if "drbd=" in command:
            self.follow("drbd")
        self.wait_healthy()
        self.type(blocks_of("setups")[-1])
        self.accepted = False
        expect(self.lab.beta.ask("status")["setup"]["text"] == f"Setup: {name}", f"the pair has the setup {name}")
        example = Path(ROOT, f"deploy/config/hapair.{name}.json").read_text()
        expect(parts_of(alpha.must("cat /etc/hapair/hapair.json")) == parts_of(example), "its example matches")

    def remove_pair(self):
        alpha = self.lab.alpha
        alpha.must("hapair pair stop", LONG_S)
        for command in ("systemctl stop hapaird", "systemctl stop ccmd; rm -rf /etc/hapair/* /var/lib/hapair/*; sync"):
            self.lab.on_servers(lambda server: server.must(command, LONG_S))
        alpha.must(f"dd if=/dev/zero of={MAILBOX} bs=1M count=1 oflag=direct")
        for server in self.lab.servers:
            server.fault("power-off")
        self.lab.switch_on(*self.lab.servers)

    def run(self, parts):
        self.type("mkfs.xfs /dev/disk/by-id/scsi-pool-a; mkfs.xfs /dev/disk/by-id/virtio-shared")
        for name, command in zip(SETUPS, blocks_of("setups")[:-1], strict=True):
            if name in parts:
                self.try_setup(name, command)
                if name != parts[-1]:
                    self.remove_pair()
        if "pages" in parts:
            self.follow_pages()

    def follow_pages(self):
        self.type("wipefs -a /dev/disk/by-id/scsi-pool-a")
        self.type("mkfs.xfs /dev/disk/by-id/scsi-pool-b; mkfs.xfs /dev/disk/by-id/scsi-office")
        # The pages that move pools come before those that add many.
        for page in dict.fromkeys(("getting-started", "operations", "drills", *guide_pages())):
            if page not in ("setups", "drbd", "from-one-server"):  # the last runs in conversion.py
                self.follow(page)


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    storage = dict.fromkeys(LUNS, "disk") | dict.fromkeys(("local", "shared"), "drbd")
    with GuideLab(lab.folder, [Pool(name, "", "", kind, "") for name, kind in storage.items()], mailbox=True) as site:
        Reader(site, site.set_up(given.preset)).run([part for part in PARTS if part in (given.part or PARTS)])
    return 0
