"""Percentiles by nearest rank: always a measured value, never an interpolated one."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from splitbrain.cluster.nearest_rank import rank_of
from splitbrain.experiments.measure import numpy_later as np

if TYPE_CHECKING:
    from numpy.typing import NDArray


def sorted_ns(values: Iterable[int]) -> NDArray[np.int64]:
    """The values as a sorted int64 array."""
    return np.sort(np.fromiter(values, dtype=np.int64))


def percentile(values: Sequence[int] | NDArray[np.int64], per_mille: int, *, at_least: int = 1) -> int | None:
    """The smallest value that at least this share of all values does not exceed.

    Args:
        values: sorted.
        per_mille: the share in thousandths: 500 is the median, 990 the 99th percentile, 1000 the largest value.
        at_least: with fewer values there is no such percentile, and the result is None.
    """
    count = len(values)
    if count < max(1, at_least):
        return None
    return int(values[rank_of(count, per_mille) - 1])


def weighted_percentile(values: NDArray[Any], counts: NDArray[np.integer[Any]], per_mille: int) -> float:
    """Like `percentile`, for one or more values in any order, each of which occurred as often as `counts` says."""
    rank = rank_of(int(counts.sum()), per_mille)
    if (counts == 1).all():  # in all but very long runs; selecting a value is several times faster than sorting indexes
        return float(np.partition(values, rank - 1)[rank - 1])
    order = values.argsort()
    return float(values[order[counts[order].cumsum().searchsorted(rank)]])
