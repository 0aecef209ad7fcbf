"""Percentiles of replication delays, some of which have not ended when the run does (censored data)."""

from collections.abc import Iterable, Sequence

from splitbrain.experiments.measure.metrics.sample import MS, NoValue, in_ms
from splitbrain.experiments.measure.percentiles import percentile, sorted_ns


def delay_ms(ended_ns: Iterable[int], open_ns: Sequence[int], per_mille: int, what: str) -> float | None:
    """A percentile of delays; None without any. Leaving out the open ones would hide a replica that never catches up.

    Args:
        open_ns: how long each open delay had lasted when the run ended.
        what: describes the open delays for the error message, such as "a standby had not applied some writes".

    Raises: NoValue if the percentile is beyond all delays that ended.
    Source: Kaplan and Meier, "Nonparametric estimation from incomplete observations", 1958.
    """
    import numpy as np  # imported late: most commands need no arrays

    ended = sorted_ns(ended_ns)
    if not open_ns:
        return in_ms(percentile(ended, per_mille))
    still_open = len(open_ns) - np.searchsorted(sorted_ns(open_ns), ended, side="right")
    longer_share = np.cumprod(1 - 1 / (np.arange(len(ended), 0, -1) + still_open))
    reached = np.flatnonzero(longer_share <= 1 - per_mille / 1000 + 1e-12)  # the product has rounding errors
    if not len(reached):
        raise NoValue(f"{what} when the run ended, after up to {max(open_ns) / MS:,.0f} ms")
    return int(ended[reached[0]]) / MS
