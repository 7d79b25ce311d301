"""Decides whether the watcher has seen enough to rule out two owners."""

from typing import Any

MAX_UNWATCHED_SHARE = 0.25


def blind_spots(result: dict[str, Any], changes: list[dict[str, Any]]) -> list[str]:
    """A busy kernel can block the watcher. That matters if a pool moves meanwhile, or if much of the run is missed."""
    found = []
    for gap in result["long_gaps"]:
        seen = [change for change in changes if gap["from_ns"] <= change["when_ns"] <= gap["to_ns"]]
        for pool in result["pools"]:
            if len({change["node"] for change in seen if change["pool"] == pool}) > 1:
                found.append(f"{pool} moved while the watcher was blocked")
    unwatched_ms = sum(gap["to_ns"] - gap["from_ns"] for gap in result["long_gaps"]) / 1e6
    if unwatched_ms >= MAX_UNWATCHED_SHARE * result["watched_ms"]:
        found.append(f"the watcher was blocked for {unwatched_ms:.0f} of {result['watched_ms']:.0f} ms")
    return found
