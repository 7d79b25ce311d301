"""A TCP proxy for one direction of an iWARP rail on loopback. It records MPA frames, and lets a test change them."""

import contextlib
import socket
import struct
import threading

from iwarp_stranger import crc32c

MPA_HEADER_BYTES = 20
TAG_BYTES = 16
REJECTED = 0x20


def sealed_bytes(length):
    return 2 + length + TAG_BYTES


def plain_bytes(length):
    return (2 + length + 3) // 4 * 4 + 4


def with_page_of_old_release(frame):
    """If the frame has a status page, clears what 0.6.0 has added to its session block, and repairs the page's CRC."""
    head, page = frame[:16], bytearray(frame[16:16 + 4096])
    if len(page) < 4096:
        return frame
    struct.pack_into("<HQ", page, 1846, 0, 3)
    struct.pack_into("<I", page, 12, crc32c(page[16:]))
    return head + page + frame[16 + 4096:]


class Proxy:
    """`frame_bytes` gives a frame's size for its length field. Without it, the stream is only recorded.

    `setup(there, frame)` and `change(there, frame)` return the bytes to pass on for an MPA request or reply, and for a
    later frame. `there` is true from the side that connected.
    """

    def __init__(self, address, source, target, port, frame_bytes=None):
        self.source, self.target, self.frame_bytes = source, (target, port), frame_bytes
        self.setup = self.change = lambda there, frame: frame
        self.streams = []  # (there, bytes), two for each connection
        self.listener = socket.create_server((address, port))
        threading.Thread(target=self.serve, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def connect(self):
        return socket.create_connection(self.target, source_address=(self.source, 0))

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.join, args=(self.listener.accept()[0],), daemon=True).start()

    def join(self, near):
        with contextlib.suppress(OSError), near, self.connect() as far:
            back = threading.Thread(target=self.carry, args=(far, near, False), daemon=True)
            back.start()
            self.carry(near, far, True)
            back.join()

    def carry(self, source, sink, there):
        seen = bytearray()
        self.streams.append((there, seen))

        def take(count):
            taken = source.recv(count, socket.MSG_WAITALL) if count else b""
            seen.extend(taken)
            if len(taken) < count:
                raise ConnectionResetError
            return taken

        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            header = take(MPA_HEADER_BYTES)
            sink.sendall(self.setup(there, header + take(int.from_bytes(header[-2:], "big"))))
            while self.frame_bytes:
                length = take(2)
                sink.sendall(self.change(there, length + take(self.frame_bytes(int.from_bytes(length, "big")) - 2)))
            while data := source.recv(1 << 16):
                seen.extend(data)
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
