"""Installs missing packages, builds hapair and runs its tests. Without options it runs the tier that CI runs."""

import argparse
import dataclasses
import difflib
import math
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from execution import Execution
from history import History, default_path
from selection import of_tier, remaining, with_builds
from stage import Stage, Tier
from stages import all_stages
from summary import print_tests

ROOT = Path(__file__).resolve().parent.parent.parent
LOGS = ROOT / "build/test-logs"
UNFINISHED = 3
EPILOG = """HAPAIR_JOBS sets the number of parallel jobs (default: one per processor). Output is kept in
build/test-logs, and each stage's result in ~/.local/state/hapair/test-history.json or HAPAIR_TEST_HISTORY. Exit status:
0 everything passed, 1 something failed or could not run, 2 wrong usage, 3 nothing failed, but the budget left stages
for later."""


def duration_s(text: str) -> int:
    found = re.fullmatch(r"(?:(\d{1,4})h)?(?:(\d{1,6})m)?(?:(\d{1,8})s)?", text, re.ASCII)
    seconds = sum(int(part or 0) * unit for part, unit in zip(found.groups(), (3600, 60, 1))) if found else 0
    if seconds == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a time such as 45m, 2h or 1h30m")
    return seconds


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__, epilog=EPILOG, allow_abbrev=False)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--fast", dest="tier", action="store_const", const=Tier.FAST,
                        help="leave out clang-tidy, the simulator batch, the browser and the VMs")
    choice.add_argument("--release", dest="tier", action="store_const", const=Tier.RELEASE,
                        help="run the stages that qualify a release, apart from those that have passed at this commit")
    choice.add_argument("--full", dest="tier", action="store_const", const=Tier.FULL,
                        help="run every stage that has not passed at this commit; a skipped test is a failure")
    choice.add_argument("--only", metavar="STAGE", action="extend", type=lambda names: names.split(","),
                        help="run these stages (repeat it, or separate with commas) and the build that they need")
    parser.add_argument("--budget", metavar="TIME", type=duration_s, default=math.inf,
                        help="stop after this time, such as 45m or 2h; --release and --full can be continued")
    listing = parser.add_mutually_exclusive_group()
    listing.add_argument("--list", action="store_true", help="list all stages, or the selected ones, and run nothing")
    listing.add_argument("--history", action="store_true", help="likewise, with the commit at which each last passed")
    return parser


def select(parser: argparse.ArgumentParser, options: argparse.Namespace, stages: list[Stage]) -> list[Stage]:
    if not options.only:
        return of_tier(stages, options.tier or (Tier.FULL if options.list or options.history else Tier.DEFAULT))
    names = [stage.name for stage in stages]
    for name in options.only:
        if name not in names:
            hint = "".join(f" Did you mean {near!r}?" for near in difflib.get_close_matches(name, names, 1))
            parser.error(f"unknown stage {name!r}.{hint} See tests/run --list.")
    return with_builds([stage for stage in stages if stage.name in options.only], stages)


def print_stages(stages: list[Stage]) -> None:
    print(f"{'STAGE':<30}{'TIER':<9}{'ROOT':<6}WHAT")
    for stage in stages:
        print(f"{stage.name:<30}{stage.tier.name.lower():<9}{'yes' if stage.root else '':<6}{stage.description}")


def print_history(stages: list[Stage], history: History) -> None:
    tests = [stage for stage in stages if not stage.is_build]
    print(f"{'STAGE':<30}{'PASSED AT':<17}{'SECONDS':>7}  LAST RUN")
    for stage in tests:
        record = history.of(stage.name)
        seconds = f"{record.needs_s:.0f}" if record.needs_s else "-"
        print(f"{stage.name:<30}{record.passed_at or 'never':<17}{seconds:>7}  {record.result or '-'}")
    current = sum(history.is_current(stage.name) for stage in tests)
    print(f"{current} of {len(tests)} stages have passed at {history.revision or 'this unknown revision'}.")


def permitted(stages: list[Stage], may_skip: bool) -> list[Stage]:
    need_root = ", ".join(stage.name for stage in stages if stage.root)
    if os.geteuid() == 0 or not need_root:
        return stages
    if not may_skip:
        sys.exit(f"tests/run: these stages need root: {need_root}. Use sudo, or tests/run --fast, which skips them.")
    print(f"tests/run: skipping the stages that need root: {need_root}.", flush=True)
    return [stage for stage in stages if not stage.root]


def install_packages(stages: list[Stage]) -> None:
    purposes = sorted({purpose for stage in stages for purpose in stage.packages})
    if subprocess.call(["deploy/setup", *(word for purpose in purposes for word in ("--for", purpose))]) != 0:
        sys.exit("tests/run: packages are missing; nothing was built.")


def remove_stale_headers() -> None:
    """clang rejects a precompiled header after a package replaced a system header. Ninja does not rebuild it, because
    dpkg gives installed files an old date."""
    for header in ROOT.glob("build/[at]san/**/*.pch"):
        if header.stat().st_mtime < Path("/var/lib/dpkg/status").stat().st_mtime:
            header.unlink()


def print_postponed(names: list[str], history: History, budget_s: float) -> None:
    print(f"tests/run: left for later: {', '.join(names)}")
    for name in names:
        if (needs_s := history.of(name).needs_s) >= budget_s:
            print(f"tests/run: {name} needs a budget of more than {math.ceil(needs_s / 60)}m")


def run(stages: list[Stage], execution: Execution, skipped: int) -> None:
    began = time.monotonic()
    os.chdir(ROOT)
    install_packages(stages)
    LOGS.mkdir(parents=True, exist_ok=True)
    remove_stale_headers()
    for stage in stages:
        (LOGS / f"{stage.name}.xml").unlink(missing_ok=True)
    execution.run(stages)
    print_tests([report for name in execution.passed + execution.failed if (report := LOGS / f"{name}.xml").exists()])
    result = f"FAILED: {', '.join(execution.failed)}" if execution.failed else f"{len(execution.passed)} stages passed"
    print(f"tests/run: {result} ({time.monotonic() - began:.0f} s)")
    print(f"stages: {len(execution.passed)} passed, {len(execution.failed)} failed, "
          f"{skipped + len(execution.postponed)} skipped")


def run_selected(stages: list[Stage], options: argparse.Namespace, history: History) -> int:
    resumes = options.tier in (Tier.RELEASE, Tier.FULL)
    if resumes:
        stages = remaining(stages, history)
    if resumes or options.only:
        # Only the order of a tier makes sure that a stage in the background disturbs no other.
        stages = [dataclasses.replace(stage, background=False) for stage in stages]
    if not stages:
        print(f"tests/run: every stage has passed at {history.revision}. To repeat them, remove {history.path}.")
        return 0
    runnable = permitted(stages, may_skip=options.tier == Tier.FAST)
    execution = Execution(LOGS, history, strict=resumes, budget_s=options.budget)
    run(runnable, execution, skipped=len(stages) - len(runnable))
    if execution.postponed:
        print_postponed(execution.postponed, history, options.budget)
    return 1 if execution.failed else UNFINISHED if execution.postponed else 0


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    jobs = os.environ.get("HAPAIR_JOBS") or str(min(len(os.sched_getaffinity(0)), 64))
    if not jobs.isdecimal() or not 1 <= int(jobs) <= 64:
        parser.error(f"HAPAIR_JOBS is {jobs!r}; expected a number from 1 to 64.")
    os.environ["HAPAIR_JOBS"] = jobs
    stages = select(parser, options, all_stages(int(jobs), LOGS))
    if options.list:
        print_stages(stages)
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        history = History(default_path().absolute(), ROOT)
        if options.history:
            print_history(stages, history)
            return 0
        return run_selected(stages, options, history)
    except KeyboardInterrupt:
        sys.exit("\ntests/run: interrupted.")
    except OSError as error:
        sys.exit(f"tests/run: {error}")


if __name__ == "__main__":
    sys.exit(main())
