"""Estimates a metric's change between two sides, with an interval. The sampling unit is the seed (`seeds.py`).

Sides with the same seeds give a one-sample t interval on the log ratio of each seed. Other sides fall back to a
two-sample t interval on the logs. Where a log makes no sense (shares near 1, values that are zero or negative) the same
is done with plain differences.

Two other methods raise too many false alarms on equal systems. A test of single operations does so in 85 of 100
comparisons, because a run's operations are correlated, and a bootstrap of five runs in 13 of 100.

Source: Welch, "The generalization of Student's problem when several different population variances are involved",
Biometrika 34, 1947; Georges, Buytaert and Eeckhout, "Statistically rigorous Java performance evaluation", OOPSLA 2007.
"""

from bisect import bisect_left
from collections.abc import Sequence
from math import exp, fsum, inf, isfinite, log, log1p, sqrt
from statistics import fmean
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.metrics.student import quantile, two_sided_p

ALPHA = 0.05  # the significance level, so intervals are 95%
POWER = 0.8  # the chance to detect the smallest change that matters, with `needed` runs
FEWEST = 3  # seeds per side that an interval needs; with two it misses 1 time in 8 if a metric is bimodal
ROUNDING = 1e-12  # differences below this share of the values are rounding errors
MOST_RUNS = 10_000  # a larger number of runs is not worth suggesting

MOST_LOG = 700.0  # exp() overflows not far above this

Method = Literal["logs", "differences"]


class Values(NamedTuple):
    """A metric's value for each seed of both sides; if `paired`, the same seed has the same index."""

    a: Sequence[float]
    b: Sequence[float]
    paired: bool
    fewest: tuple[int, int] | None = None  # per side, the smallest number of seeds at any matrix point; None: all seeds

    @property
    def counts(self) -> tuple[int, int]:
        """The number of seeds that each side's noise is estimated from."""
        return self.fewest or (len(self.a), len(self.b))


class Estimate(NamedTuple):
    """The change from a to b: on the logs (0 is no change, log 2 is twice as much), or in the metric's unit."""

    method: Method
    a: float  # geometric means with "logs", arithmetic means with "differences"
    b: float
    change: float
    low: float  # the 95% interval of the change; infinite if there are too few seeds
    high: float
    p: float | None  # None: too few seeds
    spread: float | None  # the standard deviation of `change` with one pair, or one run per side
    df_a_run: float  # degrees of freedom that one more run per side adds
    paired: bool
    same: bool = False  # every pair changed by exactly the same amount


def estimate(values: Values, *, method: Method) -> Estimate:
    """The change from a to b. Needs at least one value per side; for "logs" all must be positive."""
    a, b = list(values.a), list(values.b)
    if method == "logs":
        a, b = list(map(log, a)), list(map(log, b))
    rounding = ROUNDING * max(1.0, *map(abs, a), *map(abs, b))
    change = fmean(b) - fmean(a)
    result = Estimate(
        method=method,
        a=fmean(a),
        b=fmean(b),
        change=change if abs(change) > rounding else 0.0,
        low=-inf,
        high=inf,
        p=None,
        spread=None,
        df_a_run=1 if values.paired else 2,
        paired=values.paired,
    )
    if min(values.counts) >= FEWEST:
        noise = _paired(a, b, values.counts) if values.paired else _unpaired(a, b, values.counts)
        result = _tested(result, noise) if noise.spread > rounding else _constant(result, values.counts)
    if method == "logs":
        return result._replace(a=exp(result.a), b=exp(result.b))
    return result


class _StandardError(NamedTuple):
    """The standard error of a change, by one kind of t test."""

    size: float
    df: float  # its degrees of freedom


class _Noise(NamedTuple):
    """How much a change varies between seeds. Of several `errors`, the most conservative is used."""

    spread: float  # see Estimate
    errors: list[_StandardError]


def _paired(a: list[float], b: list[float], counts: tuple[int, int]) -> _Noise:
    spread = sqrt(_variance([after - before for before, after in zip(a, b, strict=True)]))
    return _Noise(spread, [_StandardError(spread / sqrt(len(a)), df=min(counts) - 1)])


def _unpaired(a: list[float], b: list[float], counts: tuple[int, int]) -> _Noise:
    """Welch's t and Student's pooled t. They differ where one side has fewer seeds.

    Welch's interval alone is too narrow if those few seeds happen to agree, as they often do for a count or a skewed
    metric.
    """
    variance_a, variance_b = _variance(a), _variance(b)
    df_a, df_b = (count - 1 for count in counts)
    of_mean_a, of_mean_b = variance_a / len(a), variance_b / len(b)  # the variances of the two means
    of_change = of_mean_a + of_mean_b
    if not of_change:
        return _Noise(0.0, [])
    welch_df = 1 / ((of_mean_a / of_change) ** 2 / df_a + (of_mean_b / of_change) ** 2 / df_b)
    welch = _StandardError(sqrt(of_change), welch_df)
    pooled_variance = (variance_a * df_a + variance_b * df_b) / (df_a + df_b)
    student = _StandardError(sqrt(pooled_variance / len(a) + pooled_variance / len(b)), df_a + df_b)
    return _Noise(sqrt(variance_a + variance_b), [welch, student])


def _tested(untested: Estimate, noise: _Noise) -> Estimate:
    margin = max(quantile(1 - ALPHA / 2, df) * error for error, df in noise.errors)
    p = max(two_sided_p(untested.change / error, df) for error, df in noise.errors)
    return untested._replace(low=untested.change - margin, high=untested.change + margin, p=p, spread=noise.spread)


def _constant(untested: Estimate, counts: tuple[int, int]) -> Estimate:
    """The estimate if every seed changed by the same amount."""
    p = _p_without_variance(*counts, paired=untested.paired) if untested.change else 1.0
    return untested._replace(low=untested.change, high=untested.change, p=p, spread=0.0, same=True)


def _p_without_variance(seeds_a: int, seeds_b: int, *, paired: bool) -> float:
    """Without variance there is no t test. So this is the two-sided sign test, or else the permutation test."""
    fewer, more = sorted((seeds_a, seeds_b))
    if paired:
        return 2.0 ** (1 - fewer)
    ways = 1.0  # to divide the seeds into the two sides
    for number in range(1, fewer + 1):
        ways *= (more + number) / number
    return min(1.0, 2 / ways)


def ratio_bounds(values: Values, found: Estimate) -> tuple[float, float] | None:
    """The 95% interval of b / a for an estimate by "differences"; None unless the mean of a is clearly positive.

    The interval of the difference, divided by a, ignores the noise of a; Fieller's interval does not, but shrinks to a
    point if b is always 0. The result spans both.

    Source: Fieller, "Some problems in interval estimation", Journal of the Royal Statistical Society B 16, 1954.
    """
    if found.a <= 0 or not isfinite(found.low):
        return None
    ends = [1 + found.low / found.a, 1 + found.high / found.a]
    if found.same:
        return min(ends), max(ends)

    # These are the variances of the means, not of the values.
    variance_a = _variance(values.a) / len(values.a)
    variance_b = _variance(values.b) / len(values.b)
    variance_of_change = (found.spread or 0) ** 2 / len(values.a) if values.paired else variance_a + variance_b
    relative_margin = (found.high - found.change) / found.a
    scale = relative_margin * relative_margin / variance_of_change  # t squared over a squared
    ratio = found.b / found.a

    # Fieller's ends are the roots of: square * r^2 - 2 * linear * r + constant.
    square = 1 - scale * variance_a
    linear = ratio - scale * (variance_a + variance_b - variance_of_change) / 2
    constant = ratio * ratio - scale * variance_b
    if not square > 0:
        return None
    root = sqrt(max(0.0, linear * linear - square * constant))
    ends += [(linear - root) / square, (linear + root) / square]
    return min(ends), max(ends)


def disagree(between_medians: float, found: Estimate, *, least: float) -> bool:
    """Whether the seeds' mean change is significant or matters, but the medians stayed or moved the other way."""
    is_notable = abs(found.change) > least or found.low > 0 or found.high < 0
    return is_notable and between_medians * found.change <= 0


def two_modes_p(seeds_a: int, seeds_b: int) -> float:
    """An upper bound on the chance that all seeds of a fall into one of two modes, and all seeds of b into the other.

    Latencies are often bimodal, depending on the leader's region. The t test mistakes this event for a certain change.
    """
    share = seeds_a / (seeds_a + seeds_b)
    return 2 * share**seeds_a * (1 - share) ** seeds_b


def runs_needed(found: Estimate, least: float, *, alpha: float = ALPHA) -> int | None:
    """How many pairs, or runs per side, detect a change of `least` with probability POWER; None if too many.

    Args:
        least: on the scale of the estimate, positive.
        alpha: the significance level of a single test.
    """
    if found.spread is None or least <= 0:
        return None
    if found.spread == 0:
        count = FEWEST
        while _p_without_variance(count, count, paired=found.paired) > alpha:
            count += 1
        return count
    spread = found.spread

    def is_enough(count: int) -> bool:
        df = found.df_a_run * (count - 1)
        return (quantile(1 - alpha / 2, df) + quantile(POWER, df)) * spread / sqrt(count) <= least

    # Double the count until it is enough, and then bisect.
    enough = 2
    while not is_enough(enough):
        enough *= 2
        if enough > MOST_RUNS:
            return None
    return bisect_left(range(enough), True, lo=enough // 2 + 1, key=is_enough)


def share_as_change(share: float, found: Estimate) -> float:
    """A change by a share of side a's value, on the scale of the estimate."""
    return log1p(share) if found.method == "logs" else share * abs(found.a)


def as_ratio(change: float) -> float | None:
    """A change on the log scale as a ratio; None if it is NaN or would overflow."""
    return exp(change) if -MOST_LOG < change < MOST_LOG else None


def holm(p_values: Sequence[float]) -> list[float]:
    """Holm's adjusted p-values. Rejecting those at or below `alpha` keeps the family-wise error rate within `alpha`.

    Source: Holm, "A simple sequentially rejective multiple test procedure", Scandinavian Journal of Statistics 6, 1979.
    """
    order = sorted(range(len(p_values)), key=lambda index: p_values[index])
    adjusted = [0.0] * len(p_values)
    highest = 0.0
    for rank, index in enumerate(order):
        highest = max(highest, min(1.0, (len(p_values) - rank) * p_values[index]))
        adjusted[index] = highest
    return adjusted


def _variance(values: Sequence[float]) -> float:
    mean = fmean(values)
    return fsum((value - mean) ** 2 for value in values) / (len(values) - 1)
