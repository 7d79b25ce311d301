"""An NFS pool's lease and grace period as the kernel has them, and a monitor beside a hung daemon."""

from driver import LONG_S, expect, wait
from vm.recipes.recipe_grants import REJECTED, restart
from vm.recipes.recipe_lab import IN_CLIENT


def check_lock_after_address_outage(machine, resources, pool):
    """The client is present all the time, but cannot renew its lease while the server has no address."""
    server = [each["name"] for each in resources.resources].index("nfs")
    locked = f'grep -q "POSIX.*:$(stat -c %i {pool.directory}/outage.lock) " /proc/locks'
    machine.must(f"{IN_CLIENT} mount -t nfs -o vers=4.2 {pool.address}:{pool.directory} /mnt", LONG_S)
    machine.must(f"{IN_CLIENT} sh -c 'exec 9>>/mnt/outage.lock; flock 9; exec sleep infinity' >/dev/null 2>&1 & "
                 "echo $! >/root/lockers")
    wait("the client has its lock", lambda: machine.holds(locked), 60)
    resources.act("stop", resources.resources[:server:-1])
    expired = f"{pool.inside} sh -c 'grep -q \"status: courtesy\" /proc/fs/nfsd/clients/*/info'"
    wait("the client's lease ends", lambda: machine.holds(expired), 90)
    restart(resources)
    wait("the client reclaims its lock", lambda: machine.holds(locked), 90)
    machine.script(f"kill $(cat /root/lockers)\n{IN_CLIENT} umount --lazy /mnt")


def check_grace_times(machine, resources, pool):
    """Leaves the pool with the times of an earlier release."""
    record = f"{pool.directory}/.hapair-nfs/state/lease"
    server = [each for each in resources.resources if each["name"] == "nfs"]

    def times():
        return machine.must(f"{pool.inside} cat /proc/fs/nfsd/nfsv4leasetime /proc/fs/nfsd/nfsv4gracetime").split()

    def times_after(change):
        resources.act("stop", resources.resources[resources.resources.index(server[0]):][::-1])
        machine.must(change)
        resources.start()
        return times()

    expect(times_after("true") == ["20", "20"], "a new pool has a lease and a grace period of 20 s")
    check_lock_after_address_outage(machine, resources, pool)
    expect(times_after(f"echo 20 0 >{record}") == ["20", "90"], "the grace period covers an unknown previous lease")
    expect(times_after("true") == ["20", "90"], "it still does if that grace period was cut short")
    machine.must(f"{pool.inside} sh -c 'kill -STOP $(pgrep --ns $$ --nslist net rpc.mountd)'")
    resources.act("monitor", server, REJECTED)
    restart(resources)
    wait("mountd runs again", lambda: machine.holds(f"{pool.inside} sh -c 'pgrep --ns $$ --nslist net rpc.mountd'"), 60)
    expect(times_after(f"rm {record}") == ["90", "90"], "a pool of an earlier release keeps its times")
