"""How long a pool's NFS server takes to start with 1, 100 and 1,000 exports, beside the node's own NFS server."""

import time

from stack_lab import LONG_S, StackLab
from stack_outage import spread

COUNTS = (1, 100, 1000)
AGENT = ('OCF_RESKEY_directory=/srv/many OCF_RESKEY_ip=10.9.1.120 OCF_RESKEY_netns=many '
         'OCF_RESKEY_exports="$(cat /root/exports)" /usr/lib/ocf/resource.d/hapair/nfs-server')


def seconds(server, command):
    began = time.monotonic()
    server.must(command, LONG_S)
    return time.monotonic() - began


def print_table(server, trials):
    server.must(
        "systemctl stop nfs-server; truncate -s 300M /root/many && mkfs.xfs -q /root/many && mkdir /srv/many && "
        "mount /root/many /srv/many && seq -f /srv/many/%g 1000 | xargs mkdir", LONG_S)
    print(f"\nSeconds, min / median / max, n = {trials}\n\n| Exports | Start | Monitor | nfs-server.service |")
    for count in COUNTS:
        server.must(f"seq -f '/srv/many/%g 10.9.1.0/24(rw,no_subtree_check)' {count} | "
                    "tee /etc/exports >/root/exports")
        rows = []
        for _ in range(trials):
            own = seconds(server, f"{AGENT} start"), seconds(server, f"{AGENT} monitor")
            server.must(f"{AGENT} stop", LONG_S)
            rows.append((*own, seconds(server, "systemctl start nfs-server")))
            server.must("systemctl stop nfs-server && systemctl reset-failed", LONG_S)
        print(f"| {count} | {' | '.join(map(spread, zip(*rows)))} |")


def measure(lab, built, given):
    built(given.preset, "ccmd", "hapaird", "hapair")
    stack_lab = StackLab(lab.folder)
    lab.machines = stack_lab.machines
    stack_lab.make_disks(given.preset, [], False)
    stack_lab.boot(stack_lab.alpha)
    print_table(stack_lab.alpha, given.trials)
    return 0
