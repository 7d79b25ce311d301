"""Locks and reservations outlast restarts of their agents, also from the state that a power loss leaves."""

from driver import LONG_S, expect, wait
from vm.recipes.recipe_lab import CLIENT_ADDRESS, IN_CLIENT

STATE = "/var/lib/state"
CONFLICT, INVALID_COMMAND = 24, 9  # exit statuses of sg3-utils
REJECTED, DEGRADED = 1, 190


def restart(resources):
    resources.stop()
    resources.start()


def check_client_records(machine, resources, pool):
    """The grace periods are ended by hand, because each would take 90 s."""
    server = [each for each in resources.resources if each["name"] == "nfs"]
    statd = f"{pool.directory}/.hapair-nfs/state/statd"

    def end_grace():
        machine.run(f"echo Y | {pool.inside} tee /proc/fs/lockd/nlm_end_grace /proc/fs/nfsd/v4_end_grace")
        wait("the grace period ends", lambda: machine.holds(f"{pool.inside} grep -q Y /proc/fs/nfsd/v4_end_grace"), 60)
        resources.act("monitor", server)

    def waits():
        return machine.holds(f"{pool.inside} grep -q N /proc/fs/lockd/nlm_end_grace")
    mount = f"{IN_CLIENT} mount -t nfs -o vers=4.0 {pool.address}:{pool.directory} /mnt"
    expect(not machine.holds(mount), "a new pool does not offer NFS 4.0")
    resources.parameters_of("nfs")["versions"] = "3 4.0"
    restart(resources)
    end_grace()
    machine.must(mount, LONG_S)
    machine.must(f"{IN_CLIENT} sh -c 'exec 9>>/mnt/old.lock; flock 9; exec sleep infinity' >/dev/null 2>&1 & "
                 "echo $! >/root/lockers")
    locked = f'grep -q "POSIX.*:$(stat -c %i {pool.directory}/old.lock) " /proc/locks'
    wait("the client has its lock", lambda: machine.holds(locked), 60)
    machine.must(f"rm -f {statd}/sm/*; printf '%s 000186b5 00000004 00000010 %032d %s alpha\\n' 0100007f 0 10.9.2.9 "
                 f">{statd}/sm/10.9.2.9")
    for number in (1, 2):
        restart(resources)
        expect(waits(), f"start {number} waits for an NFSv3 client whose grace period has not ended")
        machine.run(f"{IN_CLIENT} sh -c 'echo >>/mnt/old.lock' >/dev/null 2>&1 & true")
        wait("the NFS 4.0 client reclaims its lock", lambda: machine.holds(locked), 90)
    expect(machine.holds(f"grep -q ' {pool.address}$' {statd}/sm.bak/10.9.2.9"), "its notice names the service")
    end_grace()
    restart(resources)
    expect(not waits(), "a client that has left delays no later start")
    machine.run(f"{IN_CLIENT} sh -c 'echo >>/mnt/old.lock' >/dev/null 2>&1 & true")
    wait(f"{CLIENT_ADDRESS} reclaims its NFS 4.0 lock after a whole grace period", lambda: machine.holds(locked), 90)
    end_grace()
    machine.script(f"kill $(cat /root/lockers)\n{IN_CLIENT} umount --lazy /mnt")


def check_reservations(machine, resources, pool, disk):
    """The holder is logged out at each restart, so its reservation must apply before it is back."""
    target = resources.parameters_of("target")
    node = f"iscsiadm -m node -T {target['iqn']} -p {pool.address}"

    def log_in(name):
        machine.script(f"iscsiadm -m iface -I {name} -o new\niscsiadm -m iface -I {name} -o update "
                       f"-n iface.initiatorname -v iqn.2026-01.lab:{name}\n{node} -I {name} -o new\n"
                       f"{node} -I {name} -o update -n node.session.iscsi.DefaultTime2Wait -v 0\n"
                       f"{node} -I {name} --login")
        found = f"ls $(dirname $(grep -lx {name} /sys/class/iscsi_session/*/ifacename))/device/target*/*:0/block"
        wait(f"{name} has its disk", lambda: machine.holds(f"test -b /dev/$({found})"), 60)
        return "/dev/" + machine.must(found).strip()

    def status(command):
        wait("the session is logged in", lambda: machine.holds(f"sg_inq {command.split()[-1]}"), 60)
        machine.run(f"sg_turs --number=3 {command.split()[-1]}", LONG_S)  # takes the unit attentions
        return machine.run(command, LONG_S)[0]

    def expect_fenced(what):
        expect(status(f"sg_write_same --lba=0 --num=1 {fenced}") == CONFLICT, f"a fenced client cannot write {what}")
    target.update(initiators="*", reservations="none", luns=[f"0 {disk} serial=grants block_size=4096"])
    resources.resources[:1] = []
    resources.start()
    fenced = log_in("fenced")
    expect(machine.must(f"blockdev --getss {fenced}").strip() == "4096", "the LUN has its block size")
    expect(status(f"sg_persist -o --register -S 1 {fenced}") == INVALID_COMMAND, "a pool without a place refuses them")
    resources.stop()

    machine.must("mkfs.ext4 -qF /dev/disk/by-id/virtio-faulty 32M", LONG_S)
    target["reservations"] = STATE
    resources.act("start", resources.resources[:1], REJECTED)
    resources.resources.insert(0, {"name": "state", "type": "ocf:hapair:filesystem", "parameters": {
        "device": "/dev/disk/by-id/virtio-faulty", "directory": STATE, "fstype": "ext4", "options": "sync"}})
    resources.start()
    holder = log_in("holder")
    for command in (f"--register -S 1 {fenced}", f"--reserve -K 1 -T 5 {fenced}", f"--register -S 2 {holder}",
                    f"--preempt-abort -K 2 -S 1 -T 5 {holder}"):
        expect(status(f"sg_persist -o {command}") == 0, command)
    restart(resources)
    expect(status(f"sg_write_same --lba=0 --num=1 {holder}") == 0, "the holder writes after a restart")
    expect(status(f"sg_persist -o --register -K 2 -S 3 {holder}") == 0, "it changes its key")
    machine.must(f"{node} -I holder --logout", LONG_S)
    machine.must(f"truncate -s 0 {STATE}/current/aptpl_grants")
    restart(resources)
    expect_fenced("after a power loss in the middle of a change")
    expect("Key=0x2" in machine.must(f"sg_persist -r {fenced}"), "only that change is undone")
    resources.monitor(0)

    def list_initiators(*names):
        target["initiators"] = " ".join(f"iqn.2026-01.lab:{name}" for name in names)
        resources.reload("target")
    list_initiators("fenced")
    list_initiators("fenced", "holder")
    restart(resources)
    expect(status(f"sg_write_same --lba=0 --num=1 {fenced}") == 0, "a removed holder's reservation does not return")

    machine.must(f"fallocate -l 20M {STATE}/most; for size in 256K 1K; do n=0; "
                 f"while fallocate -l $size {STATE}/$size.$((n += 1)); do :; done; done", LONG_S)
    resources.act("monitor", resources.resources[1:2], DEGRADED)
    for command in (f"--register -S 4 {fenced}", f"--reserve -K 4 -T 5 {fenced}"):
        expect(status(f"sg_persist -o {command}") == 0, command)
    expect(machine.holds(f"grep -q sa_res_key=4 {STATE}/previous/aptpl_grants"), "a full volume still takes changes")
    machine.script(f"{node} -I fenced --logout\necho damaged >{STATE}/current/aptpl_grants")
    resources.act("stop", resources.resources[:0:-1])
    resources.act("start", resources.resources[1:2], REJECTED)
    resources.stop()
    expect(not machine.holds("grep -qx hapair-keeper /proc/[0-9]*/comm"), "a stop leaves no process behind")
