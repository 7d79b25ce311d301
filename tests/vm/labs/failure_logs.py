"""Saves what the Debian machines of a lab know about a failed test."""

import tempfile
import time
from contextlib import suppress
from pathlib import Path

from driver import MachineError, show
from vm.labs.kernel import ROOT

LOGS = {"journal": "journalctl --no-pager -o short-precise -n 4000", "events": "hapair events --last 3000",
        "status": "hapair status --verbose; hapair health; cat /proc/drbd /run/command.log /run/undo.log"}
REBOOT_S = 120


def keep_logs(lab):
    """Returns the folder. A machine that was just reset has the cause in its logs, so this waits for its boot."""
    parent = Path(ROOT, "build/vm-logs")
    parent.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=time.strftime("%Y%m%d-%H%M%S-"), dir=parent))
    for machine in lab.machines.values():
        (folder / f"{machine.node}.console").write_text(machine.console())
    for machine in filter(lambda each: each.console(), lab.machines.values()):
        with suppress(MachineError, OSError):  # it is off or hung
            machine.wait_for("it answers", "true", REBOOT_S)
            for name in LOGS if machine in lab.servers else ["journal"]:
                (folder / f"{machine.node}.{name}").write_text(machine.run(LOGS[name])[1])
    show(f"The logs are in {folder}.")
    return folder
