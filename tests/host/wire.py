"""A cable between two network interfaces that can be cut, one way or both, delayed and made lossy: it carries raw frames
between two packet sockets. Runs as a process of its own inside the namespace that has both interfaces.

usage: wire.py INTERFACE INTERFACE
Reads lines from standard input, answers each with "ok":
  there|back|both  cut | heal | delay MILLISECONDS | loss PERCENT | refuse PORT
refuse drops what goes to that TCP port, as a firewall does: only the other end can still connect."""

import contextlib
import errno
import heapq
import os
import random
import selectors
import socket
import sys
import time

SOL_PACKET = 263
PACKET_IGNORE_OUTGOING = 23
PACKET_VNET_HDR = 15  # checksums and segments that the kernel has not made yet pass as they are
ETH_P_ALL = 3


VNET_HDR_BYTES = 10
ETHERNET_BYTES = 14
ETH_P_IP = b"\x08\x00"


def tcp_port_of(frame):
    """The port that it goes to, where it is TCP over IPv4."""
    packet = frame[VNET_HDR_BYTES + ETHERNET_BYTES:]
    if frame[VNET_HDR_BYTES + 12:VNET_HDR_BYTES + ETHERNET_BYTES] != ETH_P_IP or packet[9] != socket.IPPROTO_TCP:
        return None
    start = 4 * (packet[0] & 15)
    return int.from_bytes(packet[start + 2:start + 4], "big")


class Direction:
    def __init__(self, source, sink):
        self.source = source
        self.sink = sink
        self.cut = False
        self.delay_s = 0.0
        self.loss = 0.0
        self.refused = None
        self.queue = []
        self.count = 0

    def take(self, now):
        while True:
            try:
                frame = self.source.recv(70000)
            except BlockingIOError:
                return
            except OSError as error:
                if error.errno != errno.ENETDOWN:
                    raise
                return  # this end is down: told once, and nothing comes until it is up again
            if self.cut or (self.loss and random.random() < self.loss):
                continue
            if self.refused and tcp_port_of(frame) == self.refused:
                continue
            self.count += 1
            heapq.heappush(self.queue, (now + self.delay_s, self.count, frame))

    def deliver(self, now):
        while self.queue and self.queue[0][0] <= now:
            _, _, frame = heapq.heappop(self.queue)
            try:
                self.sink.send(frame)
            except OSError:
                pass  # the other end is down: a cable does not mind


def packet_socket(interface):
    found = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    found.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
    found.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    found.bind((interface, ETH_P_ALL))
    found.setblocking(False)
    return found


def obey(words, directions):
    chosen = {"there": directions[:1], "back": directions[1:], "both": directions}[words[0]]
    for direction in chosen:
        if words[1] == "cut":
            direction.cut = True
            direction.queue.clear()
        elif words[1] == "heal":
            direction.cut, direction.delay_s, direction.loss, direction.refused = False, 0.0, 0.0, None
        elif words[1] == "delay":
            direction.delay_s = float(words[2]) / 1000
        elif words[1] == "loss":
            direction.loss = float(words[2]) / 100
        elif words[1] == "refuse":
            direction.refused = int(words[2])
        else:
            raise ValueError(words[1])


def main():
    # A real cable does not wait for a processor. One that does looks like a link outage to both nodes.
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    one, other = packet_socket(sys.argv[1]), packet_socket(sys.argv[2])
    directions = [Direction(one, other), Direction(other, one)]
    ready = selectors.DefaultSelector()
    for direction in directions:
        ready.register(direction.source, selectors.EVENT_READ, direction)
    ready.register(sys.stdin, selectors.EVENT_READ)
    print("ok", flush=True)
    while True:
        due = [direction.queue[0][0] for direction in directions if direction.queue]
        wait = max(min(due) - time.monotonic(), 0) if due else None
        for key, _ in ready.select(wait):
            if key.data is not None:
                key.data.take(time.monotonic())
                continue
            line = sys.stdin.readline()
            if not line:
                return
            obey(line.split(), directions)
            print("ok", flush=True)
        now = time.monotonic()
        for direction in directions:
            direction.deliver(now)


if __name__ == "__main__":
    main()
