"""The pair and the rounds that a seed stands for. A schedule is text, so that it can be shortened and replayed:

    protection bmc mailbox
    pool one alpha nfs lvm
    pool two beta iscsi drbd lvm
    round hang beta one
    round move alpha two, 2.5, mains beta one

A step is an action, a node and a pool. The number is the pause between two steps, in seconds."""

import random
from collections import Counter, namedtuple
from dataclasses import dataclass, field

from chaos_actions import ACTIONS, Action, Command, Defect, Episode, Hold, NodeFailure
from machine import NODES
from stack_pair import Pool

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


@dataclass
class Schedule:
    protection: tuple = ()
    pools: list = field(default_factory=list)
    rounds: object = field(default_factory=list)  # endless for a seed

    @property
    def features(self):
        return {*self.protection, *(pool.storage for pool in self.pools)}

    def add_pool(self, name, home, service, storage, layer=""):
        if home not in NODES or tuple(filter(None, (storage, layer))) not in STORAGE:
            raise ValueError("unknown node or storage")
        self.pools.append(Pool(name, home, service, storage, f"10.9.1.{101 + len(self.pools)}", layer=layer,
                               settings=f"clients={CLIENTS[service]}", zvol_mb=128))

    def header(self):
        pools = (f"pool {p.name} {p.home} {p.service} {p.storage} {p.layer}".strip() for p in self.pools)
        return "\n".join((f"protection {' '.join(self.protection)}", *pools))

    def actions(self, kinds=Action):
        return [name for name, action in ACTIONS.items()
                if issubclass(action, kinds) and self.features >= set(action.needs)]

    def parse_round(self, text):
        parts = text.split(",")
        steps = tuple(Step(*part.split()) for part in parts[::2])
        names = [pool.name for pool in self.pools]
        if len(parts) not in (1, 3) or not all(
                step.action in self.actions() and step.node in NODES and step.pool in names for step in steps):
            raise ValueError("this pair has no such action, node or pool")
        return Round(steps, *map(float, parts[1:2]))


def draw_rounds(schedule, dice):
    """Prefers the actions that have run least often, because a run has only about 30 rounds."""
    used = Counter()

    def draw_action(kinds):
        name = min(schedule.actions(kinds), key=lambda each: (used[each], dice.random()))
        used[name] += 1
        return name

    while True:
        steps = tuple(Step(draw_action(kinds), dice.choice(NODES), dice.choice(schedule.pools).name)
                      for kinds in dice.choice(SHAPES))
        yield Round(steps, round(dice.uniform(0, 6), 1) * (len(steps) - 1))


def draw(seed, zfs=True):
    """Consecutive seeds have different protections. The first pool is on the array, and one pool has NFS locks."""
    dice = random.Random(seed)
    schedule = Schedule(PROTECTIONS[seed % len(PROTECTIONS)])
    services = dice.sample(["nfs", *dice.sample(["smb", "iscsi", "nvme"], 2)], 3)
    homes = [*dice.sample(NODES, 2), dice.choice(NODES)]
    for name, home, service in zip(("one", "two", "three"), homes, services):
        drbd = name != "one" and schedule.protection != ("reservations",)
        storage = dice.choice([each for each in STORAGE if drbd or "drbd" not in each])
        schedule.add_pool(name, home, service, *(layer if zfs or layer != "zfs" else "lvm" for layer in storage))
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
            elif word:
                raise ValueError("unknown words")
        except (KeyError, TypeError, ValueError) as error:
            raise RuntimeError(f"line {number} of the schedule is invalid ({error}): {line}") from error
    if not schedule.protection or all(pool.storage == "drbd" for pool in schedule.pools):
        raise RuntimeError("the schedule needs a protection, and a pool on the array")
    return schedule
