"""Runs one test function on a new pair, and then checks for lost writes."""

import argparse
import os
import signal
import sys
from pathlib import Path

SKIPPED = 77


def run_test(test):
    parser = argparse.ArgumentParser(description=test.__doc__)
    parser.add_argument("build", type=lambda text: Path(text).absolute(), help="a build folder, such as build/dev")
    parser.add_argument("--vms", action="store_true", help="use VMs with the setup reserved-disks, not namespaces")
    given = parser.parse_args()
    if os.geteuid() != 0:
        print("skipped: the nodes need root")
        sys.exit(SKIPPED)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    # Each of them imports the driver.
    if given.vms:
        from vm.labs.site_lab import default_pair
    else:
        from .namespaces import default_pair
    with default_pair(given.build) as pair:
        test(pair)
        pair.verify()
