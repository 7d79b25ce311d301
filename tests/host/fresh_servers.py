"""Two servers with hapair installed and nothing configured, each under its own systemd, with shared disks.

A socket stands in for ssh. As with ssh, the words of a command pass through a shell on the other server."""

import json
import os
import pickle
import shutil
import socketserver
import subprocess
import sys
import tempfile
import threading
import uuid
from pathlib import Path

import private_systemd

SOURCE = Path(__file__).resolve().parents[2]
sys.path += [str(SOURCE / "tests"), str(SOURCE / "deploy/demo")]
from driver import wait  # noqa: E402

NUMBERS = {"alpha": 1, "beta": 2}
PATIENCE_S = 60
PASSWORD = "two words;$(reboot)"
UNITS = ("ccmd.service", "hapaird.service", "hapair-pools.target", "hapair-storage-stopping.service",
         "hapair-shutting-down.service")

REMOTE = """#!/usr/bin/python3
import os, pickle, socket, sys
with socket.socket(socket.AF_UNIX) as server:
    server.connect(os.path.dirname(sys.argv[0]) + "/remote.sock")
    server.sendall(pickle.dumps((socket.gethostname(), sys.argv[1:], sys.stdin.buffer.read())))
    status, out, err = pickle.load(server.makefile("rb"))
if status is None:
    os.kill(os.getppid(), 9)
    sys.exit(1)
sys.stdout.buffer.write(b"Welcome to this server.\\n" + out)
sys.stderr.buffer.write(err)
sys.exit(status)
"""

# The file named by the option "ip" holds the power state.
FENCE = """#!/bin/sh
while read -r line; do
  case $line in action=*) action=${line#*=} ;; ip=*) state=$(dirname "$0")/bmc-${line#*=} ;; esac
done
[ "$action" != metadata ] && [ -n "$action" ] || exit 1
[ -e "$state" ] || exit 1
[ "$action" != off ] || [ "$(cat "$state")" = off ] || { echo "$state" >>"$0.fenced"; exit 1; }
[ "$action" != status ] || [ "$(cat "$state")" = on ] || exit 2
"""


def other(node):
    return "beta" if node == "alpha" else "alpha"


def wait_until(condition, what, details=str, patience_s=PATIENCE_S):
    wait(what, condition, patience_s, 0.2, details)


class FreshServers:
    agents = SOURCE / "resource-agents"

    def __init__(self, build_folder, add_cleanup):
        self.build, self.add_cleanup = build_folder, add_cleanup
        self.folder = Path(tempfile.mkdtemp(prefix="hapair-servers-"))
        add_cleanup(shutil.rmtree, self.folder)
        self.servers = {}
        self.remote_commands = []
        self.interrupt = lambda _moment: False  # asked "before" and "after" each remote command
        self.reachable = lambda: True
        for name, text in (("remote", REMOTE), ("fence_test", FENCE)):
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        self.via = ("--via", str(self.folder / "remote"))
        self.serve_remote_commands()
        for node in NUMBERS:
            self.boot(node, bmc=f"10.0.0.1{NUMBERS[node]}")
        self.connect()

    def serve_remote_commands(self):
        servers = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                self.wfile.write(pickle.dumps(servers.run_remote(*pickle.load(self.rfile))))
        server = socketserver.ThreadingUnixStreamServer(str(self.folder / "remote.sock"), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.add_cleanup(lambda: (server.shutdown(), server.server_close()))

    def run_remote(self, sender, words, data):
        self.remote_commands.append(" ".join(words))
        if not self.reachable():
            return 255, b"", b"ssh: connect to host: No route to host\n"
        if self.interrupt("before"):
            return None, b"", b""
        done = subprocess.run(self.command(other(sender), "sh", "-c", " ".join(words)), input=data, capture_output=True,
                              check=False)
        return None if self.interrupt("after") else done.returncode, done.stdout, done.stderr

    def command(self, node, *words):
        return [
            "nsenter", "--target",
            str(self.servers[node].leader), "--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup", "env",
            f"PATH={self.build}/agent/cli:/usr/sbin:/usr/bin", *words
        ]

    def run(self, node, *words, **options):
        options.setdefault("input", "")
        return subprocess.run(self.command(node, *words), capture_output=True, text=True, check=False, timeout=400,
                              **options)

    def shell(self, node, script, data=""):
        done = self.run(node, "sh", "-ec", script, input=data)
        if done.returncode != 0:
            raise AssertionError(f"{node}: {script}: {done.stderr}")
        return done.stdout

    def add_units(self, server):
        programs = {
            "/usr/sbin/ccmd": "ccm/daemon/ccmd",
            "/usr/sbin/hapaird": "agent/daemon/hapaird",
            "/usr/bin/hapair": "agent/cli/hapair"
        }
        for unit in UNITS:
            text = (SOURCE / "deploy/systemd" / unit).read_text().replace("ProtectHome=yes", "ProtectHome=no")
            if unit == "hapaird.service":  # these servers cannot be switched off, so no drill could test the device
                text = text.replace("\nExecStart=", "\nExecStartPre=-/usr/bin/hapair fence accept\nExecStart=")
            for installed, built in programs.items():
                text = text.replace(installed, f"{self.build}/{built}")
            server.unit(unit, text)

    def add_programs(self, node):
        """systemctl enable looks for units in the usual folders. /usr/local comes first in the search for programs."""
        units = self.servers[node].units
        self.shell(node, f"""cp {units}/*hapair* {units}/ccmd* /etc/systemd/system
            mount -t tmpfs tmpfs /usr/local/bin; ln -s {self.build}/agent/files/hapair-files /usr/local/bin
            cp -a /usr/lib/ocf /run/ocf; mount --bind /run/ocf /usr/lib/ocf
            rm -rf /run/ocf/resource.d/hapair; ln -s {self.agents} /run/ocf/resource.d/hapair""")

    def boot(self, node, bmc):
        server = self.servers[node] = private_systemd.PrivateSystemd()
        self.add_cleanup(server.stop)
        self.add_units(server)
        server.start()
        (self.folder / f"bmc-{bmc}").write_text("on\n")
        server.bmc = bmc
        self.shell(node, f"""hostname {node}; mount --make-rshared /; ip link set lo up; rm -rf /etc/hapair /etc/network
            echo {uuid.uuid4()} >/run/boot_id; mount --bind /run/boot_id /proc/sys/kernel/random/boot_id""")
        self.add_programs(node)
        self.shell(node, f"""cd /usr/local/bin
            printf '#!/bin/sh\\necho "IP Address Source : Static"; echo "IP Address : {bmc}"\\n' >ipmitool
            chmod +x ipmitool""")

    def connect(self):
        for network in (0, 1):
            name = f"link{network}"
            subprocess.run(["ip", "link", "add", name, "netns", str(self.servers["alpha"].leader), "type", "veth",
                            "peer", "name", name, "netns", str(self.servers["beta"].leader)], check=True)
            for node, number in NUMBERS.items():
                self.shell(node, f"ip addr add 10.88.{network}.{number}/24 dev {name}; ip link set {name} up")

    def destroy(self, node):
        """The network namespace is kept, without addresses, so that the survivor keeps its interfaces."""
        server = self.servers[node]
        namespace = os.open(f"/proc/{server.leader}/ns/net", os.O_RDONLY)
        self.add_cleanup(os.close, namespace)
        self.shell(node, "ip -4 addr flush scope global")
        server.stop()
        server.boot = None
        (self.folder / f"bmc-{server.bmc}").write_text("off\n")
        return namespace

    def replace(self, node, namespace, bmc):
        """A new server gets the cables of the destroyed one, under other interface names."""
        self.boot(node, bmc)
        for image in self.folder.glob("*.img"):
            self.attach(node, image.stem)
        enter = ["nsenter", f"--net=/proc/{os.getpid()}/fd/{namespace}"]
        links = json.loads(
            subprocess.run([*enter, "ip", "-j", "link", "show", "type", "veth"], capture_output=True,
                           check=True).stdout)
        for link in links:
            network = link["ifname"][-1]
            subprocess.run([*enter, "ip", "link", "set", link["ifname"], "netns",
                            str(self.servers[node].leader)], check=True)
            self.shell(node, f"""ip link set {link['ifname']} name eno{network}
                                 ip addr add 10.88.{network}.{NUMBERS[node]}/24 dev eno{network}
                                 ip link set eno{network} up""")

    def disk(self, name, size="16M"):
        """A formatted disk that both servers see. Each has its own loop device, because they share the kernel."""
        subprocess.run(
            ["mke2fs", "-q", "-t", "ext4", str(self.folder / f"{name}.img"), size], check=True, capture_output=True)
        for node in NUMBERS:
            self.attach(node, name)
        return f"/run/disks/{name}"

    def attach(self, node, name):
        attach = ["losetup", "--find", "--show", "--direct-io=on", str(self.folder / f"{name}.img")]
        device = subprocess.run(attach, check=True, capture_output=True, text=True).stdout.strip()
        # Detached while it is open, the device disappears with this process.
        self.add_cleanup(os.close, os.open(device, os.O_RDONLY))
        subprocess.run(["losetup", "--detach", device], check=True)
        self.shell(node, f"mkdir -p /run/disks; ln -sf {device} /run/disks/{name}")

    def ask(self, node, *words):
        done = self.run(node, "hapair", *words, "--json")
        return json.loads(done.stdout) if done.stdout else {}

    def events(self, node, kind):
        lines = self.run(node, "hapair", "events", "--last", "5000", "--json").stdout.splitlines()
        return [event for event in map(json.loads, lines) if event.get("kind") == kind]

    def fenced(self):
        """Requests to switch off a running server."""
        record = self.folder / "fence_test.fenced"
        return record.read_text().split() if record.exists() else []
