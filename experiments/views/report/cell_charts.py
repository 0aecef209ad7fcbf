"""The small chart in each cell of a table of scenarios: the requests of the cell's typical run over time."""

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.views.report.charts import Key, harm_keys, key_entry
from splitbrain.experiments.views.report.harm_areas import HEIGHT, LAYERS, Areas, areas_of
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.tables.table import HarmCell, HarmTable


class CellCharts:
    """Draws the charts of one table."""

    def __init__(self, table: HarmTable) -> None:
        self._table = table
        self._layers: set[str] = set()
        self._has_faults = False

    def axis(self) -> Markup | None:
        """The ends of the common scale."""
        return _axis(self._table.chart_scale) if self._table.chart_scale else None

    def legend(self) -> Markup | None:
        """That of the charts drawn so far."""
        keys = harm_keys(self._layers) + ((Key("line", "--ink", "fault"),) if self._has_faults else ())
        whole = "the throughput without faults" if "throughput" in self._layers else "requests"
        of_seed = ", in one typical seed" if self._table.has_several_seeds else ""
        title = f"Percentage of {whole} over time{of_seed}"
        return h("p", title, map(key_entry, keys), cls="harm-legend") if keys else None

    def chart(self, cell: HarmCell) -> Markup | None:
        """None if the cell has no series."""
        series = cell.chart
        if series is None:
            return None
        lanes = list(filter(None, map(areas_of, series.lanes)))
        marks = dict.fromkeys(_mark(span, series.scale) for span in series.faults)
        self._layers.update(*lanes)
        self._has_faults |= bool(marks)
        return h(
            "div",
            [_svg(areas, series.steps) for areas in lanes],
            h("div", marks, cls="fault-marks"),
            _axis(series.scale, "own scale") if series.scale != self._table.chart_scale else None,
            cls="cell-chart",
        )


def _svg(areas: Areas, steps: int) -> Markup:
    paths = [h("path", data_layer=layer, d=path) for layer, path in areas.items()]
    label = f"Requests over time: {', '.join(LAYERS[layer] for layer in areas)}"
    return h("svg", paths, viewBox=f"0 0 {steps} {HEIGHT}", preserveAspectRatio="none", role="img", aria_label=label)


def _mark(fault: Span, scale: Span) -> Markup:
    left, right = np.interp(fault, scale, (0, 100))
    return h("i", style=f"left:{left:.1f}%;width:{right - left:.1f}%")


def _axis(scale: Span, note: str = "") -> Markup:
    begin, end = (h("small", f"{round(time_ns / 1e9, 2):,.10g} s") for time_ns in scale)
    return h("div", begin, h("small", note) if note else None, end, cls="cell-axis")
