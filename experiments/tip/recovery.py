"""The definition of recovery: the service serves its clients again as it does without the trigger."""

from collections.abc import Mapping
from math import sqrt

import msgspec

from splitbrain.actors.errors import is_answered
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.recording import Recording
from splitbrain.experiments.tip.trigger import Window

ENOUGH = 0.9  # the fraction of the baseline's responses that counts as recovered
_DEVIATIONS = 3  # standard deviations by which a single workload may fall short of that by chance


class WorkloadCounts(msgspec.Struct, frozen=True, array_like=True):
    """Counts of one workload's operations in the measured window of a run."""

    asked: int  # intended operations, including those that no client was free to send
    answered: int  # those answered in time
    by_rate: bool  # open loop: operations arrive at a rate, not when the previous one ends


def served(plan: Plan, recording: Recording, stretch: Window) -> dict[str, WorkloadCounts]:
    """Count, by workload, the operations that were due to start in the window and those that were answered."""
    intended = {part.called: 0 for part in plan.workloads}
    answered = dict(intended)
    for operation in recording.history:
        if stretch.since_ns <= operation.intended_ns < stretch.until_ns:
            intended[operation.workload] += 1
            answered[operation.workload] += is_answered(operation)
    for unsent in recording.abandoned:
        if stretch.since_ns <= unsent.intended_ns < stretch.until_ns:
            intended[unsent.workload] += 1
    by_rate = {part.called: bool(part.settings["rate"] or part.settings["phases"]) for part in plan.workloads}
    return {name: WorkloadCounts(intended[name], answered[name], by_rate[name]) for name in intended}


def has_recovered(now: Mapping[str, WorkloadCounts], calm: Mapping[str, WorkloadCounts]) -> bool:
    """Whether clients get at least the fraction ENOUGH of the responses that they get without the trigger.

    In an open loop the number of operations varies by chance, so the share of answered ones is compared instead.
    Each workload must also recover by itself, or a large one would hide a small one that gets no responses.

    Args:
        now: the counts of the run with the trigger.
        calm: the baseline: the same window of a run with the same seed and without the trigger.
    """
    expected = {}
    for name, baseline in calm.items():
        scale = now[name].asked / baseline.asked if baseline.by_rate and baseline.asked else 1.0
        expected[name] = ENOUGH * baseline.answered * scale
    each_recovered = all(now[name].answered >= least - _DEVIATIONS * sqrt(least) for name, least in expected.items())
    return each_recovered and sum(counts.answered for counts in now.values()) >= sum(expected.values())


def is_healthy(calm: Mapping[str, WorkloadCounts]) -> bool:
    """Whether a run without the trigger serves its clients; otherwise recovery is undefined."""
    return all(
        counts.answered >= ENOUGH * counts.asked if counts.by_rate else counts.answered > 0 for counts in calm.values()
    )
