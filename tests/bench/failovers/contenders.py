"""What is compared: who keeps the demonstration's pools served, on the demonstration's two nodes (deploy/demo/world). Nodes, disks, OCF agents,
clients, watcher and BMCs are the same for all, and one contender has them at a time."""

import contextlib
import os
import re
import signal
import time

import bmc
import split_world
from cluster_world import ClusterWorld
from demonstration import Demonstration
from world import processes
from world.config import resources_of
from world.layout import NODES, POOLS, WorldError, now_ns, partner_of
from world.shape import Shape

PATIENCE_S = 120
MONITOR_S = 10  # between two looks at a resource, of all alike
FAULTS = {"power-off": "the node is switched off, and its BMC keeps running",
          "hang": "every process of the node stops",
          "link-cut": "the node's cables are cut: the network, and the interconnect where there is one",
          "service-killed": "the iSCSI target's daemon dies and comes back without its targets",
          "planned": "an operator moves the pool, with the system's own command",
          "mains-loss": "the node loses its power, and its BMC with it"}


class Contender:
    """`pair`: the demonstration's nodes with this system on them."""
    faults = tuple(FAULTS)
    keeps_writes = True
    victim = "beta"

    def __init__(self, name, pair):
        self.name = name
        self.pair = pair
        self.excused = []  # (since, until): a fault or its mending was under way
        self.drills = []  # likewise, for either node

    @property
    def pool(self):
        return next(pool.name for pool in POOLS if pool.home == self.victim)

    def signal_bmc(self, number):
        if simulator := getattr(self.pair.world, "simulators", {}).get(self.victim):
            simulator.send_signal(number)

    # --- of each system ---

    def move(self):
        """The victim's pool to the survivor, as an operator would have it."""
        raise NotImplementedError

    def home(self):
        """Waits until each pool is served by its own node again and the next fault may come; asks for it where it does not happen by itself."""
        raise NotImplementedError

    def actions(self, since_ns):
        """(begin, end) of each start and stop of one of the pool's resources, as who ran the agent measured it."""
        raise NotImplementedError

    # --- the same for all ---

    def wait(self, what, condition):
        self.pair.wait(what, PATIENCE_S, condition)

    def has(self, node, pool):
        """Since when the node has the pool's address; nothing where it has not."""
        since = None
        for change in self.pair.world.watcher.changes():
            if (change["node"], change["pool"], change["what"]) == (node, pool, "address"):
                since = change["when_ns"] if change["held"] else None
        return since

    def serves(self, node, pool):
        since = self.has(node, pool)
        return since is not None and self.pair.writes_since(since, pool)

    def all_at_home(self):
        return all(self.serves(pool.home, pool.name) for pool in POOLS)

    def inflict(self, fault):
        """When it began."""
        victim = self.pair.machines[self.victim]
        if fault == "mains-loss":
            self.signal_bmc(signal.SIGSTOP)
        if fault in ("power-off", "mains-loss"):
            return victim.cut_power()
        if fault == "hang":
            return victim.freeze()
        if fault == "service-killed":
            return victim.signal_program("tgtd", signal.SIGKILL)
        began = now_ns()
        if fault == "link-cut":
            victim.cut()
        else:
            self.move()
        return began

    def wait_served(self, fault, since_ns):
        """Until the client writes again; where the pool moves, at whoever took its address: a node that is soon back may have it before the other."""
        def again():
            outages = self.pair.world.clients[self.pool].outages_since(since_ns)
            if fault == "service-killed" or not outages:
                return bool(outages)
            taken = [change["when_ns"] for change in self.pair.world.watcher.changes() if change["when_ns"] >= since_ns and change["held"] and
                     (change["pool"], change["what"]) == (self.pool, "address")]
            return bool(taken) and outages[-1]["to_ns"] >= taken[0]
        self.wait(f"the client of {self.pool} writes again", again)

    def mend(self):
        """What a fence and the operator's hand on the switch did not mend yet."""
        self.signal_bmc(signal.SIGCONT)
        victim = self.pair.machines[self.victim]
        if victim.is_on and processes.state(victim.pid) in ("T", "t"):
            self.pair.world.power.handle("off", self.victim)
        elif victim.is_on:
            victim.restore_links()
        else:
            self.pair.keeper.boot_later(self.victim)

    def fence(self, since_ns):
        """(asked, answered) of the first that cut the victim off, as the power controller saw it."""
        return next(((entry["from_ns"], entry["to_ns"]) for entry in self.pair.world.power.log if entry["from_ns"] >= since_ns and
                     entry["node"] == self.victim and entry["action"] in ("off", "reboot") and entry["answer"].startswith("ok")), None)

    def fenced_for_nothing(self):
        """How often a node lost its power that had no fault, or not the only one that had it."""
        return sum(entry["was_on"] and entry["action"] in ("off", "reboot") and
                   not any(since <= entry["from_ns"] <= until for since, until in self.drills) and
                   (entry["node"] != self.victim or not any(since <= entry["from_ns"] <= until for since, until in self.excused))
                   for entry in self.pair.world.power.log)


def actions_in_records(pair, pool, since_ns):
    return [(record["when_ns"] - float(record["fields"]["took_ms"]) * 1e6, record["when_ns"])
            for node in NODES for record in pair.records(node)
            if record["when_ns"] >= since_ns and record["pool"] == pool and record["kind"] in ("resource-started", "resource-stopped", "resource-recovered")]


# --- hapair alone ---

def configure(_node, configuration):
    """The timings stay as hapair init leaves them. A benchmark causes more faults than the hourly limits allow."""
    configuration["fencing"]["limit"] = 0
    configuration["giveback"] = {"limit": 0}
    for pool in configuration["pools"]:
        for resource in pool["resources"]:
            resource["monitor_interval_ms"] = 1000 * MONITOR_S


def configure_with_address(node, configuration):
    configure(node, configuration)
    for pool in configuration["pools"]:
        address = next(resource for resource in pool["resources"] if resource["name"] == "address")
        address.update(type="address", parameters={"ip": address["parameters"]["ip"]})


class Hapair(Contender):
    def __init__(self, name, options, agent="ipmi", change=configure, **more):
        shape = bmc.init_shape(options.build_dir, agent, change, **more)
        super().__init__(name, Demonstration(options, bmc.BmcWorld(options.build_dir, options.world, shape=shape)))

    def move(self):
        done = self.pair.machines[partner_of(self.victim)].execute("hapair", "takeover", self.pool)
        if done.returncode != 0:
            raise WorldError(f"hapair takeover: {done.stderr.strip()}")

    def home(self):
        self.wait("both pools are served at home, and each node sees the other well", lambda: self.all_at_home() and all(
            (self.pair.ask(node, "status") or {}).get("partner_status", {}).get("verdict") == "alive" for node in NODES))

    def actions(self, since_ns):
        return actions_in_records(self.pair, self.pool, since_ns)


class MeasuredHapair(Hapair):
    """As after Getting started, whose drills have measured both BMCs."""

    def __init__(self, name, options):
        super().__init__(name, options)
        self.measured = False

    def home(self):
        super().home()
        for node in () if self.measured else NODES:
            machine = self.pair.machines[node]
            self.wait("a drill may start", lambda m=machine: m.execute("hapair", "drill", "plan", "power-off").returncode == 0)
            began = now_ns()
            done = machine.execute("hapair", "drill", "run", "power-off", "--yes", "demo", timeout=300)
            self.drills.append((began, now_ns()))
            if "drill not started" in done.stderr:
                raise WorldError(done.stderr.strip())
            super().home()
        self.measured = True


def configure_with_mailbox(node, configuration):
    """What hapair init adds for --mailbox on a server with a watchdog. Here the watchdog is the container's."""
    configure(node, configuration)
    configuration |= {"arbiter": "mailbox", "boot_id_file": split_world.BOOT_ID, "lease": {"stop_ms": 4000}}
    configuration["ccm"] |= {"mailbox_disks": [{"name": "mailbox", "device": "/run/disks/mailbox"}],
                             "watchdog": {"device": split_world.WATCHDOG, "timeout_ms": 5000, "container_covers_pools": True}}


class HapairWithMailbox(Hapair):
    def __init__(self, name, options):
        super().__init__(name, options, change=configure_with_mailbox, watchdog=split_world.WATCHDOG,
                         more_disks={"mailbox": split_world.MAILBOX_BYTES})
        self.prepared = False

    def home(self):
        if not self.prepared:
            split_world.SplitWorld.prepare_mailbox(self.pair)
            self.prepared = True
        super().home()
        self.wait("the pair is healthy", lambda: all(self.pair.machines[node].execute("hapair", "health").returncode == 0 for node in NODES))


# --- under Pacemaker ---

def ipmilan(node):
    """With action off, as hapair has it. A fence of alpha is delayed, so that one node survives a split."""
    options = bmc.options_for(node, "fence_ipmilan") | {"pcmk_host_list": node, "pcmk_reboot_action": "off",
                                                        "pcmk_delay_base": "5s" if node == "alpha" else "0s"}
    pairs = "".join(f'<nvpair id="bmc-{node}-{key}" name="{key}" value="{value}"/>' for key, value in options.items())
    return (f'<primitive id="bmc-{node}" class="stonith" type="fence_ipmilan">'
            f'<instance_attributes id="bmc-{node}-i">{pairs}</instance_attributes></primitive>')


class IpmiCluster(ClusterWorld):
    WORLD = bmc.BmcWorld
    FENCES = "".join(ipmilan(node) for node in NODES)


class UnderPacemaker(Contender):
    """`moved`: what is moved for a pool to follow; `role`: how the cluster is told that it is to be served."""

    def __init__(self, name, pair, moved, *role):
        super().__init__(name, pair)
        self.moved = moved
        self.role = role

    def tell(self, pool, *words):
        self.pair.tool("crm_resource", "--resource", self.moved.format(pool=pool), *words)

    def move(self):
        self.tell(self.pool, "--move", "--node", partner_of(self.victim), *self.role)

    def home(self):
        self.wait("both nodes are online", lambda: self.pair.online() == set(NODES))
        for pool in POOLS:
            with contextlib.suppress(WorldError):
                self.tell(pool.name, "--clear")
            self.wait("the cluster is at rest", self.pair.settled)
            if self.pair.promoted(pool.name) != [pool.home]:
                self.tell(pool.name, "--move", "--node", pool.home, *self.role)
            self.wait(f"{pool.name} is served by {pool.home}", lambda one=pool: self.pair.serves(one.name, one.home))
            with contextlib.suppress(WorldError):
                self.tell(pool.name, "--clear")
        self.wait("the cluster is at rest", self.pair.settled)


class PacemakerWithHapair(UnderPacemaker):
    def __init__(self, name, options):
        shape = bmc.init_shape(options.build_dir, change=lambda _node, configuration: configuration.update(arbiter="pacemaker"))
        super().__init__(name, IpmiCluster(options, options.build_dir, shape=shape, name=options.world), "{pool}-clone", "--promoted")

    def actions(self, since_ns):
        return actions_in_records(self.pair, self.pool, since_ns)


PRIMITIVE = """<primitive id="{id}" class="ocf" provider="heartbeat" type="{agent}"><instance_attributes id="{id}-i">{parameters}</instance_attributes>
<operations><op id="{id}-m" name="monitor" interval="{monitor_s}s" timeout="20s"/><op id="{id}-s" name="start" interval="0" timeout="60s"/>
<op id="{id}-e" name="stop" interval="0" timeout="60s"/></operations></primitive>"""
HOME = '<rsc_location id="{pool}-home" rsc="{pool}-fs" node="{home}" score="50"/>'
AFTER = """<rsc_order id="{id}-after-{first}" first="{first}" then="{id}"/>
<rsc_colocation id="{id}-with-{first}" rsc="{id}" with-rsc="{first}" score="INFINITY"/>"""
BESIDE = '<rsc_colocation id="{id}-beside-{first}" rsc="{id}" with-rsc="{first}" score="INFINITY"/>'
FINISHED = re.compile(r"(\w{3} \d\d \d\d:\d\d:\d\d)(\.\d+)? .*\s(\S+) (?:start|stop) \(call \d+[^)]*\) exited with status \d+ "
                      r"\(execution time ([\d.]+)(ms|s)")


class PlainCluster(IpmiCluster):
    """Pacemaker has the pool's resources themselves: in the same order as hapair, and what hapair starts side by side it may too."""
    ALERTS = ""

    def __init__(self, options, token_ms):
        super().__init__(options, options.build_dir, token_ms, shape=Shape(), name=options.world, with_hapair=False)

    def is_ready(self, node):
        return "up" in self.machines[node].boot_words()

    def resources_of(self, pool):
        found = ""
        for resource in resources_of(pool):
            name = f"{pool.name}-{resource['name']}"
            parameters = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>' for key, value in resource["parameters"].items())
            found += PRIMITIVE.format(id=name, monitor_s=MONITOR_S, agent=resource["type"].rpartition(":")[2], parameters=parameters)
        return found

    def constraints_of(self, pool):
        found = HOME.format(pool=pool.name, home=pool.home)
        first = f"{pool.name}-{resources_of(pool)[0]['name']}"
        for resource in resources_of(pool):
            name = f"{pool.name}-{resource['name']}"
            found += "".join(AFTER.format(id=name, first=f"{pool.name}-{other}") for other in resource["after"])
            if not resource["after"] and name != first:
                found += BESIDE.format(id=name, first=first)
        return found

    def promoted(self, pool, node=None):
        root = self.crm_mon(node)
        if root is None:
            return []
        return [each.get("name") for resource in root.iter("resource") if resource.get("id") == f"{pool}-address" and
                resource.get("role") == "Started" and resource.get("failed") == "false" for each in resource.iter("node")]


class Pacemaker(UnderPacemaker):
    def __init__(self, name, options, token_ms=None):
        super().__init__(name, PlainCluster(options, token_ms), "{pool}-fs")

    def actions(self, since_ns):
        offset = time.time_ns() - now_ns()  # the log tells the time of the wall clock
        found = []
        for node in NODES:
            with open(self.pair.world.layout.node(node, "var/log/pacemaker/pacemaker.log"), encoding="utf-8", errors="replace") as file:
                for line in file:
                    told = FINISHED.match(line)
                    if not told or not told[3].startswith(f"{self.pool}-"):
                        continue
                    whole = time.mktime(time.strptime(f"{time.localtime().tm_year} {told[1]}", "%Y %b %d %H:%M:%S"))
                    end = int((whole + float(told[2] or 0)) * 1e9) - offset
                    if end >= since_ns:
                        found.append((end - int(float(told[4]) * (1e6 if told[5] == "ms" else 1e9)), end))
        return found


# --- keepalived ---

KEEPALIVED = """global_defs {{
  router_id {node}
}}
"""
INSTANCE = """vrrp_instance {pool} {{
  state BACKUP
  interface eth0
  virtual_router_id {number}
  priority {priority}
  virtual_ipaddress {{
    {address}/24 dev eth0
  }}
}}
"""
OWN_TARGET = """truncate -s {mib}M /var/lib/{pool}
tgtadm --lld iscsi --op new --mode target --tid {tid} --targetname {iqn}
tgtadm --lld iscsi --op new --mode logicalunit --tid {tid} --lun 1 --backing-store /var/lib/{pool}
tgtadm --lld iscsi --op bind --mode target --tid {tid} --initiator-address ALL
"""


class AddressWorld(ClusterWorld):
    """Each node has a target of its own for each pool, which runs all the time: the address moves and nothing else."""
    START = "set -e\n" + "".join(
        OWN_TARGET.format(mib=pool.lun_mib, pool=pool.name, tid=pool.tid, iqn=pool.iqn) for pool in POOLS) + "keepalived --vrrp </dev/null >/dev/null 2>&1\n"

    def __init__(self, options):
        super().__init__(options, options.build_dir, shape=Shape(), name=options.world, with_hapair=False)

    def is_ready(self, node):
        return "up" in self.machines[node].boot_words()

    def _prepare_cluster(self, node):
        folder = self.world.layout.node(node, "etc/keepalived")
        os.makedirs(folder, exist_ok=True)
        with open(f"{folder}/keepalived.conf", "w", encoding="utf-8") as file:
            file.write(KEEPALIVED.format(node=node) + "".join(
                INSTANCE.format(pool=pool.name, number=pool.tid, priority=200 if pool.home == node else 100, address=pool.address) for pool in POOLS))

    def bring_up(self):
        self.raise_nodes()
        self.starter.start()
        self.wait("both clients write", PATIENCE_S, lambda: all(client.acknowledged() > 0 for client in self.world.clients.values()))


class Keepalived(Contender):
    """The address alone. A target that is killed is none of its business."""
    faults = ("power-off", "hang", "link-cut", "planned", "mains-loss")
    keeps_writes = False

    def __init__(self, name, options):
        super().__init__(name, AddressWorld(options))

    def move(self):
        self.pair.machines[self.victim].signal_program("keepalived", signal.SIGTERM)

    def home(self):
        victim = self.pair.machines[self.victim]
        if victim.is_on and self.pair.started.get(self.victim) == victim.pid and not victim.pids_of("keepalived"):
            victim.execute("keepalived", "--vrrp")
        self.wait("both addresses are at home", lambda: self.all_at_home() and not any(
            self.has(node, pool.name) for pool in POOLS for node in NODES if node != pool.home))

    def actions(self, since_ns):
        return []


ALL = {
    "hapair": ("hapair alone", Hapair),
    "hapair-measured": ("hapair, measured BMCs", MeasuredHapair),
    "hapair-mailbox": ("hapair, mailbox disk", HapairWithMailbox),
    "hapair-address": ("hapair, built-in address", lambda name, options: Hapair(name, options, change=configure_with_address)),
    "hapair-ipmilan": ("hapair, fence_ipmilan", lambda name, options: Hapair(name, options, "fence_ipmilan")),
    "pacemaker": ("Pacemaker defaults", Pacemaker),
    "pacemaker-short": ("Pacemaker token {token}", lambda name, options: Pacemaker(name, options, options.token_ms)),
    "pacemaker-hapair": ("Pacemaker with hapair", PacemakerWithHapair),
    "keepalived": ("keepalived, address", Keepalived),
}


def make(key, options):
    name, kind = ALL[key]
    return kind(name.format(token=options.token_ms), options)
