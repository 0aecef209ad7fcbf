"""Finds the latency spike of a run: the period in which slow operations cluster, if there is one.

It begins and ends where the count of slow operations beyond the tolerated share is largest. Source: Page, "Continuous
inspection schemes", 1954 (CUSUM), with both ends open.
"""

from bisect import bisect_left
from collections.abc import Sequence
from math import log
from operator import itemgetter
from typing import NamedTuple

from splitbrain.experiments.metrics.percentiles import percentile

CALMEST = 0.25  # share of the time whose operations define the usual p99
LIMITS = ((1.0, 0.05, 0.03), (1.5, 0.05, 0.03), (3.0, 0.01, 0.01), (3.0, 0.2, 0.01), (10.0, 0.05, 0.0))
"""Each limit is (multiple of the usual p99 that counts as slow, tolerated share of slow operations, minimum share of
all operations). The minimum is needed because some operations meet in a queue by chance. A few much slower operations
are as significant as many slightly slower ones. A high tolerance keeps two spikes apart.
"""
LASTING = ((1.5, 0.05, 0.1), (3.0, 0.02, 0.03))
"""Limits for a rise that leaves less calm time than that. They are stricter: the p99 of a short stretch may be low by
chance."""
CHANCE = 8.0  # log likelihood ratio to an even spread; chance seldom gives more
WORSE = 1.7  # times the p99 of the rest: less is no spike
CLUSTER = 4  # slow operations close together; fewer are the usual tail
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
    calm_p99_ns: int  # of the rest of the run, without `others`
    limit_ns: float  # operations slower than this cluster here
    surprise: float  # how unlikely that is by chance, as a log likelihood ratio
    others: tuple[tuple[int, int], ...] = ()  # the begins and ends of further stretches of slow operations, in order

    def is_calm(self, time_ns: int) -> bool:
        """Whether a time lies outside all stretches of slow operations."""
        following = bisect_left(self.others, time_ns, key=itemgetter(1))
        is_in_other = following < len(self.others) and self.others[following][0] <= time_ns
        return not (is_in_other or self.begin_ns <= time_ns <= self.end_ns)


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
    starts = range(0, len(counted) - ENOUGH + 1, ENOUGH // 4)
    lowest_ns = min(p99_ns(counted[start : start + ENOUGH]) for start in starts)
    found = [_gathered(counted, times * usual_ns, tolerated, least) for times, tolerated, least in LIMITS]
    lasting = [_gathered(counted, times * lowest_ns, tolerated, least) for times, tolerated, least in LASTING]
    found += [one for one in lasting if one is not None and one.begin_ns > counted[ENOUGH // 4].begin_ns]  # no fall
    spikes = [one for one in found if one is not None]
    calmest_ns = min((one.calm_p99_ns for one in spikes), default=0)
    whole = [one for one in spikes if one.calm_p99_ns <= WORSE * calmest_ns]  # the others leave a part of the rise out
    spike = max(whole, key=lambda one: one.surprise, default=None)
    return spike, p99_ns(counted) if spike is None else spike.calm_p99_ns


def _gathered(operations: Sequence[Timed], limit_ns: float, tolerated: float, least: float) -> Spike | None:
    """The period in which operations slower than this cluster, if that is significant and large enough."""
    slow = [one.took_ns > limit_ns for one in operations]
    begin, end = _densest(slow, tolerated)
    if sum(slow[begin:end]) < max(1, least * len(slow)) or (chance := surprise(slow, begin, end)) < CHANCE:
        return None
    inside = operations[begin:end]
    others = (*_clusters(operations[:begin], limit_ns), *_clusters(operations[end:], limit_ns))
    spike = Spike(inside[0].begin_ns, inside[-1].begin_ns, 0, 0, limit_ns, chance, others)
    calm = [one for one in operations if spike.is_calm(one.begin_ns)]
    if len(calm) < ENOUGH:
        return None
    worst_ns = p99_ns([one for one in operations if spike.begin_ns <= one.begin_ns <= spike.end_ns])
    return spike._replace(p99_ns=worst_ns, calm_p99_ns=p99_ns(calm)) if worst_ns >= WORSE * p99_ns(calm) else None


def _clusters(operations: Sequence[Timed], limit_ns: float) -> list[tuple[int, int]]:
    """The stretches, in ns, in which much slower operations cluster; they would raise the calm p99."""
    slow = [one.took_ns > WORSE * limit_ns for one in operations]
    found, begin, last = [], 0, -ENOUGH
    for index in (*(index for index, one in enumerate(slow) if one), len(slow) + ENOUGH):
        if index - last > ENOUGH // 5:
            if last >= 0 and sum(slow[begin : last + 1]) >= CLUSTER:
                found.append((operations[begin].begin_ns, operations[last].begin_ns))
            begin = index
        last = index
    return found


def _usual_ns(operations: Sequence[Timed]) -> int:
    """The p99 of the calmest stretch. Stretches are equal in time: a surge may hold nearly all operations of a run."""
    times_ns = [one.begin_ns for one in operations]
    length_ns = max(10, int((times_ns[-1] - times_ns[0]) * CALMEST))
    found = [p99_ns(operations)]
    for from_ns in range(times_ns[0], times_ns[-1] - length_ns + 1, length_ns // 10):
        begin = min(bisect_left(times_ns, from_ns), len(operations) - ENOUGH)
        found.append(p99_ns(operations[begin : max(begin + ENOUGH, bisect_left(times_ns, from_ns + length_ns))]))
    return min(found)


def p99_ns(operations: Sequence[Timed]) -> int:
    """The p99 latency of at least one operation."""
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
    return surprise_of(sum(slow[begin:end]), end - begin, total=sum(slow), count=len(slow))


def surprise_of(found: int, size: int, *, total: int, count: int) -> float:
    """`surprise` of `found` slow ones among `size`, where `total` of all `count` are slow."""
    return _likelihood(found, size) + _likelihood(total - found, count - size) - _likelihood(total, count)


def _likelihood(found: int, size: int) -> float:
    """The log likelihood of `found` among `size`, at the observed rate."""
    if found in (0, size):
        return 0.0
    return found * log(found / size) + (size - found) * log(1 - found / size)
