"""Series of answered operations, which earlier releases offered and no page uses."""

from typing import Any

import numpy as np

from splitbrain.cluster.nearest_rank import rank_of
from splitbrain.compat.store import OUTCOMES, Operations
from splitbrain.experiments.measure.recording import Unsent
from splitbrain.experiments.results.store.source import Ints
from splitbrain.experiments.views.report.distribution import FUNCTIONS, POINTS
from splitbrain.experiments.views.report.series import COARSE, DOTS, ENOUGH, FINE, LEAST, US, Bins, bins_for

PERCENTILES = {"p50": (500, 1), "p99": (990, 100), "p999": (999, 1_000)}
"""name -> (per mille, the minimum number of operations in a bin), as in `splitbrain.experiments.measure.metrics`."""


def levels(operations: Operations, unsent: list[tuple[int, int]], end_ns: int) -> list[dict[str, Any]]:
    """The series in coarse bins, and in fine ones too where they hold enough.

    Args:
        unsent: (index into `operations.regions`, intended ns) of the operations that no client was free to send.
    """
    count = len(operations.intended_ns)
    series = [binned(operations, unsent, bins_for(end_ns, min(COARSE, max(LEAST, count // ENOUGH))))]
    if count >= ENOUGH * FINE:
        series.append(binned(operations, unsent, bins_for(end_ns, FINE)))
    return series


def binned(operations: Operations, unsent: list[tuple[int, int]], bins: Bins) -> dict[str, Any]:
    """Counts by outcome, latencies, and availability by region, of the operations that were meant to start in each bin.

    Returns: times in ns, latencies in ms (None where there are too few), availability from 0 to 1 (None: nothing was
        intended), each a list with one item a bin.
    """
    bin_of = bins.of(operations.intended_ns)
    counts = {
        name: (np.bincount(bin_of[operations.outcome == number], minlength=bins.bins) * operations.one_in).tolist()
        for number, name in enumerate(OUTCOMES)
    }
    return {
        "width": bins.width_ns,
        "count": bins.bins,
        **counts,
        **_latencies(operations, bin_of, bins),
        "available": _availability(operations, unsent, bin_of, bins),
    }


def _latencies(operations: Operations, bin_of: Ints, bins: Bins) -> dict[str, Any]:
    """Percentiles by nearest rank, and the greatest, of the answered operations of each bin."""
    answered = operations.answered & (operations.ended_ns >= 0)
    latency_ns = (operations.ended_ns - operations.intended_ns)[answered]
    answered_bins = bin_of[answered]
    latency_ns = latency_ns[np.lexsort((latency_ns, answered_bins))]
    sizes = np.bincount(answered_bins, minlength=bins.bins)
    starts = np.concatenate(([0], np.cumsum(sizes)[:-1]))
    series = {name: _ranked(latency_ns, starts, sizes, rule) for name, rule in PERCENTILES.items()}
    return {
        **series,
        "max": _ranked(latency_ns, starts, sizes, (1000, 1)),
        "answered": (sizes * operations.one_in).tolist(),
    }


def _ranked(latency_ns: Ints, starts: Ints, sizes: Ints, rule: tuple[int, int]) -> list[float | None]:
    """One percentile of each run of sorted values, in ms; None where there are too few."""
    per_mille, at_least = rule
    ranks = np.array([rank_of(size, per_mille) - 1 for size in sizes.tolist()], np.int64)
    enough = sizes >= at_least
    values = latency_ns[np.minimum(starts + ranks, max(len(latency_ns) - 1, 0))] if len(latency_ns) else starts
    return [
        in_ms(value) if has_value else None for value, has_value in zip(values.tolist(), enough.tolist(), strict=True)
    ]


def _availability(
    operations: Operations, unsent: list[tuple[int, int]], bin_of: Ints, bins: Bins
) -> list[list[float | None]]:
    """By region and bin, the share of the operations meant to start then that were answered in time."""
    rows = []
    for number in range(len(operations.regions)):
        in_region = operations.region == number
        intended = np.bincount(bin_of[in_region], minlength=bins.bins)
        given_up = np.array([time_ns for region, time_ns in unsent if region == number], dtype=np.int64)
        intended = intended * operations.one_in + np.bincount(bins.of(given_up), minlength=bins.bins)
        answered = np.bincount(bin_of[in_region & operations.answered], minlength=bins.bins) * operations.one_in
        shares = (answered / np.maximum(intended, 1)).round(4).tolist()
        rows.append([share if has_value else None for share, has_value in zip(shares, intended.tolist(), strict=True)])
    return rows


def unsent_of(operations: Operations, abandoned: list[Unsent], regions: tuple[str, ...]) -> list[tuple[int, int]]:
    """The operations that no client was free for, as (index into `operations.regions`, intended ns)."""
    indexes = {name: index for index, name in enumerate(operations.regions)}
    pairs = ((indexes.get(regions[unsent.node]), unsent.intended_ns) for unsent in abandoned)
    return [(index, time_ns) for index, time_ns in pairs if index is not None]


def dots(operations: Operations) -> dict[str, list[int]] | None:
    """Individual operations: intended start and latency in µs (-1: never ended), and outcome. None if too many."""
    if len(operations.intended_ns) > DOTS or operations.one_in > 1:
        return None
    took_ns = np.where(operations.ended_ns < 0, -US, operations.ended_ns - operations.intended_ns)
    return {
        "at": (operations.intended_ns // US).tolist(),
        "took": (took_ns // US).tolist(),
        "outcome": np.where(operations.answered, 0, operations.outcome).tolist(),
        "function": operations.function.tolist(),
    }


def in_ms(value_ns: float) -> float:
    """Milliseconds with four significant digits: what a chart shows."""
    return float(f"{value_ns / 1e6:.4g}")


def curves(operations: Operations, warm_up_ns: int) -> list[dict[str, Any]]:
    """For each function the share of answered operations that took longer than a time, after the warm-up.

    Returns: "name", "count" and "points": [[ms, share of operations that took longer or as long]], from 1 to 1 / count;
        each is an operation that was measured. All functions together come first, if there are several.
    """
    counted = operations.answered & (operations.ended_ns >= 0) & (operations.intended_ns >= warm_up_ns)
    took_ns = operations.ended_ns - operations.intended_ns
    result = []
    for number, name in enumerate(operations.functions):
        result.append(_curve(name, took_ns[counted & (operations.function == number)], operations.one_in))
    result = sorted((curve for curve in result if curve["count"]), key=lambda curve: -curve["count"])
    if len(result) > 1:
        result = [_curve("all", took_ns[counted], operations.one_in), *result[:FUNCTIONS]]
    return result


def _curve(name: str, took_ns: Ints, one_in: int) -> dict[str, Any]:
    """A complementary cumulative distribution, with points evenly spaced on the logarithm of the share."""
    ordered = np.sort(took_ns)
    count = len(ordered)
    if not count:
        return {"name": name, "count": 0, "points": []}
    longer = np.unique(np.round(np.geomspace(1, count, POINTS)).astype(np.int64))[::-1]
    points = [[in_ms(int(ordered[count - left])), float(f"{left / count:.4g}")] for left in longer.tolist()]
    return {"name": name, "count": count * one_in, "points": points}
