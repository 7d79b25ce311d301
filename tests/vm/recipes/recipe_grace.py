"""An NFS pool's lease and grace period as the kernel has them, and a monitor beside a hung daemon."""

from driver import expect, wait
from vm.recipes.recipe_grants import REJECTED, restart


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
    expect(times_after(f"echo 20 0 >{record}") == ["20", "90"], "the grace period covers an unknown previous lease")
    expect(times_after("true") == ["20", "90"], "it still does if that grace period was cut short")
    machine.must(f"{pool.inside} sh -c 'kill -STOP $(pgrep --ns $$ --nslist net rpc.mountd)'")
    resources.act("monitor", server, REJECTED)
    restart(resources)
    wait("mountd runs again", lambda: machine.holds(f"{pool.inside} sh -c 'pgrep --ns $$ --nslist net rpc.mountd'"), 60)
    expect(times_after(f"rm {record}") == ["90", "90"], "a pool of an earlier release keeps its times")
