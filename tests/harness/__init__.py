"""Node configurations, networks and Corosync for the host, interop, VM and benchmark suites. It builds on the demo's
`world` package, which importing this one makes available."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "deploy/demo"))
