"""The daemons of an NFS and an SMB pool hang under stock clients. The iSCSI and NVMe recipes have no daemon."""

import time

from driver import LONG_S, wait
from vm.comparisons.stack_outage import longest_pauses, spread, write_times

DAEMONS = {"nfs": "rpc.mountd", "smb": "smbd"}


def hang(pair, pool):
    """Returns the seconds until the server runs again, and its clients' longest pause."""
    owner, since = pair.owner(pool), write_times(pair)

    def recoveries():
        return len(owner.events("resource-recovered"))
    before = recoveries()
    owner.must(f"hapair pool exec {pool.name} -- sh -c 'pkill -STOP --ns $$ --nslist net {DAEMONS[pool.service]}'",
               LONG_S)
    began = time.monotonic()
    wait(f"the server of {pool.name} is replaced", lambda: recoveries() > before)
    replaced_s = time.monotonic() - began
    pair.wait_writes()
    owner.must(f"hapair resource cleanup {pool.name}/{pool.service}", LONG_S)
    pauses = longest_pauses(pair, since)
    return replaced_s, max(pauses[name] for name, (each, _) in pair.writers.items() if each is pool)


def check_hung_servers(pair, pools, trials):
    for pool in pools:
        pair.connect_pool(pool, pair.client_commands[pair.pools.index(pool)])
    pair.start_writers(pair.writers)
    print(f"seconds, min / median / max, n = {2 * trials}\n"
          "| Service | Until it runs again | A client's longest pause |")
    for pool in pools:
        figures = [hang(pair, pool) for _ in range(trials)]
        pair.move(pool)
        pair.wait_writes()
        figures += [hang(pair, pool) for _ in range(trials)]
        print(f"| {pool.service} | {' | '.join(map(spread, zip(*figures)))} |", flush=True)
    pair.verify()
