"""Whether two shares of requests differ by more than chance would make them."""

from collections.abc import Iterable
from math import sqrt
from typing import NamedTuple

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


def is_beyond_chance(first: Tally, second: Tally, *, standard_errors: float = ONE_TEST) -> bool:
    """The two-proportion z-test. It is false if either has no requests."""
    if not first.total or not second.total:
        return False
    share = pooled([first, second]).share
    standard_error = sqrt(share * (1 - share) * (1 / first.total + 1 / second.total))
    return abs(first.share - second.share) > standard_errors * standard_error
