"""Asks the real rpc.mountd what it grants. Run it in new mount and network namespaces.

Reads {"exports": TEXT, "hosts": TEXT, "questions": [[ADDRESS, PATH], ...]}, and prints a list of "none", "ro", "rw" or
"rw as root". It needs no nfsd: it writes the kernel's requests to terminals that stand where its channels would be."""

import json
import os
import subprocess
import sys
import tty
from pathlib import Path

READ_ONLY, ROOT_SQUASH = 0x1, 0x4  # from linux/nfsd/export.h


def channel(name):
    own, theirs = os.openpty()
    tty.setraw(theirs)
    folder = Path("/proc/net/rpc", name)
    folder.mkdir(parents=True)
    (folder / "channel").symlink_to(os.ttyname(theirs))

    def ask(request):
        os.write(own, request.encode() + b"\n")
        return os.read(own, 65536).decode().split()
    return ask


def main():
    given = json.load(sys.stdin)
    subprocess.run(["sh", "-ec", """mount --make-rprivate /; ip link set lo up
        for folder in /var/lib/nfs /run; do mount -t tmpfs none $folder; done; touch /var/lib/nfs/etab"""], check=True)
    for name in ("exports", "hosts"):
        Path("/run", name).write_text(given[name])
        subprocess.run(["mount", "--bind", f"/run/{name}", f"/etc/{name}"], check=True)
    subprocess.run(["sh", "-ec", "exportfs -r; mount -t tmpfs none /proc"], check=True, stderr=subprocess.DEVNULL)
    domain_of, export_of = channel("auth.unix.ip"), channel("nfsd.export")
    with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "rpc.mountd", "--foreground", "--no-nfs-version", "3"],
                          stderr=subprocess.DEVNULL) as mountd:
        answers = []
        for address, path in given["questions"]:
            domain = domain_of(f"nfsd {address}")[3:]
            flags = [int(word) for word in export_of(f"{domain[0]} {path}")[3:4]] if domain else []
            answers.append("none" if not flags else "ro" if flags[0] & READ_ONLY else
                           "rw" if flags[0] & ROOT_SQUASH else "rw as root")
        mountd.kill()
    print(json.dumps(answers))


if __name__ == "__main__":
    main()
