"""The table of users in bins of time, as data for the charts."""

from math import inf
from typing import Any, NamedTuple

import numpy as np

from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.harms.shares import Shares
from splitbrain.experiments.results.store.source import Ints
from splitbrain.experiments.views.axes import round_width_ns
from splitbrain.experiments.views.report.harm_areas import areas_of, harmed_shares
from splitbrain.experiments.views.report.harm_strips import Strips
from splitbrain.experiments.views.report.waits import Waits, waits_of

LEAST, COARSE, FINE = 60, 240, 2_400  # the most bins: for few operations, for many, and when zoomed in
ENOUGH = 10  # operations per bin, on average; fewer would be mostly noise
DOTS = 8_000  # the most operations that are drawn individually
STEPS = (1, 2, 5)
US = 1_000  # ns
NO_ANSWER = "Infinity"  # JSON has no such number; `asWait` in dom.js reads it


class Bins(NamedTuple):
    """Bins of one width that begin at 0."""

    width_ns: int
    bins: int

    @property
    def edges_ns(self) -> range:
        return range(0, self.bins * self.width_ns + 1, self.width_ns)

    def of(self, times_ns: Ints) -> Ints:
        """The bin of each time; times outside the range go into the first or last bin."""
        return np.clip(times_ns // self.width_ns, 0, self.bins - 1)


def bins_for(end_ns: int, most: int) -> Bins:
    """At most `most` bins over the run, of a round width."""
    width_ns = max(US, round_width_ns(end_ns, most, STEPS))
    return Bins(width_ns, max(1, -(-end_ns // width_ns)))


def zoom_levels(table: Table, strips: Strips, end_ns: int) -> list[dict[str, Any]]:
    """The lines of all users in coarse bins, and in fine ones too if they hold enough."""
    count, fine = _count(table), bins_for(end_ns, FINE)
    coarse = bins_for(end_ns, min(COARSE, max(LEAST, count // ENOUGH)))
    has_fine = count >= ENOUGH * FINE and fine.width_ns >= table.step_ns
    return [_level(table, strips, bins) for bins in ([coarse, fine] if has_fine else [coarse])]


def _level(table: Table, strips: Strips, bins: Bins) -> dict[str, Any]:
    waits = waits_of(table, table.groups(), bins.edges_ns)
    shares = strips.shares(0, *bins).values()
    outcomes = {"ok": waits.ok, "fail": waits.failed, "info": waits.requests - waits.ok - waits.failed}
    return {
        "width": bins.width_ns,
        "count": bins.bins,
        "requests": waits.requests.tolist(),
        **lines_of(waits),
        **{name: waits.per_second(counts).round(4).tolist() for name, counts in outcomes.items()},
        "p999": list(map(drawn_ms, waits.percentile_ms(999, at_least=1_000))),
        "areas": list(map(areas_of, shares)),
        "harmed": list(map(_harmed, shares)),
    }


def _harmed(shares: Shares) -> list[float | None]:
    """The share in each bin that is not fine; None without requests."""
    totals = harmed_shares(shares).sum(axis=0).round(4).tolist()
    return [total if has_requests else None for total, has_requests in zip(totals, shares.has_requests, strict=True)]


def lines_of(waits: Waits) -> dict[str, list[Any]]:
    """For each bin, the requests per second with and without an answer, and two percentiles as `drawn_ms`."""
    return {
        "answered": waits.per_second(waits.answered).round(4).tolist(),
        "errors": waits.per_second(waits.requests - waits.answered).round(4).tolist(),
        "p50": list(map(drawn_ms, waits.percentile_ms(500))),
        "p99": list(map(drawn_ms, waits.percentile_ms(990))),
    }


def single_requests(table: Table) -> dict[str, list[Any]]:
    """When each request was due, in µs, and its wait as `drawn_ms`. The lists are empty if there are too many."""
    waits = waits_of(table, table.groups() if _count(table) <= DOTS else (), (0, table.span.end_ns))
    return {"at": (waits.due_ns // US).tolist(), "waits": list(map(drawn_ms, waits.waits_ms.tolist()))}


def _count(table: Table) -> int:
    return sum(int(requests.sizes.sum()) for requests in table.requests.values())


def drawn_ms(wait_ms: float | None) -> float | str | None:
    """A wait with four significant digits, or NO_ANSWER."""
    return NO_ANSWER if wait_ms == inf else wait_ms and float(f"{wait_ms:.4g}")
