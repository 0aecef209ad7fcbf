"""Noise: faults of random number, spacing and length, and faults that last the whole safety phase."""

from collections.abc import Iterator
from random import Random
from typing import Any

from splitbrain.actors.settings import MS
from splitbrain.chaos.fault_groups import ADD_UP
from splitbrain.chaos.faults.slow_fsync import SlowFsync
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.cluster.streams import stream
from splitbrain.experiments.define.spec.quantities import duration_range_ns
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace, drawn, log_uniform

FEWEST_KINDS, MOST_KINDS = 0.04, 0.9  # share of the file's kinds of faults that a run enables
FEWEST, MOST = 2, 50  # faults in a run
SHORTEST_SCALE, LONGEST_SCALE = 0.01, 0.6  # factor on a fault's length in the file, which may be minutes
BURSTS = (0.0, 0.0, 0.4, 0.8)  # share of the faults that closely follow another
GAPS_NS = (MS, 300 * MS)

CHRONIC = (0, 0, 1, 1, 1, 2)
"""Choices for the number of faults that last the whole safety phase: a permanently bad disk, clock or link."""
APART = 0.4
"""Probability that clocks drift apart throughout, if the run enables drifts."""
DEGRADING_FAULTS = (LinkFault, NodeFault, SlowFsync)
"""Faults that degrade their nodes but leave them running."""

OWN = (0, 1, 1, 2, 3)
"""Choices for the number of times that a user's fault is injected in a run."""


def noise_of(space: SearchSpace, rng: Random, safety_ns: int, servers: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Explicit steps: first the permanent faults, then the timed ones."""
    aims = strength.aims_of(rng, servers, elects=space.elects, services=space.services)
    share = log_uniform(rng, FEWEST_KINDS, MOST_KINDS)  # of the kinds of faults, enabled in this run
    enabled = [kind for kind in space.safe if rng.random() < share]
    if space.safe and not enabled:
        enabled = [rng.choice(space.safe)]
    for kind in enabled:
        if not kind.weight:
            yield {"at": "0s", **drawn(kind, aims, rng), "for": duration_text(safety_ns)}
    recurring = [kind for kind in enabled if kind.weight]
    if recurring:
        permanent = list(chronic(recurring, aims, rng, safety_ns, servers))
        yield from permanent
        yield from timed([kind for kind in recurring if not is_already_active(kind, permanent)], aims, rng, safety_ns)


def own_faults_of(space: SearchSpace, seed: int, safety_ns: int) -> Iterator[dict[str, Any]]:
    """The user-defined faults that declare no effects, at random times and with the file's settings."""
    for index, step in enumerate(space.own):
        rng = stream(seed, "hunt", "own", index)
        shortest_ns, longest_ns = duration_range_ns(step["for"]) if "for" in step else (safety_ns, safety_ns)
        for _ in range(rng.choice(OWN)):
            at_ns = strength.rounded(rng.randrange(safety_ns))
            lasts_ns = rng.randrange(shortest_ns, longest_ns + 1, MS) if shortest_ns < longest_ns else longest_ns
            yield {**step, "at": duration_text(at_ns), "for": duration_text(max(MS, min(lasts_ns, safety_ns - at_ns)))}


def timed(kinds: list[Kind], aims: tuple[str, ...], rng: Random, safety_ns: int) -> Iterator[dict[str, Any]]:
    """Faults at drawn times of the safety phase, some of them in bursts."""
    if not kinds:
        return
    number = round(log_uniform(rng, FEWEST, MOST))
    scale = log_uniform(rng, SHORTEST_SCALE, LONGEST_SCALE)
    burst, gap_ns = rng.choice(BURSTS), log_uniform(rng, *GAPS_NS)
    steps: list[tuple[int, int, dict[str, Any]]] = []  # (begin, end, step)
    at_ns = end_ns = 0
    for _ in range(number):
        if steps and rng.random() < burst:
            at_ns = rng.choice((at_ns, end_ns)) + round(rng.expovariate(1 / gap_ns))
        else:
            at_ns = rng.randrange(safety_ns)
        at_ns = strength.rounded(min(at_ns, safety_ns - MS))
        (kind,) = rng.choices(kinds, [kind.weight for kind in kinds])
        lasts_ns = strength.rounded(round(rng.expovariate(1 / ((kind.lasts_ns or MS) * scale))))
        end_ns = min(at_ns + max(lasts_ns, MS // 10), safety_ns)
        step = {"at": duration_text(at_ns), **drawn(kind, aims, rng)}
        if not kind.fault_type.is_momentary:
            step["for"] = duration_text(end_ns - at_ns)
        if kind.fault not in ADD_UP or not _overlaps(steps, kind.fault, at_ns, end_ns):
            steps.append((at_ns, end_ns, step))
    yield from (step for _, _, step in sorted(steps, key=lambda entry: entry[0]))


def chronic(
    kinds: list[Kind], aims: tuple[str, ...], rng: Random, safety_ns: int, servers: tuple[str, ...]
) -> Iterator[dict[str, Any]]:
    """Faults that last the whole safety phase, at most one of each kind."""
    candidates = [kind for kind in kinds if kind.lasts_ns is not None and issubclass(kind.fault_type, DEGRADING_FAULTS)]
    for kind in rng.sample(candidates, min(len(candidates), rng.choice(CHRONIC))):
        if kind.fault not in ADD_UP:
            yield {"at": "0s", **drawn(kind, aims, rng), "for": duration_text(safety_ns)}
    drifts = [kind for kind in kinds if kind.fault in ADD_UP]
    if drifts and rng.random() < APART:
        yield from apart(rng.choice(drifts), rng, safety_ns, servers)


def apart(kind: Kind, rng: Random, safety_ns: int, servers: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Drift the clocks of some servers one way and those of the others the opposite way, for the whole safety phase."""
    names = rng.sample(servers, len(servers))
    cut = rng.randrange(1, max(2, len(servers)))
    for side, sign in ((names[:cut], 1), (names[cut:], -1)):
        if side:
            settings = {**kind.step[kind.fault], "ppm": sign * abs(kind.step[kind.fault]["ppm"]), "nodes": sorted(side)}
            yield {"at": "0s", **kind.step, kind.fault: settings, "for": duration_text(safety_ns)}


def is_already_active(kind: Kind, chronic: list[dict[str, Any]]) -> bool:
    """Whether this kind is in ADD_UP and is already active throughout."""
    return kind.fault in ADD_UP and any(kind.fault in step for step in chronic)


def _overlaps(steps: list[tuple[int, int, dict[str, Any]]], fault: str, at_ns: int, end_ns: int) -> bool:
    """Whether a fault of this kind is already active in that interval."""
    return any(fault in step and begin < end_ns and at_ns < end for begin, end, step in steps)
