"""Whether a service has recovered: the table of users shows them served again as they are without the trigger."""

from collections.abc import Mapping
from dataclasses import replace
from math import sqrt

import msgspec

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics.user_table import table_with
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.final_phase import before_final_wait
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.tools.capacity.tip.trigger import Window

ENOUGH = 0.9  # the fraction of the baseline's responses that counts as recovered
_DEVIATIONS = 3  # standard deviations by which a single workload may fall short of that by chance


class WorkloadCounts(msgspec.Struct, frozen=True, array_like=True):
    """What the users of one workload saw in the measured window of a run."""

    asked: int  # intended operations, including those that no client was free to send
    answered: int  # those that were served: answered, and neither refused nor late
    by_rate: bool  # open loop: operations arrive at a rate, not when the previous one ends
    down_share: float = 0.0  # the downtime of its worst group, as a share of the window
    is_still_down: bool = False  # that downtime lasts to the end of the run
    refused: int = 0


def served(plan: Plan, recording: Recording, stretch: Window) -> dict[str, WorkloadCounts]:
    """What each workload's users saw in the window."""
    from splitbrain.experiments.results.harms.evidence.classes import classify  # lazy: they import numpy
    from splitbrain.experiments.results.harms.evidence.gather import evidence_of_requests

    run, span = before_final_wait(recording), Span(*stretch)
    table = table_with(run, stale={})  # a stale answer counts as served
    classified, refused = {}, {}
    for group, rows in table.requests.items():
        awaited = rows.where(rows.answered | ~rows.served)
        classes = classify(evidence_of_requests(run, table, {group: awaited}, {}))
        classified[group] = awaited._replace(answered=classes.answered > 0, served=classes.fine > 0)
        refused[group] = int(awaited.where(classes.refused > 0).due_in(span).sizes.sum())
    table = replace(table, requests=classified)

    def counts(workload: str) -> WorkloadCounts:
        groups = table.groups(workload=workload)
        requests = [table.requests[group].due_in(span) for group in groups]
        return WorkloadCounts(
            asked=sum(int(each.sizes.sum()) for each in requests),
            answered=sum(int(each.sizes[each.served].sum()) for each in requests),
            by_rate=workload not in table.closed_loops,
            down_share=(table.downtime_ms(groups, span) or 0) * 1e6 / (span.end_ns - span.begin_ns),
            is_still_down=table.is_lower_bound(groups),
            refused=sum(refused[group] for group in groups),
        )

    return {part.called: counts(part.called) for part in plan.workloads}


def has_recovered(now: Mapping[str, WorkloadCounts], calm: Mapping[str, WorkloadCounts]) -> bool:
    """Whether clients are served at least the fraction ENOUGH of what they are without the trigger.

    In an open loop the number of operations varies by chance, so the share of served ones is compared instead.
    Each workload must also recover by itself, and no group be still down, or many users would hide a few.

    Args:
        now: the counts of the run with the trigger.
        calm: the baseline: the same window of a run with the same seed and without the trigger.
    """
    if any(
        own.is_still_down and 1 - own.down_share < ENOUGH * (1 - calm[name].down_share) for name, own in now.items()
    ):
        return False
    expected = {}
    for name, baseline in calm.items():
        scale = now[name].asked / baseline.asked if baseline.by_rate and baseline.asked else 1.0
        expected[name] = ENOUGH * baseline.answered * scale
    each_recovered = all(now[name].answered >= least - _DEVIATIONS * sqrt(least) for name, least in expected.items())
    return each_recovered and sum(counts.answered for counts in now.values()) >= sum(expected.values())


def is_healthy(calm: Mapping[str, WorkloadCounts]) -> bool:
    """Whether a run without the trigger serves its clients; otherwise recovery is undefined.

    Refusals without a fault, such as a lock's, are a part of the service.
    """
    return all(
        counts.answered + counts.refused >= (ENOUGH * counts.asked if counts.by_rate else 1) for counts in calm.values()
    )
