"""What arrays do in normal operation: they pause, paths log in again, and LUNs grow."""

import time

from driver import LONG_S, expect, wait
from vm.labs.failure_lab import ARRAY_ADDRESS
from vm.labs.stack_lab import DISK_BYTES

SECOND_TARGET = "iqn.2026-01.lab:second"
CONFIGFS = "/sys/kernel/config/target"
ALUA_ACTIVE, ALUA_TRANSITIONING = 0, 15
PAUSE_S = 30
MULTIPATH_CONF = "defaults {\n find_multipaths yes\n user_friendly_names no\n no_path_retry queue\n}\n"


def add_second_path(lab, name, disk):
    """A second target offers the first LUN again, and multipathd joins both paths. Returns the map."""
    group = f"{CONFIGFS}/iscsi/{SECOND_TARGET}/tpgt_1"
    lab.client.must(
        f"mkdir -p {group}/lun/lun_0 {group}/np/{ARRAY_ADDRESS}:3260 && cd {group} && "
        f"ln -s {CONFIGFS}/core/fileio_0/{name} lun/lun_0/{name} && echo 0 >attrib/authentication && "
        "echo 1 >attrib/generate_node_acls && echo 1 >attrib/cache_dynamic_acls && "
        "echo 0 >attrib/demo_mode_write_protect && echo 1 >enable && "
        f"echo 1 | tee {CONFIGFS}/core/*/*/attrib/emulate_write_cache", LONG_S)
    return join_paths(lab, disk)


def join_paths(lab, disk, servers=()):
    mapped = "/dev/disk/by-id/dm-uuid-mpath-3" + disk.rpartition("0x")[2]

    def connect(server):
        server.put("/etc/multipath.conf", MULTIPATH_CONF.encode())
        server.must("find /etc/udev/rules.d -type f -empty -delete && udevadm control --reload && "
                    "systemctl enable --now multipathd && iscsiadm -m session --rescan && "
                    f"iscsiadm -m node -T {SECOND_TARGET} -p {ARRAY_ADDRESS} -o new && "
                    "iscsiadm -m node -o update -n node.startup -v automatic && "
                    f"iscsiadm -m node -T {SECOND_TARGET} --login", LONG_S)
        wait(f"{server.node} has two paths", lambda: len(paths_of(server, mapped)) == 2)
        server.must("udevadm settle; sync", LONG_S)
    lab.on_servers(connect, servers)
    return mapped


def folder_of(disk):
    return f"/sys/block/$(basename $(realpath {disk}))"


def paths_of(server, disk):
    return server.run(f"ls {folder_of(disk)}/slaves 2>/dev/null")[1].split()


def pause(lab):
    """As in a failover of its controllers, every LUN answers "not ready, in transition"."""
    state = f"tee {CONFIGFS}/core/*/*/alua/default_tg_pt_gp/alua_access_state"
    lab.client.must(f"echo {ALUA_TRANSITIONING} | {state}")
    time.sleep(PAUSE_S)
    lab.client.must(f"echo {ALUA_ACTIVE} | {state}")


def log_in_again(pair, owner, disk):
    """Afterwards, only the new path is left for the client's writes."""
    owner.must(f"iscsiadm -m node -T {SECOND_TARGET} --logout", LONG_S)
    wait("multipathd has removed the path", lambda: len(paths_of(owner, disk)) == 1)
    [first] = paths_of(owner, disk)
    owner.must(f"iscsiadm -m node -T {SECOND_TARGET} --login", LONG_S)
    owner.must(f"until [ $(ls {folder_of(disk)}/slaves | wc -l) = 2 ]; do sleep 0.1; done; "
               f"echo offline >/sys/block/{first}/device/state", LONG_S)
    pair.wait_writes()
    owner.must(f"echo running >/sys/block/{first}/device/state")
    conflicts = owner.run("dmesg | grep -i 'critical nexus error'")[1]
    expect(not conflicts, f"the new path has refused no write {conflicts}".strip())
    wait("the key of the ended login is removed",
         lambda: "2 registered" in owner.run(f"sg_persist --read-keys /dev/{first}", LONG_S)[1])
    pair.wait_writes()
    expect(owner.run("dmesg | grep -i 'critical nexus error'")[0] != 0, "no write was refused meanwhile")


def grow(lab, owner, pool):
    """Enlarges the LUN, and rescans it only on the owner."""
    lab.client.qmp("block_resize", device=pool.name, size=DISK_BYTES + (200 << 20))
    paths = paths_of(owner, pool.disk) or [f"$(basename $(realpath {pool.disk}))"]
    rescan = "; ".join(f"echo 1 >/sys/block/{path}/device/rescan" for path in paths)
    if pool.storage == "lvm":
        rescan += f"; multipathd resize map $(cat {folder_of(pool.disk)}/dm/name)"
    wait("the owner sees the new size",
         lambda: int(owner.must(f"({rescan}) >/dev/null; blockdev --getsize64 {pool.disk}", LONG_S)) > DISK_BYTES)
    if pool.storage == "lvm":
        owner.must(f"pvresize {pool.disk} && lvextend -l +100%FREE {pool.name}/data", LONG_S)
    owner.must(f"xfs_growfs {pool.directory} && sync", LONG_S)


def forget_write_cache(standby, disk):
    """As after a boot beside a reservation on an array that refuses MODE SENSE. LIO does not refuse it."""
    files = [f"/sys/block/{path}/queue/write_cache" for path in paths_of(standby, disk)]
    standby.must(f"echo 'write through' | tee {' '.join(files)} {folder_of(disk)}/queue/write_cache")


def expect_flushes(owner, disk):
    modes = owner.must(f"cd {folder_of(disk)} && cat queue/write_cache && "
                       "(cat slaves/*/queue/write_cache holders/*/queue/write_cache 2>/dev/null; true)")
    expect(set(modes.splitlines()) == {"write back"}, f"every layer on {owner.node} passes flushes on")
