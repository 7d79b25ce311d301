"""Random faults and commands on a whole pair, under stock clients."""

import argparse
import os
import re
import time
from pathlib import Path

import chaos_proofs
import chaos_schedule
from chaos_rounds import Chaos, ChaosLab
from early_boot import show
from failure_logs import keep_logs
from stack_lab import PACKAGED

LONGEST_S = 90 * 60  # the clients would fill the smallest volume in two hours


def seconds(text):
    found = re.fullmatch(r"(\d+)([smh])", text)
    if not found or (length := int(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]]) > LONGEST_S:
        raise argparse.ArgumentTypeError("expected a time such as 45m, and at most 90m; use several seeds for more")
    return length


def add_arguments(parser):
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--seed", type=int, help="chooses the protection, the pools and the rounds")
    source.add_argument("--replay", type=Path, metavar="FILE", help="play every round of this schedule")
    source.add_argument("--prove", action="store_true", help="show that each check finds a seeded fault")
    parser.add_argument("--time", type=seconds, default="30m", help="with --seed: begin no round after this (30m)")
    parser.add_argument("--preset", default=PACKAGED, help="install this build in place of the Debian package")


def schedule_of(given):
    if given.seed is None:
        return chaos_schedule.parse(chaos_proofs.SCHEDULE if given.prove else given.replay.read_text())
    # Debian 12's ZFS does not build for later kernels.
    return chaos_schedule.draw(given.seed, zfs="HAPAIR_VM_KERNEL" not in os.environ)


def play(chaos, rounds, time_s, played):
    began = time.monotonic()
    for each in rounds:
        if time.monotonic() - began > time_s:
            break
        played.append(f"{each}  # at {time.strftime('%T', time.gmtime())}")
        show(played[-1])
        chaos.play([chaos.action(step) for step in each.steps], each.pause_s)
    minutes = (time.monotonic() - began) / 60
    chaos.read_back()
    chaos.scrub()
    chaos.check_disks()
    show(f"{len(played) - 1} rounds in {minutes:.0f} minutes on Linux {chaos.lab.kernel.version} have passed")


def scenario(lab, built, given):
    schedule = schedule_of(given)
    played = [schedule.header()]
    show(played[0])
    built(given.preset, "hapair")
    site = ChaosLab(lab.folder, schedule)
    lab.machines = site.machines
    chaos = Chaos(site)
    try:
        chaos.set_up(schedule.pools, site.set_up(given.preset))
        if given.prove:
            chaos_proofs.prove_round_checks(chaos)
            chaos_proofs.prove_final_checks(chaos)
        else:
            play(chaos, schedule.rounds, float("inf") if given.replay else given.time, played)
    except Exception:
        saved = keep_logs(site) / "schedule"
        saved.write_text("\n".join(played) + "\n")
        show(f"To repeat the run: tests/vm/run chaos --replay {saved}")
        raise
    finally:
        site.down()
    return 0
