"""Random faults and commands on a whole pair, under stock clients."""

import argparse
import re
import time
from pathlib import Path

from driver import expect, show
from vm.chaos import chaos_proofs, chaos_schedule
from vm.chaos.chaos_repair import LongRepair
from vm.chaos.chaos_rounds import Chaos, ChaosLab
from vm.labs.stack_lab import PACKAGED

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
    return chaos_schedule.draw(given.seed)


def play(chaos, rounds, time_s, played):
    began = time.monotonic()
    for each in rounds:
        if time.monotonic() - began > time_s:
            break
        played.append(f"{each}  # at {time.strftime('%T', time.gmtime())}")
        show(played[-1])
        if isinstance(each, chaos_schedule.Repair):
            later = [chaos.action(step, alone=True) for step in each.steps[1:]]
            LongRepair(chaos, chaos.action(each.steps[0]), later).play(each.firmware_s)
        else:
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
    site = ChaosLab(lab.folder, schedule, *built("dev", "mirror"))
    try:
        with site:
            chaos = Chaos(site)
            chaos.set_up(schedule.pools, site.set_up(given.preset))
            if schedule.setup:
                expect(site.alpha.ask("status")["setup"]["text"] == f"Setup: {schedule.setup}", "the setup is named")
            if given.prove:
                chaos_proofs.prove_round_checks(chaos)
                chaos_proofs.prove_final_checks(chaos)
            else:
                play(chaos, schedule.rounds, float("inf") if given.replay else given.time, played)
    except Exception:
        saved = site.logs / "schedule"
        saved.write_text("\n".join(played) + "\n")
        show(f"To repeat the run: tests/vm/run chaos --replay {saved}")
        raise
    return 0
