"""Random draws that are the same on every machine.

`random.Random.random()` gives the same bits everywhere, but the last bit of a logarithm depends on libm. So these draws
use only comparisons and sums. `zipf` compares with powers, whose last bit decides about one draw in 10^15.
"""

import random
from bisect import bisect
from collections.abc import Sequence
from functools import lru_cache
from itertools import accumulate
from typing import TypeVar

Item = TypeVar("Item")


def between(rng: random.Random, least: int, most: int) -> int:
    """Draw an integer uniformly from least..most: the same result as `rng.randint`, in less than half the time.

    A Raft server calls this for each message from its leader.
    """
    count = most - least + 1
    bits = count.bit_length()
    drawn = rng.getrandbits(bits)
    while drawn >= count:
        drawn = rng.getrandbits(bits)
    return least + drawn


def one_of(rng: random.Random, items: Sequence[Item]) -> Item:
    """Draw an item uniformly: the same result as `rng.choice`, in half the time."""
    count = len(items)
    bits = count.bit_length()
    drawn = rng.getrandbits(bits)
    while drawn >= count:
        drawn = rng.getrandbits(bits)
    return items[drawn]


def exponential(rng: random.Random) -> float:
    """Draw from the exponential distribution with mean 1.

    Source: von Neumann, "Various techniques used in connection with random digits", 1951: the length of a descending
    run of uniform draws decides whether its first one is the fractional part of the result. About six draws.
    """
    integer_part = 0
    while True:
        first = last = rng.random()
        accepted = True
        while (draw := rng.random()) <= last:
            last = draw
            accepted = not accepted
        if accepted:
            return integer_part + first
        integer_part += 1


def zipf(rng: random.Random, count: int, exponent: float) -> int:
    """Draw a rank from 1..count, with a probability proportional to 1 / rank ** exponent, for an exponent from 0 up.

    This is rejection sampling. The ranks are cut into the blocks 1, 2..3, 4..7 and so on, and each rank is proposed
    with the weight of its block's first. So memory grows with log(count), and most proposals are accepted.
    """
    bounds = _block_bounds(count, exponent)
    while True:
        first = 1 << bisect(bounds, rng.random() * bounds[-1], hi=len(bounds) - 1)
        rank = between(rng, first, min(count, 2 * first - 1))
        if rng.random() < (first / rank) ** exponent:
            return rank


@lru_cache(maxsize=256)
def _block_bounds(count: int, exponent: float) -> tuple[float, ...]:
    """The cumulative weights with which `zipf` proposes its blocks."""
    firsts = (1 << block for block in range(count.bit_length()))
    return tuple(accumulate(min(first, count - first + 1) / first**exponent for first in firsts))
