import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect, run_test  # noqa: E402

SWAP_NAMES = "cd /run/disks && mv pool-a swapped && mv pool-b pool-a && mv swapped pool-b"
OWN_POOL = {"alpha": "pool-a", "beta": "pool-b"}


def wait_refusal(pair, node, pool, cause):
    def refused():
        return any(event["pool"] == pool and cause in event["text"] for event in node.events("resource-failed"))
    pair.wait(f"{node.node} refuses to start {pool}", refused)
    expect(pool not in node.serves() and node.run(f"findmnt /srv/{pool}")[0] != 0, f"{pool} is not mounted")
    status, health = node.run("hapair health")
    expect(status != 0 and f"hapair pool accept-storage {pool}" in health, "health says what to do")


def swap_names(pair, victim, survivor):
    """The survivor would mount its own pool's file system a second time."""
    survivor.must(SWAP_NAMES)
    victim.fault("power-off")
    wait_refusal(pair, survivor, OWN_POOL[victim.node], f"the storage of the pool {OWN_POOL[survivor.node]}")
    status, said = survivor.run(f"hapair pool accept-storage {OWN_POOL[victim.node]}")
    expect(status == 1 and "not accepted" in said, "a disk that another pool serves cannot be accepted")
    survivor.must(SWAP_NAMES)
    pair.wait_all_on(survivor)
    victim.fault("power-on")
    pair.wait_healthy()


def replace_file_system(pair, alpha, beta):
    """A new UUID stands for another file system, and keeps the client's data for the last check."""
    for node in pair.nodes:
        status, said = node.run("hapair pool accept-storage pool-a")
        expect(status == 1 and "hapair pool stop pool-a" in said, f"{node.node} accepts nothing for a served pool")
    alpha.hapair("pool stop pool-a --wait")
    alpha.must("e2fsck -fp /run/disks/pool-a; tune2fs -U random /run/disks/pool-a")
    alpha.hapair("pool start pool-a")
    wait_refusal(pair, alpha, "pool-a", "another disk")
    beta.hapair("pool accept-storage pool-a")
    pair.wait_healthy()
    alpha.fault("power-off")
    pair.wait_all_on(beta)
    alpha.fault("power-on")
    pair.wait_healthy()


def test(pair):
    """A pool starts only on its own storage, or on storage that an operator has accepted."""
    swap_names(pair, *pair.nodes)
    swap_names(pair, *reversed(pair.nodes))
    replace_file_system(pair, *pair.nodes)


run_test(test)
