"""A Linux client's cached reads of a share that nobody can write."""

import re
import statistics

from driver import LONG_S, expect, wait
from vm.clients.client_suites import WORKLOADS, plain_samba

# Keeps the file open, and copies its first bytes whenever it is asked to.
READER = b"""import os, time
file = os.open("/mnt/forms/file", os.O_RDONLY)
while True:
    with open("/root/read.new", "wb") as copy:
        copy.write(os.pread(file, 3, 0))
    os.rename("/root/read.new", "/root/read")
    time.sleep(0.5)
"""


def mount(client, server, share):
    client.must(f"mkdir /mnt/{share}; PASSWD=secret mount -t cifs {server}/{share} /mnt/{share} -o user=alice,hard",
                LONG_S)


def show_read_times(client, trials):
    for share in ("forms", "plain"):
        said = client.must("; ".join([WORKLOADS["512 reads of 4 KiB"].format(f"/mnt/{share}/file")] * trials), LONG_S)
        times = [float(seconds) * 1000 for seconds in re.findall(r"copied, (\S+) s", said)]
        print(f"{share}: 512 reads of 4 KiB take {min(times):.0f} / {statistics.median(times):.0f} / "
              f"{max(times):.0f} ms (min / median / max, n = {trials})")


def check_caching(pair, pool, trials):
    client = pair.lab.client

    def write(text):
        pair.owner(pool).must(f"printf {text} | dd of={pool.directory}/forms/file conv=notrunc,fsync", LONG_S)
        wait(f"the client reads {text}", lambda: client.run("cat /root/read")[1] == text, 120)

    owner = pair.owner(pool)
    owner.must(f"hapair share add {pool.name} 'share=forms(ro)'", LONG_S)
    mount(client, f"//{pool.address}", "forms")
    with plain_samba(pair, pool, plain="") as peer:
        owner.must(f"head -c 2M /dev/zero | tee {pool.directory}/forms/file >{pool.directory}/plain/file", LONG_S)
        mount(client, peer, "plain")
        show_read_times(client, trials)
        client.must("umount /mnt/plain", LONG_S)
    client.put("/root/reader", READER)
    client.must("systemd-run --unit reader python3 /root/reader", LONG_S)
    wait("the client reads", lambda: client.run("test -s /root/read")[0] == 0)
    expect("BATCH" in owner.must(f"hapair pool exec {pool.name} -- smbstatus --locks", LONG_S), "it has an oplock")
    write("one")
    client.must("systemctl restart reader", LONG_S)
    pair.move(pool)
    write("two")
    client.must("systemctl stop reader; umount /mnt/forms", LONG_S)
