"""The world of tests/soak: the demonstration's two nodes with a rail of iWARP, a network of beats, a mailbox disk and a fence device each,
and the faults that happen to them. heal() ends whatever lasts."""

import contextlib
import dataclasses
import os
import signal
import subprocess
import typing

import troubles
from split_world import MAILBOX, MAILBOX_BYTES, SplitWorld
from world import processes
from world.command import run, succeeds
from world.layout import NODES, POOLS, RAIL_ADDRESSES, WorldError, now_ns, partner_of, pool_named
from world.network import RAIL_SWITCH, rail_port
from world.observers import Follower
from world.shape import Shape

WIRE = __file__.replace("soak_world.py", "wire.py")
SAME_SAMPLE_NS = 1_000_000  # the watcher looks at one node after the other


def configure(node, configuration):
    partner = partner_of(node)
    configuration["ccm"] |= {
        "rails": [{"name": "rail", "fabric": "iwarp", "address": RAIL_ADDRESSES[node], "partner_address": RAIL_ADDRESSES[partner]}],
        "mailbox_disks": [{"name": MAILBOX, "device": f"/run/disks/{MAILBOX}"}]}
    # Faults come by the minute here; on a real pair so many would be an operator's matter.
    configuration["fencing"]["limit"] = 0
    configuration["giveback"]["limit"] = 0
    for pool in configuration["pools"]:
        pool["failure_timeout_ms"] = 15000
        pool["resources"][0]["stop_timeout_ms"] = 10000
        for resource in pool["resources"]:
            resource["monitor_interval_ms"] = 2000
    return configuration


class Ways:
    """Between the two nodes, in both switches; the clients' ways stay as they are. The rules name ports, so they hold for a node that
    boots meanwhile too."""

    TABLE = "table bridge soak"

    def __init__(self, layout):
        self.within = ["nsenter", f"--net={layout.netns_path('net')}", "--"]
        self.switch = layout.netns("net")
        self.rules = []
        self.cable = None

    def lose(self, rail, from_node, percent=100):
        """Of what goes that way over the rail, or else over the network."""
        name = rail_port if rail else str
        some = "" if percent == 100 else f"numgen random mod 100 < {percent} "
        self.rules.append(f'iifname "{name(from_node)}" oifname "{name(partner_of(from_node))}" {some}drop')
        self._load()

    def _load(self):
        rules = "; ".join(self.rules)
        text = f"{self.TABLE} {{}}\ndelete {self.TABLE}\n{self.TABLE} {{\n chain carried {{\n  type filter hook forward priority 0; {rules}\n }}\n}}\n"
        run(*self.within, "nft", "-f", "-", stdin=text)

    def delay(self, there_ms, back_ms):
        """On the rail, whose two ports a cable joins meanwhile."""
        if self.cable:
            return
        ports = [rail_port(node) for node in NODES]
        command = ["setpriv", "--pdeathsig", "KILL", *self.within, "/usr/bin/python3", "-B", WIRE, *ports]
        cable = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.cable = cable
        cable.stdout.readline()
        with contextlib.suppress(BrokenPipeError):
            for order in (f"there delay {there_ms}", f"back delay {back_ms}"):
                cable.stdin.write(order + "\n")
                cable.stdin.flush()
                cable.stdout.readline()
        for port in ports:
            succeeds("ip", "-n", self.switch, "link", "set", port, "nomaster")

    def heal(self):
        self.rules = []
        self._load()
        if self.cable:
            for node in NODES:
                succeeds("ip", "-n", self.switch, "link", "set", rail_port(node), "master", RAIL_SWITCH)
            self.cable.kill()
            self.cable.communicate()
            self.cable = None


class Brake:
    """Holds a node's ccmd to a few reads and writes a second of its mailbox disk, by a cgroup of its own; a ccmd that is started meanwhile is
    free. It goes with whoever began it, be that killed."""

    BLKIO = "/sys/fs/cgroup/blkio"
    RELEASE = 'trap "" TERM; cat; until rmdir "$0"; do sleep 0.1; done 2>/dev/null'

    def __init__(self, name, device, pids, a_second):
        self.folder = f"{self.BLKIO}/{name}"
        os.makedirs(self.folder, exist_ok=True)
        self.cleaner = subprocess.Popen(["sh", "-c", self.RELEASE, self.folder], stdin=subprocess.PIPE, start_new_session=True)
        with open(f"/sys/block/{os.path.basename(device)}/dev", encoding="ascii") as file:
            number = file.read().strip()
        for way in ("read", "write"):
            self.put(f"{self.folder}/blkio.throttle.{way}_iops_device", f"{number} {a_second}")
        for pid in pids:
            self.put(f"{self.folder}/cgroup.procs", str(pid))

    @classmethod
    def is_there(cls):
        return os.path.exists(f"{cls.BLKIO}/blkio.throttle.read_iops_device")

    @staticmethod
    def put(path, text):
        with contextlib.suppress(ProcessLookupError), open(path, "w", encoding="ascii") as file:
            file.write(text)

    def release(self):
        with open(f"{self.folder}/cgroup.procs", encoding="ascii") as file:
            for pid in file.read().split():
                self.put(f"{self.BLKIO}/cgroup.procs", pid)
        self.cleaner.communicate()


class SoakWorld(SplitWorld):
    def __init__(self, options, build_folder, rng):
        shape = Shape(rail=True, more_disks={MAILBOX: MAILBOX_BYTES}, configure=configure)
        super().__init__(options, build_folder, times=None, name="soak", shape=shape)
        self.rng = rng
        self.ways = Ways(self.world.layout)
        self.brakes = {}  # node: of its mailbox disk
        self.busy = []    # processes that take the processors' time
        self.troubled = set()  # nodes that need troubles.repair()
        self.follower = Follower(self.world.layout.watch_log)
        self.changes = []  # of the watcher, all
        self.held = {}     # (pool, node, what): since when
        self.doubles = []  # (since, pool): two nodes had something of it at once
        self.suspect = {}  # pool: since when two nodes seem to

    # --- looking ---

    def look(self):
        """What the watcher saw since the last look."""
        for change in self.follower.news():
            self.settle_suspects(change["when_ns"])
            self.changes.append(change)
            key = (change["pool"], change["node"], change["what"])
            if change["held"]:
                self.held[key] = change["when_ns"]
            else:
                self.held.pop(key, None)
            if len({node for pool, node, _ in self.held if pool == change["pool"]}) < 2:
                self.suspect.pop(change["pool"], None)
            else:
                self.suspect.setdefault(change["pool"], change["when_ns"])
        self.settle_suspects(now_ns())

    def settle_suspects(self, until_ns):
        for pool, since in list(self.suspect.items()):
            if until_ns - since > SAME_SAMPLE_NS and (since, pool) not in self.doubles:
                self.doubles.append((since, pool))

    def holder(self, what="address", pool=POOLS[0].name):
        self.look()
        return next(((node, since) for (one, node, thing), since in self.held.items() if (one, thing) == (pool, what)), (None, None))

    def changes_since(self, since_ns, pool=None):
        self.look()
        found = []
        for change in reversed(self.changes):
            if change["when_ns"] < since_ns:
                break
            if pool in (None, change["pool"]):
                found.insert(0, change)
        return found

    def served_by(self, pool, node):
        holder, since = self.holder(pool=pool)
        return holder == node and self.writes_since(since, pool)

    def at_home(self):
        """Each pool is served where it belongs, and each node sees the other well and knows that it has what it has."""
        if not all(self.served_by(pool.name, pool.home) for pool in POOLS):
            return False
        for node in NODES:
            status = self.ask(node, "status") or {}
            if status.get("partner_status", {}).get("verdict") != "alive":
                return False
            states = {pool["name"]: pool["state"] for pool in status["pools"]}
            if any(states.get(pool.name) != ("serving" if pool.home == node else "elsewhere") for pool in POOLS):
                return False
        return True

    def fences_since(self, since_ns):
        return [entry["node"] for entry in self.world.power.log if entry["from_ns"] >= since_ns and entry["action"] in ("off", "reboot") and
                entry["was_on"]]

    # --- mending ---

    def heal(self):
        """All that lasts ends; an operator switches on what is off, and off and on what still stands."""
        self.ways.heal()
        while self.brakes:
            self.brakes.popitem()[1].release()
        while self.busy:
            process = self.busy.pop()
            process.kill()
            process.wait()
        self.world.power.silent = False
        for node, machine in self.machines.items():
            with machine.lock:
                if machine.is_on:
                    self.set_mailbox(node, True)
                    self.world.network.restore(node)
            if not machine.is_on:
                self.keeper.boot_later(node)
            elif processes.state(machine.pid) in ("T", "t"):
                self.world.power.handle("off", node)
            elif node in self.troubled:
                with contextlib.suppress(WorldError):  # it may be going down, which repairs it too
                    troubles.repair(machine)
        self.troubled.clear()


# --- the catalogue ---

def lose_power(world, node):
    world.machines[node].cut_power()


def reset(world, node):
    world.machines[node].cut_power()
    world.machines[node].power_on()


def lose_power_of_both(world, _node):
    for machine in world.machines.values():
        machine.cut_power()


def lose_power_and_its_switch(world, node):
    world.world.power.silent = True
    world.machines[node].cut_power()


def load_processors(world, _node):
    for _ in range(2 * os.cpu_count()):
        world.busy.append(subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]))


def take_over(world, node):
    done = world.machines[partner_of(node)].execute("hapair", "takeover", home_pool(node), timeout=30)
    if done.returncode != 0:
        raise WorldError(f"hapair takeover was refused: {(done.stdout + done.stderr).strip()}")


def home_pool(node):
    return next(pool.name for pool in POOLS if pool.home == node)


def signal_to(program, number):
    return lambda world, node: world.machines[node].signal_program(program, number)


def cut(rail=False, lan=False, one_way=False, disk=False):
    def inflict(world, node):
        for way in [True] * rail + [False] * lan:
            for each in (node,) if one_way else NODES:
                world.ways.lose(way, each)
        if disk:
            for each in NODES:
                lose_mailbox(world, each)
    return inflict


def lose_mailbox(world, node):
    machine = world.machines[node]
    with machine.lock:
        if machine.is_on:
            world.set_mailbox(node, False)


def slow_mailbox(world, node):
    machine = world.machines[node]
    with machine.lock:
        if machine.is_on and node not in world.brakes:
            world.brakes[node] = Brake(f"{world.world.layout.prefix}-{node}", machine.devices[MAILBOX], machine.pids_of("ccmd"), world.rng.randint(1, 8))


def lose_frames(world, node):
    percent = world.rng.randint(5, 25)
    for each in (node, partner_of(node)):
        world.ways.lose(True, each, percent)
        world.ways.lose(False, each, percent)


def delay(world, _node):
    world.ways.delay(world.rng.randint(1, 20), world.rng.randint(1, 20))


def break_file_system(world, node):
    troubles.shut_down_file_system(world.machines[node], pool_named(home_pool(node)))


def hold_mount(then):
    def inflict(world, node):
        world.troubled.add(node)
        troubles.hold_mount(world.machines[node], pool_named(home_pool(node)))
        then(world, node)
    return inflict


def move_and_roll_back(world, node):
    since = now_ns()
    take_over(world, node)
    world.wait("the move has ended", 90, lambda: world.pause(0.5) or not world.machines[node].is_on or any(
        record["kind"] == "pool-serving" and record["pool"] == home_pool(node) for each in NODES for record in world.records_since(each, since)))


def hide_disk(world, node):
    for each in NODES:
        world.troubled.add(each)
        troubles.hide_disk(world.machines[each], pool_named(home_pool(node)))
    break_file_system(world, node)
    world.pause(8)


def lose_state_disk(world, node):
    world.troubled.add(node)
    troubles.make_state_read_only(world.machines[node])
    world.pause(6)


TAKEN = "taken"  # the partner must take the node's pool over
STILL = "still"  # nobody is fenced, and nothing of a pool is stopped or started
ANY = "any"      # either may be right; only what must hold always is asked for


@dataclasses.dataclass(frozen=True)
class Fault:
    what: str
    inflict: typing.Callable[[SoakWorld, str], object]
    leads_to: str


FAULTS = {
    "crash": Fault("the node loses its power", lose_power, TAKEN),
    "both-nodes": Fault("both nodes lose power at the same time", lose_power_of_both, ANY),
    "fence-dead": Fault("the node loses its power, and so does the device that could prove it", lose_power_and_its_switch, ANY),
    "hang": Fault("every process of the node stops", lambda world, node: world.machines[node].freeze(), TAKEN),
    "reset": Fault("the node loses its power and has it back at once", reset, ANY),
    "reboot": Fault("the node is rebooted in order", lambda world, node: world.machines[node].shut_down(reboot=True), TAKEN),
    "load": Fault("twice as many processes as there are processors count", load_processors, STILL),
    "planned": Fault("an operator takes the node's pool over; it comes back by itself", take_over, TAKEN),
    "agent-kill": Fault("hapaird is killed", signal_to("hapaird", signal.SIGKILL), STILL),
    "agent-hang": Fault("hapaird stops until its watchdog ends it", signal_to("hapaird", signal.SIGSTOP), STILL),
    "ccm-kill": Fault("ccmd is killed", signal_to("ccmd", signal.SIGKILL), STILL),
    "ccm-hang": Fault("ccmd stops until its watchdog ends it: nothing of the node beats meanwhile", signal_to("ccmd", signal.SIGSTOP), ANY),
    "service-kill": Fault("the iSCSI target's daemon is killed", signal_to("tgtd", signal.SIGKILL), ANY),
    "rail-cut": Fault("the rail is cut", cut(rail=True), STILL),
    "network-cut": Fault("the network is cut between the two nodes", cut(lan=True), STILL),
    "links-cut": Fault("rail and network are cut between them; the mailbox disk is left", cut(rail=True, lan=True), STILL),
    "one-way": Fault("nothing that the node sends reaches the other over rail and network", cut(rail=True, lan=True, one_way=True), STILL),
    "parted": Fault("rail, network and mailbox disk are lost at once: one of the two is fenced", cut(rail=True, lan=True, disk=True), ANY),
    "loss": Fault("5 to 25 % of all frames between them are lost", lose_frames, STILL),
    "delay": Fault("the rail takes up to 20 ms each way", delay, STILL),
    "fs-dead": Fault("the file system of the node's pool answers with I/O errors", break_file_system, ANY),
    "busy-move": Fault("a busy mount keeps a planned move from stopping the pool", hold_mount(move_and_roll_back), ANY),
    "busy-dead": Fault("the file system fails and cannot be unmounted", hold_mount(break_file_system), TAKEN),
    "disk-late": Fault("the pool's disk is away on both nodes for a while", hide_disk, ANY),
    "carrier": Fault("the node's client network has no link", lambda world, node: world.world.network.cut(node), TAKEN),
    "state-disk": Fault("the node's state disk is read-only for a while", lose_state_disk, STILL),
    "mailbox-lost": Fault("the node loses its mailbox disk", lose_mailbox, STILL),
    "mailbox-slow": Fault("1 to 8 reads and writes per second of it (where there are cgroups v1 with blkio)", slow_mailbox, STILL),
}
POSSIBLE = [name for name in FAULTS if name != "mailbox-slow" or Brake.is_there()]
