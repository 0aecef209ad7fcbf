"""Distributions of times, for trips on links and for syncs of disks.

A draw turns 64 random bits into a time by inversion, so it needs no state and is the same on every machine.
"""

from array import array
from bisect import bisect_left
from collections.abc import Iterable
from decimal import Decimal
from functools import cache, lru_cache
from typing import Annotated, Literal, TypeAlias, get_args

import msgspec
from msgspec.structs import force_setattr, replace

from splitbrain.actors.settings import MS, SECOND, Unit
from splitbrain.cluster.models.portable_math import exp, ln, mixed, normal_score

Shape: TypeAlias = Literal["constant", "uniform", "exponential"]  # those that a mean defines

SHORTEST_NS = MS // 4  # of Maelstrom's trips: without it, a request that is repeated at once would stop virtual time
LONGEST_NS = 3600 * SECOND  # of any draw
QUANTILES = 1 << 32  # a draw is one of this many
MEDIAN_DRAWS = 1001


class Distribution(msgspec.Struct, frozen=True, omit_defaults=True):
    """A random time. Each shape uses the fields that name it, and `min_ns` and `max_ns` limit the draws of all."""

    shape: Literal[Shape, "lognormal", "pareto", "percentiles", "mixture", "sum"]
    mean_ns: int | None = None  # constant, exponential; uniform: from 0 to twice the mean, or else between its limits
    median_ns: int = 0  # lognormal
    sigma: float = 0.0  # lognormal: the standard deviation of the natural logarithm
    alpha: float = 0.0  # pareto: the tail index; its scale is `min_ns`
    percentiles: tuple[tuple[float, int], ...] = ()  # (percent, time in ns), ascending; at least two
    parts: tuple[Distribution, ...] = ()  # mixture, sum
    share: float = 1.0  # of a part of a mixture
    min_ns: int = 0
    max_ns: int = LONGEST_NS

    def __post_init__(self) -> None:
        # A sweep recognises its plans by their bytes. msgspec omits only the default object itself, and an equal
        # number that was unpickled or decoded is another object.
        for name, default in zip(self.__struct_fields__[1:], self.__struct_defaults__, strict=True):
            if getattr(self, name) == default:
                force_setattr(self, name, default)

    @property
    def is_range(self) -> bool:
        """Whether it is uniform between its limits."""
        return self.shape == "uniform" and self.mean_ns is None

    @property
    def is_maelstroms(self) -> bool:
        """Whether Maelstrom has this distribution; see `delays_ns`."""
        return self.shape in get_args(Shape) and not self.is_range and self == Distribution(self.shape, self.mean_ns)

    def scaled(self, factor: float) -> Distribution:
        """This distribution with all its times multiplied, and rounded to three digits."""

        def scale(time_ns: int) -> int:
            return min(LONGEST_NS, round(float(f"{time_ns * factor:.3g}")) or min(1, time_ns))

        return replace(
            self,
            mean_ns=self.mean_ns and scale(self.mean_ns),
            median_ns=scale(self.median_ns),
            percentiles=tuple((percent, scale(time_ns)) for percent, time_ns in self.percentiles),
            parts=tuple(part.scaled(factor) for part in self.parts),
            min_ns=scale(self.min_ns),
            max_ns=LONGEST_NS if self.max_ns == LONGEST_NS else scale(self.max_ns),
        )


RandomDurationNs: TypeAlias = Annotated[int | Distribution, Unit.RANDOM_DURATION]
"""A setting that files write as `5ms` or as `{p50: 2ms, p99: 40ms}`; a fixed time is in nanoseconds."""


def draw_ns(time: RandomDurationNs, bits: int) -> int:
    """The time that 64 random bits select."""
    if not isinstance(time, Distribution):
        return time
    share = ((bits >> 32) + 0.5) / QUANTILES
    if time.shape == "sum":
        return _limited(time, sum(draw_ns(part, mixed(bits + index)) for index, part in enumerate(time.parts)))
    if time.shape == "mixture":
        for part in time.parts:
            share -= part.share
            if share < 0:
                break
        return _limited(time, draw_ns(part, mixed(bits)))
    return _limited(time, _quantile_ns(time, share))


@lru_cache(maxsize=256)
def median_ns(time: RandomDurationNs) -> int:
    """The median; an estimate for a mixture or a sum."""
    if not isinstance(time, Distribution) or not time.parts:
        return draw_ns(time, 1 << 63)
    return sorted(draw_ns(time, (index << 64) // MEDIAN_DRAWS) for index in range(MEDIAN_DRAWS))[MEDIAN_DRAWS // 2]


def longest_ns(time: RandomDurationNs) -> int:
    """The longest time that can be drawn."""
    if not isinstance(time, Distribution) or not time.parts:
        return draw_ns(time, (1 << 64) - 1)
    of_parts = [longest_ns(part) for part in time.parts]
    return _limited(time, sum(of_parts) if time.shape == "sum" else max(of_parts))


def added(times: Iterable[RandomDurationNs]) -> RandomDurationNs:
    """The sum of independent times; a fixed time if all are fixed."""
    fixed_ns, parts = 0, []
    for time in times:
        if isinstance(time, Distribution):
            parts.append(time)
        else:
            fixed_ns += time
    return Distribution("sum", parts=(*parts, Distribution("constant", fixed_ns))) if parts else fixed_ns


def at_least(time: RandomDurationNs, least_ns: int) -> RandomDurationNs:
    """The time with shorter draws raised to `least_ns`."""
    if not isinstance(time, Distribution):
        return max(time, least_ns)
    return Distribution("sum", parts=(time,), min_ns=least_ns) if least_ns else time


def at_most(time: RandomDurationNs, most_ns: int) -> RandomDurationNs:
    """The time with longer draws cut to `most_ns`."""
    if longest_ns(time) <= most_ns:
        return time
    return replace(time, max_ns=most_ns) if isinstance(time, Distribution) and time.min_ns < most_ns else most_ns


def _limited(distribution: Distribution, time_ns: float) -> int:
    return round(min(distribution.max_ns, max(distribution.min_ns, time_ns)))


def _quantile_ns(distribution: Distribution, share: float) -> float:
    """The time below which this share of the draws lies, for a distribution without parts and before its limits."""
    mean_ns = distribution.mean_ns or 0
    match distribution.shape:
        case "percentiles":
            return distribution.min_ns + _above_min_ns(distribution, normal_score(share))
        case "lognormal":
            return distribution.median_ns * exp(distribution.sigma * normal_score(share))
        case "pareto":
            return distribution.min_ns * exp(-ln(1 - share) / distribution.alpha)
        case "exponential":
            return -mean_ns * ln(1 - share)
        case "uniform" if distribution.is_range:
            return distribution.min_ns + share * (distribution.max_ns - distribution.min_ns)
        case "uniform":
            return 2 * mean_ns * share
        case _:
            return mean_ns


def _above_min_ns(distribution: Distribution, score: float) -> float:
    """Interpolate between percentiles, so that the time's logarithm is linear in the normal score.

    After the last one, the time itself is linear. Else a p99 of 10 ms and a p99.9 of 1 s would imply a p99.99 of 44 s.
    """
    scores, times_ns = _knots(distribution)
    above = bisect_left(scores, score, 1, len(scores) - 1)
    low_ns, high_ns = times_ns[above - 1], times_ns[above]
    position = (score - scores[above - 1]) / (scores[above] - scores[above - 1])
    if position > 1:
        return low_ns + position * (high_ns - low_ns)
    return low_ns * exp(position * ln(high_ns / low_ns))


@lru_cache(maxsize=256)
def _knots(distribution: Distribution) -> tuple[list[float], list[float]]:
    """The normal scores of the percentiles, and their times above the minimum: positive, for the logarithm."""
    scores = [normal_score(percent / 100) for percent, _ in distribution.percentiles]
    return scores, [max(0.25, time_ns - distribution.min_ns) for _, time_ns in distribution.percentiles]


@cache
def delays_ns(distribution: Distribution, count: int) -> array[int]:
    """Evenly spaced quantiles of Maelstrom's delays, in whole ms. Callers share the array: don't change it."""
    mean_ns = distribution.mean_ns or 0
    mean_ms = Decimal(mean_ns) / MS  # a float's logarithm differs by machine in its last bit
    shares = (Decimal(2 * index + 1) / (2 * count) for index in range(count))
    if distribution.shape == "constant" or not mean_ms:
        return array("q", [max(SHORTEST_NS, mean_ns)]) * count
    if distribution.shape == "uniform":
        return array("q", (max(SHORTEST_NS, round(2 * mean_ms * share) * MS) for share in shares))
    return array("q", (max(SHORTEST_NS, int(-mean_ms * (1 - share).ln()) * MS) for share in shares))
