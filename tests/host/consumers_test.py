"""What the C library keeps and shows, on a real pair: a port's file, the partner, permits, and the example.

usage: consumers_test.py BUILD_FOLDER [TEST...]"""

import ctypes
import os
import resource
import select
import signal
import subprocess
import sys
import tempfile
import unittest
import uuid
from ctypes import byref, c_char, c_char_p, c_int, c_int64, c_size_t, c_ubyte, c_uint64, c_void_p
from pathlib import Path

from c_library_test import COMPLETED, Callbacks, Request
from iwarp_pair import NODES, Pair, dying_with_us, run_tests

BUILD_FOLDER = ""
OK, REFUSED, NOT_READY = 0, 2, 5
NEW, KEPT, SAVED = range(3)
UNKNOWN, ABSENT, HELD = range(3)
MEMORY_BYTES = 8192
RELEASED_FILE = Path(__file__).resolve().with_name("fifth-release.port")  # written by save_fixtures.py


class Options(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("direct", c_int), ("files", c_char_p * 4)]


class Partner(ctypes.Structure):
    _fields_ = [("state", c_int), ("connected", c_int), ("proven_down", c_int), ("phase", c_int),
                ("boot_id", c_ubyte * 16), ("heartbeat", c_uint64), ("heard_at_ns", c_int64),
                ("state_name", c_char * 24), ("phase_name", c_char * 24)]


PARTNER_CHANGED = ctypes.CFUNCTYPE(None, c_void_p, ctypes.POINTER(Partner))
PERMIT_CHANGED = ctypes.CFUNCTYPE(None, c_void_p, c_char_p, c_int, c_uint64)


class WatchCallbacks(ctypes.Structure):
    _fields_ = [("partner_changed", PARTNER_CHANGED), ("permit_changed", PERMIT_CHANGED)]


class Consumer:
    def __init__(self, pair, node, name=b"store"):
        self.pair = pair
        self.library = ctypes.CDLL(f"{BUILD_FOLDER}/ccm/client/libhapair_ports.so")
        self.library.hapair_client_open.restype = self.library.hapair_port_memory.restype = c_void_p
        self.error = ctypes.create_string_buffer(300)
        self.results, self.states, self.permits = [], [], []
        self.callbacks = Callbacks(completed=COMPLETED(lambda *words: self.results.append(words[-1])))
        self.watch_callbacks = WatchCallbacks(
            PARTNER_CHANGED(lambda _, partner: self.states.append(partner[0].state_name.decode())),
            PERMIT_CHANGED(lambda _, *words: self.permits.append(words)))
        self.memory = None

        def registered():
            self.client = c_void_p(self.library.hapair_client_open(
                pair.path(f"run-{node}/ccm.sock").encode(), name, 0, 30000, None, self.error, c_size_t(300)))
            return self.client or b"1 to 23" in self.error.value
        pair.wait_until(registered, "the consumer is registered")

    def call(self, name, *arguments):
        return getattr(self.library, f"hapair_{name}")(self.client, *arguments)

    def open(self, file=None, size=MEMORY_BYTES):
        """Returns the contents, or the error."""
        options = Options(ctypes.sizeof(Options), 0, (file and str(file).encode(),))
        if self.call("ports_open_with", byref(Request(1, size, 0, 1, 1)), byref(options), 30000, self.error,
                     c_size_t(300)) != OK:
            return self.error.value.decode()
        self.memory = (c_char * size).from_address(self.call("port_memory", 0, None))
        return self.call("port_contents", 0)

    def close(self):
        self.call("client_close")
        self.client = c_void_p()

    def dispatch(self):
        """Only if the descriptor says so."""
        if select.select([self.call("event_fd")], [], [], 0)[0]:
            self.call("dispatch", byref(self.callbacks), None)
        return True

    def post(self, text):
        self.memory[:len(text)] = text
        return self.call("port_write", 0, c_uint64(1), self.memory, c_size_t(len(text)), c_uint64(0))

    def write_to(self, other, text):
        self.results.clear()
        self.pair.wait_until(lambda: self.dispatch() and other.dispatch() and self.post(text) == OK, "it is posted")
        self.call("flush")
        self.pair.wait_until(lambda: self.dispatch() and other.dispatch() and self.results, "the write has ended")
        if self.results != [OK]:
            self.write_to(other, text)

    def partner(self):
        partner = Partner()
        self.call("partner_get", byref(partner))
        return partner


class WithPair(unittest.TestCase):
    def setUp(self):
        self.pair = Pair(BUILD_FOLDER, ("one",), patience_ms=2000, in_memory=True)
        self.addCleanup(self.pair.end)

    def consumer(self, node, *name):
        consumer = Consumer(self.pair, node, *name)
        self.addCleanup(consumer.close)
        return consumer

    def restart_ccmd(self, node):
        self.pair.signal(node, "ccmd", signal.SIGKILL)
        self.pair.start(node, "ccmd")


class Files(WithPair):
    def setUp(self):
        super().setUp()
        for node in NODES:
            self.pair.start(node, "ccmd")
        self.writer = self.consumer("alpha")
        self.assertEqual(self.writer.open(), NEW)
        self.file = Path(self.pair.path("memory"))

    def reopen(self, keeper, size=MEMORY_BYTES, name=b"store"):
        keeper.close()
        keeper = self.consumer("beta", name)
        return keeper, keeper.open(self.file, size)

    def test_memory_outlives_the_consumer_and_ccmd(self):
        keeper, contents = self.reopen(self.consumer("beta"))
        self.assertEqual(contents, NEW)
        self.writer.write_to(keeper, b"first")
        keeper, contents = self.reopen(keeper)
        self.assertEqual((contents, keeper.memory[:5]), (KEPT, b"first"))
        self.writer.write_to(keeper, b"later")
        self.restart_ccmd("beta")
        keeper, contents = self.reopen(keeper)
        self.assertEqual((contents, keeper.memory[:5]), (KEPT, b"later"))

    def test_a_file_on_a_disk_has_the_last_save_after_a_reboot(self):
        def copies():
            return list(Path(self.pair.path("run-beta")).glob("port-*"))

        def crash():
            """The close cannot save."""
            self.file.parent.rename(folder / "away")
            keeper.close()
            (folder / "away").rename(self.file.parent)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(dir=BUILD_FOLDER)))
        self.file = folder / "disk/memory"
        self.file.parent.mkdir()
        keeper, contents = self.reopen(self.consumer("beta"))
        self.assertEqual(contents, NEW)
        self.writer.write_to(keeper, b"saved")
        self.assertEqual(keeper.call("port_save", 0, None, c_size_t(0)), OK)
        saved = self.file.read_bytes()
        self.writer.write_to(keeper, b"later")
        crash()
        keeper, contents = self.reopen(keeper)
        self.assertEqual((contents, keeper.memory[:5]), (KEPT, b"later"))
        keeper.close()
        self.assertEqual(copies(), [])
        keeper, contents = self.reopen(keeper)
        self.assertEqual((contents, keeper.memory[:5]), (KEPT, b"later"))
        self.writer.write_to(keeper, b"third")
        crash()
        copies()[0].unlink()  # as a reboot does
        keeper, contents = self.reopen(keeper)
        self.assertEqual((contents, keeper.memory[:5]), (SAVED, b"later"))
        keeper.close()
        self.file.write_bytes(saved)
        keeper, contents = self.reopen(keeper)
        self.assertEqual((contents, keeper.memory[:5]), (SAVED, b"saved"))
        keeper.close()
        self.file.write_bytes(b"S" + saved[1:])
        self.assertIn("is damaged", self.reopen(keeper)[1])
        self.assertEqual((copies(), self.file.read_bytes()[:5]), ([], b"Saved"))

    def test_a_file_of_the_fifth_release_keeps_its_memory(self):
        self.on_disk()
        self.file.write_bytes(RELEASED_FILE.read_bytes())
        keeper, contents = self.reopen(self.consumer("beta"))
        self.assertEqual((contents, keeper.memory[:7]), (KEPT, b"fixture"))

    def on_disk(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory(dir=BUILD_FOLDER)), "memory")

    def test_a_failed_open_does_not_change_what_the_next_one_reports(self):
        self.on_disk()
        options = Options(ctypes.sizeof(Options), 0, (bytes(self.file), b"/nonexistent/memory"))
        for contents in (NEW, SAVED):
            keeper = self.consumer("beta")
            self.assertEqual(keeper.call("ports_open_with", byref(Request(2, MEMORY_BYTES, 0, 1, 1)), byref(options),
                                         30000, None, c_size_t(0)), REFUSED)
            self.assertEqual(keeper.open(self.file), contents)
            self.assertEqual(keeper.call("port_save", 0, None, c_size_t(0)), OK)
            saved = self.file.read_bytes()
            keeper.close()
            self.file.write_bytes(saved)

    def test_an_open_removes_what_an_interrupted_save_has_left(self):
        self.on_disk()
        Path(f"{self.file}.backup~").touch()
        if (crashing := os.fork()) == 0:
            keeper = Consumer(self.pair, "beta")
            keeper.open(self.file)
            signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
            for limit in (resource.RLIMIT_CORE, resource.RLIMIT_FSIZE):
                resource.setrlimit(limit, (0, 0))
            os._exit(keeper.call("port_save", 0, None, c_size_t(0)))
        os.waitpid(crashing, 0)
        self.assertEqual(len(os.listdir(self.file.parent)), 3)
        self.assertEqual(self.consumer("beta").open(self.file), KEPT)
        self.assertEqual(sorted(os.listdir(self.file.parent)), ["memory", "memory.backup~"])

    def test_a_write_does_not_overtake_a_read(self):
        keeper, _ = self.reopen(self.consumer("beta"))
        self.writer.write_to(keeper, b"first")
        self.assertEqual(self.writer.call("port_read", 0, c_uint64(2), byref(self.writer.memory, 100), c_size_t(5),
                                          c_uint64(0)), OK)
        self.assertEqual(self.writer.post(b"later"), OK)
        self.writer.call("flush")
        self.pair.wait_until(lambda: self.writer.dispatch() and self.writer.results == [OK] * 3, "both are done")
        self.assertEqual((self.writer.memory[100:105], keeper.memory[:5]), (b"first", b"later"))

    def test_a_forked_child_keeps_neither_the_name_nor_the_file(self):
        reading, writing = os.pipe()
        self.addCleanup(os.close, writing)
        if (crashing := os.fork()) == 0:
            os.close(writing)
            contents = Consumer(self.pair, "beta").open(self.file)
            if os.fork() == 0:
                os.read(reading, 1)
            os._exit(contents != NEW)
        os.close(reading)
        self.assertEqual(os.waitpid(crashing, 0)[1], 0)
        self.assertEqual(self.consumer("beta").open(self.file), KEPT)

    def test_an_open_without_an_answer_ends_the_registration(self):
        late = self.consumer("beta")
        self.pair.signal("beta", "ccmd", signal.SIGSTOP)
        os.waitpid(self.pair.running["beta", "ccmd"].pid, os.WUNTRACED)
        self.assertNotEqual(late.call("watch_open", None, 10, None, c_size_t(0)), OK)
        self.pair.signal("beta", "ccmd", signal.SIGCONT)
        self.assertEqual(late.call("alive"), 0)
        self.assertEqual(self.consumer("beta").open(), NEW)

    def test_a_file_that_does_not_match_is_refused_and_unchanged(self):
        keeper = self.consumer("beta")
        self.assertIn("allowed now", keeper.open(self.file, 257 << 20))
        self.assertEqual(keeper.open(self.file), NEW)
        before = self.file.read_bytes()
        self.assertIn("has 8192 bytes", self.reopen(keeper, size=4096)[1])
        self.assertIn("another consumer", self.reopen(keeper, name=b"other")[1])
        self.assertEqual(self.file.read_bytes(), before)
        self.file.write_bytes(b"notes\n" * 100)
        self.assertIn("is not a port's file", self.reopen(keeper, name=b"third")[1])
        self.assertEqual(self.file.read_bytes(), b"notes\n" * 100)
        self.file = Path(self.pair.folder)
        self.assertIn("is not a regular file", self.reopen(keeper, name=b"fourth")[1])

    def test_a_truncated_file_ends_only_its_consumer(self):
        keeper, _ = self.reopen(self.consumer("beta"))
        self.writer.write_to(keeper, b"first")
        os.truncate(self.file, 0)
        self.assertEqual(self.writer.post(b"later"), OK)
        self.writer.call("flush")
        self.pair.wait_until(lambda: not keeper.call("alive"), "the consumer is disconnected")
        self.assertIsNone(self.pair.running["beta", "ccmd"].poll())
        self.assertEqual(self.reopen(keeper)[1], NEW)

    def test_operations_fail_when_ccmd_ends(self):
        keeper, _ = self.reopen(self.consumer("beta"))
        self.writer.write_to(keeper, b"first")
        self.pair.signal("alpha", "ccmd", signal.SIGSTOP)
        self.assertEqual(self.writer.post(b"later"), OK)
        self.pair.signal("alpha", "ccmd", signal.SIGKILL)
        self.pair.wait_until(lambda: self.writer.dispatch() and self.writer.results == [OK, 1], "the write has failed")
        self.assertEqual(self.writer.post(b"later"), NOT_READY)
        self.assertEqual(select.select([self.writer.call("event_fd")], [], [], 0)[0], [])

    def test_long_names_and_four_gibibytes_are_refused(self):
        self.assertFalse(self.consumer("beta", b"n" * 24).client)
        self.assertIn("allowed now", self.consumer("beta", b"n" * 23).open(size=4 << 30))


class Watch(WithPair):
    def watcher(self, node):
        watcher = self.consumer(node)
        self.assertEqual(watcher.call("watch_open", byref(watcher.watch_callbacks), 30000, None, c_size_t(0)), OK)
        return watcher

    def test_the_partner_is_shown_before_hapaird_runs(self):
        for node in NODES:
            self.pair.start(node, "ccmd")
        watcher = self.watcher("alpha")
        self.pair.wait_until(lambda: watcher.partner().connected and watcher.partner().heartbeat, "beta is heard")
        self.assertEqual(self.pair.hapair("beta", "phase", "root").returncode, 0)
        self.pair.wait_until(lambda: watcher.partner().phase_name == b"root", "beta's phase is shown")
        partner = watcher.partner()
        self.assertEqual((partner.state_name, partner.phase), (b"unknown", 2))
        self.assertEqual(bytes(partner.boot_id),
                         uuid.UUID(Path(self.pair.path("beta.boot-id")).read_text(encoding="ascii").strip()).bytes)
        self.pair.wait_until(lambda: watcher.partner().heartbeat > partner.heartbeat, "its heartbeat advances")
        self.assertEqual(watcher.call("pool_permit", b"pool-a", None), UNKNOWN)

    def test_a_dead_partner_gives_a_permit_only_with_a_proof(self):
        def last(reports, wanted):
            self.pair.wait_until(lambda: watcher.dispatch() and reports and wanted(reports[-1]), f"after {reports}")
        self.pair.start_all()
        watcher = self.watcher("beta")
        self.assertEqual(watcher.open(), NEW)
        last(watcher.states, lambda state: state == "alive")
        last(watcher.permits, lambda permit: permit == (b"pool-a", ABSENT, 0))
        self.pair.wait_until(lambda: "serving" in self.pair.hapair("alpha", "pool", "list").stdout, "alpha serves")
        self.pair.rails["one"].tell("both", "cut")
        for program in ("hapaird", "ccmd"):
            self.pair.signal("alpha", program, signal.SIGKILL)
        last(watcher.states, lambda state: state == "unreachable")
        self.assertEqual(watcher.call("pool_permit", b"pool-a", None), ABSENT)
        self.assertEqual(watcher.partner().proven_down, 0)
        self.pair.wait_until(lambda: self.pair.hapair("beta", "confirm-down", "alpha").returncode == 0, "it is down")
        last(watcher.permits, lambda permit: permit[1] == HELD and permit[2] > 1)
        self.pair.wait_until(lambda: watcher.partner().proven_down, "the proof is shown")
        self.assertEqual(watcher.call("pool_permit", b"other", None), UNKNOWN)
        self.pair.signal("beta", "hapaird", signal.SIGSTOP)
        last(watcher.permits, lambda permit: permit == (b"pool-a", UNKNOWN, 0))
        self.pair.signal("beta", "hapaird", signal.SIGCONT)
        last(watcher.permits, lambda permit: permit[1] == HELD)
        self.pair.signal("beta", "ccmd", signal.SIGSTOP)
        self.pair.wait_until(lambda: watcher.call("pool_permit", b"pool-a", None) == UNKNOWN, "the view has expired")
        self.pair.signal("beta", "ccmd", signal.SIGKILL)
        last(watcher.states, lambda state: state == "unknown")


class WriteLog(WithPair):
    """The example is started by hand, within the pool's permit."""

    def setUp(self):
        super().setUp()
        root = Path(self.pair.path("root"))
        for component in ("libhapair-ports0", "libhapair-ports-dev"):
            subprocess.run(["cmake", "--install", BUILD_FOLDER, "--prefix", root, "--component", component], check=True,
                           stdout=subprocess.DEVNULL)
        library = next(root.rglob("libhapair_ports.so")).parent
        self.environment = os.environ | {"PKG_CONFIG_PATH": f"{library}/pkgconfig", "LD_LIBRARY_PATH": str(library)}
        examples = root / "share/doc/libhapair-ports-dev/examples"
        self.program = Path(self.enterContext(tempfile.TemporaryDirectory(dir=BUILD_FOLDER)), "write_log")
        for source in ("ping_pong.c", "write-log/write_log.c"):
            subprocess.run(f"cc -o {self.program} {examples / source} $(pkg-config --cflags --libs hapair-ports)",
                           shell=True, check=True, env=self.environment)
        self.pair.start_all()
        self.acknowledged = []
        for node in NODES:
            self.serve(node)

    def settings(self, node):
        return self.environment | {"WRITE_LOG_RUN_DIR": self.pair.path(f"run-{node}")}

    def serve(self, node):
        self.pair.running[node, "log"] = subprocess.Popen(
            dying_with_us(*self.pair.within(node), str(self.program), "serve"), env=self.settings(node))

    def ask(self, node, *words):
        return subprocess.run([self.program, *words], env=self.settings(node), capture_output=True, text=True,
                              check=False).stdout.strip()

    def start(self, node):
        self.pair.wait_until(lambda: self.ask(node, "start", "pool-a", self.pair.folder) == "ok", f"{node} serves")

    def append(self, node):
        self.acknowledged.append(f"record {len(self.acknowledged)}")
        said = self.ask(node, "append", self.acknowledged[-1])
        self.assertTrue(said.startswith("ok"), said)
        return said

    def mirror_some(self, node, count=5):
        self.pair.wait_until(lambda: all("mirrored" in self.append(node) for _ in range(count)), "records are mirrored")
        self.assertNotIn(self.acknowledged[-1], self.ask(node, "dump", self.pair.folder).splitlines())

    def check_journal(self):
        self.assertEqual(self.ask("alpha", "dump", self.pair.folder).splitlines(), self.acknowledged)

    def test_every_acknowledged_record_is_replayed_once(self):
        self.start("alpha")
        self.assertIn("no permit", self.ask("beta", "start", "pool-a", self.pair.folder))
        self.mirror_some("alpha", 300)
        for loses_memory in (False, True):
            self.pair.signal("alpha", "log", signal.SIGKILL)
            if loses_memory:
                os.unlink(self.pair.path("run-alpha/write-log.memory"))
            self.serve("alpha")
            self.start("alpha")
            self.check_journal()
            self.mirror_some("alpha")
        for node in NODES:
            self.restart_ccmd(node)
            self.mirror_some("alpha")
        self.pair.wait_verdict("beta", "alive")
        self.pair.signal("alpha", "log", signal.SIGKILL)
        move = ("pool", "move", "pool-a", "beta", "--wait")
        self.pair.wait_until(lambda: self.pair.hapair("alpha", *move).returncode == 0, "the pool has moved")
        self.start("beta")
        self.check_journal()
        self.assertEqual(self.append("beta"), "ok, on the disk")

    def test_an_owner_without_its_memory_waits_for_a_silent_partner(self):
        self.start("alpha")
        self.mirror_some("alpha")
        self.pair.signal("alpha", "log", signal.SIGKILL)
        os.unlink(self.pair.path("run-alpha/write-log.memory"))
        self.pair.signal("beta", "ccmd", signal.SIGSTOP)
        self.pair.wait_until(lambda: not self.pair.connected("alpha"), "the rail is down")
        self.serve("alpha")
        self.pair.wait_until(lambda: "cannot be read" in self.ask("alpha", "start", "pool-a", self.pair.folder),
                             "the start is refused")
        self.pair.signal("beta", "ccmd", signal.SIGCONT)
        self.start("alpha")
        self.check_journal()


def use_build(folder):
    global BUILD_FOLDER
    BUILD_FOLDER = os.path.abspath(folder)


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
