"""tests/host/run, tests/interop/run and tests/soak look at what they are asked for before they install, build or start anything.

usage: command_line_test.py"""

import os
import subprocess
import tempfile
import unittest

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
STORIES = ("host/run split", "interop/run pacemaker", "interop/run fencing", "interop/run migration", "interop/run acceleration",
           "interop/run fleet", "interop/run quorum")
GROUPS = ("host/run iwarp", "host/run strangers", "host/run networks", "host/run ports", "host/run systemd", "host/run demo",
          "host/run container", "host/run words", "host/run answers", "host/run drills", "interop/run ra", "interop/run recipes")


class TheRunners(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        for program in ("cmake", "apt-get"):
            with open(os.path.join(self.folder.name, program), "w", encoding="ascii", opener=lambda path, flags: os.open(path, flags, 0o755)) as file:
                file.write(f"#!/bin/sh\necho 'it runs {program}' >&2\nexit 99\n")

    def run_it(self, words):
        done = subprocess.run([os.path.join(TESTS, words.split()[0]), *words.split()[1:]], capture_output=True, text=True, check=False,
                              env={**os.environ, "PATH": f"{self.folder.name}:{os.environ['PATH']}"}, timeout=60)
        self.assertNotIn("it runs", done.stderr, words)
        self.assertNotIn("Traceback", done.stderr, words)
        return done

    def refused(self, words, *sentences):
        done = self.run_it(words)
        self.assertEqual(done.returncode, 2, words)
        for sentence in (f"tests/{' '.join(words.split()[:2])}: error: ", *sentences):
            self.assertIn(sentence, done.stderr, words)

    def test_refuse_a_word_that_there_is_not(self):
        for command in STORIES + GROUPS:
            with self.subTest(command):
                self.refused(f"{command} --nonsense", "--nonsense")
                self.refused(f"{command} nonsense", "nonsense")

    def test_name_the_tests_that_there_are(self):
        self.refused("interop/run ra Nonsense", "there is no class \"Nonsense\"", "Actions")
        self.refused("interop/run ra Actions.nonsense", "Actions has no \"nonsense\"", "test_the_life_of_a_clone")
        self.refused("host/run iwarp Foo.bar", "there is no class \"Foo\"", "IwarpRails")

    def test_refuse_a_case_that_there_is_not(self):
        for command in ("host/run split", "interop/run pacemaker", "interop/run fencing", "interop/run quorum"):
            self.refused(f"{command} --case nonsense", "nonsense")

    def test_measure_at_least_once(self):
        for trials in ("0", "-1", "some"):
            self.refused(f"interop/run acceleration --trials {trials}", f"found {trials}; allowed: a whole number, at least 1")

    def test_soak_refuses_what_there_is_not(self):
        for words, sentence in (("--time 5", "found 5; allowed: a whole number and s, m or h"), ("--faults crash,nonsense", "unknown fault \"nonsense\""),
                                ("--seed x", "--seed"), ("nonsense", "nonsense")):
            done = self.run_it(f"soak {words}")
            self.assertEqual(done.returncode, 2, words)
            self.assertIn("tests/soak: error: ", done.stderr)
            self.assertIn(sentence, done.stderr)
        done = self.run_it("soak --help")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertTrue(done.stdout.startswith("usage: tests/soak"), done.stdout)

    def test_help_with_one_usage(self):
        for command in STORIES + GROUPS:
            for option in ("--help", "-h"):
                with self.subTest(command):
                    done = self.run_it(f"{command} {option}")
                    self.assertEqual((done.returncode, done.stderr), (0, ""))
                    self.assertTrue(done.stdout.startswith(f"usage: tests/{command}"), done.stdout)
                    self.assertEqual(done.stdout.count("usage:"), 1)
                    self.assertNotIn("positional", done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
