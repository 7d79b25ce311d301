"""Remembers, outside the repository, how each stage last ended and at which commit it last passed."""

import dataclasses
import hashlib
import json
import math
import os
import subprocess
import threading
import time
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Record:
    passed_at: str = ""  # a revision
    result: str = ""  # of the last attempt: passed, failed, skipped or stopped
    ended_s: float = 0  # when it last ran to its end, since the epoch
    needs_s: float = 0  # how long it took to pass, or at least as long as it ran before it was stopped


def default_path() -> Path:
    folder = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state"
    return Path(os.environ.get("HAPAIR_TEST_HISTORY") or Path(folder, "hapair/test-history.json"))


def revision_of(tree: Path) -> str:
    """The commit, and after a "+" a hash of any uncommitted changes. Empty outside a git checkout."""
    def git(*words: str) -> bytes:
        return subprocess.check_output(["git", *words], cwd=tree, stderr=subprocess.DEVNULL)
    try:
        commit = git("rev-parse", "HEAD").decode()[:8]
        changes = git("diff", "--binary", "HEAD")
        for name in git("ls-files", "-z", "--others", "--exclude-standard").split(b"\0")[:-1]:
            path = tree / os.fsdecode(name)
            changes += name + (path.read_bytes() if path.is_file() else b"")
    except (OSError, subprocess.CalledProcessError):
        return ""
    return f"{commit}+{hashlib.sha256(changes).hexdigest()[:6]}" if changes else commit


class History:
    def __init__(self, path: Path, tree: Path) -> None:
        self.path = path
        self.revision = revision_of(tree)
        self._tree = tree
        self._lock = threading.Lock()
        self._records = self._read()

    def of(self, stage: str) -> Record:
        return self._records.get(stage, Record())

    def is_current(self, stage: str) -> bool:
        record = self.of(stage)
        return bool(self.revision) and (record.passed_at, record.result) == (self.revision, "passed")

    def add(self, stage: str, result: str, took_s: float) -> None:
        with self._lock:
            self._records = self._read() or self._records  # another run may have added to it
            record = dataclasses.replace(self.of(stage), result=result)
            if result == "stopped":
                record = dataclasses.replace(record, needs_s=max(record.needs_s, math.ceil(took_s)))
            else:
                record = dataclasses.replace(record, ended_s=time.time())
            if result == "passed":
                # If the sources have changed during the run, no revision has been tested.
                edited = revision_of(self._tree) != self.revision
                revision = f"{self.revision.partition('+')[0]}+edited" if edited else self.revision
                record = dataclasses.replace(record, passed_at=revision, needs_s=round(took_s))
            self._records[stage] = record
            self._write()

    def _read(self) -> dict[str, Record]:
        try:
            return {name: Record(str(each["passed_at"]), str(each["result"]), float(each["ended_s"]),
                                 float(each["needs_s"])) for name, each in json.loads(self.path.read_text()).items()}
        except (FileNotFoundError, PermissionError, NotADirectoryError):
            return {}
        except (ValueError, TypeError, KeyError, AttributeError) as error:
            raise OSError(f"{self.path} is damaged ({error!r}); remove it to start again") from error

    def _write(self) -> None:
        partial = self.path.with_name(f"{self.path.name}.{os.getpid()}")
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True)
            partial.write_text(json.dumps({name: vars(record) for name, record in self._records.items()}, indent=1))
            partial.replace(self.path)
        except OSError as error:
            print(f"tests/run: the result was not saved: {error}", flush=True)
