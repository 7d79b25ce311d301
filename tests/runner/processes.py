"""Ends a stage's processes."""

import contextlib
import os
import select
import signal
import subprocess
import time
from pathlib import Path

CLEANUP_S = 30


def descendants_of(pid: int) -> list[int]:
    children: dict[int, list[int]] = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):  # it has ended
            parent = int(stat.read_bytes().rpartition(b")")[2].split()[1])
            children.setdefault(parent, []).append(int(stat.parent.name))
    found = [pid]
    for each in found:
        found += children.get(each, [])
    return found[1:]


def end_process_tree(process: subprocess.Popen[bytes]) -> None:
    """The stage's own program may clean up first. ctest, cmake and shell scripts leave their children running."""
    if process.poll() is not None:
        return
    with contextlib.ExitStack() as stack:
        handles = []
        for pid in descendants_of(process.pid):
            with contextlib.suppress(OSError):
                handles.append(os.pidfd_open(pid))
                stack.callback(os.close, handles[-1])
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(CLEANUP_S)
        process.kill()
        process.wait()
        for number in (signal.SIGTERM, signal.SIGKILL):
            for handle in handles:
                with contextlib.suppress(ProcessLookupError):
                    signal.pidfd_send_signal(handle, number)
            wait_for_all(handles)


def wait_for_all(handles: list[int]) -> None:
    until_s = time.monotonic() + CLEANUP_S
    for handle in handles:
        select.select([handle], [], [], max(0, until_s - time.monotonic()))
