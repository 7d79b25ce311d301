"""tests/run selects the right stages, refuses before it builds, and reports every failure."""

import contextlib
import io
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from execution import Execution
from stages import Stage, Tier

ROOT = Path(__file__).resolve().parent.parent.parent


class CommandLine(unittest.TestCase):
    def setUp(self):
        """A copy of the runner that an unprivileged user can read, with an empty package database."""
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "tests/runner", self.tree / "tests/runner")
        for folder in ("deploy", "dpkg"):
            (self.tree / folder).mkdir()
        for script in ("tests/run", "deploy/setup"):
            shutil.copy(ROOT / script, self.tree / script)
        (self.tree / "dpkg/status").touch()
        subprocess.run(["chmod", "-R", "a+rX", self.tree], check=True)

    def call(self, *words, **environment):
        return subprocess.run([self.tree / "tests/run", *words], capture_output=True, text=True, cwd=self.tree,
                              user="nobody" if os.geteuid() == 0 else None,
                              env={"PATH": "/usr/bin:/bin", "DPKG_ADMINDIR": f"{self.tree}/dpkg", **environment})

    def listed(self, *words):
        return [line.split()[0] for line in self.call("--list", *words).stdout.splitlines()[1:]]

    def assert_refused(self, done, status, message):
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(message, done.stderr)

    def test_only_adds_the_build_that_a_stage_needs(self):
        self.assertEqual(self.listed("--only", "fuzz,unit", "--only", "models"),
                         ["build", "unit", "build-asan", "fuzz", "models"])

    def test_full_has_every_stage_and_fast_has_fewer(self):
        self.assertEqual(self.listed("--full"), self.listed())
        self.assertEqual(self.listed("--fast"), ["lint", "build", "unit", "scenarios", "host", "demo"])

    def test_wrong_usage_is_refused(self):
        self.assert_refused(self.call("--only", "unti"), 2, "unknown stage 'unti'. Did you mean 'unit'?")
        self.assert_refused(self.call("--only", ""), 2, "unknown stage ''")
        self.assert_refused(self.call("--fast", "--full"), 2, "not allowed with")
        self.assert_refused(self.call(HAPAIR_JOBS="0"), 2, "HAPAIR_JOBS is '0'")

    def test_stages_that_need_root_are_named(self):
        self.assert_refused(self.call(), 1, "need root: unit, host, demo, browser, soft-roce")
        self.assertIn("skipping the stages that need root: unit, host, demo", self.call("--fast").stdout)

    def test_missing_packages_are_named(self):
        done = self.call("--only", "scenarios")
        self.assert_refused(done, 1, "libgtest-dev")
        self.assertIn("nothing was built", done.stderr)


class Failures(unittest.TestCase):
    def test_a_failure_stops_only_the_stages_that_depend_on_it(self):
        logs = Path(self.enterContext(tempfile.TemporaryDirectory()))
        execution = Execution(logs)
        with contextlib.redirect_stdout(io.StringIO()) as shown:
            execution.run([
                Stage("build", Tier.FAST, "", [["sh", "-c", "echo $((6 * 7)) errors; exit 1"], ["true"]], after=None),
                Stage("behind", Tier.FAST, "", [["false"]], after=None, background=True),
                Stage("dependent", Tier.FAST, "", [["touch", f"{logs}/ran"]]),
                Stage("absent", Tier.FAST, "", [[f"{logs}/no-such-program"]], after=None),
                Stage("independent", Tier.FAST, "", [["true"]], after=None)])
        self.assertEqual(execution.passed, ["independent"])
        self.assertCountEqual(execution.failed, ["build", "behind", "dependent", "absent"])
        self.assertFalse((logs / "ran").exists())
        self.assertIn("42 errors", shown.getvalue())


if __name__ == "__main__":
    unittest.main()
