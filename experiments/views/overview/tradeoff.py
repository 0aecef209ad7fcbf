"""Latency against staleness for each variant or point of a sweep."""

from collections.abc import Iterator, Mapping, Sequence
from math import ceil
from typing import NamedTuple

from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.readings import STALE, over_runs
from splitbrain.experiments.results.store import Summary

LATENCY = "latency_mean_ms"  # with fast reads and slow writes, the median jumps from one to the other
BAR_WIDTH = 24
VALUE_WIDTH = 12  # of the value before a bar, with the spaces around it


class Point(NamedTuple):
    """The medians over the seeds of one setting."""

    name: str
    stale_share: float
    latency_ms: float


def chart_points(settings: Mapping[str, Sequence[Summary]]) -> list[Point]:
    """The `points_of` the summaries of each setting."""
    return points_of({name: [summary.metrics for summary in summaries] for name, summaries in settings.items()})


def points_of(settings: Mapping[str, Sequence[Mapping[str, float]]]) -> list[Point]:
    """The settings whose runs have both metrics, fastest first; none if all are equally stale."""
    points = []
    for name, runs in settings.items():
        usable = [metrics for metrics in runs if STALE in metrics and LATENCY in metrics]
        stale = over_runs(STALE, usable)
        latency = over_runs(LATENCY, usable)
        if stale and latency:
            label = f"{name} ({len(usable)} of {len(runs)} runs)" if len(usable) < len(runs) else name
            points.append(Point(label, stale.median, latency.median))
    if len({point.stale_share for point in points}) < 2:
        return []
    return sorted(points, key=lambda point: point.latency_ms)


def tradeoff_lines(points: Sequence[Point], width: int) -> Iterator[str]:
    """The chart for a terminal of `width` columns: a head, and two bars for each point."""
    name_width = max(len(point.name) for point in points)
    bar_width = max(4, min(BAR_WIDTH, (width - name_width) // 2 - VALUE_WIDTH))

    def bar(metric: str, value: float, most: float) -> str:
        blocks = "█" * ceil(bar_width * (value / most)) if value else ""
        return f"  {precise_value(metric, value)!s:>9} {blocks:<{bar_width}}"

    slowest_ms = max(point.latency_ms for point in points)
    stalest = max(point.stale_share for point in points)
    yield f"{'':<{name_width}}  {'mean latency':<{bar_width + VALUE_WIDTH}}stale reads"
    for name, share, latency_ms in points:
        yield f"{name:<{name_width}}{bar(LATENCY, latency_ms, slowest_ms)}{bar(STALE, share, stalest)}".rstrip()
