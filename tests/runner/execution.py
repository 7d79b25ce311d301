"""Runs stages, keeps their output and shows their progress."""

import re
import shlex
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from stages import Stage

TAIL_LINES = 60
# Ninja, the simulator and tests/lint/tidy print "[3/40]"; ctest prints "3/40 Test".
STEP = re.compile(r"^(?:\[| *)(\d+/\d+)(?:\]| Test)", re.MULTILINE)


class Execution:
    def __init__(self, logs: Path) -> None:
        self.passed: list[str] = []
        self.failed: list[str] = []
        self._logs = logs
        self._terminal = sys.stdout.isatty()
        self._stopping = threading.Event()
        self._foreground_done = threading.Event()

    def run(self, stages: list[Stage]) -> None:
        """Continues after a failure, so that one run shows all failures."""
        with ThreadPoolExecutor(1) as background:
            try:
                pending = []
                for stage in stages:
                    if stage.background:
                        pending.append(background.submit(self._run_stage, stage))
                    else:
                        self._run_stage(stage)
                self._foreground_done.set()
                for each in pending:
                    each.result()
            finally:
                self._stopping.set()

    def _run_stage(self, stage: Stage) -> None:
        if stage.after and stage.after not in self.passed:
            self.failed.append(stage.name)
            self._show(stage, f"not run: {stage.after} failed")
            return
        log = self._logs / f"{stage.name}.log"
        log.write_text("")
        began = time.monotonic()
        if all(self._run_command(stage, command, log, began) for command in stage.commands):
            self.passed.append(stage.name)
            self._show(stage, f"ok      {time.monotonic() - began:4.0f} s" + " in the background" * stage.background)
        elif not self._stopping.is_set():
            self.failed.append(stage.name)
            tail = "".join(f"\n    {line}" for line in log.read_text(errors="replace").splitlines()[-TAIL_LINES:])
            self._show(stage, f"FAILED  {time.monotonic() - began:4.0f} s; full output: {log}{tail}")

    def _run_command(self, stage: Stage, command: list[str], log: Path, began: float) -> bool:
        priority = ["chrt", "--idle", "0"] if stage.background else []
        with log.open("a") as output:
            print(f"$ {shlex.join(command)}", file=output, flush=True)
            process = subprocess.Popen(["setpriv", "--pdeathsig", "TERM", *priority, *command],
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        try:
            waited_s = 0
            while not self._stopping.is_set():
                try:
                    return process.wait(1) == 0
                except subprocess.TimeoutExpired:
                    waited_s += 1
                    if self._terminal or waited_s % 60 == 0:
                        self._show_progress(stage, log, began)
            return False
        finally:
            process.terminate()
            process.wait()

    def _show_progress(self, stage: Stage, log: Path, began: float) -> None:
        if stage.background and not self._foreground_done.is_set():
            return
        step = "".join(STEP.findall(log.read_text(errors="replace"))[-1:])
        self._show(stage, f"...     {time.monotonic() - began:4.0f} s  {step}", end="" if self._terminal else "\n")

    def _show(self, stage: Stage, text: str, end: str = "\n") -> None:
        clear_line = "\r\033[K" if self._terminal else ""
        print(f"{clear_line}{stage.name:<22}{text}{end}", end="", flush=True)
