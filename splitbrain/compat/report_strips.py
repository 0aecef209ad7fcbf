"""The chart of a dot for each run, as earlier releases offered it. Pages draw it with `row_chart`."""

from collections.abc import Collection, Mapping, Sequence

from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.views import axes
from splitbrain.experiments.views.axes import Axis, is_wide
from splitbrain.experiments.views.report.markup import Markup
from splitbrain.experiments.views.report.row_chart import median_row, row_chart
from splitbrain.experiments.views.report.sweep_chart import Dot

ROW_PX = 26
WIDE = axes.WIDE


class Scale:
    """Maps values to positions on an axis, in per cent."""

    def __init__(self, low: float, high: float) -> None:
        self.low, self.high = low, high
        self.logarithmic = is_wide(low, high)

    def __call__(self, value: float) -> str:
        return Axis(self.low, self.high, is_logarithmic=self.logarithmic).percent(value)


def strip(
    metric: str, rows: Mapping[str, Sequence[tuple[str, float | None]]], *, bounds: Collection[str] = ()
) -> Markup:
    """One metric: each run's value under its variant.

    Args:
        rows: variant -> (run and seed in words, its value or None).
        bounds: the runs, in the same words, whose value is a lower bound.
    """

    def dot(run: str, value: float | None) -> Dot:
        title = f"{run}: {bounded(precise_value(metric, value), is_bound=run in bounds)}"
        return Dot("", value, title, "", is_failed=False, is_bound=run in bounds)

    drawn = [median_row(metric, name, [dot(*run) for run in runs]) for name, runs in rows.items()]
    return row_chart(metric, drawn, label=metric)
