"""Searches for the first trigger size that tips, with as few runs as possible.

Each search is a generator. It yields the index of a size to try, and is sent True if that size tips: the service does
not recover from it. It returns the first index that tips, or the number of sizes if none does.
"""

from collections.abc import Callable, Generator, Mapping, Sequence
from typing import TypeAlias

from splitbrain.experiments.tools.capacity.tip.sizes import is_share, split_size

Search: TypeAlias = Generator[int, bool, int]
DOUBLING = 7  # steps of size that make a factor of about 2
WIDEST_GAP_PERCENT = 5  # between two shares of a first pass, unless no size lies between them


def in_lockstep[K](searches: Mapping[K, Search], tipping: Callable[[dict[K, int]], Mapping[K, bool]]) -> dict[K, int]:
    """Drive searches in rounds, so that their runs can share the cores. Returns the index that each ends with.

    Args:
        tipping: given the index that each unfinished search asks for, tells whether it tips.
    """
    points: dict[K, int] = {}
    pending: dict[K, int] = {}

    def advance(key: K, tips: bool | None) -> None:
        try:
            pending[key] = next(searches[key]) if tips is None else searches[key].send(tips)
        except StopIteration as end:
            points[key] = end.value
            pending.pop(key, None)

    for key in searches:
        advance(key, None)
    while pending:
        for key, tips in tipping(dict(pending)).items():
            advance(key, tips)
    return points


def with_close_shares(indexes: Sequence[int], sizes: Sequence[str]) -> list[int]:
    """These ascending indexes and, if the sizes are shares, enough others between them to leave no wide gap.

    A partial loss often does more harm than a total one, which failure detectors notice at once. Doubling would step
    from 50% to 100%, and miss it.
    """
    if not is_share(sizes[0]):
        return list(indexes)
    shares = [split_size(size)[0] for size in sizes]
    close = [indexes[0]]
    for index in range(indexes[0] + 1, indexes[-1] + 1):
        if index in indexes or abs(shares[index + 1] - shares[close[-1]]) > WIDEST_GAP_PERCENT:
            close.append(index)
    return close


def first_that_tips(sizes: Sequence[str]) -> Search:
    """Double the size from the smallest on until one tips, then bisect.

    A bisection over all sizes would miss a service that recovers from a large trigger, but not from a smaller one.
    """
    recovers = -1
    for index in with_close_shares(range((len(sizes) - 1) % DOUBLING, len(sizes), DOUBLING), sizes):
        if (yield index):
            return (yield from between(recovers, index))
        recovers = index
    return len(sizes)


def every_size(sizes: int) -> Search:
    """Try every size, to find results that are not monotonic."""
    tips = []
    for index in range(sizes):
        tips.append((yield index))
    return tips.index(True) if True in tips else sizes


def between(back: int, tips: int) -> Search:
    """Bisect between an index from which the service recovers (-1: no trigger) and one from which it does not."""
    while tips - back > 1:
        middle = (back + tips) // 2
        if (yield middle):
            tips = middle
        else:
            back = middle
    return tips


def near(known: int, sizes: int) -> Search:
    """Search outwards from the index at which another seed tips, doubling the step, then bisect."""
    recovers, tips, index, step = -1, sizes, min(known, sizes - 1), 1
    while tips - recovers > 1:
        if (yield index):
            tips = index
        else:
            recovers = index
        if recovers >= 0 and tips < sizes:
            return (yield from between(recovers, tips))
        index = max(recovers + 1, tips - step) if tips < sizes else min(recovers + step, tips - 1)
        step *= 2
    return tips


def spot_check(found: int, sizes: int, share: float) -> Search:
    """Check a result with one size below it and one above, because chance or periodic effects may break monotonicity.

    If the smaller one tips too, the search continues below it. The result of the larger one is only reported.

    Args:
        share: the relative position of each sample within its side, 0..1.
    """
    below = int(found * share)
    if found and (yield below):
        return (yield from between(-1, below))
    above = found + 1 + int((sizes - found - 1) * share)
    if above < sizes:
        yield above
    return found


def with_more_time(before: Mapping[int, bool], sizes: int, *, every_size: bool = False) -> Search:
    """Search again with longer runs, in which a service may recover late, or collapse late.

    The sizes on both sides of the earlier point are tried, and the largest that tipped. So is each size above the new
    point from which the service recovered, because it will be reported as an exception.

    Args:
        before: index -> whether it tipped, in the shorter runs.
        every_size: try all that tipped.
    """
    tipped = sorted(index for index, tips in before.items() if tips)
    results = {}
    for index in sorted({min(tipped, default=sizes) - 1, *(tipped if every_size else tipped[:1] + tipped[-1:])} - {-1}):
        results[index] = yield index
    first = min((index for index, tips in results.items() if tips), default=sizes)
    if first < sizes:
        recovered = [index for index in results if index < first]
        first = yield from between(max(recovered), first) if recovered else near(first, sizes)
    for index in sorted(before.keys() - {*tipped, *results}):
        if index > first:
            yield index
    return first
