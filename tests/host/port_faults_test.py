"""Consumers write to each other while connections are reset, rails fail and processes are killed at random. Their
histories must then show the library's guarantees.

usage: port_faults_test.py BUILD_FOLDER [TEST...]
HAPAIR_SEED and HAPAIR_FAULTS choose another run. HAPAIR_OLD_BUILD is the build folder of a release for beta's ccmd."""

import os
import random
import signal
import subprocess
import sys
import time
import unittest
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from iwarp_pair import NODES, Pair, dying_with_us, run_tests

BUILD_FOLDER = ""
DONE, FAILED = 0, 1
RESET = "table ip lab { chain o { type filter hook output priority 0; tcp dport 7481 reject with tcp reset; }; }"


@dataclass
class Registration:
    opened_ns: int
    events: list = field(default_factory=list)


def registrations(text):
    found = []
    for when, what, first, second in (line.split() for line in text.split("\n")[:-1]):
        if what == "opened":
            found.append(Registration(int(when)))
        found[-1].events.append((int(when), what, int(first), int(second)))
    return found


class History:
    """What one node's consumers have posted, and how it ended."""

    def __init__(self, text):
        self.registrations = registrations(text)
        self.problems = []
        self.results = {}
        self.conversations = []  # for each partner_ready: its time, and the messages posted until the next one
        for registration in self.registrations:
            self.read(registration)

    def read(self, registration):
        waiting, older = [], set()
        for when, what, number, result in registration.events:
            if what in ("write", "send"):
                waiting.append(number)
            if what == "send":
                self.conversations[-1][1].append(number)
            elif what == "refused":
                self.problems.append(f"{waiting.pop()} was refused with {result}")
            elif what == "ended":
                if not waiting or waiting.pop(0) != number:
                    self.problems.append(f"{number} has ended out of order")
                if number in older and result == DONE:
                    self.problems.append(f"{number} was done after the port's state had changed")
                self.results[number] = result
            elif what in ("ready", "moved", "gone"):
                older = set(waiting)
            elif what == "closed" and (waiting or number):
                self.problems.append(f"after ccmd had ended, the port was ready or {waiting} never ended")
            if what == "ready":
                self.conversations.append((when, []))


def delivery_problems(sender, receiver, checks_memory):
    problems = []
    got = [(number, stamp, each) for each in receiver.registrations for _, what, number, stamp in each.events
           if what == "got"]
    numbers = [number for number, _, _ in got]
    by_whom = {number: each.opened_ns for number, _, each in got}
    if numbers != sorted(set(numbers)):
        problems.append("messages came twice or out of order")
    if checks_memory:
        problems += [f"{number} came without its write" for number, stamp, _ in got if stamp < number - 1]
    problems += [f"{number} came, although it was not sent" for number in numbers
                 if sender.results.get(number, DONE) not in (DONE, FAILED)]
    for ready_ns, messages in sender.conversations:
        arrived = [number for number in messages if number in by_whom]
        if len({by_whom[number] for number in arrived}) > 1:
            problems.append(f"the messages from {messages[0]} on went to two consumers")
        lost = [number for number in messages if sender.results.get(number) == DONE and number not in by_whom]
        # Only the end of the receiving consumer or ccmd excuses a loss, and then only of the last messages.
        survived = receiver.registrations[-1].opened_ns <= (by_whom[arrived[0]] if arrived else ready_ns)
        if lost and (survived or lost[0] < max(arrived, default=0)):
            problems.append(f"{lost[:3]} were done, but never came")
    return problems


class RandomFaults(unittest.TestCase):
    def setUp(self):
        self.pair = Pair(BUILD_FOLDER, in_memory=True)
        self.addCleanup(self.pair.end)
        self.seed = int(os.environ.get("HAPAIR_SEED", "1"))
        self.choose = random.Random(self.seed)
        self.old_build = os.environ.get("HAPAIR_OLD_BUILD")
        self.paths = dict(zip(NODES, ("direct", "ring") if self.seed % 2 else ("ring", "direct")))
        for node in NODES:
            self.start_ccmd(node)
            self.start_consumer(node)

    def start_ccmd(self, node):
        self.pair.build = (node == "beta" and self.old_build) or BUILD_FOLDER
        self.pair.start(node, "ccmd")

    def start_consumer(self, node):
        memory = "" if self.old_build else self.pair.path(f"{node}.memory")
        with open(self.pair.path(f"{node}.history"), "ab") as history:
            self.pair.running[node, "consumer"] = subprocess.Popen(dying_with_us(
                *self.pair.within(node), f"{BUILD_FOLDER}/tests/host/port_history",
                self.pair.path(f"run-{node}/ccm.sock"), self.paths[node], memory), stdout=history)

    def history(self, node, since=0):
        with open(self.pair.path(f"{node}.history"), encoding="ascii") as file:
            file.seek(since)
            return file.read()

    def wait_traffic(self):
        for node in NODES:
            since = Path(self.pair.path(f"{node}.history")).stat().st_size
            self.pair.wait_until(lambda n=node, s=since: self.history(n, s).count(" got ") > 20, f"{node} receives")

    def reset_connection(self, node):
        nft = [*self.pair.within(node), "nft"]
        subprocess.run([*nft, RESET], check=True)
        time.sleep(self.choose.uniform(0, 0.03))
        subprocess.run([*nft, "delete table ip lab"], check=True)

    def cut_rail(self, _):
        rail = self.pair.rails[self.choose.choice(sorted(self.pair.rails))]
        rail.tell(self.choose.choice(("both", "there", "back")), "cut")
        time.sleep(self.choose.choice((0.02, 0.3, 2.5)))
        rail.tell("both", "heal")

    def restart_ccmd(self, node):
        self.pair.signal(node, "ccmd", self.choose.choice((signal.SIGKILL, signal.SIGTERM)))
        self.pair.running[node, "ccmd"].wait()
        self.start_ccmd(node)

    def restart_consumer(self, node):
        self.pair.signal(node, "consumer", signal.SIGKILL)
        self.start_consumer(node)

    def pause(self, node):
        program = self.choose.choice(("ccmd", "consumer"))
        self.pair.signal(node, program, signal.SIGSTOP)
        self.choose.choice((self.reset_connection, lambda _: time.sleep(0.2)))(self.choose.choice(NODES))
        self.pair.signal(node, program, signal.SIGCONT)

    def wakeups(self, node):
        status = Path(f"/proc/{self.pair.running[node, 'consumer'].pid}/status").read_text(encoding="ascii")
        return [line for line in status.splitlines() if "ctxt_switches" in line or line.startswith("State")]

    def test_the_guarantees_hold(self):
        faults = [self.reset_connection] * 4 + [self.cut_rail, self.restart_ccmd, self.restart_consumer, self.pause]
        self.wait_traffic()
        for _ in range(int(os.environ.get("HAPAIR_FAULTS", "30"))):
            self.choose.choice(faults)(self.choose.choice(NODES))
            if self.choose.random() < 0.6:
                self.wait_traffic()
        self.wait_traffic()
        for node in NODES:
            self.pair.signal(node, "consumer", signal.SIGUSR1)

        def asleep():
            before = [self.wakeups(node) for node in NODES]
            time.sleep(1)
            return before == [self.wakeups(node) for node in NODES] and "running" not in str(before)
        self.pair.wait_until(lambda: all(" idle " in self.history(node) for node in NODES), "all operations have ended")
        self.pair.wait_until(asleep, "the idle consumers are not woken for a second")
        alpha, beta = (History(self.history(node)) for node in NODES)
        problems = alpha.problems + delivery_problems(alpha, beta, not self.old_build)
        if not self.old_build:
            problems += beta.problems + delivery_problems(beta, alpha, True)
        results = Counter([*alpha.results.values(), *beta.results.values()])
        print(f"seed {self.seed}: operations by result {dict(results)}")
        self.assertEqual(problems[:10], [], f"seed {self.seed}")
        self.assertGreater(results[FAILED], 0)
        self.assertEqual(alpha.registrations[0].events[0][2], self.paths["alpha"] == "direct")
        self.assertEqual([self.pair.running[node, "ccmd"].poll() for node in NODES], [None, None])


def use_build(folder):
    global BUILD_FOLDER
    BUILD_FOLDER = os.path.abspath(folder)


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
