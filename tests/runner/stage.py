"""What a stage of tests/run is."""

import enum
from dataclasses import dataclass


class Tier(enum.IntEnum):
    """Each tier includes the ones before it, except that RELEASE has only its own stages."""
    FAST = 1
    DEFAULT = 2
    RELEASE = 3
    FULL = 4


@dataclass(frozen=True)
class Stage:
    name: str
    tier: Tier
    description: str
    commands: list[list[str]]
    after: str | None = "build"  # the stage that must have passed
    packages: tuple[str, ...] = ("tests",)  # purposes of deploy/setup
    root: bool = False
    background: bool = False  # runs at idle priority while the following stages wait for their nodes

    @property
    def is_build(self) -> bool:
        return self.name.partition("-")[0] == "build"
