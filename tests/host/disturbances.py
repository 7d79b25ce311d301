"""Pauses, link outages and packet loss for the demo nodes, and the harm that followed."""

import contextlib
import os
import signal
import time

from world import processes
from world.command import run
from world.layout import NODES, partner_of

REPEAT_WITHIN_NS = 1_000_000_000


@contextlib.contextmanager
def punctual():
    """Keeps a busy machine from lengthening a timed disturbance."""
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    try:
        yield
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))


def thaw(machine):
    for pid in machine.pids() if machine.is_on else []:
        processes.send(pid, signal.SIGCONT)


def pause(machine, seconds):
    with punctual():
        machine.freeze()
        time.sleep(seconds)
        thaw(machine)


def outage(world, seconds):
    with punctual():
        world.network.part()
        time.sleep(seconds)
        world.network.part(False)


@contextlib.contextmanager
def packet_loss(world, percent):
    """In each direction between the nodes. Clients and BMCs lose nothing."""
    nft = ["nsenter", f"--net={world.layout.netns_path('net')}", "--", "nft", "-f", "-"]
    rules = "".join(f'iifname "{node}" oifname "{partner_of(node)}" numgen random mod 100 < {percent} drop\n'
                    for node in NODES)
    run(*nft, stdin=f"table bridge loss {{\nchain carried {{\ntype filter hook forward priority 0\n{rules}}}\n}}\n")
    try:
        yield
    finally:
        run(*nft, stdin="delete table bridge loss\n")


def fenced(world, since_ns):
    """The nodes that were sent a power-off. ipmitool repeats a command that is answered late; that counts once."""
    nodes = []
    answered_ns = {}
    for entry in world.power.log:
        if entry["from_ns"] < since_ns or entry["action"] not in ("off", "reboot"):
            continue
        node = entry["node"]
        if entry["was_on"] or node not in answered_ns or entry["from_ns"] - answered_ns[node] > REPEAT_WITHIN_NS:
            nodes.append(node)
        answered_ns[node] = entry["to_ns"]
    return nodes


def moved(world, since_ns):
    """The pools of which a node gave up anything, as seen from outside."""
    return sorted({change["pool"] for change in world.watcher.changes()
                   if change["when_ns"] >= since_ns and not change["held"]})
