"""Values of several runs as dots on one axis, one row per variant, with the median as a tick.

Positions are shares of the width, so that a strip is legible on a phone too.
"""

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from statistics import median

from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import bounded, over_seeds
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.axes import Axis, is_wide
from splitbrain.experiments.views.report.elements import remark
from splitbrain.experiments.views.report.markup import Markup, h

ROW_PX = 26


def strip(
    metric: str, rows: Mapping[str, Sequence[tuple[str, float | None]]], *, bounds: Collection[str] = ()
) -> Markup:
    """One metric: each run's value under its variant.

    Args:
        rows: variant -> (run and seed in words, its value or None).
        bounds: the runs, in the same words, whose value is a lower bound.
    """
    values = [value for runs in rows.values() for _, value in runs if value is not None]
    low, high = min(values), max(values)
    definition = metric_definition(metric)
    if high - low < definition.least * (abs(high) if definition.least_is == "share" else 1):
        low = high = median(values)  # a difference that does not matter must not look large
    x = Axis(low, high, is_logarithmic=is_wide(low, high))
    strips = [_row(metric, name, runs, x=x, bounds=bounds) for name, runs in rows.items()]
    return h("div", strips, _axis(metric, x), cls="strip")


def _row(
    metric: str, name: str, runs: Sequence[tuple[str, float | None]], *, x: Axis, bounds: Collection[str]
) -> Markup:
    """One variant's row: its name, its runs as dots on the axis, and its median as a number."""
    number = partial(precise_value, metric)
    y = ROW_PX // 2
    dots = []
    for run, value in runs:
        if value is not None:
            title = h("title", f"{run}: {bounded(number(value), is_bound=run in bounds)}")
            dots.append(h("circle", title, cx=x.percent(value), cy=y, r=4.5))
    values = over_seeds((value for _, value in runs), (run in bounds for run, _ in runs))
    at = values and x.percent(values.median)
    tick = h("line", x1=at, x2=at, y1=y - 9, y2=y + 9, cls="median") if at else None
    middle = values.median_text(number) if values else "no value"
    known = remark(f"{len(dots)} of {len(runs)} runs") if 0 < len(dots) < len(runs) else None
    line = h("line", x1="0%", x2="100%", y1=y, y2=y, cls="rail")
    label = f"{name}: {counted(len(dots), 'run')}, median {middle}"
    track = h("svg", line, dots, tick, height=ROW_PX, role="img", aria_label=label)
    figure = h("span", middle, known, cls="value")
    return h("div", h("span", name, title=name, cls="name"), track, figure, cls="strip-row")


def _axis(metric: str, x: Axis) -> Markup:
    """The axis, labelled with the smallest and the largest value."""
    ends = dict.fromkeys(precise_value(metric, value) for value in (x.low, x.high))
    low, *high = (h("span", text) for text in ends)
    middle = h("span", "logarithmic") if x.is_logarithmic else None
    return h("div", low, middle, high, cls="strip-axis" if high else "strip-axis alone")
