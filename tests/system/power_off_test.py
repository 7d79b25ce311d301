import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect, run_test  # noqa: E402


def test(pair):
    """The survivor of a power-off needs no new proof to restart a pool."""
    for victim, survivor in (pair.nodes, reversed(pair.nodes)):
        victim.fault("power-off")
        pair.wait_all_on(survivor)
        survivor.hapair("pool stop pool-a --wait")
        survivor.hapair("pool start pool-a --wait")
        expect(not survivor.events("fence-started"), "nobody was fenced")
        victim.fault("power-on")
        pair.wait_healthy()


run_test(test)
