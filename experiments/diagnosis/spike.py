"""Finds the latency spike of a run: the period in which slow operations cluster, if there is one.

It begins and ends where the count of slow operations beyond the tolerated share is largest. Source: Page, "Continuous
inspection schemes", 1954 (CUSUM), with both ends open.
"""

from bisect import bisect_left
from collections.abc import Sequence
from math import log
from typing import NamedTuple

from splitbrain.experiments.metrics.percentiles import percentile

CALMEST = 0.25  # share of the time whose operations define the usual p99
LIMITS = ((1.0, 0.05, 0.03), (1.5, 0.05, 0.03), (3.0, 0.01, 0.01))
"""Each limit is (multiple of the usual p99 that counts as slow, tolerated share of slow operations, minimum share of
all operations). The minimum is needed because some operations meet in a queue by chance. A few much slower operations
are as significant as many slightly slower ones.
"""
CHANCE = 8.0  # log likelihood ratio to an even spread; chance seldom gives more
WORSE = 1.7  # times the p99 of the rest: less is no spike
ENOUGH = 100  # operations needed for a p99


class Timed(NamedTuple):
    """When an operation was to begin, and how long it took."""

    begin_ns: int
    took_ns: int


class Spike(NamedTuple):
    """A stretch of slow operations."""

    begin_ns: int
    end_ns: int
    p99_ns: int
    calm_p99_ns: int  # of the rest of the run
    limit_ns: float  # operations slower than this cluster here
    surprise: float  # how unlikely that is by chance, as a log likelihood ratio


class TooFew(ValueError):
    """There are too few operations for a p99."""


def find(operations: Sequence[Timed], from_ns: int, to_ns: int) -> tuple[Spike | None, int]:
    """The spike of a run, None if there is none; and the p99 of its calm time.

    Args:
        operations: in order of their beginnings; those between the two times count.

    Raises: TooFew.
    """
    counted = [one for one in operations if from_ns <= one.begin_ns < to_ns]
    if len(counted) < 2 * ENOUGH:
        raise TooFew(f"{len(counted)} operations are too few to compare two p99 values; it takes {2 * ENOUGH}")
    usual_ns = _usual_ns(counted)
    found = [_gathered(counted, times * usual_ns, tolerated, least) for times, tolerated, least in LIMITS]
    spike = max((one for one in found if one is not None), key=lambda one: one.surprise, default=None)
    return spike, _p99_ns(counted) if spike is None else spike.calm_p99_ns


def _gathered(operations: Sequence[Timed], limit_ns: float, tolerated: float, least: float) -> Spike | None:
    """The period in which operations slower than this cluster, if that is significant and large enough."""
    slow = [one.took_ns > limit_ns for one in operations]
    begin, end = _densest(slow, tolerated)
    if sum(slow[begin:end]) < least * len(slow):
        return None
    inside, outside = operations[begin:end], [*operations[:begin], *operations[end:]]
    if len(outside) < ENOUGH or (chance := surprise(slow, begin, end)) < CHANCE:
        return None
    calm_ns, worst_ns = _p99_ns(outside), _p99_ns(inside)
    if worst_ns < WORSE * calm_ns:
        return None
    return Spike(inside[0].begin_ns, inside[-1].begin_ns, worst_ns, calm_ns, limit_ns, chance)


def _usual_ns(operations: Sequence[Timed]) -> int:
    """The p99 of the calmest stretch. Stretches are equal in time: a surge may hold nearly all operations of a run."""
    times_ns = [one.begin_ns for one in operations]
    length_ns = max(10, int((times_ns[-1] - times_ns[0]) * CALMEST))
    found = [_p99_ns(operations)]
    for from_ns in range(times_ns[0], times_ns[-1] - length_ns + 1, length_ns // 10):
        begin = min(bisect_left(times_ns, from_ns), len(operations) - ENOUGH)
        found.append(_p99_ns(operations[begin : max(begin + ENOUGH, bisect_left(times_ns, from_ns + length_ns))]))
    return min(found)


def _p99_ns(operations: Sequence[Timed]) -> int:
    found = percentile(sorted(one.took_ns for one in operations), 990)  # type: ignore[arg-type]
    assert found is not None
    return found


def _densest(slow: Sequence[bool], tolerated: float) -> tuple[int, int]:
    """The period with the most slow operations beyond the tolerated share, as (begin, end)."""
    best, found, total, begin = 0.0, (0, 0), 0.0, 0
    for place, one in enumerate(slow):
        if total <= 0:
            total, begin = 0.0, place
        total += one - tolerated
        if total > best:
            best, found = total, (begin, place + 1)
    return found


def surprise(slow: Sequence[bool], begin: int, end: int) -> float:
    """The log likelihood ratio of the slow ones between two places, to an even spread over all."""
    found, size, total, count = sum(slow[begin:end]), end - begin, sum(slow), len(slow)
    return _likelihood(found, size) + _likelihood(total - found, count - size) - _likelihood(total, count)


def _likelihood(found: int, size: int) -> float:
    """The log likelihood of `found` among `size`, at the observed rate."""
    if found in (0, size):
        return 0.0
    return found * log(found / size) + (size - found) * log(1 - found / size)
