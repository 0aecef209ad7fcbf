"""By how much a metric differs between two sides, with an interval. The unit is the run, never the operation.

Runs of the same seed are pairs: a one-sample t interval on the log ratio of each pair. Sides that share no seed fall
back to Welch's t on the logs. Where a log makes no sense (shares near 1, values that are zero or negative) the same is
done with plain differences.

Pooled operations would call 85 of 100 differences between equal systems significant, because a run's operations are
correlated; a bootstrap of five runs is too narrow (13 of 100).

Source: Welch, "The generalization of Student's problem when several different population variances are involved",
Biometrika 34, 1947; Georges, Buytaert and Eeckhout, "Statistically rigorous Java performance evaluation", OOPSLA 2007.
"""

from collections.abc import Sequence
from math import exp, fsum, inf, log, sqrt
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.student import quantile, two_sided_p

ALPHA = 0.05  # the significance level, so intervals are 95%
POWER = 0.8  # the chance to detect the smallest change that matters, with `needed` runs
MOST_RUNS = 10_000  # a larger number of runs is not worth suggesting

MOST_LOG = 700.0  # exp() overflows not far above this

Method = Literal["logs", "differences"]


class Values(NamedTuple):
    """A metric's values on both sides; if `paired`, runs of the same seed have the same index."""

    a: Sequence[float]
    b: Sequence[float]
    paired: bool


class Estimate(NamedTuple):
    """The change from a to b: on the logs (0 is no change, log 2 is twice as much), or in the metric's unit."""

    method: Method
    a: float  # geometric means by "logs", means by "differences"
    b: float
    change: float
    low: float  # of the change, 95%; infinite where runs are too few for an interval
    high: float
    p: float | None  # None: no noise estimate
    spread: float | None  # the standard deviation of `change` with one pair, or one run per side
    df_a_run: float  # degrees of freedom that one more run per side adds
    paired: bool
    same: bool = False  # every pair changed by exactly the same


def estimate(values: Values, *, method: Method) -> Estimate:
    """The change from a to b. Needs at least one value per side; for "logs" all must be positive."""
    a, b = (list(map(log, side)) if method == "logs" else list(side) for side in (values.a, values.b))
    found = _paired(a, b, method) if values.paired else _welch(a, b, method)
    return found._replace(a=exp(found.a), b=exp(found.b)) if method == "logs" else found


def _paired(a: list[float], b: list[float], method: Method) -> Estimate:
    changes = [after - before for before, after in zip(a, b, strict=True)]
    mean, count = _mean(changes), len(changes)
    bare = Estimate(method, _mean(a), _mean(b), mean, -inf, inf, None, None, df_a_run=1, paired=True)
    if count < 2:
        return bare
    spread = sqrt(_variance(changes))
    if spread <= 1e-12 * max(1.0, abs(mean)):
        p = 2.0 ** (1 - count) if abs(mean) > 1e-12 else 1.0  # no variance, so use the sign test
        return bare._replace(low=mean, high=mean, p=p, spread=0.0, same=True)
    error = spread / sqrt(count)
    half = quantile(1 - ALPHA / 2, count - 1) * error
    p = two_sided_p(mean / error, count - 1)
    return bare._replace(low=mean - half, high=mean + half, p=p, spread=spread)


def _welch(a: list[float], b: list[float], method: Method) -> Estimate:
    change = _mean(b) - _mean(a)
    bare = Estimate(method, _mean(a), _mean(b), change, -inf, inf, None, None, df_a_run=2, paired=False)
    if min(len(a), len(b)) < 2:
        return bare
    parts = [_variance(side) / len(side) for side in (a, b)]
    error = sqrt(sum(parts))
    if error <= 1e-12 * max(1.0, abs(change)):
        p = _exact_p(len(a), len(b)) if abs(change) > 1e-12 else 1.0
        return bare._replace(low=change, high=change, p=p, spread=0.0, same=True)
    df = sum(parts) ** 2 / sum(part**2 / (len(side) - 1) for part, side in zip(parts, (a, b), strict=True))
    half = quantile(1 - ALPHA / 2, df) * error
    spread = sqrt(_variance(a) + _variance(b))
    return bare._replace(low=change - half, high=change + half, p=two_sided_p(change / error, df), spread=spread)


def _exact_p(runs_a: int, runs_b: int) -> float:
    """The two-sided p-value of the permutation test for two sides whose values do not overlap."""
    ways = 1.0
    for number in range(1, min(runs_a, runs_b) + 1):
        ways *= (max(runs_a, runs_b) + number) / number
    return min(1.0, 2 / ways)


def runs_needed(found: Estimate, least: float, *, alpha: float = ALPHA) -> int | None:
    """How many pairs, or runs per side, detect a change of `least` in 4 of 5 tries; None if too many.

    Args:
        least: on the scale of the estimate, positive.
        alpha: the significance level of a single test.
    """
    if found.spread is None or least <= 0:
        return None
    if found.spread == 0:
        count = 2
        while _sure_p(count, found.paired) > alpha:
            count += 1
        return count
    low, high = 1, 2
    while not _enough(high, found, least, alpha):
        low, high = high, high * 2
        if high > MOST_RUNS:
            return None
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (low, middle) if _enough(middle, found, least, alpha) else (middle, high)
    return high


def _enough(count: int, found: Estimate, least: float, alpha: float) -> bool:
    df = found.df_a_run * (count - 1)
    assert found.spread is not None
    return (quantile(1 - alpha / 2, df) + quantile(POWER, df)) * found.spread / sqrt(count) <= least


def _sure_p(count: int, paired: bool) -> float:
    """The smallest p that this many runs can give if there is no variance."""
    return 2.0 ** (1 - count) if paired else _exact_p(count, count)


def as_ratio(change: float) -> float | None:
    """A change on the log scale as a ratio; None if it is NaN or would overflow."""
    return exp(change) if -MOST_LOG < change < MOST_LOG else None


def holm(p_values: Sequence[float]) -> list[float]:
    """Holm's adjusted p-values. Rejecting those at or below `alpha` errs at all with a probability of at most `alpha`.

    Source: Holm, "A simple sequentially rejective multiple test procedure", Scandinavian Journal of Statistics 6, 1979.
    """
    order = sorted(range(len(p_values)), key=lambda place: p_values[place])
    adjusted, highest = [0.0] * len(p_values), 0.0
    for rank, place in enumerate(order):
        highest = max(highest, min(1.0, (len(p_values) - rank) * p_values[place]))
        adjusted[place] = highest
    return adjusted


def _mean(values: Sequence[float]) -> float:
    return fsum(values) / len(values)


def _variance(values: Sequence[float]) -> float:
    mean = _mean(values)
    return fsum((value - mean) ** 2 for value in values) / (len(values) - 1)
