"""Debian's ifup sets up an interface that already has its address from the initramfs."""

import os
import socket
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect  # noqa: E402
from driver.main import SKIPPED  # noqa: E402

HOOK = Path(__file__).resolve().parents[2] / "deploy/early-boot/hapair-ifupdown"
STANZAS = ("address 10.11.0.1/24", "address 10.11.0.1\n netmask 255.255.255.0")


def shell(script):
    return subprocess.run(["sh", "-ec", script], capture_output=True, text=True, check=False)


def test():
    shell("mount -t tmpfs none /run; mount -t tmpfs none /etc/network; mkdir /run/hapair /run/network; "
          f"cd /etc/network; mkdir if-pre-up.d if-up.d; ln -s {HOOK} if-pre-up.d; ip link set lo up; "
          "ip link add rail up type veth peer name far; ip link set far up; "
          "ip address add 10.11.0.1/24 dev rail; ip address add 10.11.0.10/24 dev rail").check_returncode()
    with socket.create_server(("10.11.0.1", 0)) as server, socket.create_connection(server.getsockname()) as rail:
        for stanza in STANZAS:
            Path("/etc/network/interfaces").write_text(f"iface rail inet static\n {stanza}\n gateway 10.11.0.254\n")
            shell("rm -f /run/hapair/early-boot.json /run/network/ifstate*; ip route flush default")
            said = shell("ifup rail").stderr
            expect("already assigned" in said or "File exists" in said, "without early boot, the hook does nothing")
            Path("/run/hapair/early-boot.json").touch()
            done = shell("ifup rail; ip address show dev rail; ip route")
            expect(done.returncode == 0, f"ifup succeeds {done.stderr}")
            expect(all(words in done.stdout for words in ("10.11.0.1/24", "10.11.0.10/24", "default via 10.11.0.254")),
                   "the interface has both addresses and its gateway")
        rail.sendall(b"alive")
        with server.accept()[0] as far:
            expect(far.recv(5) == b"alive", "a connection from before still works")


if os.geteuid() != 0:
    print("skipped: the namespaces need root")
    sys.exit(SKIPPED)
if sys.argv[-1] != "inside":
    os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, "-B", __file__, "inside"])
test()
