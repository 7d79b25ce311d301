import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
from driver import expect, run_test, show  # noqa: E402


def test(pair):
    """A stopped tgtd hangs the monitors and the stops of Debian's agents. Its pools are served again."""
    for victim, survivor in (pair.nodes, reversed(pair.nodes)):
        began = time.monotonic()
        victim.must("kill -STOP $(pidof tgtd)")
        pair.wait_all_on(survivor)
        show(f"{survivor.node} serves the pool of {victim.node} after {time.monotonic() - began:.0f} s")
        expect(victim.node in pair.fenced(), f"{victim.node} was fenced, because its stop hung")
        victim.fault("power-on")
        pair.wait_healthy()


run_test(test)
