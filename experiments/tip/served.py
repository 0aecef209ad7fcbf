"""The definition of recovery: the service serves its clients again as it does without the trigger."""

from collections.abc import Mapping
from math import sqrt

import msgspec

from splitbrain.actors.errors import is_answered
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.tip.trigger import Stretch

ENOUGH = 0.9  # of the answers that clients get without the trigger
_DEVIATIONS = 3  # by which the answers of a single workload may fall short of that by chance


class Served(msgspec.Struct, frozen=True, array_like=True):
    """One workload's operations in a stretch of a run."""

    asked: int  # those that no client was free to send included
    answered: int  # in time
    by_rate: bool  # whether they come at a rate, and not when the last one has ended


def served(plan: Plan, recording: Recording, stretch: Stretch) -> dict[str, Served]:
    """By workload, how many operations that were meant to start in that stretch were answered."""
    asked = {part.called: 0 for part in plan.workloads}
    answered = dict(asked)
    for one in recording.history:
        if stretch.since_ns <= one.intended_ns < stretch.until_ns:
            asked[one.workload] += 1
            answered[one.workload] += is_answered(one)
    for unsent in recording.abandoned:
        if stretch.since_ns <= unsent.intended_ns < stretch.until_ns:
            asked[unsent.workload] += 1
    by_rate = {part.called: bool(part.settings["rate"] or part.settings["phases"]) for part in plan.workloads}
    return {name: Served(asked[name], answered[name], by_rate[name]) for name in asked}


def is_back(now: Mapping[str, Served], calm: Mapping[str, Served]) -> bool:
    """Whether clients get ENOUGH of the answers that they get without the trigger.

    Where operations come at a rate, their number varies by chance, so their share is compared, not their number.
    Each workload must be back too, or a large one would hide a small one that gets no answers.

    Args:
        calm: the same stretch of a run with the same seed and without the trigger.
    """
    expected = {}
    for name, before in calm.items():
        drawn = now[name].asked / before.asked if before.by_rate and before.asked else 1.0
        expected[name] = ENOUGH * before.answered * drawn
    each = all(now[name].answered >= least - _DEVIATIONS * sqrt(least) for name, least in expected.items())
    return each and sum(one.answered for one in now.values()) >= sum(expected.values())


def is_well(calm: Mapping[str, Served]) -> bool:
    """Whether a run without the trigger serves its clients; otherwise recovery is undefined."""
    return all(one.answered >= ENOUGH * one.asked if one.by_rate else one.answered > 0 for one in calm.values())
