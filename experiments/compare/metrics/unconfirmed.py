"""Finds changes that are too large to ignore, although there are too few seeds for a test to confirm them."""

from collections.abc import Iterable
from itertools import product

from splitbrain.experiments.compare.metrics.estimate import FEWEST, Estimate, Values

EACH_FACTOR = 2  # by which every seed must change
MEAN_FACTOR = 10  # by which the mean must change
# A share near 1 can't double, so for a share these differences are enough too.
EACH_SHARE = 0.1
MEAN_SHARE = 0.5


def is_large(values: Values, estimated: Estimate, *, least: float, is_share: bool, is_controlled: bool) -> bool:
    """Whether every seed changed twofold and the mean tenfold.

    So 10, 10 against 20, 900 is large, but 10, 10 against 30, 30 is not. If the pair is controlled, so that equal sides
    would give equal values, one of the two conditions is enough, and so is an interval wholly beyond `least`.

    Args:
        least: the smallest change that matters, on the scale of the estimate.
        is_controlled: see `Matched.is_controlled`.
    """
    if abs(estimated.change) <= least:
        return False
    lower, higher = (values.a, values.b) if estimated.change > 0 else (values.b, values.a)
    pairs: Iterable[tuple[float, float]] = zip(lower, higher, strict=True) if values.paired else product(lower, higher)
    # A rare event often happens in one seed and not in another, so a rise from 0 has to be seen more often.
    counts_rise_from_zero = is_controlled or min(values.counts) >= FEWEST

    def rose(low: float, high: float, *, factor: float, share: float) -> bool:
        if is_share and high - low >= share:
            return True
        if low == 0:
            return counts_rise_from_zero and high > 0
        return low > 0 and high >= factor * low

    every_seed_rose = all(rose(low, high, factor=EACH_FACTOR, share=EACH_SHARE) for low, high in pairs)
    low_mean, high_mean = sorted((estimated.a, estimated.b))
    mean_rose = rose(low_mean, high_mean, factor=MEAN_FACTOR, share=MEAN_SHARE)
    if not is_controlled:
        return every_seed_rose and mean_rose
    is_interval_beyond_least = estimated.low > least or estimated.high < -least
    return every_seed_rose or (mean_rose and low_mean > 0) or is_interval_beyond_least
