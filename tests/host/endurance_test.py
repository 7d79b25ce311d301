"""The daemons' memory and descriptors after many takeovers and reconnections.

usage: endurance_test.py BUILD_FOLDER [TEST...]"""

import contextlib
import ctypes
import json
import os
import re
import socket
import stat
import struct
import sys
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy/demo"), str(ROOT / "tests")]
from harness.local_pair import LocalPair, scripted  # noqa: E402
from iwarp_pair import Pair, run_tests  # noqa: E402

TAKEOVERS = 1_000
RECONNECTIONS = 10_000
SYS_PIDFD_GETFD = 438
RAIL_PORT = 7480
BYTES_RECEIVED_AT = 128  # in struct tcp_info
HANDSHAKE_BYTES = 3 * 4096
BUILD_FOLDER = None


def cut_connection(pid):
    """Shuts down the connection over which this ccmd reads its partner, once data has flowed over it."""
    process = os.pidfd_open(pid)
    copies = [ctypes.CDLL(None).syscall(SYS_PIDFD_GETFD, process, int(fd), 0) for fd in os.listdir(f"/proc/{pid}/fd")]
    os.close(process)
    cut = False
    for copy in (copy for copy in copies if copy >= 0):
        if not stat.S_ISSOCK(os.fstat(copy).st_mode):
            os.close(copy)
            continue
        with socket.socket(fileno=copy) as found, contextlib.suppress(OSError):
            if found.proto == socket.IPPROTO_TCP and found.getpeername()[1] == RAIL_PORT:
                info = found.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256)
                if struct.unpack_from("Q", info, BYTES_RECEIVED_AT)[0] > HANDSHAKE_BYTES:
                    found.shutdown(socket.SHUT_RDWR)
                    cut = True
    return cut


class Endurance(unittest.TestCase):
    def setUp(self):
        self.pair = LocalPair(BUILD_FOLDER, [scripted("one")])
        self.addCleanup(self.pair.end)
        self.pair.use_network()
        self.pair.start()
        self.wait_healthy()

    def wait_healthy(self):
        for node in ("alpha", "beta"):
            self.pair.wait_partner(node, verdict="alive")
        self.pair.wait_served("alpha")

    def usage(self):
        """Each daemon's resident KiB, and the fewest descriptors in several samples."""
        self.wait_healthy()
        found = {}
        for name, process in self.pair.processes.items():
            resident = int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1])
            descriptors = []
            for _ in range(20):
                descriptors.append(len(os.listdir(f"/proc/{process.pid}/fd")))
                time.sleep(0.02)
            found[name] = resident, min(descriptors)
        return found

    def take_over(self, count):
        for node in ("beta", "alpha") * (count // 2):
            done = self.pair.hapair(node, "takeover", "pool-a", "--wait")
            if "try again without --force when it answers" in done.stderr:  # a busy machine delays heartbeats
                self.pair.wait_partner(node, verdict="alive")
                done = self.pair.hapair(node, "takeover", "pool-a", "--wait")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def sessions(self):
        return json.loads(self.pair.hapair("alpha", "rails", "--json").stdout)["rails"][0]["sessions"]

    def reconnect(self, count):
        wanted = self.sessions() + count
        ccmd = self.pair.processes["alpha", "ccmd"].pid
        while (missing := wanted - self.sessions()) > 0:
            for _ in range(min(missing, 500)):
                Pair.wait_until(lambda: cut_connection(ccmd), "the rail has connected again")

    def test_nothing_grows(self):
        # The warm-up fills the history of 4,096 events.
        self.take_over(800)
        self.reconnect(200)
        before = self.usage()
        self.take_over(TAKEOVERS)
        self.reconnect(RECONNECTIONS)
        after = self.usage()
        for name in before:
            print(f"    {name}: {before[name][0]} -> {after[name][0]} KiB, "
                  f"{before[name][1]} -> {after[name][1]} descriptors")
        for name, (resident, descriptors) in before.items():
            self.assertLessEqual(after[name][0], 1.05 * resident, name)
            self.assertLessEqual(after[name][1], descriptors, name)


def use_build(folder):
    global BUILD_FOLDER
    BUILD_FOLDER = folder


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
