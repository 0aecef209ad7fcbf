"""The curve with which the results of a numeric setting open."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from splitbrain.experiments.metric_titles import short_value, title_of
from splitbrain.experiments.overview.readings import ANSWERED, DOWNTIME, P50, THROUGHPUT, over_runs
from splitbrain.experiments.plan import Plan
from splitbrain.experiments.plan.plan import last_word
from splitbrain.experiments.spec.quantities import BITS, BYTES, NS
from splitbrain.experiments.store import Summary

LEAST_POINTS = 3
MOVES = 1.25  # the factor between a metric's extremes that makes it worth a curve
LEAST_BAR = 8
_AMOUNT = re.compile(r"(\d+(?:\.\d+)?) ?([a-zA-Zµ%]*)(?:/([a-z]+))?")  # a number, its unit, and per what time
_SCALES = {**NS, **BYTES, "%": 0.01} | {unit: bits / 8 for unit, bits in BITS.items()}


class Curve(NamedTuple):
    """A metric against a setting."""

    path: str
    metric: str
    points: tuple[tuple[str, float | None, str], ...]  # a variant, its median, and that as text; series by series

    def lines(self, width: int) -> Iterator[str]:
        """A title, and a bar for each point."""
        yield f"{title_of(self.metric)} against {last_word(self.path)}"
        names, values, texts = zip(*self.points, strict=True)
        name_width, text_width, most = max(map(len, names)), max(map(len, texts)), max(abs(v or 0) for v in values)
        room = max(LEAST_BAR, width - name_width - text_width - 3)
        for name, value, text in self.points:
            bar = "█" * max(1, round(room * value / most)) if value and value > 0 else ""
            yield f"{name:<{name_width}}  {text:>{text_width}} {bar}".rstrip()


def curve_of(variants: Mapping[str, Sequence[tuple[Plan, Summary]]], named: Sequence[str] = ()) -> Curve | None:
    """The first metric that moves, of the `named` and those of users, against the setting with the most numbers."""
    settings = {name: runs[0][0].params | runs[0][0].matrix for name, runs in variants.items() if runs}
    by_path = {path: found for path in next(iter(settings.values()), ()) if (found := _series(settings, path))}
    if not by_path:
        return None
    path = min(by_path, key=lambda path: len(by_path[path]))
    is_closed = any(run.users and run.users.closed_loops for runs in variants.values() for _, run in runs)
    curves = {}
    for metric in (*named, *[THROUGHPUT] * is_closed, DOWNTIME, P50, ANSWERED):
        series = [[_point(name, metric, variants[name]) for name in names] for names in by_path[path]]
        if any(values := [[value for _, value, _ in points if value is not None] for points in series]):
            curves[metric] = Curve(path, metric, tuple(point for points in series for point in points))
            if any(max(own) > MOVES * min(own) for own in values if own):
                return curves[metric]
    return curves.get(P50)


def _point(name: str, metric: str, runs: Sequence[tuple[Plan, Summary]]) -> tuple[str, float | None, str]:
    if values := over_runs(metric, [run.metrics for _, run in runs]):
        return name, values.median, values.median_text(lambda value: short_value(metric, value))
    return name, None, "-"


def _series(settings: Mapping[str, Mapping[str, Any]], path: str) -> list[list[str]]:
    """The variants that differ only in a setting, in its order; none unless it is a number, and each has enough."""
    series: dict[str, dict[float, str]] = {}
    for name, own in settings.items():
        if not (amount := _AMOUNT.match(str(own.get(path)))):  # a range counts by its start
            return []
        others = repr(sorted(item for item in own.items() if item[0] != path))
        series.setdefault(others, {})[float(amount[1]) * _SCALES.get(amount[2], 1) / NS.get(amount[3], 1)] = name
    is_enough = min(map(len, series.values())) >= LEAST_POINTS and sum(map(len, series.values())) == len(settings)
    return [[names[number] for number in sorted(names)] for names in series.values()] * is_enough
