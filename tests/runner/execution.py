"""Runs stages, keeps their output and shows their progress."""

import math
import re
import shlex
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from history import History
from processes import end_process_tree
from stage import Stage, Tier
from summary import TAIL_LINES, skips_in

# Ninja, the simulator and tests/lint/tidy print "[3/40]"; ctest prints "3/40 Test".
STEP = re.compile(r"^(?:\[| *)(\d+/\d+)(?:\]| Test)", re.MULTILINE)


class Execution:
    """With `strict`, a skipped test fails any stage, and otherwise only one of the full tier."""

    def __init__(self, logs: Path, history: History, strict: bool = False, budget_s: float = math.inf) -> None:
        self.passed: list[str] = []
        self.failed: list[str] = []
        self.postponed: list[str] = []  # the budget had no room for them
        self._logs = logs
        self._history = history
        self._strict = strict
        self._deadline_s = time.monotonic() + budget_s
        self._terminal = sys.stdout.isatty()
        self._stopping = threading.Event()
        self._foreground_waits = threading.Event()
        self._ended: dict[str, threading.Event] = {}

    def run(self, stages: list[Stage]) -> None:
        """Continues after a failure, so that one run shows all failures. A stage must follow the one that it needs."""
        self._ended = {stage.name: threading.Event() for stage in stages}
        with ThreadPoolExecutor(1) as background:
            try:
                pending = []
                for stage in stages:
                    if stage.background:
                        pending.append(background.submit(self._run_in_turn, stage))
                    else:
                        self._run_in_turn(stage)
                self._foreground_waits.set()
                for each in pending:
                    each.result()
            finally:
                self._stopping.set()

    def _run_in_turn(self, stage: Stage) -> None:
        try:
            if stage.after in self._ended and not stage.background:
                self._foreground_waits.set()
                self._ended[stage.after].wait()
                self._foreground_waits.clear()
            if self._stopping.is_set():
                return
            if stage.after in self.postponed or not self._fits(stage):
                self.postponed.append(stage.name)
            elif stage.after and stage.after not in self.passed:
                self.failed.append(stage.name)
                self._show(stage, f"not run: {stage.after} failed")
            else:
                self._run_stage(stage)
        finally:
            self._ended[stage.name].set()

    def _fits(self, stage: Stage) -> bool:
        """A build keeps what it has done when it is stopped, so any time is of use to it."""
        needs_s = 0 if stage.is_build else self._history.of(stage.name).needs_s
        return time.monotonic() + needs_s < self._deadline_s

    def _run_stage(self, stage: Stage) -> None:
        log, report = (self._logs / f"{stage.name}.{suffix}" for suffix in ("log", "xml"))
        log.write_text("")
        began = time.monotonic()
        succeeded = all(self._run_command(stage, command, log, began) for command in stage.commands)
        took_s = time.monotonic() - began
        if not succeeded and self._stopping.is_set():
            return
        if not succeeded and time.monotonic() >= self._deadline_s:
            self._history.add(stage.name, "stopped", took_s)
            self.postponed.append(stage.name)
            self._show(stage, f"stopped {took_s:4.0f} s: the budget has ended")
            return
        skips = skips_in(log, report) if succeeded else []
        self._history.add(stage.name, "failed" if not succeeded else "skipped" if skips else "passed", took_s)
        if succeeded and not (skips and (self._strict or stage.tier == Tier.FULL)):
            self.passed.append(stage.name)
            self._show(stage, f"ok      {took_s:4.0f} s" + " in the background" * stage.background)
            return
        self.failed.append(stage.name)
        lines = [f"skipped: {skip}" for skip in skips] or log.read_text(errors="replace").splitlines()[-TAIL_LINES:]
        self._show(stage, f"FAILED  {took_s:4.0f} s; full output: {log}" + "".join(f"\n    {line}" for line in lines))

    def _run_command(self, stage: Stage, command: list[str], log: Path, began: float) -> bool:
        priority = ["chrt", "--idle", "0"] if stage.background else []
        with log.open("a") as output:
            print(f"$ {shlex.join(command)}", file=output, flush=True)
            process = subprocess.Popen(["setpriv", "--pdeathsig", "TERM", *priority, *command],
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        try:
            waited_s = 0
            while not self._stopping.is_set() and time.monotonic() < self._deadline_s:
                try:
                    return process.wait(1) == 0
                except subprocess.TimeoutExpired:
                    waited_s += 1
                    if self._terminal or waited_s % 60 == 0:
                        self._show_progress(stage, log, began)
            return False
        finally:
            end_process_tree(process)

    def _show_progress(self, stage: Stage, log: Path, began: float) -> None:
        if stage.background and not self._foreground_waits.is_set():
            return
        step = "".join(STEP.findall(log.read_text(errors="replace"))[-1:])
        self._show(stage, f"...     {time.monotonic() - began:4.0f} s  {step}", end="" if self._terminal else "\n")

    def _show(self, stage: Stage, text: str, end: str = "\n") -> None:
        clear_line = "\r\033[K" if self._terminal else ""
        print(f"{clear_line}{stage.name:<30}{text}{end}", end="", flush=True)
