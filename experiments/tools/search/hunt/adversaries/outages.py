"""Adversaries of few, long outages that outlast the system's retention times, with no other faults to mask them."""

from collections.abc import Iterator

from splitbrain.actors.settings import MS
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.tools.search.hunt import strength
from splitbrain.experiments.tools.search.hunt.adversaries.context import (
    AdversaryContext,
    Step,
    aimed,
    lasting,
    target_of,
)
from splitbrain.experiments.tools.search.hunt.adversaries.operators import OUTAGES

GAPS_NS = (20 * MS, 600 * MS)
OVERLAPS_NS = (100 * MS, 800 * MS)


def repeat_fault(scene: AdversaryContext) -> Iterator[Step]:
    """Repeat one fault of the file, alone, and on the same server if it takes a target."""
    if not (kinds := scene.like(*OUTAGES)):
        return
    kind = scene.choice(kinds)
    step = aimed(kind, scene.rng.choice(scene.servers)) if target_of(kind) else kind.step
    at_ns = 0
    while (at_ns := at_ns + scene.time_ns(*GAPS_NS)) < scene.safety_ns:
        lasts_ns = min(scene.time_ns(scene.safety_ns // 8, scene.safety_ns), scene.safety_ns - at_ns)
        yield {"at": duration_text(at_ns), **lasting(step, lasts_ns)}
        at_ns += lasts_ns


def keep_away(scene: AdversaryContext) -> Iterator[Step]:
    """Take one server down until the recovery phase, so that no later write repairs what it has missed."""
    if kinds := scene.aimable(*OUTAGES):
        at_ns = strength.rounded(scene.rng.randrange(scene.safety_ns))
        step = aimed(scene.choice(kinds), scene.rng.choice(scene.servers))
        yield {"at": duration_text(at_ns), **lasting(step, scene.safety_ns - at_ns)}


def overlap_outages(scene: AdversaryContext) -> Iterator[Step]:
    """Take a server down for long while it substitutes for another one, which soon returns."""
    kinds = scene.aimable(*OUTAGES)
    if not kinds or len(scene.servers) < 2:
        return
    first, second = (aimed(scene.choice(kinds), name) for name in scene.rng.sample(scene.servers, 2))
    at_ns, before_ns, both_ns = (scene.time_ns(*OVERLAPS_NS) for _ in range(3))
    if at_ns + before_ns + both_ns < scene.safety_ns:
        yield {"at": duration_text(at_ns), **lasting(first, before_ns + both_ns)}
        yield {"at": duration_text(at_ns + before_ns), **lasting(second, scene.safety_ns - at_ns - before_ns)}
