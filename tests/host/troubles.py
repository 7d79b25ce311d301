"""Everyday faults of a namespace node that stays up. repair() ends those that last."""

from world import disks
from world.layout import WorldError

# A descriptor in flight in a socket belongs to no process, so the Filesystem agent finds nothing to kill.
HOLD_MOUNT = """
import os, socket, sys, time
a, b = socket.socketpair()
fd = os.open(sys.argv[1], os.O_RDONLY)
socket.send_fds(a, [b"x"], [fd])
os.close(fd)
open("/run/hold", "w").close()
if os.fork() == 0:
    os.closerange(0, 3)
    while os.path.exists("/run/hold"):
        time.sleep(0.2)
"""
STATE_DIR = "/var/lib/hapair"


def run(machine, *command):
    done = machine.execute(*command)
    if done.returncode != 0:
        raise WorldError(f"{machine.node}: {command[0]}: {done.stderr.strip()}")
    return done.stdout


def hold_mount(machine, pool):
    run(machine, "mountpoint", "-q", pool.directory)
    run(machine, "/usr/bin/python3", "-c", HOLD_MOUNT, pool.directory)


def shut_down_file_system(machine, pool):
    # Without the mount, this would hit the file system below it.
    run(machine, "mountpoint", "-q", pool.directory)
    try:
        disks.shut_down_file_system(f"/proc/{machine.pid}/root{pool.directory}")
    except OSError as error:
        raise WorldError(f"{pool.directory} could not be shut down: {error}") from error


def hide_disk(machine, pool):
    run(machine, "mv", f"/run/disks/{pool.name}", f"/run/disks/{pool.name}.hidden")


def make_state_read_only(machine):
    run(machine, "sh", "-ec", f"mount --bind {STATE_DIR} {STATE_DIR}; mount -o remount,bind,ro {STATE_DIR}")


def repair(machine):
    run(machine, "sh", "-c", f"""rm -f /run/hold; while umount -l {STATE_DIR} 2>/dev/null; do :; done
        for disk in /run/disks/*.hidden; do [ ! -e "$disk" ] || mv "$disk" "${{disk%.hidden}}"; done""")
