"""Consumers connect, transfer and leave many times, on soft-iWARP or soft-RoCE. ccmd must neither crash nor leak."""

import re

from driver import expect, show, wait
from vm.labs.machine import NODES
from vm.labs.pair import Pair, other

WARM_UP_ROUNDS = 20
MOST_GROWTH_KB = 2048  # a port's buffers alone take more than 1 MiB
RING = "--record-bytes 4096 --slots 4"


def usage_of(machine):
    """What ccmd holds: its process ID, its descriptors and the kernel's RDMA objects, and its memory."""
    pid = machine.must("pidof ccmd").strip()
    held = (pid, machine.must(f"ls /proc/{pid}/fd | wc -l").strip(), machine.must("rdma resource show").split())
    return held, int(re.search(r"VmRSS:\s*(\d+)", machine.must(f"cat /proc/{pid}/status"))[1])


def churn(pair, sender, rounds):
    pair.start_receiver(other(sender), RING)
    pair.machines[sender].must(
        f"for round in $(seq {rounds}); do mirror send --records 4 {RING} >/tmp/sender 2>&1 || break; done; "
        f"[ $round = {rounds} ] || {{ echo round $round; cat /tmp/sender; false; }}", 60 + 5 * rounds)
    expect(pair.end_receiver(other(sender))["records"] >= 4 * rounds, f"{4 * rounds} records from {sender} arrived")


def scenario(lab, built, given):
    lab.up((given.fabric, given.fabric), built(given.preset, "ccmd", "hapair", "mirror"))
    pair = Pair(lab)
    for node in NODES:
        pair.configure(node)
        pair.machines[node].must("setsid ccmd --phase root >>/tmp/ccmd.log 2>&1 </dev/null &")
    for node in NODES:
        pair.wait(lambda: pair.rail(node)["handshake"] == "connected", f"{node} is connected")
    idle = {node: usage_of(pair.machines[node])[0] for node in NODES}
    for node in NODES:
        churn(pair, node, WARM_UP_ROUNDS)
    warm_kb = {node: usage_of(pair.machines[node])[1] for node in NODES}
    for node in NODES:
        churn(pair, node, given.rounds // len(NODES))
    for node, machine in pair.machines.items():
        wait(f"ccmd on {node} holds what it held at first", lambda: usage_of(machine)[0] == idle[node], 60, 0.5,
             lambda: f"at first {idle[node]}, now {usage_of(machine)[0]}\n{pair.logs()}")
        growth_kb = usage_of(machine)[1] - warm_kb[node]
        expect(growth_kb <= MOST_GROWTH_KB, f"ccmd on {node} has grown by only {growth_kb} KiB")
    show(f"{given.rounds} consumers have come and gone over {given.fabric}")
    return 0
