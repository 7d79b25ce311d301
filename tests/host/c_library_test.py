"""Calls the C library, libhapair_ports, as a consumer on each node of a real pair.

usage: c_library_test.py BUILD_FOLDER [TEST...]"""

import ctypes
import select
import sys
import unittest
from ctypes import byref, c_char_p, c_int, c_size_t, c_uint, c_uint32, c_uint64, c_void_p

from iwarp_pair import NODES, Pair, run_tests

BUILD_FOLDER = ""
OK, NOT_READY, OUTSIDE, NO_RIGHT = 0, 5, 6, 7
MEMORY_BYTES = 65536
COMPLETED = ctypes.CFUNCTYPE(None, c_void_p, c_uint, c_uint64, c_int)


class Request(ctypes.Structure):
    _fields_ = [("ports", c_uint), ("memory_bytes", c_uint64), ("staging_bytes", c_uint64),
                ("partner_reads", c_int), ("partner_writes", c_int)]


class Callbacks(ctypes.Structure):
    _fields_ = [("partner_ready", c_void_p), ("port_moved", c_void_p), ("partner_gone", c_void_p),
                ("completed", COMPLETED), ("received", c_void_p)]


class Consumer:
    def __init__(self, socket, partner_reads):
        self.library = ctypes.CDLL(f"{BUILD_FOLDER}/ccm/client/libhapair_ports.so")
        for name in ("client_open", "port_memory"):
            getattr(self.library, f"hapair_{name}").restype = c_void_p
        self.client = c_void_p(self.library.hapair_client_open(socket.encode(), b"store", 1000, 30000, None, None,
                                                               c_size_t(0)))
        assert self.client, "ccmd did not register the consumer"
        request = Request(1, MEMORY_BYTES, 4096, partner_reads, 0)
        assert self.call("ports_open", byref(request), 30000, c_char_p(), c_size_t(0)) == OK
        self.memory = (ctypes.c_char * MEMORY_BYTES).from_address(self.call("port_memory", 0, None))
        self.completions = []
        self.callbacks = Callbacks(completed=COMPLETED(lambda _user, _port, *rest: self.completions.append(rest)))

    def call(self, name, *arguments):
        return getattr(self.library, f"hapair_{name}")(self.client, *arguments)

    def dispatch(self):
        self.call("beat")
        self.call("dispatch", byref(self.callbacks), None)

    def ready(self):
        self.dispatch()
        return self.call("port_ready", 0, None) == 1

    def read(self, number, size, remote):
        return self.call("port_read", 0, c_uint64(number), self.memory, c_size_t(size), c_uint64(remote))


class CLibrary(unittest.TestCase):
    def setUp(self):
        self.pair = Pair(BUILD_FOLDER, ("one",), patience_ms=2000)
        self.addCleanup(self.pair.end)
        self.pair.start_all()
        for node in NODES:
            self.pair.wait_verdict(node, "alive")

    def consumer(self, node, partner_reads):
        consumer = Consumer(self.pair.path(f"run-{node}/ccm.sock"), partner_reads)
        self.addCleanup(consumer.call, "client_close")
        return consumer

    def test_a_flushed_read_fetches_the_partners_memory(self):
        alpha = self.consumer("alpha", partner_reads=False)
        self.assertFalse(alpha.ready())
        self.assertEqual(alpha.read(1, 5, 0), NOT_READY)
        beta = self.consumer("beta", partner_reads=True)
        self.pair.wait_until(lambda: alpha.ready() & beta.ready(), "both ports are ready")
        size = c_uint64()
        self.assertEqual((alpha.call("port_ready", 0, byref(size)), size.value), (1, MEMORY_BYTES))
        self.assertEqual(alpha.call("port_ready", 1, None), 0)
        self.assertEqual(alpha.read(2, 5, MEMORY_BYTES - 4), OUTSIDE)
        self.assertEqual(beta.read(3, 5, 0), NO_RIGHT)

        beta.memory[100:105] = b"hello"
        self.assertEqual(alpha.read(4, 5, 100), OK)
        alpha.call("flush")
        # A dispatch would flush too, so none comes before the data.
        self.pair.wait_until(lambda: alpha.memory[:5] == b"hello", "the read has arrived")
        self.pair.wait_until(lambda: select.select([alpha.call("event_fd")], [], [], 0)[0], "it has completed")
        alpha.dispatch()
        self.assertEqual(alpha.completions, [(4, OK)])

    def test_the_partner_sees_work_stall_and_resume(self):
        alpha = self.consumer("alpha", partner_reads=False)

        def seen_as(verdict, outstanding):
            alpha.call("progress", c_uint64(7), c_uint32(outstanding), c_uint32(500))
            alpha.call("beat")
            return self.pair.verdict("beta") == verdict
        self.pair.wait_until(lambda: seen_as("storage-stalled", 3), "beta sees the stall")
        self.pair.wait_until(lambda: seen_as("alive", 0), "beta sees that nothing is outstanding")


def use_build(folder):
    global BUILD_FOLDER
    BUILD_FOLDER = folder


if __name__ == "__main__":
    sys.exit(run_tests(use_build))
