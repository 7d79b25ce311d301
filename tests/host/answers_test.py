"""What hapair answers about two real nodes: each answer in JSON against its schema, pools' names completed from the agent, and `top` in a
terminal. Needs root; skipped without, and says why.

usage: answers_test.py BUILD_FOLDER [TEST...]"""

import fcntl
import json
import os
import re
import signal
import statistics
import struct
import sys
import termios
import time
import unittest

import command_words_test
from iwarp_pair import Pair, run_tests

BUILD_FOLDER = ""
TIMES = 21
COMMANDS = ("status", "rails", "rails test",
            "clients", "fleet", "why", "events", "fsm", "version", "check", "reload", "mailbox show", "mailbox check",
            "maintenance on --reason cables --for 1h", "maintenance off", "disable takeover --reason cables", "enable takeover",
            "takeover pool-a", "giveback pool-a", "confirm-down beta", "phase storage-active", "cluster epoch pool-a", "cluster power",
            "cluster monitor pool-a")


class WithAPair(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pair = Pair(BUILD_FOLDER, ("one",), networks=("lan",), disks=("box",))
        cls.addClassCleanup(cls.pair.end)
        with open(cls.pair.disk("box"), "wb") as file:
            file.truncate(1 << 20)
        made = cls.pair.hapair("alpha", "mailbox", "init", cls.pair.disk("box"), "--json")
        assert made.returncode == 0, made
        cls.pair.start_all()
        cls.pair.wait_connected("one")
        cls.pair.wait_until(lambda: cls.status()["pools"][0]["state"] == "serving", "alpha serves pool-a")

    @classmethod
    def status(cls):
        return json.loads(cls.pair.hapair("alpha", "status", "--json").stdout or '{"pools": [{"state": ""}]}')


class EachAnswer(WithAPair):
    def test_is_as_its_schema_says(self):
        # Not before: tests/host/run looks at its arguments before it installs what this needs.
        sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
        from json_answers import Schemas
        schemas = Schemas(os.path.join(BUILD_FOLDER, "agent/cli/words/schema"))
        failed = []
        for command in COMMANDS:
            answer = self.pair.hapair("alpha", *command.split(), "--json")
            self.assertTrue(answer.stdout, command)
            for line in answer.stdout.splitlines():
                value = json.loads(line)
                self.assertEqual(schemas.complaint(command.split(), value), "")
                if "error" in value:
                    failed.append(command)
        # This pair is under no cluster; all else has an answer.
        self.assertEqual([command for command in failed if not command.startswith("cluster")], [])

    def test_about_clients_names_the_agents_of_both_nodes(self):
        def seen():
            nodes = json.loads(self.pair.hapair("alpha", "clients", "--json").stdout)["nodes"]
            return [[node["node"], [(client["name"], client["beats"]) for client in node["clients"] if client["name"] != "hapair-relay"]]
                    for node in nodes]
        self.pair.wait_until(lambda: seen() == [["alpha", [("hapaird", True)]], ["beta", [("hapaird", True)]]], "both agents beat")
        self.pair.signal("beta", "hapaird", signal.SIGSTOP)
        try:
            self.pair.wait_until(lambda: seen()[1] == ["beta", [("hapaird", False)]], "the beat of beta's agent stands")
        finally:
            self.pair.signal("beta", "hapaird", signal.SIGCONT)

    def test_of_status_comes_soon(self):
        took = []
        for _ in range(TIMES):
            began = time.monotonic()
            self.assertEqual(self.pair.hapair("alpha", "status").returncode, 0)
            took.append((time.monotonic() - began) * 1000)
        print(f"  hapair status: {statistics.median(took):.1f} ms ({min(took):.1f} to {max(took):.1f}, n {TIMES})")


class OnATerminal(WithAPair):
    def shell(self):
        shell = command_words_test.bash(HAPAIR_CONFIG=self.pair.path("alpha.json"), TERM="xterm")
        self.addCleanup(shell.end)
        return shell

    @staticmethod
    def resize(shell, rows, columns):
        fcntl.ioctl(shell.terminal, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    @staticmethod
    def fits(seen, rows, columns):
        """Whether the last whole picture of `hapair top` has no more lines and columns than that."""
        whole = re.findall(r"\x1b\[H(.*?)\x1b\[J", seen, re.DOTALL)
        if not whole:
            return False
        lines = [re.sub(r"\x1b\[[0-9;]*[mK]|\r", "", line) for line in whole[-1].split("\r\n")]
        return len(lines) <= rows and all(len(line) <= columns for line in lines)

    def test_pools_are_completed_from_the_agent(self):
        shell = self.shell()
        shell.complete("hapair takeover po", "hapair takeover pool-a ")
        shell.complete("hapair confirm-down ", "hapair confirm-down beta ")

    def test_top_follows_the_size_and_leaves_the_terminal_as_it_was(self):
        shell = self.shell()
        self.resize(shell, 24, 80)
        shell.type("stty -g; echo be''fore\n")
        shell.wait_for("before\r\n")
        before = re.search(r"\n([0-9a-f:]{20,})\r", shell.seen)[1]
        for key in ("q", "\x03"):
            shell.type("hapair top\n")
            shell.wait_for("EVENTS")
            self.assertIn("\x1b[?1049h", shell.seen)
            shell.seen = ""
            self.resize(shell, 10, 40)
            # What was drawn for the old size may still be on its way.
            shell.wait_until(lambda: self.fits(shell.seen, 10, 40), "a picture of 10 lines and 40 columns")
            self.resize(shell, 24, 80)
            shell.type(key)
            shell.wait_for("\x1b[?1049l")
            shell.wait_for("ready> ")
            shell.type("echo top: $?; stty -g; echo aft''er\n")
            shell.wait_for("after\r\n")
            self.assertIn("\ntop: 0\r", shell.seen)
            self.assertEqual(re.search(r"\n([0-9a-f:]{20,})\r", shell.seen)[1], before)

    def test_status_is_coloured_unless_that_is_forbidden(self):
        shell = self.shell()
        for prefix, coloured in (("", True), ("NO_COLOR=1 ", False), ("TERM=dumb ", False)):
            shell.type(f"{prefix}hapair status; echo sho''wn\n")
            shell.wait_for("shown\r\n")
            self.assertEqual("\x1b[32m" in shell.seen, coloured, prefix)


def use_build(folder):
    global BUILD_FOLDER
    BUILD_FOLDER = command_words_test.BUILD_FOLDER = folder


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
