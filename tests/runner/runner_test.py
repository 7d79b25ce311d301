"""tests/run selects the right stages, refuses before it builds, and reports every failure."""

import contextlib
import io
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from execution import Execution
from history import History
from selection import remaining
from stage import Stage, Tier
from stages import all_stages
from summary import skips_in
from vm_stages import full_vm_stages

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
                         ["build-logic", "build-programs", "build", "unit", "build-asan", "fuzz", "models"])

    def test_full_has_every_stage_and_fast_has_fewer(self):
        self.assertEqual(self.listed("--full"), self.listed())
        self.assertEqual(self.listed("--fast"),
                         ["build-logic", "scenarios", "build-programs", "lint", "host", "build", "unit", "demo"])

    def test_the_history_names_the_commit_of_each_stage(self):
        file = self.tree / "history.json"
        file.write_text('{"unit": {"passed_at": "0123abcd", "result": "failed", "ended_s": 1, "needs_s": 70}}')
        shown = self.call("--history", "--only", "unit,sim", HAPAIR_TEST_HISTORY=str(file)).stdout.splitlines()
        self.assertEqual([line.split() for line in shown[1:3]],
                         [["sim", "never", "-", "-"], ["unit", "0123abcd", "70", "failed"]])
        for damaged in ("{", "[]", '{"unit": {}}'):
            file.write_text(damaged)
            self.assert_refused(self.call("--history", HAPAIR_TEST_HISTORY=str(file)), 1, "is damaged")

    def test_wrong_usage_is_refused(self):
        self.assert_refused(self.call("--only", "unti"), 2, "unknown stage 'unti'. Did you mean 'unit'?")
        self.assert_refused(self.call("--only", ""), 2, "unknown stage ''")
        self.assert_refused(self.call("--fast", "--full"), 2, "not allowed with")
        for budget in ("90", "0m", "-1h", "1.5h", ""):
            self.assert_refused(self.call("--full", f"--budget={budget}"), 2, "is not a time such as 45m")
        self.assert_refused(self.call(HAPAIR_JOBS="0"), 2, "HAPAIR_JOBS is '0'")

    def test_stages_that_need_root_are_named(self):
        self.assert_refused(self.call(), 1, "need root: host, recipes, unit, demo, browser, soft-roce")
        self.assertIn("skipping the stages that need root: host, unit, demo", self.call("--fast").stdout)

    def test_missing_packages_are_named(self):
        done = self.call("--only", "scenarios")
        self.assert_refused(done, 1, "libgtest-dev")
        self.assertIn("nothing was built", done.stderr)


def stage(name, script="true", tier=Tier.FAST, after=None, **options):
    return Stage(name, tier, "", [["sh", "-c", script]], after=after, **options)


class WithHistory(unittest.TestCase):
    def setUp(self):
        self.logs = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree = self.logs / "tree"
        self.tree.mkdir()
        self.git("init")
        self.commit()
        self.shown = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def git(self, *words):
        return subprocess.check_output(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words],
                                       cwd=self.tree, text=True, stderr=subprocess.DEVNULL)

    def commit(self):
        self.git("commit", "--allow-empty", "--message=change")
        return self.git("rev-parse", "HEAD")[:8]

    def history(self):
        return History(self.logs / "state/history.json", self.tree)

    def execute(self, stages, **options):
        execution = Execution(self.logs, self.history(), **options)
        execution.run(stages)
        return execution

    def left_of(self, stages):
        return [each.name for each in remaining(stages, self.history())]


class Failures(WithHistory):
    def test_a_failure_stops_only_the_stages_that_depend_on_it(self):
        execution = self.execute([
            Stage("build", Tier.FAST, "", [["sh", "-c", "echo $((6 * 7)) errors; exit 1"], ["true"]], after=None),
            stage("behind", "false", background=True),
            stage("dependent", f"touch {self.logs}/ran", after="build"),
            Stage("absent", Tier.FAST, "", [[f"{self.logs}/no-such-program"]], after=None),
            stage("independent")])
        self.assertEqual(execution.passed, ["independent"])
        self.assertCountEqual(execution.failed, ["build", "behind", "dependent", "absent"])
        self.assertFalse((self.logs / "ran").exists())
        self.assertIn("42 errors", self.shown.getvalue())

    def test_a_stage_waits_for_its_build_in_the_background(self):
        execution = self.execute([stage("build", f"sleep 0.3; touch {self.logs}/built", background=True),
                                  stage("test", f"test -e {self.logs}/built", after="build")])
        self.assertEqual(execution.passed, ["build", "test"])

    def test_a_skipped_test_fails_a_full_run_and_never_counts_as_a_pass(self):
        for words in ("skipped: not root", "OK (skipped=1)", "[  SKIPPED ] Suite.Test/0 (0 ms)"):
            stages = [stage("fast", f"echo '{words}'"), stage("full", f"echo '{words}'", Tier.FULL)]
            self.assertEqual(self.execute(stages).failed, ["full"], words)
            self.assertEqual(self.execute(stages, strict=True).failed, ["fast", "full"], words)
            self.assertEqual(self.left_of(stages), ["fast", "full"])

    def test_skips_are_found_in_the_report_of_ctest(self):
        (self.logs / "CTestTestfile.cmake").write_text("""
            add_test(whole sh -c "echo skipped: no FUSE; exit 77")
            set_tests_properties(whole PROPERTIES SKIP_RETURN_CODE 77)
            add_test(part sh -c "seq 5000; echo 'OK (skipped=2)'")
            add_test(none echo "a condition skipped it")""")
        subprocess.run(["ctest", "--output-junit", "report.xml", "--test-output-truncation", "head"], cwd=self.logs,
                       check=True, stdout=subprocess.DEVNULL)
        self.assertEqual(skips_in(Path(os.devnull), self.logs / "report.xml"), ["whole: no FUSE", "part: skipped=2"])


class FullRun(WithHistory):
    def test_it_continues_with_the_stages_that_have_waited_longest(self):
        stages = [stage("build"), stage("one", after="build"), stage("bad", "false"), stage("two", after="build")]
        self.execute(stages[:3])
        self.assertEqual(self.left_of(stages), ["build", "two", "bad"])
        first, second = self.history().revision, self.commit()
        self.assertEqual(self.left_of(stages), ["build", "two", "one", "bad"])
        self.execute(stages[::3])
        self.assertEqual([self.history().of(name).passed_at for name in ("one", "two", "bad")], [first, second, ""])

    def test_a_pass_counts_only_for_the_sources_that_were_tested(self):
        stages = [stage("one")]
        (self.tree / "file").write_text("draft")
        self.execute(stages)
        self.assertEqual(self.left_of(stages), [])
        (self.tree / "file").unlink()
        self.assertEqual(self.left_of(stages), ["one"])
        self.execute([stage("one", f"touch {self.tree}/file")])
        (self.tree / "file").unlink()
        self.assertEqual(self.left_of(stages), ["one"])

    def test_the_budget_ends_a_stage_with_its_children_and_postpones_the_rest(self):
        endless = stage("endless", f"sleep 1000 & echo $! >{self.logs}/pid; wait")
        execution = self.execute([endless, stage("next")], budget_s=2)
        self.assertEqual((execution.postponed, execution.failed), (["endless", "next"], []))
        state = Path(f"/proc/{(self.logs / 'pid').read_text().strip()}/cmdline")
        self.assertFalse(state.exists() and state.read_bytes())
        self.assertEqual(self.history().of("endless").result, "stopped")

    def test_a_stage_that_needs_more_than_the_budget_leaves_it_to_others(self):
        self.history().add("long", "stopped", 7200)
        execution = self.execute([stage("long"), stage("short")], budget_s=3600)
        self.assertEqual((execution.postponed, execution.passed), (["long"], ["short"]))

    def test_every_benchmark_of_the_manual_is_in_a_stage(self):
        commands = [command for each in all_stages(1, Path()) for command in each.commands]
        named = re.findall(r"(?m)(?:^|`)(tests/[^`\n]+)", (ROOT / "docs/benchmarks.md").read_text())
        self.assertGreater(len(named), 10)
        for line in named:
            words = line.split()
            program = words[:1 if line.startswith("tests/bench/") else 2]
            needed = {*re.findall(r"--outage|--defaults", line), *re.findall(r"--case (\S+)", line)}
            self.assertTrue(any(command[:len(program)] == program and needed <= set(command) for command in commands),
                            line)

    def test_every_case_of_the_split_suites_is_in_one_stage(self):
        sys.path.append(str(ROOT / "tests"))
        from vm.boot import boot_rules
        from vm.drbd import drbd_setups
        from vm.failures import failures
        from vm.stacks import stacks
        suites = {"boot-rules": boot_rules.CASES, "stacks": stacks.STACKS}
        suites |= {f"drbd --setup {name}": (*each.faults, *each.procedures)
                   for name, each in drbd_setups.SETUPS.items()}
        suites |= {f"failures --setup {setup}": cases for setup, (_, _, cases) in failures.SETUPS.items()}
        commands = [" ".join(command[1:]) for each in full_vm_stages() for command in each.commands]
        for suite, cases in suites.items():
            chosen = [word for command in commands if command.startswith(f"{suite} ")
                      for word in command.removeprefix(suite).split()[1::2]]
            self.assertCountEqual(chosen, cases, suite)


if __name__ == "__main__":
    unittest.main()
