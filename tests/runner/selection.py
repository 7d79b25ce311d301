"""Chooses the stages of a run, and their order."""

from history import History
from stage import Stage, Tier


def with_builds(wanted: list[Stage], stages: list[Stage]) -> list[Stage]:
    """`wanted` in its order, each after the builds that it needs."""
    by_name = {stage.name: stage for stage in stages}
    chosen: dict[str, Stage] = {}

    def add(stage: Stage) -> None:
        if stage.after:
            add(by_name[stage.after])
        chosen.setdefault(stage.name, stage)
    for stage in wanted:
        add(stage)
    return list(chosen.values())


def remaining(stages: list[Stage], history: History) -> list[Stage]:
    """What a full run has left to do at this revision. The stage that has waited longest comes first, so that neither
    a new commit nor a stage that keeps failing makes short runs repeat the same stages."""
    left = [stage for stage in stages if not history.is_current(stage.name) and not stage.is_build]
    left.sort(key=lambda stage: history.of(stage.name).ended_s)
    return with_builds(left, stages)


def of_tier(stages: list[Stage], tier: Tier) -> list[Stage]:
    if tier == Tier.RELEASE:
        return with_builds([stage for stage in stages if stage.tier == tier], stages)
    return [stage for stage in stages if stage.tier <= tier]
