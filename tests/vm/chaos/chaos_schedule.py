"""The pair and the rounds that a seed stands for. A schedule is text, so that it can be shortened and replayed:

    protection bmc mailbox
    pool one alpha nfs lvm
    pool two beta iscsi drbd lvm
    round hang beta one
    round move alpha two, 2.5, mains beta one
    repair 90, mains alpha one, pool-stop beta two, reboot beta one, add-share beta one

A step is an action, a node and a pool. In a round, the number is the pause between two steps, in seconds. In a repair,
the first step's node stays dead during the others, and then spends that many seconds in its firmware.
A line such as `setup mailbox-disk` says what `hapair status` must call the pair."""

import itertools
import random
from collections import Counter, namedtuple
from dataclasses import dataclass, field

from vm.chaos.chaos_actions import (ACTIONS, ALONE, DEATHS, ONLY_ALONE, Action, Command, Defect, Episode, Hold,
                                    NodeFailure)
from vm.labs.machine import NODES
from vm.labs.stack_pair import Pool

PROTECTIONS = (("bmc",), ("bmc", "reservations"), ("bmc", "mailbox"), ("mailbox",), ("reservations",))
CLIENTS = {"nfs": "10.9.1.3", "smb": "10.9.1.3", "iscsi": "iqn.2026-01.lab:client", "nvme": "nqn.2026-01.lab:client"}
STORAGE = (("disk",), ("lvm",), ("zfs",), ("drbd",), ("drbd", "lvm"), ("drbd", "zfs"))
# The kinds of action in a round.
SHAPES = ((Action,), (NodeFailure,), ((Defect, Hold), NodeFailure), (Defect, (Episode, Command)),
          (Command, NodeFailure), (Command, Episode))

Step = namedtuple("Step", "action node pool")


@dataclass(frozen=True)
class Round:
    steps: tuple
    pause_s: float = 0.0

    def __str__(self):
        return "round " + f", {self.pause_s}, ".join(" ".join(step) for step in self.steps)


@dataclass(frozen=True)
class Repair:
    steps: tuple
    firmware_s: int

    def __str__(self):
        return f"repair {self.firmware_s}, " + ", ".join(" ".join(step) for step in self.steps)


class ReservingPool(Pool):
    """An iSCSI pool on LVM, which keeps its client's reservations."""

    def creation(self):
        return f"{super().creation()} && lvcreate --yes -L 32M -n state {self.name} && mkfs.ext4 -q {self.state}"

    def option(self):
        return super().option().replace("service=", f"state={self.state},service=")

    @property
    def state(self):
        return f"/dev/{self.name}/state"


@dataclass
class Schedule:
    protection: tuple = ()
    pools: list = field(default_factory=list)
    rounds: object = field(default_factory=list)  # endless for a seed
    setup: str = ""

    @property
    def features(self):
        return {*self.protection, *("drbd" if pool.storage == "drbd" else "array" for pool in self.pools)}

    def add_pool(self, name, home, service, storage, layer=""):
        if home not in NODES or tuple(filter(None, (storage, layer))) not in STORAGE:
            raise ValueError("unknown node or storage")
        kind = ReservingPool if (service, storage) == ("iscsi", "lvm") else Pool
        self.pools.append(kind(name, home, service, storage, f"10.9.1.{101 + len(self.pools)}", layer=layer,
                               settings=f"clients={CLIENTS[service]}", zvol_mb=128))

    def header(self):
        pools = (f"pool {p.name} {p.home} {p.service} {p.storage} {p.layer}".strip() for p in self.pools)
        return "\n".join((f"protection {' '.join(self.protection)}", *pools))

    def actions(self, names):
        return [name for name in names if self.features >= set(ACTIONS[name].needs)]

    def pools_for(self, action):
        return [pool.name for pool in self.pools if action != "add-share" or pool.has_files]

    def parse_step(self, text, names, nodes=NODES):
        step = Step(*text.split())
        if step.action not in self.actions(names) or step.node not in nodes or step.pool not in self.pools_for(step[0]):
            raise ValueError("this action, node or pool is not possible here")
        return step

    def parse_round(self, text):
        parts = text.split(",")
        if len(parts) not in (1, 3):
            raise ValueError("expected one step, or two and a pause")
        return Round(tuple(self.parse_step(part, in_pair()) for part in parts[::2]), *map(float, parts[1:2]))

    def parse_repair(self, text):
        firmware_s, first, second, *more = text.split(",")
        death = self.parse_step(first, DEATHS)
        later = (self.parse_step(part, ALONE, set(NODES) - {death.node}) for part in (second, *more))
        return Repair((death, *later), int(firmware_s))


def in_pair(kinds=Action):
    return [name for name, action in ACTIONS.items() if issubclass(action, kinds) and name not in ONLY_ALONE]


def draw_rounds(schedule, dice):
    """Every third round is a repair. Prefers the actions that have run least often, because a run has few rounds."""
    used = Counter()

    def draw_step(names, node):
        name = min(schedule.actions(names), key=lambda each: (used[each, names is ALONE], dice.random()))
        used[name, names is ALONE] += 1
        return Step(name, node, dice.choice(schedule.pools_for(name)))

    for number in itertools.count():
        if number % 3 == 1:
            victim, survivor = dice.sample(NODES, 2)
            steps = (draw_step(DEATHS, victim), *(draw_step(ALONE, survivor) for _ in range(dice.randint(3, 5))))
            yield Repair(steps, dice.randint(60, 120))
        else:
            steps = tuple(draw_step(in_pair(kinds), dice.choice(NODES)) for kinds in dice.choice(SHAPES))
            yield Round(steps, round(dice.uniform(0, 6), 1) * (len(steps) - 1))


def draw(seed):
    """Consecutive seeds have different protections. The first pool is on the array, and one pool has NFS locks."""
    dice = random.Random(seed)
    schedule = Schedule(PROTECTIONS[seed % len(PROTECTIONS)])
    services = dice.sample(["nfs", *dice.sample(["smb", "iscsi", "nvme"], 2)], 3)
    homes = [*dice.sample(NODES, 2), dice.choice(NODES)]
    for name, home, service in zip(("one", "two", "three"), homes, services):
        drbd = name != "one" and schedule.protection != ("reservations",)
        storage = dice.choice([each for each in STORAGE if drbd or "drbd" not in each])
        if service == "iscsi" and dice.random() < 0.5:
            storage = ("lvm",)
        schedule.add_pool(name, home, service, *storage)
    schedule.rounds = draw_rounds(schedule, dice)
    return schedule


def parse(text):
    schedule = Schedule()
    for number, line in enumerate(text.splitlines(), 1):
        word, _, rest = line.partition("#")[0].strip().partition(" ")
        try:
            if word == "protection" and tuple(rest.split()) in PROTECTIONS:
                schedule.protection = tuple(rest.split())
            elif word == "pool":
                schedule.add_pool(*rest.split())
            elif word == "round":
                schedule.rounds.append(schedule.parse_round(rest))
            elif word == "repair":
                schedule.rounds.append(schedule.parse_repair(rest))
            elif word == "setup":
                schedule.setup = rest
            elif word:
                raise ValueError("unknown words")
        except (KeyError, TypeError, ValueError) as error:
            raise RuntimeError(f"line {number} of the schedule is invalid ({error}): {line}") from error
    if not schedule.protection or not schedule.pools:
        raise RuntimeError("the schedule needs a protection and a pool")
    return schedule
