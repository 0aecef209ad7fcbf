"""Draws the faults of a run in real time: few, and long enough for real time-outs to expire.

The simulator's noise and adversaries rely on windows of milliseconds, and on thousands of runs.
"""

from collections.abc import Iterator
from random import Random
from typing import Any

from splitbrain.actors.settings import SECOND
from splitbrain.chaos.fault_groups import ADD_UP
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.search_space import Kind, SearchSpace, drawn, log_uniform

MOST_KINDS = 3  # in a run
SCALES = (0.5, 2.0)  # factors on a fault's length in the file
GAPS = (0.5, 2.0)  # between two faults, in seconds; less in a very short run
PERMANENT = 0.25  # probability of each fault that the file keeps active throughout
OVERLAP = 0.3  # probability that the next fault begins before one has ended


def real_faults(space: SearchSpace, rng: Random, safety_ns: int, servers: tuple[str, ...]) -> Iterator[dict[str, Any]]:
    """Explicit steps: first the permanent faults, then the timed ones."""
    aims = strength.aims_of(rng, servers, elects=space.elects, services=space.services)
    recurring = [kind for kind in space.safe if kind.weight or kind.fault_type.is_momentary]
    permanent = [kind for kind in space.safe if kind not in recurring]
    chosen = [kind for kind in permanent if rng.random() < PERMANENT]
    if permanent and not (chosen or recurring):
        chosen = [rng.choice(permanent)]
    for kind in chosen:
        yield {"at": "0s", **drawn(kind, aims, rng), "for": duration_text(safety_ns)}
    if recurring:
        enabled = rng.sample(recurring, rng.randint(1, min(MOST_KINDS, len(recurring))))
        yield from _timed(enabled, aims, rng, safety_ns)


def _timed(kinds: list[Kind], aims: tuple[str, ...], rng: Random, safety_ns: int) -> Iterator[dict[str, Any]]:
    unit_ns = min(SECOND, safety_ns // 4)  # the shortest fault
    at_ns, ends_ns = unit_ns * rng.uniform(*GAPS), dict[str, int]()
    while (begin_ns := strength.rounded(int(at_ns))) + unit_ns < safety_ns:
        kind = rng.choice(kinds)
        lasts_ns = max(unit_ns, int((kind.lasts_ns or unit_ns) * log_uniform(rng, *SCALES)))
        lasts_ns = strength.rounded(min(lasts_ns, safety_ns - begin_ns))
        if kind.fault not in ADD_UP or ends_ns.get(kind.fault, 0) <= begin_ns:
            length = {} if kind.fault_type.is_momentary else {"for": duration_text(lasts_ns)}
            yield {"at": duration_text(begin_ns), **drawn(kind, aims, rng), **length}
            ends_ns[kind.fault] = begin_ns + lasts_ns
        at_ns += lasts_ns * rng.uniform(0.2, 1) if rng.random() < OVERLAP else lasts_ns + unit_ns * rng.uniform(*GAPS)
