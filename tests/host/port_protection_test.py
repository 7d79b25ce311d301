"""Ports between two real ccmds on loopback, with a proxy on the rail that records and changes their frames.

usage: port_protection_test.py BUILD_FOLDER [TEST...]"""

import json
import os
import random
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from iwarp_pair import NODES, PATIENCE_S, run_tests
from rail_proxy import MPA_HEADER_BYTES, REJECTED, TAG_BYTES, Proxy, plain_bytes, sealed_bytes, with_page_of_old_release

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests"))
from driver import wait  # noqa: E402
from harness.config import local_config, write_config  # noqa: E402
from harness.network import dying_with_us  # noqa: E402

BUILD = Path()
EARLY_PORT, PORTS_PORT = 7480, 7481
RECORDS, RECORD_BYTES = 48, 65536  # as in port_records.cc
FIRST_FRAME_BYTES = 60 * 1024
TEXTS = [f"secret record {10 + number}" for number in range(RECORDS)]


def until(what, condition):
    wait(what, condition, PATIENCE_S, 0.02)


def flipped(frame, at, bits=1):
    changed = bytearray(frame)
    changed[at] ^= bits
    return bytes(changed)


class Faults:
    """Spoils the first frame of some records, on their way there or back. One record passes between two faults."""

    def __init__(self, there):
        self.there = there
        self.earlier = b""  # a frame that has passed, of the previous connection after a fault
        self.reverse = b""
        self.held = b""
        self.due = False
        self.left = [
            lambda frame: flipped(frame, 1000),
            lambda frame: flipped(frame, 14),  # the offset in memory
            lambda frame: flipped(frame, -1),  # the tag
            lambda frame: flipped(frame, 0, 0x80),  # a shorter length
            lambda frame: frame + frame,
            lambda frame: self.earlier + frame,
            lambda frame: self.reverse + frame,
            lambda frame: b"",
            self.hold,
        ]

    def hold(self, frame):
        self.held = frame
        return b""

    def __call__(self, there, frame):
        if there != self.there:
            self.reverse = frame
            return frame
        if self.held:
            frame, self.held = frame + self.held, b""
        elif len(frame) > FIRST_FRAME_BYTES and self.left:
            self.due = not self.due
            if not self.due:
                return self.left.pop(0)(frame)
            self.earlier = frame
        return frame


class Rail(unittest.TestCase):
    """alpha sends records to beta. Each node's partner address is a proxy."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hapair-rail-")))
        network = f"127.88.{random.randrange(256)}"
        self.own = {"alpha": f"{network}.1", "beta": f"{network}.2"}
        self.partner = {"alpha": f"{network}.12", "beta": f"{network}.11"}
        self.early, self.ports = {}, {}  # by the node that connects
        for node, other in (NODES, NODES[::-1]):
            for proxies, port in ((self.early, EARLY_PORT), (self.ports, PORTS_PORT)):
                proxies[node] = Proxy(self.partner[node], self.partner[other], self.own[other], port)
                self.addCleanup(proxies[node].close)
        self.running = {}

    def spawn(self, name, *command, library=None):
        environment = os.environ | ({"LD_PRELOAD": str(library)} if library else {})
        with open(self.folder / f"{name}.log", "wb") as log:
            process = subprocess.Popen(dying_with_us(*command), stdout=log, stderr=log, env=environment)
        self.running[name] = process
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def stop(self, name):
        self.running[name].terminate()
        self.assertEqual(self.running[name].wait(PATIENCE_S), 0)

    def start(self, node, build=None, **settings):
        rail = {"name": "one", "fabric": "iwarp", "address": self.own[node], "partner_address": self.partner[node],
                "retry_timeout_ms": 1000, **settings}
        config = self.folder / f"{node}.json"
        ccm = {"rails": [rail], "operation_deadline_ms": 1000}
        write_config(config, local_config("rail", node, str(self.folder), ccm=ccm))
        self.spawn(node, (build or BUILD) / "ccm/daemon/ccmd", "--config", config)
        until(f"ccmd of {node} answers", lambda: "rails" in self.status(node))

    def status(self, node):
        command = [BUILD / "agent/cli/hapair", "--config", self.folder / f"{node}.json", "rails", "--json"]
        return json.loads(subprocess.run(command, capture_output=True, text=True, check=False).stdout or "{}")

    def lines(self, name, word):
        lines = (self.folder / f"{name}.log").read_text(errors="replace").splitlines()
        return [line.removeprefix(f"{word} ") for line in lines if line.startswith(f"{word} ")]

    def start_consumers(self, path, library=None):
        for node, role in (("beta", "receive"), ("alpha", "send")):
            self.spawn(role, BUILD / "tests/host/port_records", self.folder / f"run-{node}/ccm.sock", path, role,
                       self.folder / f"{role}.memory", library=library)

    def finish(self, protection, path):
        """Checks every byte and message of both consumers. Returns the records that were acknowledged."""
        until("the last record is done", lambda: TEXTS[-1] in self.lines("send", "done"))
        until("the last record arrives", lambda: TEXTS[-1] in self.lines("receive", "got"))
        for node in NODES:
            until(f"{node} shows {protection}",
                  lambda n=node: [port["protection"] for port in self.status(n)["ports"]] == [protection])
        self.assertEqual(self.lines("send", "path"), [path])
        done, got = self.lines("send", "done"), self.lines("receive", "got")
        self.assertEqual(got, [text for text in TEXTS if text in got], "a wrong, repeated or reordered message")
        self.assertLessEqual(set(done), set(got))
        for role in ("send", "receive"):
            self.stop(role)
            memory = (self.folder / f"{role}.memory").read_bytes()
            for number, text in enumerate(TEXTS):
                whole = text.encode() * (RECORD_BYTES // len(text))
                parts = [whole] if text in got else [whole, whole[:FIRST_FRAME_BYTES], b""]
                found = memory[number * RECORD_BYTES:][:RECORD_BYTES].rstrip(b"\0")
                self.assertTrue(found in parts, f"{role}: {text} is wrong")
        return done

    def captured_payload(self):
        streams = [seen for proxy in (*self.ports.values(), *self.early.values()) for _, seen in proxy.streams]
        self.assertGreater(sum(map(len, streams)), RECORDS * RECORD_BYTES)
        return any(b"secret" in seen for seen in streams)


class Protection(Rail):
    def run_with_faults(self, path, there):
        proxy = self.ports["alpha"]
        proxy.frame_bytes, proxy.change = sealed_bytes, Faults(there)
        count = len(proxy.change.left)
        for node in NODES:
            self.start(node, crc=False)
        self.start_consumers(path)
        done = self.finish("encrypted", path)
        self.assertEqual(proxy.change.left, [])
        self.assertLessEqual(len(done), RECORDS - count, "each fault fails its record")
        self.assertFalse(self.captured_payload())

    def test_changed_replayed_and_reordered_writes_of_a_direct_port_place_nothing(self):
        self.run_with_faults("direct", there=True)

    def test_changed_replayed_and_reordered_read_responses_place_nothing(self):
        self.run_with_faults("ring", there=False)

    def test_a_replayed_connection_is_rejected(self):
        for node in NODES:
            self.start(node)
        self.start_consumers("ring")
        until("the last record arrives", lambda: TEXTS[-1] in self.lines("send", "done"))
        proxy = self.ports["alpha"]
        recorded = max((seen for there, seen in proxy.streams if there), key=len)
        with proxy.connect() as replay:
            replay.sendall(recorded[:MPA_HEADER_BYTES + recorded[MPA_HEADER_BYTES - 1]])
            self.assertTrue(replay.recv(MPA_HEADER_BYTES, socket.MSG_WAITALL)[16] & REJECTED)
        self.assertEqual(self.finish("encrypted", "ring"), TEXTS)

    def test_a_changed_status_page_cannot_turn_encryption_off(self):
        pages = []

        def change(_, frame):
            changed = with_page_of_old_release(frame)
            if changed != frame:
                pages.append(changed)
            return changed

        for proxy in self.early.values():
            proxy.frame_bytes, proxy.change = plain_bytes, change
        for node in NODES:
            self.start(node, crc=False)
        self.start_consumers("direct")
        until("both consumers have ports", lambda: self.lines("send", "path") and self.lines("receive", "path"))
        pages.clear()
        until("changed pages arrive", lambda: len(pages) >= 20)
        self.assertEqual([proxy.streams for proxy in self.ports.values()], [[], []])
        for proxy in self.early.values():
            proxy.change = lambda there, frame: frame
        self.finish("encrypted", "direct")
        self.assertFalse(self.captured_payload())

    def test_an_answer_of_the_old_release_cannot_turn_encryption_off(self):
        stripped = []

        def strip_mac(there, frame):
            if there or frame[16] & REJECTED or len(stripped) == 3:
                return frame
            stripped.append(frame)
            data = frame[MPA_HEADER_BYTES:-TAG_BYTES]
            return frame[:MPA_HEADER_BYTES - 1] + bytes([len(data)]) + data

        self.ports["alpha"].setup = strip_mac
        for node in NODES:
            self.start(node)
        self.start_consumers("direct")
        self.assertEqual(self.finish("encrypted", "direct"), TEXTS)
        self.assertEqual(len(stripped), 3)
        self.assertFalse(self.captured_payload())

    def test_encryption_is_off_only_if_both_nodes_say_so(self):
        self.start("alpha", encrypt_ports=False)
        for encrypts, protection in ((True, "encrypted"), (False, "challenge")):
            self.start("beta", encrypt_ports=encrypts)
            self.start_consumers("direct")
            self.finish(protection, "direct")
            self.assertEqual(self.captured_payload(), not encrypts)
            self.stop("beta")


class LastRelease(Rail):
    def setUp(self):
        super().setUp()
        self.old = Path(subprocess.check_output([ROOT / "tests/released-build"], text=True).strip())

    def test_ports_work_during_an_upgrade_and_are_encrypted_after_it(self):
        for old_node, new_node in (NODES, NODES[::-1]):
            self.start(new_node)
            for build, protection in ((self.old, "token"), (BUILD, "encrypted"), (self.old, "token")):
                self.start(old_node, build)
                for path in ("ring", "direct"):
                    self.start_consumers(path)
                    self.finish(protection, path)
                self.stop(old_node)
            self.stop(new_node)

    def test_the_old_library_sends_through_ccmd(self):
        for node in NODES:
            self.start(node)
        self.start_consumers("direct", library=self.old / "ccm/client/libhapair_ports.so.0")
        self.finish("encrypted", "ring")
        self.assertFalse(self.captured_payload())


def use_build(folder):
    global BUILD
    BUILD = Path(folder).absolute()


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
