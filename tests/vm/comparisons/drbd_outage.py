"""A stock iSCSI client's pause on a DRBD pool when its owner or its standby is switched off or hangs, beside Pacemaker
with ocf:linbit:drbd. Both use hapair's target agent, so that only the cluster differs."""

import json
import re

from driver import LONG_S, show, wait
from vm.comparisons.debian_agents import resource
from vm.comparisons.pacemaker_cluster import cib_of, start_pacemaker
from vm.comparisons.stack_outage import FENCE_AGENT, Outages, longest_pauses, spread, write_times
from vm.drbd.drbd_cases import DISK_BYTES
from vm.labs.failure_lab import ReplicatingServer, boot_options
from vm.labs.stack_lab import Server, StackLab
from vm.labs.stack_pair import Pool
from vm.stacks.stack_story import run_in_lab

POOL = Pool("luns", "alpha", "iscsi", "drbd", "10.9.1.103")
# As in LINBIT's guide, with DRBD's default timings. Its handler needs the partner's real name.
RIVAL_SETTINGS = ("sed -i -e s/partner-of-alpha/beta/ -e s/partner-of-beta/alpha/ "
                  "-e '/ping-\\|connect-int/d' -e 's|fence-peer .*|fence-peer /usr/lib/drbd/crm-fence-peer.sh; "
                  "after-resync-target /usr/lib/drbd/crm-unfence-peer.sh;|' /etc/drbd.d/luns.res && "
                  "systemctl disable hapair-drbd && drbdadm adjust luns")
CLONE = ('<clone id="copies"><meta_attributes id="roles"><nvpair id="promotable" name="promotable" value="true"/>'
         '<nvpair id="notify" name="notify" value="true"/></meta_attributes>'
         '<primitive id="drbd" class="ocf" provider="linbit" type="drbd"><instance_attributes id="drbd-values">'
         '<nvpair id="drbd-name" name="drbd_resource" value="luns"/></instance_attributes><operations>'
         '<op id="owner" name="monitor" interval="29s" role="Promoted"/>'
         '<op id="standby" name="monitor" interval="31s" role="Unpromoted"/></operations></primitive></clone>')
CONSTRAINTS = ('<constraints><rsc_colocation id="with" score="INFINITY" rsc="pool" with-rsc="copies" '
               'with-rsc-role="Promoted"/><rsc_order id="after" first="copies" first-action="promote" then="pool" '
               'then-action="start"/></constraints>')


class OutageServer(Server):
    disk_file = ReplicatingServer.disk_file
    new_disks = ReplicatingServer.new_disks

    def boot_words(self, fabric):
        return f"{super().boot_words(fabric)} {boot_options()}"


class OutageLab(StackLab):
    server_class = OutageServer

    def __init__(self, folder):
        super().__init__(folder)
        for server in self.servers:
            server.new_disks(DISK_BYTES)


class WitnessedServer(OutageServer):
    def more_hardware(self):
        return [*super().more_hardware(), "-device", "i6300esb", "-action", "watchdog=reset"]


class WitnessedLab(OutageLab):
    server_class = WitnessedServer

    def make_disks(self, preset, disks, zfs):
        super().make_disks(preset, [*disks, "mailbox"], zfs)


class DrbdOutages(Outages):
    faults = ("owner off", "standby off")
    init_options = ""

    def fail(self, victim, survivor):
        victim.power_off()
        survivor.must("echo off >/tmp/partner-power")

    def is_ready(self):
        return "ds:UpToDate/UpToDate" in self.owner.run("cat /proc/drbd")[1] and super().is_ready()

    def trial(self, fault):
        since = write_times(self.pair)
        if fault.startswith("owner"):
            self.owner, self.standby = self.standby, self.owner
        self.fail(self.standby, self.owner)
        self.pair.wait_writes()
        pause = max(longest_pauses(self.pair, since).values())
        show(f"{self.system}, {fault} ({self.standby.node}): {pause:.2f} s")
        self.owner.must("echo on >/tmp/partner-power")
        self.lab.boot(self.standby)
        self.settle()
        return pause

    def row(self):
        """The faults alternate, so that each node fails in each role."""
        self.settle()
        columns = zip(*[[self.trial(fault) for fault in self.faults] for _ in range(self.trials)])
        return f"| {self.system} | {' | '.join(map(spread, columns))} |"

    def rival_cib(self, fence_agent="fence_rival"):
        text = re.sub(r"(?m)^\s*//.*$", "", self.owner.must("cat /etc/hapair/hapair.json"))
        target = next(each for each in json.loads(text)["pools"][0]["resources"] if "luns" in each["parameters"])
        target["parameters"]["luns"] = target["parameters"]["luns"][0]
        cib = cib_of([target, resource("ip", "IPaddr2", ip=POOL.address, cidr_netmask=24)], True, fence_agent)
        if self.pool.storage != "drbd":
            return cib
        for server in self.lab.servers:
            server.must(RIVAL_SETTINGS, LONG_S)
        return cib.replace("</resources><constraints/>", f"{CLONE}</resources>{CONSTRAINTS}")

    def start_rival(self):
        for server in self.lab.servers:
            server.put("/usr/sbin/fence_rival", FENCE_AGENT.encode(), "755")
        start_pacemaker(self.lab, self.rival_cib(), POOL.name)

    def hand_to_pacemaker(self):
        self.start_rival()
        self.system = "Pacemaker"
        wait("Pacemaker starts the pool", lambda: any(map(self.has_pool, self.lab.servers)))
        self.owner, self.standby = sorted(self.lab.servers, key=self.has_pool, reverse=True)

    def run(self):
        self.pair.set_up(f"--fence fence_lab --partner-fence fence_lab {self.init_options}",
                         """-e 's/"pools":/"giveback": {"automatic": false}, &/'""")
        self.pair.connect()
        rows = [self.row()]
        self.hand_to_pacemaker()
        rows.append(self.row())
        print(f"\nSeconds between two acknowledged writes, min / median / max, n = {self.trials}\n")
        print(f"| System | {' | '.join(self.faults)} |", *rows, sep="\n")
        self.pair.verify()


class WitnessedHangs(DrbdOutages):
    faults = ("owner hangs", "standby hangs")
    init_options = "--mailbox /dev/disk/by-id/virtio-mailbox"

    def is_ready(self):
        return super().is_ready() and (self.system != "hapair" or self.owner.run("hapair health", LONG_S)[0] == 0)

    def fail(self, victim, survivor):
        survivor.must("echo frozen >/tmp/partner-power")
        victim.fault("hang")
        wait(f"{victim.node} is fenced", lambda: "off" in survivor.must("cat /tmp/partner-power"))
        victim.power_off()


def measure(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    outages, lab_class = (WitnessedHangs, WitnessedLab) if given.setup == "witness" else (DrbdOutages, OutageLab)
    run_in_lab(lab, given.preset, [POOL], lambda stack_lab: outages(stack_lab, POOL, given.outage).run(), lab_class)
    return 0
