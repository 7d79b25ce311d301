"""File systems that fail while they are mounted. Each kernel shows that differently."""

from driver import LONG_S, expect, wait

DISK = "/dev/disk/by-id/virtio-faulty"
POINT = "/faulty"
IO_FAILED, DEGRADED = 4, 190
MARK_ERROR = f"echo test >/sys/fs/ext4/$(basename $(readlink {DISK}))/trigger_fs_error"
# The file system, its options, the fault, and whether it still takes writes.
FAULTS = (("ext4", "errors=continue", MARK_ERROR, True), ("ext4", "errors=remount-ro", MARK_ERROR, False),
          ("xfs", "rw", f"xfs_io -x -c shutdown {POINT}", False))


def check_fault(machine, fstype, options, fault, writable):
    agent = (f"OCF_RESKEY_device={DISK} OCF_RESKEY_directory={POINT} OCF_RESKEY_fstype={fstype} "
             f"OCF_RESKEY_options={options} hapair-files filesystem")
    machine.script(f"""wipefs --all {DISK}; mkfs.{fstype} -q {DISK}
        {agent} start
        echo kept >{POINT}/file; sync
        sleep 1000 <{POINT}/file >/dev/null 2>&1 &
        setpriv --reuid=nobody unshare --map-root-user --mount sleep 1000 >/dev/null 2>&1 &
        echo $! >/run/sandbox
        until grep -qx sleep /proc/$!/comm; do test -d /proc/$!; done
        {fault}""")
    if fstype == "ext4":
        wait("the monitor reports the errors", lambda: machine.run(f"{agent} monitor", LONG_S)[0] == DEGRADED, 60)
    status, said = machine.run(f"hapaird --check-io {POINT}", LONG_S)
    expect(status == (0 if writable else IO_FAILED) and machine.holds(f"touch {POINT}/new") == writable,
           f"{fstype} with {options}: {said.strip() or 'it still works'}")
    machine.script(f"""{agent} stop
        hapaird --check-storage device:{DISK}
        grep -q sleeping /proc/$(cat /run/sandbox)/status; kill $(cat /run/sandbox)
        {agent} start; {agent} monitor; grep -qx kept {POINT}/file; touch {POINT}/new; {agent} stop""")


def check_file_system_errors(machine):
    for fault in FAULTS:
        check_fault(machine, *fault)
