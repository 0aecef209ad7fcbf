"""The mean latency of answered requests in the time without a fault. Unlike a percentile, it moves with any tail."""

from collections.abc import Sequence
from math import sqrt

import numpy as np

from splitbrain.experiments.compare.users.measures import LEAST_RISE_OF_MEAN
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.requests import Group, Requests, merged
from splitbrain.experiments.measure.users.table import Table

# One side's late answers match the other's failures only on average, as two Poisson counts do. So their number may be
# higher by this many standard deviations.
DEVIATIONS = 3


def undisturbed_requests(table: Table, groups: Sequence[Group], spans: Sequence[Span]) -> Requests:
    """The requests that were due in some spans without a fault, except those that the next fault found open."""
    parts = []
    for span in spans:
        for group in groups:
            requests = table.requests[group].due_in(span)
            is_last = span.end_ns >= table.span.end_ns
            parts.append(requests if is_last else requests.where(requests.ended_ns <= span.end_ns))
    return merged(parts)


def mean_ms(requests: Requests, *, without_slowest: int = 0) -> float | None:
    """The mean latency of the answered requests, except so many of the slowest; None if none is left."""
    answers = requests.where(requests.answered)
    sizes = answers.sizes
    if without_slowest:
        answers = answers.where(answers.waits_ms.argsort()[::-1])
        sizes = (answers.sizes.cumsum() - without_slowest).clip(0, answers.sizes)  # an index may hold several requests
    return float(np.average(answers.waits_ms, weights=sizes)) if sizes.any() else None


def is_due_to_more_answers(faster: Requests, slower: Requests) -> bool:
    """Whether a side has the higher mean only because it answers, though late, what the other fails to.

    If it has 16 more answers, its slowest 16 + 3 * 4 are left out. The mean of the rest must show no rise that matters.
    """
    further_answers = round((_share_answered(slower) - _share_answered(faster)) * int(slower.sizes.sum()))
    if further_answers <= 0:
        return False
    faster_ms = mean_ms(faster)
    slower_ms = mean_ms(slower, without_slowest=further_answers + round(DEVIATIONS * sqrt(further_answers)))
    return faster_ms is None or slower_ms is None or slower_ms < LEAST_RISE_OF_MEAN * faster_ms


def _share_answered(requests: Requests) -> float:
    return float(np.average(requests.answered, weights=requests.sizes))
