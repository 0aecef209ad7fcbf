"""Finds the latency spike of a run: the period in which slow operations cluster, if there is one.

It begins and ends where the count of slow operations beyond the tolerated share is largest. Source: Page, "Continuous
inspection schemes", 1954 (CUSUM), with both ends open.
"""

from bisect import bisect_left
from collections.abc import Sequence
from math import log
from operator import itemgetter
from typing import NamedTuple

from splitbrain.experiments.measure.percentiles import percentile

CALMEST = 0.25  # share of the time whose operations define the usual p99
LIMITS = ((1.0, 0.05, 0.03), (1.5, 0.05, 0.03), (3.0, 0.01, 0.01), (3.0, 0.2, 0.01), (10.0, 0.05, 0.0))
"""Each limit is (multiple of the usual p99 that counts as slow, tolerated share of slow operations, minimum share of
all operations). The minimum is needed because some operations meet in a queue by chance. A few much slower operations
are as significant as many slightly slower ones. A high tolerance keeps two spikes apart.
"""
LASTING = ((1.5, 0.05, 0.1), (3.0, 0.02, 0.03))
"""Limits for a rise that lasts so long that the baseline is shorter than CALMEST.

They are stricter, since the p99 of a short period may be low by chance.
"""
CHANCE = 8.0  # least log likelihood ratio against an even spread; chance seldom gives more
WORSE = 1.7  # a spike's p99 is at least this many times the baseline's
CLUSTER = 4  # slow operations close together; fewer are the usual tail
ENOUGH = 100  # operations needed for a p99


class Timed(NamedTuple):
    """An operation's intended start, and its latency."""

    begin_ns: int
    took_ns: int


class Spike(NamedTuple):
    """A period in which slow operations cluster."""

    begin_ns: int
    end_ns: int
    p99_ns: int
    calm_p99_ns: int  # the baseline: the p99 of the rest of the run, without `others`
    limit_ns: float  # operations slower than this cluster here
    surprise: float  # how unlikely that is by chance, as a log likelihood ratio
    others: tuple[tuple[int, int], ...] = ()  # (begin, end) of further periods of slow operations, in order

    def is_calm(self, time_ns: int) -> bool:
        """Whether a time belongs to the baseline: it lies outside all periods of slow operations."""
        following = bisect_left(self.others, time_ns, key=itemgetter(1))
        is_in_other = following < len(self.others) and self.others[following][0] <= time_ns
        return not (is_in_other or self.begin_ns <= time_ns <= self.end_ns)


class TooFew(ValueError):
    """There are too few operations for a p99."""


def find(operations: Sequence[Timed], from_ns: int, to_ns: int) -> tuple[Spike | None, int]:
    """The spike of a run, or None if there is none; and the p99 of the baseline.

    Args:
        operations: in order of their start; only those that start in [from_ns, to_ns) count.

    Raises: TooFew.
    """
    counted = [candidate for candidate in operations if from_ns <= candidate.begin_ns < to_ns]
    if len(counted) < 2 * ENOUGH:
        raise TooFew(f"operations are too few to compare two p99 values: it takes {2 * ENOUGH}, not {len(counted)}")
    usual_ns = _usual_ns(counted)
    starts = range(0, len(counted) - ENOUGH + 1, ENOUGH // 4)
    lowest_ns = min(p99_ns(counted[start : start + ENOUGH]) for start in starts)
    candidates = [_gathered(counted, times * usual_ns, tolerated, least) for times, tolerated, least in LIMITS]
    lasting = [_gathered(counted, times * lowest_ns, tolerated, least) for times, tolerated, least in LASTING]
    candidates += [
        candidate
        for candidate in lasting
        if candidate is not None and candidate.begin_ns > counted[ENOUGH // 4].begin_ns
    ]  # a slow start that then speeds up is not a rise
    spikes = [candidate for candidate in candidates if candidate is not None]
    calmest_ns = min((candidate.calm_p99_ns for candidate in spikes), default=0)
    complete = [
        candidate for candidate in spikes if candidate.calm_p99_ns <= WORSE * calmest_ns
    ]  # the others miss a part of the rise
    spike = max(complete, key=lambda candidate: candidate.surprise, default=None)
    return spike, p99_ns(counted) if spike is None else spike.calm_p99_ns


def _gathered(operations: Sequence[Timed], limit_ns: float, tolerated: float, least: float) -> Spike | None:
    """The period in which operations slower than `limit_ns` cluster, if that is significant and large enough."""
    slow = [operation.took_ns > limit_ns for operation in operations]
    begin, end = _densest(slow, tolerated)
    if sum(slow[begin:end]) < max(1, least * len(slow)) or (chance := surprise(slow, begin, end)) < CHANCE:
        return None
    inside = operations[begin:end]
    others = (*_clusters(operations[:begin], limit_ns), *_clusters(operations[end:], limit_ns))
    spike = Spike(inside[0].begin_ns, inside[-1].begin_ns, 0, 0, limit_ns, chance, others)
    baseline = [operation for operation in operations if spike.is_calm(operation.begin_ns)]
    if len(baseline) < ENOUGH:
        return None
    worst_ns = p99_ns([operation for operation in operations if spike.begin_ns <= operation.begin_ns <= spike.end_ns])
    return (
        spike._replace(p99_ns=worst_ns, calm_p99_ns=p99_ns(baseline)) if worst_ns >= WORSE * p99_ns(baseline) else None
    )


def _clusters(operations: Sequence[Timed], limit_ns: float) -> list[tuple[int, int]]:
    """The periods, in ns, in which much slower operations cluster; they would raise the baseline's p99."""
    slow = [operation.took_ns > WORSE * limit_ns for operation in operations]
    periods, begin, last = [], 0, -ENOUGH
    for index in (*(index for index, is_slow in enumerate(slow) if is_slow), len(slow) + ENOUGH):
        if index - last > ENOUGH // 5:
            if last >= 0 and sum(slow[begin : last + 1]) >= CLUSTER:
                periods.append((operations[begin].begin_ns, operations[last].begin_ns))
            begin = index
        last = index
    return periods


def _usual_ns(operations: Sequence[Timed]) -> int:
    """The lowest p99 of any window. Windows are equal in time, since a surge may hold nearly all operations."""
    times_ns = [operation.begin_ns for operation in operations]
    length_ns = max(10, int((times_ns[-1] - times_ns[0]) * CALMEST))
    p99s_ns = [p99_ns(operations)]
    for from_ns in range(times_ns[0], times_ns[-1] - length_ns + 1, length_ns // 10):
        begin = min(bisect_left(times_ns, from_ns), len(operations) - ENOUGH)
        p99s_ns.append(p99_ns(operations[begin : max(begin + ENOUGH, bisect_left(times_ns, from_ns + length_ns))]))
    return min(p99s_ns)


def p99_ns(operations: Sequence[Timed]) -> int:
    """The p99 latency of the operations, of which there must be at least one."""
    latency_ns = percentile(sorted(operation.took_ns for operation in operations), 990)
    assert latency_ns is not None
    return latency_ns


def _densest(slow: Sequence[bool], tolerated: float) -> tuple[int, int]:
    """The period with the most slow operations beyond the tolerated share, as (begin, end)."""
    best, densest, total, begin = 0.0, (0, 0), 0.0, 0
    for index, is_slow in enumerate(slow):
        if total <= 0:
            total, begin = 0.0, index
        total += is_slow - tolerated
        if total > best:
            best, densest = total, (begin, index + 1)
    return densest


def surprise(slow: Sequence[bool], begin: int, end: int) -> float:
    """The log likelihood ratio of the slow operations clustering in [begin, end), against an even spread."""
    return surprise_of(sum(slow[begin:end]), end - begin, total=sum(slow), count=len(slow))


def surprise_of(found: int, size: int, *, total: int, count: int) -> float:
    """The `surprise` of `found` slow operations among `size`, given that `total` of all `count` are slow."""
    return _likelihood(found, size) + _likelihood(total - found, count - size) - _likelihood(total, count)


def _likelihood(slow: int, size: int) -> float:
    """The log likelihood of `slow` slow operations among `size`, at the observed rate."""
    if slow in (0, size):
        return 0.0
    return slow * log(slow / size) + (size - slow) * log(1 - slow / size)
