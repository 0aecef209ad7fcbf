"""Percentiles by nearest rank: always a measured value, never an interpolated one."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray


def sorted_ns(values: Iterable[int]) -> "NDArray[np.int64]":
    """The values as a sorted int64 array."""
    import numpy as np

    return np.sort(np.fromiter(values, dtype=np.int64))


def percentile(values: "NDArray[np.int64]", per_mille: int, *, at_least: int = 1) -> int | None:
    """The smallest value that at least this share of all values does not exceed.

    Args:
        values: sorted.
        per_mille: the share in thousandths: 500 is the median, 990 the 99th percentile, 1000 the largest value.
        at_least: with fewer values there is no such percentile, and the result is None.

    Source: "inverted_cdf", method 1 of Hyndman and Fan, "Sample quantiles in statistical packages", 1996.
    """
    count = len(values)
    if count < max(1, at_least):
        return None
    return int(values[rank_of(count, per_mille) - 1])


def rank_of(count: int, per_mille: int) -> int:
    """The rank of a percentile among `count` sorted values, counted from 1."""
    return max(-(-count * per_mille // 1000), 1)
