"""Searches for the first trigger size that tips, with as few runs as possible.

Each search is a generator. It yields the index of a size to try, and is sent True if the service does not recover from
that size. It returns the first index that tips, or the number of sizes if none does.
"""

from collections.abc import Generator
from typing import TypeAlias

Search: TypeAlias = Generator[int, bool, int]


def first_that_tips(sizes: int) -> Search:
    """Try the largest size first, because many services recover even from that; then bisect."""
    if not (yield sizes - 1):
        return sizes
    return (yield from between(-1, sizes - 1))


def every_size(sizes: int) -> Search:
    """Try every size, to find results that are not monotonic."""
    tips = []
    for place in range(sizes):
        tips.append((yield place))
    return tips.index(True) if True in tips else sizes


def between(back: int, tips: int) -> Search:
    """Bisection between a place from which the service comes back (-1: no trigger) and one from which it does not."""
    while tips - back > 1:
        middle = (back + tips) // 2
        if (yield middle):
            tips = middle
        else:
            back = middle
    return tips


def near(known: int, sizes: int) -> Search:
    """Search outwards from the place where another seed tips, doubling the step, then bisect."""
    back, tips, place, step = -1, sizes, min(known, sizes - 1), 1
    while tips - back > 1:
        if (yield place):
            tips = place
        else:
            back = place
        if back >= 0 and tips < sizes:
            return (yield from between(back, tips))
        place = max(back + 1, tips - step) if tips < sizes else min(back + step, tips - 1)
        step *= 2
    return tips


def looked_at(found: int, sizes: int, share: float) -> Search:
    """Check a result with one size below it and one above, because chance or periodic effects may break monotonicity.

    If the smaller one tips too, the search continues below it. The result of the larger one is only reported.

    Args:
        share: how far from the ends to look, 0..1.
    """
    below = int(found * share)
    if found and (yield below):
        return (yield from between(-1, below))
    above = found + 1 + int((sizes - found - 1) * share)
    if above < sizes:
        yield above
    return found
