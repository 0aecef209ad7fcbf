"""Maelstrom's latency model: each message draws its delay from one distribution, and messages overtake each other."""

from array import array
from decimal import Decimal
from functools import cache
from typing import Literal, TypeAlias

import msgspec

from splitbrain.actors.settings import MS

Shape: TypeAlias = Literal["constant", "uniform", "exponential"]

SHORTEST_NS = MS // 4  # of any trip: without it, a request that is repeated at once would stop virtual time


class Distribution(msgspec.Struct, frozen=True):
    """One-way delays in whole milliseconds. A uniform delay lies between 0 and twice the mean."""

    shape: Shape
    mean_ns: int


@cache
def delays_ns(distribution: Distribution, count: int) -> "array[int]":
    """Evenly spaced quantiles of a distribution. Callers share the array: don't change it."""
    mean_ms = Decimal(distribution.mean_ns) / MS  # a float's logarithm differs by machine in its last bit
    shares = (Decimal(2 * index + 1) / (2 * count) for index in range(count))
    if distribution.shape == "constant" or not mean_ms:
        return array("q", [max(SHORTEST_NS, distribution.mean_ns)]) * count
    if distribution.shape == "uniform":
        return array("q", (max(SHORTEST_NS, round(2 * mean_ms * share) * MS) for share in shares))
    return array("q", (max(SHORTEST_NS, int(-mean_ms * (1 - share).ln()) * MS) for share in shares))
