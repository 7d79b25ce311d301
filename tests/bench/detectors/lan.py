"""Two nodes as network namespaces on one switch, whose ports can be cut, made deaf or mute, lossy and slow: the kernel's own bridge
and filter, but for delays, which want the cable of tests/host."""

import ctypes
import os
import random
import socket
import struct
import subprocess
import sys
import threading

sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", ".."))
from harness.network import NewNamespace, dying_with_us  # noqa: E402

WIRE = os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))), "host", "wire.py")
NODES = ("alpha", "beta")
ADDRESSES = {"alpha": "10.99.0.1", "beta": "10.99.0.2"}
PORT = "lan"
PATIENCE_S = 10
REAL_TIME = ["chrt", "--fifo", "60"]
MUTE, DEAF = 1, 2  # groups of ports from which or to which the switch carries nothing


class Port:
    """Of the switch, changed by this process: a program that is started for it comes 30 ms late where all cores are busy."""

    CLONE_NEWNET = 0x40000000
    SETLINK, REQUEST_ACK, IFF_UP, IFLA_GROUP = 19, 5, 1, 27

    def __init__(self, namespace, name):
        def within():
            with open(namespace, "rb") as file:
                if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), self.CLONE_NEWNET) != 0:
                    return
            self.index = socket.if_nametoindex(name)
            self.link = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
        self.index, self.link = 0, None
        # A thread has a network of its own; a socket stays in the one in which it was made.
        thread = threading.Thread(target=within)
        thread.start()
        thread.join()
        if not self.link:
            raise RuntimeError(f"port {name} of the switch cannot be reached")

    def set(self, up=True, group=0):
        self.link.send(struct.pack("=IHHII" "BxHiII" "HHI", 40, self.SETLINK, self.REQUEST_ACK, 0, 0,
                                   0, 0, self.index, self.IFF_UP if up else 0, self.IFF_UP, 8, self.IFLA_GROUP, group))
        error = struct.unpack_from("=i", self.link.recv(4096), 16)[0]
        if error:
            raise OSError(-error, f"a port of the switch: {os.strerror(-error)}")


class Cable:
    """Between alpha's and beta's port, in place of the bridge. Another delay within the bounds every tenth of a second, each way: what
    overtakes is put in order again by nobody."""

    def __init__(self, within, from_ms, to_ms):
        self.bounds = from_ms, to_ms
        self.lock = threading.Lock()
        self.ended = threading.Event()
        self.process = subprocess.Popen(dying_with_us(*REAL_TIME, *within, "/usr/bin/python3", "-B", WIRE, *NODES),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.process.stdout.readline()
        self.tell(*self.delays())
        threading.Thread(target=self.change_delays, daemon=True).start()

    def tell(self, *orders):
        """They hold when it returns."""
        with self.lock:
            if self.ended.is_set():
                return
            for order in orders:
                try:
                    self.process.stdin.write(f"{order}\n")
                    self.process.stdin.flush()
                    done = self.process.stdout.readline()
                except BrokenPipeError:
                    done = ""
                if not done:
                    raise RuntimeError(f"the cable between the nodes has ended by itself: \"{order}\" is not done")

    def delays(self):
        return [f"{way} delay {random.uniform(*self.bounds):.2f}" for way in ("there", "back")]

    def change_delays(self):
        while not self.ended.wait(0.1):
            self.tell(*self.delays())

    def heal(self):
        self.tell("both heal", *self.delays())

    def end(self):
        with self.lock:
            self.ended.set()
            self.process.kill()
            self.process.wait()


class Lan:
    def __init__(self):
        self.holders = {place: NewNamespace() for place in (*NODES, "switch")}
        self.cable = None
        self.holders["switch"].add_bridge("bridge")
        # Where the module br_netfilter is loaded, each frame would pass the firewall of a machine too.
        for table in ("iptables", "ip6tables", "arptables"):
            self.run("switch", "sysctl", "--quiet", "--ignore", "--write", f"net.bridge.bridge-nf-call-{table}=0")
        for node in NODES:
            self.holders["switch"].connect(node, self.holders[node], PORT, f"{ADDRESSES[node]}/24", "promisc", "on", "master", "bridge")
        self.port = Port(f"/proc/{self.holders['switch'].pid}/ns/net", "beta")
        self.lose(0)

    def within(self, place):
        return self.holders[place].within

    def run(self, place, *words):
        subprocess.run([*self.within(place), *words], check=True)

    # ---- faults and loads, all on beta's port of the switch. heal() ends the faults, calm() the loads.

    def cut(self):
        if self.cable:
            self.cable.tell("both cut")  # with what is on its way in it
        self.port.set(up=False)

    def mute_beta(self):
        if self.cable:
            self.cable.tell("back cut")
        self.port.set(group=MUTE)

    def deafen_beta(self):
        if self.cable:
            self.cable.tell("there cut")
        self.port.set(group=DEAF)

    def heal(self):
        self.port.set()
        if self.cable:
            self.cable.heal()

    def lose(self, percent):
        rules = f"iifgroup {MUTE} drop; oifgroup {DEAF} drop; numgen random mod 1000 < {round(10 * percent)} drop"
        text = f"table bridge faults {{}}\ndelete table bridge faults\ntable bridge faults {{\n chain carried {{\n" \
               f"  type filter hook forward priority 0; {rules}\n }}\n}}\n"
        subprocess.run([*self.within("switch"), "nft", "-f", "-"], input=text, text=True, check=True)

    def delay(self, from_ms, to_ms):
        # The bridge goes on until the cable carries: some frames come twice, and none is missed.
        self.cable = Cable(self.within("switch"), from_ms, to_ms)
        for node in NODES:
            self.run("switch", "ip", "link", "set", node, "nomaster")

    def calm(self):
        self.lose(0)
        if self.cable:
            for node in NODES:
                self.run("switch", "ip", "link", "set", node, "master", "bridge")
            self.cable.end()
            self.cable = None

    def end(self):
        if self.cable:
            self.cable.end()
        for holder in self.holders.values():
            holder.end()
