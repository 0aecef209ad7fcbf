"""Text bar charts for runs that differ in one number, such as nodes-1, nodes-3, nodes-5."""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

WIDTH = 48
BESIDE = 22  # columns for the two numbers beside a bar
LEAST = 3  # the minimum number of points of a curve
DRAWN = ("throughput_ops_s", "latency_p50_ms")
_NUMBERED = re.compile(r"(.*(?==)|[^\d=]*?)[-=]?(\d+(?:\.\d+)?)")
"""`nodes-3`, `batch16`, `r1-w1 nodes=3`; in `r1-w1` the digits belong to a name."""


class Curve(NamedTuple):
    """A metric against a number."""

    metric: str
    over: str  # what the number counts
    points: tuple[tuple[float, float], ...]  # (number, value), in order of the number


def curves(figures: Mapping[str, Mapping[str, float]]) -> Iterator[Curve]:
    """Find the curves among the metrics of several variants or matrix points.

    Args:
        figures: name of the point -> its metrics. Names that differ only in a trailing number form one curve.
    """
    families: dict[str, list[tuple[float, Mapping[str, float]]]] = {}
    for name, metrics in figures.items():
        match = _NUMBERED.fullmatch(name)
        if match is not None and match[1]:
            families.setdefault(match[1], []).append((float(match[2]), metrics))
    for over, points in families.items():
        for metric in DRAWN:
            values = sorted((number, metrics[metric]) for number, metrics in points if metric in metrics)
            if len(values) >= LEAST:
                yield Curve(metric, over, tuple(values))


def lines(curve: Curve, width: int = 80) -> Iterator[str]:
    """A curve as text: a title, then one bar per point. The longest bar has WIDTH characters, if they fit."""
    yield f"{curve.metric} over {curve.over}"
    room = max(1, min(WIDTH, width - BESIDE))
    most = max(value for _, value in curve.points)
    for number, value in curve.points:
        bar = "█" * max(1, round(room * value / most)) if value > 0 and most > 0 else ""
        yield f"{number:>8g}  {bar:<{room}}  {value:,.4g}"
