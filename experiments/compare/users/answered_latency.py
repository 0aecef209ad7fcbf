"""The latency of only the requests that got an answer, by which a side that answers more can look slower."""

from math import inf, sqrt

import numpy as np

from splitbrain.experiments.compare.users.measures import MEAN, TAIL, Measure
from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.users.requests import Requests

# One side's late answers match the other's failures only on average, as two Poisson counts do. So their number may be
# higher by this many standard deviations.
DEVIATIONS = 3


def answered_ms(measure: Measure, requests: Requests, *, up_to_ms: float = inf) -> float | None:
    """The mean, the p50 or the p99 of the answers that took no longer than `up_to_ms`; None without any."""
    waits_ms = requests.waits_ms
    is_counted = requests.answered & (waits_ms <= up_to_ms)
    if not is_counted.any():
        return None
    waits_ms, sizes = waits_ms[is_counted], requests.sizes[is_counted]
    if measure is MEAN:
        return float(np.average(waits_ms, weights=sizes))
    return weighted_percentile(waits_ms, sizes, 990 if measure is TAIL else 500)


def slowest_comparable_ms(slower: Requests, *, faster: Requests) -> float:
    """The wait beyond which the slower side's answers may be those that the faster side did not give at all.

    If it has 16 more answers, those are its slowest 16 + 3 * √16. The result is infinite if it has no more answers.
    """
    further_answers = round((_share_answered(slower) - _share_answered(faster)) * int(slower.sizes.sum()))
    if further_answers <= 0:
        return inf
    answers = slower.where(slower.answered)
    slowest_first = answers.where(answers.waits_ms.argsort()[::-1])
    excused = further_answers + round(DEVIATIONS * sqrt(further_answers))
    comparable = slowest_first.where(slowest_first.sizes.cumsum() > excused)
    return float(comparable.waits_ms.max(initial=0))


def _share_answered(requests: Requests) -> float:
    return float(np.average(requests.answered, weights=requests.sizes))
