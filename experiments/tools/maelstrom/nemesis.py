"""Maelstrom's nemeses as steps of a schedule: each starts and stops in turn, after uniformly distributed pauses."""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from splitbrain.actors.settings import MS
from splitbrain.chaos.schedule import MINORITY
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.setting_text import duration_text

NEMESES = ("partition", "kill", "pause", "one-way")
PARTITIONS = ("partition", "one-way")
SMALLEST_RING = 4  # with fewer servers, each one's majority includes all others


def nemesis_steps(
    nemeses: Sequence[str], *, seed: int, servers: int, duration_ns: int, interval_ns: int
) -> list[dict[str, Any]]:
    """The steps of these nemeses in order of time. `interval_ns` is the mean time between a start and a stop.

    None of them must be tested: a drawn length may be too short to meet a request, and another nemesis may have taken
    servers down already.
    """
    timed = [
        (at_ns, {"at": duration_text(at_ns), **fault, "for": duration_text(for_ns), "allow_empty": True})
        for name in nemeses
        for at_ns, for_ns in _periods(stream(seed, "nemesis", name), duration_ns, interval_ns)
        if (fault := _fault(name, servers, stream(seed, "nemesis", name, at_ns)))
    ]
    return [step for _, step in sorted(timed, key=lambda item: item[0])]


def _periods(rng: Random, duration_ns: int, interval_ns: int) -> Iterator[tuple[int, int]]:
    """(start, length) of each fault. The first starts in the first half of the run, so that no run lacks one."""
    at_ns = _pause_ns(rng, min(2 * interval_ns, duration_ns // 2))
    while at_ns < duration_ns:
        for_ns = min(_pause_ns(rng, 2 * interval_ns), duration_ns - at_ns)
        yield at_ns, for_ns
        at_ns += for_ns + _pause_ns(rng, 2 * interval_ns)


def _pause_ns(rng: Random, longest_ns: int) -> int:
    return rng.randint(1, max(1, longest_ns // MS)) * MS


def _fault(name: str, servers: int, rng: Random) -> dict[str, Any] | None:
    """One fault of a nemesis; None for a partition of a single server."""
    if name not in PARTITIONS:
        targets = ("random", "random majority", "all", *(("random minority",) if servers > 2 else ()))
        return {name: {"nodes": rng.choice(targets)}, "max_affected": MINORITY}
    if servers == 1:
        return None
    if name == "one-way":
        return {"partition": {rng.choice(("isolate", "halves")): "random", "direction": rng.choice(("in", "out"))}}
    return rng.choice(partitions_of(servers))


def partitions_of(servers: int) -> list[dict[str, Any]]:
    """The kinds of partitions: one server alone, halves, less than a third, and a ring of majorities."""
    kinds = [{"isolate": "random"}, {"halves": "random"}, {"isolate": f"random {max(1, (servers - 1) // 3)}"}]
    kinds += [{"ring": "majorities"}] if servers >= SMALLEST_RING else []
    return [{"partition": kind} for kind in kinds]
