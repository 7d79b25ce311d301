"""Waiting and judging. No check depends on how long something takes, apart from a generous limit."""

import time

LONG_S = 400
# A query in an emulated node takes time from the daemons there, so queries get a twentieth of the time.
PAUSE_PER_QUERY = 20


class MachineError(AssertionError):
    """A node does not answer, or has not done what a test expects."""


def show(text):
    print(text, flush=True)


def expect(holds, sentence):
    if not holds:
        raise MachineError(f"not as expected: {sentence}")
    show(f"as expected: {sentence}")


def wait(what, condition, patience_s=LONG_S, pause_s=None, details=str):
    """Returns the condition's first true value. `details` returns more text for the error."""
    until = time.monotonic() + patience_s
    while True:
        asked = time.monotonic()
        if found := condition():
            return found
        now = time.monotonic()
        if now > until:
            raise MachineError(f"timed out waiting until {what}\n{details()}".strip())
        time.sleep(pause_s or min(2, max(0.05, PAUSE_PER_QUERY * (now - asked))))
