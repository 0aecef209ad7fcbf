"""Random draws that are the same on every machine.

`random.Random.random()` is exact everywhere; a logarithm's last bit is not (it is libm's). So the draws here use only
comparisons and sums.
"""

import random
from collections.abc import Sequence
from typing import TypeVar

Item = TypeVar("Item")


def between(rng: random.Random, least: int, most: int) -> int:
    """Draw an integer evenly from least..most: the same one as `rng.randint`, in less than half of its time.

    A Raft server calls this for each message from its leader.
    """
    count = most - least + 1
    bits = count.bit_length()
    drawn = rng.getrandbits(bits)
    while drawn >= count:
        drawn = rng.getrandbits(bits)
    return least + drawn


def one_of(rng: random.Random, items: Sequence[Item]) -> Item:
    """Draw one of these evenly: the same one as `rng.choice`, in half of its time."""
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
    whole = 0
    while True:
        first = last = rng.random()
        accepted = True
        while (draw := rng.random()) <= last:
            last = draw
            accepted = not accepted
        if accepted:
            return whole + first
        whole += 1
