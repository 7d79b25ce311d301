"""smb_writer.py URL: writes numbered blocks as alice until its input ends, and never flushes.

After an error it connects again and repeats the block. It prints "ok NUMBER" and "error TEXT", and finally reads
back and prints "lost COUNT"."""

import os
import select
import sys
import time

import smbc

BLOCK_BYTES = 4096


def block_of(number):
    return f"{number}\n".encode().ljust(BLOCK_BYTES, b".")


def open_file(url):
    context = smbc.Context(auth_fn=lambda *_: ("WORKGROUP", "alice", "secret"))
    context.timeout = 5000
    return context.open(url, os.O_RDWR | os.O_CREAT)


def main(url):
    count, file = 0, None
    while file is None or not select.select([sys.stdin], [], [], 0.01)[0]:
        try:
            file = file or open_file(url)
            file.seek(count * BLOCK_BYTES)
            file.write(block_of(count))
            count += 1
            print("ok", count, flush=True)
        except (smbc.SmbError, RuntimeError, ValueError) as error:
            print("error", error, flush=True)
            file = None
            time.sleep(0.1)
    file = open_file(url)
    print("lost", sum(file.read(BLOCK_BYTES) != block_of(number) for number in range(count)), flush=True)


main(sys.argv[1])
