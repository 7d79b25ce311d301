"""The client's outages and their parts, as a table and as CSV."""

import csv
import dataclasses
import statistics

PARTS = ("detection_ms", "fence_ms", "resources_ms", "rest_ms")


@dataclasses.dataclass
class Trial:
    load: str
    fault: str
    system: str
    outage_ms: float
    detection_ms: float | None  # until the first thing was done about it: a fence asked for, or an agent called
    fence_ms: float | None
    resources_ms: float | None  # at least one agent of the pool was starting or stopping: side by side counts once
    rest_ms: float | None       # of the outage: what the system takes between these, and the client to connect again
    victim: str = ""


def together(spans, until):
    """How long at least one of them lasted, in ms."""
    total, reached = 0, 0
    for begin, end in sorted(spans):
        end = min(end, until)
        total += max(0, end - max(begin, reached))
        reached = max(reached, end)
    return total / 1e6


def parts_of(outage, fence, actions):
    """Of the outage: what passed until the first thing was done about it, the fence, the resources; nothing of what there was not."""
    from_ns, to_ns = outage["from_ns"], outage["to_ns"]
    actions = [(max(begin, from_ns), end) for begin, end in actions if begin < to_ns and end > from_ns]
    first = min([begin for begin, _ in actions] + ([fence[0]] if fence else []), default=None)
    return (None if first is None else max(0, first - from_ns) / 1e6, (fence[1] - fence[0]) / 1e6 if fence else None,
            together(actions, to_ns) if actions else None)


def median(trials, name):
    values = [getattr(trial, name) for trial in trials if getattr(trial, name) is not None]
    return statistics.median(values) if values else None


def in_ms(value):
    return "-" if value is None else f"{value:.0f}"


def compared(ours, theirs):
    """How many times as long, by the medians; nothing where there is nothing to compare."""
    return None if not ours or not theirs or ours <= 0 else theirs / ours


def without_resources(trials):
    values = [trial.outage_ms - (trial.resources_ms or 0) for trial in trials]
    return statistics.median(values) if values else None


def slower_direction(trials):
    return max(([trial for trial in trials if trial.victim == victim] for victim in sorted({trial.victim for trial in trials})),
               key=lambda some: median(some, "outage_ms"))


class Comparison:
    def __init__(self, trials, ours):
        self.cells = {}  # (load, fault): {system: its trials}
        for trial in trials:
            self.cells.setdefault((trial.load, trial.fault), {}).setdefault(trial.system, []).append(trial)
        for systems in self.cells.values():
            systems.update({system: slower_direction(found) for system, found in systems.items()})
        self.ours = ours

    def ratios(self, load, fault, system):
        """Of the outage, and of the outage without the resources' own time."""
        found = self.cells[load, fault]
        ours, theirs = found.get(self.ours, []), found[system]
        return (compared(median(ours, "outage_ms"), median(theirs, "outage_ms")),
                compared(without_resources(ours), without_resources(theirs)) if median(theirs, "resources_ms") is not None else None)

    def rows(self, missed):
        """`missed`: (load, fault, system): how often the pool did not come back."""
        yield ["LOAD", "FAULT", "SYSTEM", "NODE", "OUTAGE", "DETECTION", "FENCE", "RESOURCES", "REST", "RATIO", "WITHOUT RESOURCES"]
        for (load, fault), systems in sorted(self.cells.items()):
            for system, trials in systems.items():
                took = [trial.outage_ms for trial in trials]
                gone = missed.get((load, fault, system), 0)
                yield [load, fault, system, trials[0].victim, f"{min(took):.0f} / {statistics.median(took):.0f} / {max(took):.0f} ({len(took)})" +
                       (f", missed {gone}" if gone else ""), *(in_ms(median(trials, part)) for part in PARTS),
                       *("-" if ratio is None else f"{ratio:.1f} x" for ratio in self.ratios(load, fault, system))]
        for (load, fault, system), gone in missed.items():
            if system not in self.cells.get((load, fault), {}):
                yield [load, fault, system, "", f"never served again ({gone})"]


def write_csv(path, trials, missed):
    """`missed`: as Comparison.rows has it; such a trial has a line without figures."""
    names = [field.name for field in dataclasses.fields(Trial)]
    with open(path, "w", newline="", encoding="utf-8") as file:
        out = csv.writer(file)
        out.writerow(names)
        for trial in trials:
            values = (getattr(trial, name) for name in names)
            out.writerow("" if value is None else f"{value:.3f}" if isinstance(value, float) else value for value in values)
        for key, times in missed.items():
            out.writerows([[*key] + [""] * (len(names) - len(key))] * times)
