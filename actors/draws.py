"""Random draws that are the same on every machine.

`random.Random.random()` gives the same bits everywhere, but the last bit of a logarithm depends on libm. So these draws
use only comparisons and sums.
"""

import random
from collections.abc import Sequence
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
