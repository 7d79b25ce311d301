"""What is made of the words of hapair's commands: help, completion in bash and zsh, manual pages, diagrams. Starts no node.

usage: command_words_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import pty
import re
import select
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import command_line

BUILD_FOLDER = ""
PATIENCE_S = 30
ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def words_folder():
    return os.path.join(BUILD_FOLDER, "agent/cli/words")


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60, **options)


def hapair(*arguments):
    return run(os.path.join(BUILD_FOLDER, "agent/cli/hapair"), *arguments)


def commands():
    """Every command with those below it, as the help lists them."""
    def below(*above):
        listed = hapair(*above, "--help").stdout.partition("Options:\n")[2].partition("\n\n")[2]
        listed = "".join(re.findall(r"^(?!Example|Exit status)[A-Z][a-z ]+:\n((?:  .*\n)+)", listed, re.MULTILINE))
        return [(*above, name) for name in re.findall(r"^  ([a-z-]+) ", listed, re.MULTILINE)]
    top = below()
    return top + [command for group in top for command in below(*group)]


class Shell:
    """An interactive shell on a terminal of its own."""
    def __init__(self, argv, environment):
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.execve(argv[0], argv, {"PATH": f"{BUILD_FOLDER}/agent/cli:/usr/bin:/bin", "TERM": "dumb", "HOME": "/nonexistent",
                                      "LC_ALL": "C.UTF-8", **environment})
        self.seen = ""

    def type(self, text):
        self.seen = ""
        os.write(self.terminal, text.encode())

    def wait_for(self, text):
        self.wait_until(lambda: text in self.seen, repr(text))

    def wait_until(self, shown, what):
        until = time.monotonic() + PATIENCE_S
        while not shown():
            if time.monotonic() > until:
                raise AssertionError(f"waited in vain for {what}; there is {self.seen!r}")
            if select.select([self.terminal], [], [], 0.1)[0]:
                self.seen += os.read(self.terminal, 65536).decode(errors="replace")

    def complete(self, typed, expected):
        """`typed` and a tab make `expected` of the line, which is then given up."""
        self.type(typed + "\t")
        self.wait_for(expected)
        self.type("\x15\n")
        self.wait_for("ready> ")

    def end(self):
        os.close(self.terminal)
        os.waitpid(self.pid, 0)


def bash(**environment):
    shell = Shell(["/bin/bash", "--norc", "--noprofile", "-i"], {"PS1": "ready> ", **environment})
    shell.type(f"bind 'set enable-bracketed-paste off'; source {words_folder()}/hapair.bash; echo sour''ced\n")
    shell.wait_for("sourced")
    shell.wait_for("ready> ")
    return shell


def zsh(**environment):
    shell = Shell(["/bin/zsh", "-f", "-i"], {"PS1": "ready> ", **environment})
    shell.type(f"unsetopt zle_bracketed_paste 2>/dev/null; fpath=({words_folder()} $fpath); autoload -Uz compinit; compinit -u -D; "
               "echo sour''ced\n")
    shell.wait_for("sourced")
    shell.wait_for("ready> ")
    return shell


class TheHelp(unittest.TestCase):
    def test_of_each_command_has_an_example_and_its_exit_statuses(self):
        found = commands()
        for command in (("status",), ("clients",), ("top",), ("fsm",), ("mailbox", "show"), ("cluster", "monitor"), ("maintenance", "on")):
            self.assertIn(command, found)
        for command in [(), *found]:
            with self.subTest(" ".join(command)):
                shown = hapair(*command, "--help").stdout
                example = re.search(r"^Example:\n  (.*)$", shown, re.MULTILINE)
                self.assertIsNotNone(example, shown)
                self.assertIn(" ".join(("hapair", *command)), example[1])
                self.assertRegex(shown, r"\nExit status:\n  0 +\S")

    def test_of_each_command_shows_an_example_that_can_be_typed(self):
        # One wants a terminal, one writes a configuration.
        for command in set(commands()) - {("top",), ("init",)}:
            example = re.search(r"^Example:\n  (.*)$", hapair(*command, "--help").stdout, re.MULTILINE)[1]
            tried = run("/bin/bash", "-c", example.partition(" | ")[0], env={
                "PATH": f"{BUILD_FOLDER}/agent/cli:/usr/bin:/bin", "HAPAIR_CONFIG": "/nonexistent/hapair.json"})
            self.assertNotEqual(tried.returncode, 2, f"{example}: {tried.stderr}")

    def test_has_a_heading_for_each_command_and_a_command_of_its_own(self):
        self.assertNotIn("Subcommands:", hapair("--help").stdout)
        for command in ((), ("pool", "move")):
            self.assertEqual(hapair("help", *command).stdout, hapair(*command, "--help").stdout)
        self.assertEqual(hapair("help", "pool", "mvoe").returncode, 2)

    def test_names_the_schema_of_each_answer(self):
        schemas = os.listdir(os.path.join(words_folder(), "schema"))
        for command in commands():
            if "--json" in hapair(*command, "--help").stdout:
                self.assertIn("-".join(command) + ".schema.json", schemas)


class Completion(unittest.TestCase):
    def common(self, shell):
        self.addCleanup(shell.end)
        shell.complete("hapair tak", "hapair takeover ")
        shell.complete("hapair mailbox sh", "hapair mailbox show ")
        shell.complete("hapair takeover --forc", "--force")
        shell.complete("hapair --socket /x disable give", "disable giveback")
        shell.complete("hapair phase shu", "shutting-down")
        shell.complete("hapair fsm --format mer", "--format mermaid")

    def test_in_bash(self):
        self.common(bash())

    def test_in_zsh(self):
        if not os.path.exists("/bin/zsh"):
            self.fail("there is no zsh here: deploy/setup --for tests")
        self.common(zsh())

    def test_offers_no_command_that_is_none_of_the_operators(self):
        for name in ("hapair.bash", "_hapair"):
            with open(os.path.join(words_folder(), name), encoding="utf-8") as file:
                self.assertNotIn("generate", file.read())

    def test_scripts_are_in_order(self):
        for command in (("shellcheck", "--shell=bash", "--exclude=SC2034,SC2154", f"{words_folder()}/hapair.bash"),
                        ("zsh", "-n", f"{words_folder()}/_hapair")):
            done = run(*command)
            self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""), command[0])


class TheManual(unittest.TestCase):
    def render(self, path):
        done = run("man", "--warnings", "-l", path, env={"PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", "MANWIDTH": "100", "MANPAGER": "cat"})
        self.assertEqual((done.returncode, done.stderr), (0, ""), path)
        return re.sub(".\b", "", done.stdout)

    def test_has_every_command_and_option(self):
        page = self.render(os.path.join(words_folder(), "hapair.1"))
        for command in commands():
            shown = hapair(*command, "--help").stdout
            if "Subcommands:" in shown or not command:
                continue
            self.assertRegex(page, rf"\n +hapair {' '.join(command)}\b")
            for option in re.findall(r"^  (?:-[a-z],)?(--[a-z-]+)", shown, re.MULTILINE):
                self.assertIn(option, page)

    def test_of_the_daemons_has_every_option(self):
        for name, program in (("hapaird", "agent/daemon/hapaird"), ("ccmd", "ccm/daemon/ccmd")):
            page = self.render(os.path.join(ROOT, "deploy/man", f"{name}.8"))
            shown = run(os.path.join(BUILD_FOLDER, program), "--help").stdout
            options = set(re.findall(r"--[a-z-]+", shown))
            self.assertTrue(options)
            self.assertEqual({option for option in options if option not in page}, set(), name)


class TheDiagram(unittest.TestCase):
    def test_is_one_that_graphviz_draws(self):
        drawn = run("dot", "-Tjson0", input=hapair("fsm", "--format", "dot").stdout)
        self.assertEqual((drawn.returncode, drawn.stderr), (0, ""))
        arrows = json.loads(drawn.stdout)["edges"]
        rows = json.loads(hapair("fsm", "--json").stdout)["transitions"]
        self.assertEqual(sorted(arrow["edgetooltip"] for arrow in arrows), sorted(row["sentence"] for row in rows))

    def test_of_another_kind_is_refused(self):
        done = hapair("fsm", "--format", "png")
        self.assertEqual((done.returncode, done.stderr), (2, "hapair: --format: found \"png\"; allowed: text, dot, mermaid\n"))


class WhatIsInstalled(unittest.TestCase):
    def test_is_where_shells_and_man_look(self):
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder)
        done = run("cmake", "-DCMAKE_INSTALL_PREFIX=/usr", "-DCMAKE_INSTALL_COMPONENT=words", "-P", f"{BUILD_FOLDER}/cmake_install.cmake",
                   env={**os.environ, "DESTDIR": folder})
        self.assertEqual(done.returncode, 0, done.stderr)
        for path in ("share/man/man1/hapair.1", "share/man/man8/hapaird.8", "share/man/man8/ccmd.8", "share/bash-completion/completions/hapair",
                     "share/zsh/vendor-completions/_hapair", "share/hapair/schema/status.schema.json", "share/hapair/schema/rails.schema.json"):
            self.assertTrue(os.path.isfile(f"{folder}/usr/{path}"), path)


if __name__ == "__main__":
    BUILD_FOLDER, tests = command_line.parse_tests(sys.argv[1:], "tests/host/run words")
    unittest.main(argv=[sys.argv[0], "-v", *tests])
