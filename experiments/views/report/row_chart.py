"""A metric of some designs, with a row for each: its whole name, a dot for each run, and its value.

Unlike the axis of `sweep_chart`, the rows have room for long names, and no line suggests a trend between them.
"""

from collections.abc import Sequence
from math import ceil
from typing import NamedTuple

from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.views.axes import Axis
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.sweep_chart import Dot, dot_mark, vertical_axis

MOST_TICK_LABELS = 4


class ChartRow(NamedTuple):
    """One design."""

    name: str
    dots: Sequence[Dot]
    value: float | None  # as in the table of designs
    text: str  # of that value


def row_chart(metric: str, rows: Sequence[ChartRow], *, label: str) -> Markup:
    """The rows above their common axis. `metric` gives the unit, and `label` is for screen readers."""
    numbers = [dot.value for row in rows for dot in row.dots if dot.value is not None]
    numbers += [row.value for row in rows if row.value is not None]
    ticks, upright = vertical_axis(numbers or [0], is_share=metric_definition(metric).unit == "share")
    x = upright._replace(start=0, end=100)
    labelled_ticks = ticks[:: ceil(len(ticks) / MOST_TICK_LABELS)]
    tick_labels = [
        h("text", precise_value(metric, tick), x=x.percent(tick), y=14, cls="middle") for tick in labelled_ticks
    ]
    axis = h("span", "logarithmic" if x.is_logarithmic else None, cls="row-name faint"), h("svg", tick_labels)
    return h("div", [_row(row, x, ticks) for row in rows], axis, role="img", aria_label=label, cls="sweep row-chart")


def _row(row: ChartRow, x: Axis, ticks: Sequence[float]) -> Child:
    def rule(value: float, top: str, bottom: str, cls: str) -> Markup:
        return h("line", x1=x.percent(value), x2=x.percent(value), y1=top, y2=bottom, cls=cls)

    marks = (
        [rule(tick, "0", "100%", "grid-line") for tick in ticks],
        [dot_mark(dot, x.percent(dot.value), "50%") for dot in row.dots if dot.value is not None],
        None if row.value is None else rule(row.value, "15%", "85%", "table-value"),
    )
    return h("span", row.name, cls="row-name"), h("svg", marks), h("span", row.text, cls="row-value")
