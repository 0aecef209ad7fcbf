"""Whether two shares of requests differ by more than chance would make them."""

from collections.abc import Iterable
from math import isqrt, sqrt
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.users.columns import Column

ONE_TEST = 2  # the standard errors by which two shares must differ; chance does that once in about 20 times
MANY_TESTS = 3  # the same for a test that is made of each region or function, of which some differ by chance


class Tally(NamedTuple):
    """How many of some requests have a property, such as having failed."""

    hits: int
    total: int

    @property
    def share(self) -> float:
        return self.hits / self.total if self.total else 0.0


def pooled(tallies: Iterable[Tally]) -> Tally:
    hits = total = 0
    for tally in tallies:
        hits += tally.hits
        total += tally.total
    return Tally(hits, total)


def dispersion_of(hits: Column, totals: Column) -> float:
    """By what factor bursts raise the variance of a share, since a queue slows or fails many requests at once.

    The columns are in order of time. This is the method of batch means; the result is at least 1.
    """
    share, batches = Tally(int(hits.sum()), int(totals.sum())).share, isqrt(len(hits))
    if batches < 2 or share in (0, 1):
        return 1.0
    firsts = np.arange(batches) * len(hits) // batches
    expected = share * np.add.reduceat(totals, firsts)
    chi_square = ((np.add.reduceat(hits, firsts) - expected) ** 2 / (expected * (1 - share))).sum()
    return max(1.0, float(chi_square) / (batches - 1))


def is_beyond_chance(first: Tally, second: Tally, *, standard_errors: float = ONE_TEST, dispersion: float = 1) -> bool:
    """The two-proportion z-test. It is false if either has no requests."""
    if not first.total or not second.total:
        return False
    share = pooled([first, second]).share
    standard_error = sqrt(dispersion * share * (1 - share) * (1 / first.total + 1 / second.total))
    return abs(first.share - second.share) > standard_errors * standard_error
