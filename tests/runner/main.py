"""Installs missing packages, builds hapair and runs its tests. Without options it runs the tier that CI runs."""

import argparse
import difflib
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from execution import Execution
from stages import Stage, Tier, all_stages
from summary import print_tests

ROOT = Path(__file__).resolve().parent.parent.parent
LOGS = ROOT / "build/test-logs"
EPILOG = """HAPAIR_JOBS sets the number of parallel jobs (default: one per processor). Output is kept in
build/test-logs. Exit status: 0 everything passed, 1 something failed or could not run, 2 wrong usage."""


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__, epilog=EPILOG, allow_abbrev=False)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--fast", dest="tier", action="store_const", const=Tier.FAST,
                        help="leave out clang-tidy, the simulator batch, the browser and the VMs")
    choice.add_argument("--full", dest="tier", action="store_const", const=Tier.FULL,
                        help="add sanitizers, fuzzers, mutants, models and all VM and interop suites")
    choice.add_argument("--only", metavar="STAGE", action="extend", type=lambda names: names.split(","),
                        help="run these stages (repeat it, or separate with commas) and the build that they need")
    parser.add_argument("--list", action="store_true", help="list all stages, or the selected ones, and run nothing")
    return parser


def select(parser: argparse.ArgumentParser, options: argparse.Namespace, stages: list[Stage]) -> list[Stage]:
    if not options.only:
        tier = options.tier or (Tier.FULL if options.list else Tier.DEFAULT)
        return [stage for stage in stages if stage.tier <= tier]
    by_name = {stage.name: stage for stage in stages}
    for name in options.only:
        if name not in by_name:
            hint = "".join(f" Did you mean {near!r}?" for near in difflib.get_close_matches(name, by_name, 1))
            parser.error(f"unknown stage {name!r}.{hint} See tests/run --list.")
    wanted = {*options.only, *(by_name[name].after for name in options.only)}
    return [stage for stage in stages if stage.name in wanted]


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


def run(stages: list[Stage], skipped: int) -> int:
    began = time.monotonic()
    os.chdir(ROOT)
    install_packages(stages)
    LOGS.mkdir(parents=True, exist_ok=True)
    if any(stage.name.startswith("build-") for stage in stages):
        remove_stale_headers()
    reports = [LOGS / f"{stage.name}.xml" for stage in stages]
    for report in reports:
        report.unlink(missing_ok=True)
    execution = Execution(LOGS)
    execution.run(stages)
    print_tests([report for report in reports if report.exists()])
    result = f"FAILED: {', '.join(execution.failed)}" if execution.failed else f"{len(stages)} stages passed"
    print(f"tests/run: {result} ({time.monotonic() - began:.0f} s)")
    print(f"stages: {len(execution.passed)} passed, {len(execution.failed)} failed, {skipped} skipped")
    return int(bool(execution.failed))


def main() -> int:
    parser = make_parser()
    options = parser.parse_args()
    jobs = os.environ.get("HAPAIR_JOBS") or str(min(len(os.sched_getaffinity(0)), 64))
    if not jobs.isdecimal() or not 1 <= int(jobs) <= 64:
        parser.error(f"HAPAIR_JOBS is {jobs!r}; expected a number from 1 to 64.")
    os.environ["HAPAIR_JOBS"] = jobs
    stages = select(parser, options, all_stages(int(jobs), LOGS))
    if options.list:
        print(f"{'STAGE':<22}{'TIER':<9}{'ROOT':<6}WHAT")
        for stage in stages:
            print(f"{stage.name:<22}{stage.tier.name.lower():<9}{'yes' if stage.root else '':<6}{stage.description}")
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        runnable = permitted(stages, may_skip=options.tier == Tier.FAST)
        return run(runnable, skipped=len(stages) - len(runnable))
    except KeyboardInterrupt:
        sys.exit("\ntests/run: interrupted.")
    except OSError as error:
        sys.exit(f"tests/run: {error}")


if __name__ == "__main__":
    sys.exit(main())
