"""A Linux client that keeps a file of a read-only share open sees what the node writes, also after a move."""

from driver import LONG_S, wait

# Keeps the file open, and copies its first bytes twice a second.
READER = b"""import os, time
file = os.open("/mnt/forms/file", os.O_RDONLY)
while True:
    time.sleep(0.5)
    try:
        first = os.pread(file, 3, 0)
    except BlockingIOError:  # Linux is reconnecting
        continue
    with open("/root/read.new", "wb") as copy:
        copy.write(first)
    os.rename("/root/read.new", "/root/read")
"""


def check_caching(pair, pool):
    client = pair.lab.client

    def write(text):
        pair.owner(pool).must(f"printf {text} | dd of={pool.directory}/forms/file conv=notrunc,fsync", LONG_S)
        wait(f"the client reads {text}", lambda: client.run("cat /root/read")[1] == text, 120)

    owner = pair.owner(pool)
    owner.must(f"hapair share add {pool.name} 'share=forms(ro)'", LONG_S)
    owner.must(f"printf old >{pool.directory}/forms/file", LONG_S)
    client.must(f"mkdir /mnt/forms; PASSWD=secret mount -t cifs //{pool.address}/forms /mnt/forms -o user=alice,hard",
                LONG_S)
    client.put("/root/reader", READER)
    client.must("systemd-run --unit reader python3 /root/reader", LONG_S)
    wait("the client reads", lambda: client.run("test -s /root/read")[0] == 0)
    write("one")
    pair.move(pool)
    write("two")
    client.must("systemctl stop reader; umount /mnt/forms", LONG_S)
