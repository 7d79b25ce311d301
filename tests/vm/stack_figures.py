"""How long a stock NFS client waits after a planned move: with tickles, without them, and under Pacemaker."""

import json
import re
import statistics
import sys
from pathlib import Path

from early_boot import show
from kernel import ROOT
from stack_lab import LONG_S, wait
from stack_pair import Pool, StackPair
from stack_story import run_in_lab

sys.path += [f"{ROOT}/tests", f"{ROOT}/deploy/demo"]
from harness.corosync import write_corosync_conf  # noqa: E402

POOL = Pool("files", "alpha", "nfs", "disk", "10.9.1.101")
COLUMNS = ("outage", "address to reconnect", "reconnect to write", "grace period")


def cib_of(resources, fencing=False, agent="fence_rival"):
    """The agents in a group, which stays where it is."""
    def primitive(resource):
        name, (standard, provider, kind) = resource["name"], resource["type"].split(":")
        provider = f'provider="{provider}"' if provider else ""
        values = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
                         for key, value in resource["parameters"].items())
        return (f'<primitive id="{name}" class="{standard}" {provider} type="{kind}">'
                f'<instance_attributes id="{name}-values">{values}</instance_attributes><operations>'
                f'<op id="{name}-monitor" name="monitor" interval="10s"/></operations></primitive>')
    device = {"name": "fence", "type": f"stonith::{agent}", "parameters": {"pcmk_host_list": "alpha beta"}}
    return ('<configuration><crm_config><cluster_property_set id="options">'
            f'<nvpair id="fencing" name="stonith-enabled" value="{str(fencing).lower()}"/></cluster_property_set>'
            f'</crm_config><nodes/><resources>{primitive(device) * fencing}'
            f'<group id="pool">{"".join(map(primitive, resources))}</group></resources><constraints/>'
            '<rsc_defaults><meta_attributes id="staying"><nvpair id="stay" name="resource-stickiness" value="100"/>'
            '</meta_attributes></rsc_defaults>'
            '<op_defaults><meta_attributes id="defaults"><nvpair id="timeout" name="timeout" value="60s"/>'
            '</meta_attributes></op_defaults></configuration>')


def form_cluster(lab):
    settings = Path(lab.folder, "corosync.conf")
    write_corosync_conf(settings, "lab", {"alpha": "10.9.0.1", "beta": "10.9.0.2"}, quorum={"two_node": 1})
    for server in lab.servers:
        server.put("/etc/corosync/corosync.conf", settings.read_bytes())
    lab.on_servers(lambda server: server.must("systemctl enable --now corosync pacemaker", LONG_S))
    wait("the cluster has formed", lambda: "Online: [ alpha beta ]" in lab.alpha.run("crm_mon -1")[1])


def end_hapair(lab, pool):
    lab.alpha.must(f"hapair pool stop {pool} --wait", LONG_S)
    lab.on_servers(lambda server: server.must("systemctl disable --now hapaird ccmd", LONG_S))


def load_cib(lab, cib):
    lab.alpha.put("/root/cib.xml", cib.encode())
    lab.alpha.must("cibadmin --replace --scope configuration --xml-file /root/cib.xml")
    lab.on_servers(lambda server: server.must("sync", LONG_S))


def start_pacemaker(lab, cib, pool):
    """In place of hapair, also after a reboot. The pool stops only once the cluster is ready for it."""
    form_cluster(lab)
    end_hapair(lab, pool)
    load_cib(lab, cib)


class Figures:
    def __init__(self, lab, trials):
        self.lab = lab
        self.trials = trials
        self.pair = StackPair(lab, [POOL], nfs_versions=("4.2",))

    def owner(self):
        has_address = f"ip -n nfs-{POOL.name} -o address | grep -q {POOL.address}"
        return next((server for server in self.lab.servers if server.run(has_address)[0] == 0), None)

    def settle(self):
        wait("a node has the address", self.owner)
        self.pair.wait_writes()
        self.pair.wait_locks(self.owner(), [POOL])

    def trial(self, move):
        client = self.lab.client
        target = self.lab.beta if self.owner() is self.lab.alpha else self.lab.alpha
        began = float(self.pair.last_lines()[f"{POOL.name}-v4.2"][2])
        target.must(move.format(target.node), LONG_S)
        wait(f"{target.node} has the address", lambda: self.owner() is target)
        self.settle()
        seen = [(kind, float(when)) for kind, when in map(str.split, client.must("cat /root/reconnects").splitlines())]
        announced = max(when for kind, when in seen if kind == "announced")
        connected = min(when for kind, when in seen if kind == "connected" and when >= announced)
        writes = [float(when) for when in client.must("cut -d ' ' -f 3 /root/load/*").split() if float(when) >= began]
        written = min(when for when in writes if when > connected)
        grace = re.findall(r"\[ *([0-9.]+)\] NFSD: starting \d+-second grace.*\n\[ *([0-9.]+)\] NFSD: all clients done",
                           target.must("dmesg | grep NFSD: | tail -n 2"))[0]
        figures = (written - max(when for when in writes if when < announced), connected - announced,
                   written - connected, float(grace[1]) - float(grace[0]))
        show(", ".join(f"{column} {value:.2f} s" for column, value in zip(COLUMNS, figures)))
        return figures

    def row(self, system, move):
        self.settle()
        show(system)
        columns = zip(*[self.trial(move) for _ in range(self.trials)])
        cells = [f"{min(each):.2f} / {statistics.median(each):.2f} / {max(each):.2f}" for each in columns]
        return f"| {system} | {' | '.join(cells)} |"

    def drop_tickles(self):
        for server in self.lab.servers:
            change = 's/"type": "address"/"type": "ocf:heartbeat:plain_address"/'
            server.must(f"sed -i '{change}' /etc/hapair/hapair.json && hapair reload", LONG_S)

    def hand_to_pacemaker(self):
        alpha = self.lab.alpha
        text = re.sub(r"^\s*//.*$", "", alpha.must("cat /etc/hapair/hapair.json"), flags=re.MULTILINE)
        start_pacemaker(self.lab, cib_of(json.loads(text)["pools"][0]["resources"]), POOL.name)

    def run(self):
        self.pair.set_up()
        self.pair.connect()
        watch = f"/root/watch_reconnects {POOL.address}"
        self.lab.client.must(f"systemd-run -p StandardOutput=file:/root/reconnects {watch}")
        move = f"hapair pool move {POOL.name} {{}} --wait"
        rows = [self.row("hapair", move)]
        self.drop_tickles()
        rows.append(self.row("hapair without tickles", move))
        self.hand_to_pacemaker()
        rows.append(self.row("Pacemaker", "crm_resource --resource pool --move --node {}"))
        print(f"\nSeconds, min / median / max, n = {self.trials}\n")
        print(f"| System | {' | '.join(COLUMNS)} |", *rows, sep="\n")
        self.pair.verify()


def measure(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    run_in_lab(lab, given.preset, [POOL], lambda stack_lab: Figures(stack_lab, given.figures).run())
    return 0
