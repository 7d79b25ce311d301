"""Network namespaces, and the cables between them."""

import ctypes
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from driver import wait
from world.command import run
from world.layout import WorldError

START_TIMEOUT_S = 30


def dying_with_us(*command):
    return ["setpriv", "--pdeathsig", "KILL", *command]


def in_namespace(path, work):
    """Calls `work` in a thread inside that network namespace. The sockets that it opens stay there."""
    def enter_and_work():
        with open(path) as namespace:
            if ctypes.CDLL(None).setns(namespace.fileno(), 0) != 0:
                raise WorldError(f"cannot enter {path}")
        return work()
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(enter_and_work).result()


class Namespace:
    """The network namespace of a process, and its mount namespace with `mounts`."""

    def __init__(self, pid, mounts=False):
        self.pid = pid
        self.within = ["nsenter", "--target", str(pid), "--net", *["--mount"] * mounts]

    def run(self, *command, check=True):
        """Raises WorldError if it fails."""
        return run(*self.within, *command, check=check)

    def ip(self, *words):
        self.run("ip", *words)

    def add_bridge(self, name):
        self.ip("link", "add", name, "type", "bridge")
        self.ip("link", "set", name, "up")

    def connect(self, port, other, interface, address, *port_settings):
        """Lays a cable from `port` here to `interface` in `other`, in place of an earlier one at that port."""
        self.run("ip", "link", "del", port, check=False)
        self.ip("link", "add", port, "type", "veth", "peer", "name", interface, "netns", str(other.pid))
        self.ip("link", "set", port, "up", *port_settings)
        other.ip("addr", "add", address, "dev", interface)
        other.ip("link", "set", interface, "up")


class NewNamespace(Namespace):
    """Held by a process that ends with the calling thread, so that a killed test leaves nothing behind."""

    def __init__(self, mounts=False):
        private_mounts = ["--mount", "--propagation", "private"] * mounts
        self._holder = subprocess.Popen(dying_with_us("unshare", "--net", *private_mounts, "sleep", "infinity"))
        super().__init__(self._holder.pid, mounts)
        # Once it runs sleep, unshare has made the mounts private too.
        wait("the new network namespace exists",
             lambda: os.path.basename(os.readlink(f"/proc/{self.pid}/exe")) == "sleep", START_TIMEOUT_S, 0.01)
        self.ip("link", "set", "lo", "up")

    def end(self):
        self._holder.kill()
        self._holder.wait()
