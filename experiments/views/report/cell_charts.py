"""The small chart in each cell of a table of scenarios: the requests of the cell's typical run over time."""

from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from statistics import multimode

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.runs import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.harms.shares import shares_of
from splitbrain.experiments.views.report.charts import Key, harm_keys, key_entry
from splitbrain.experiments.views.report.harm_areas import HEIGHT, LAYERS, Areas, areas_of
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.scenarios.row_strips import drawn_spans
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow, HarmTable

FEWEST_STEPS, MOST_STEPS = 20, 60
DUE_PER_STEP = 16  # with fewer requests, a share is mostly noise
HELD_RUNS = 8  # whose requests stay in memory, since the rows of one schedule share their runs


class CellCharts:
    """The charts of one table. They have one time scale, except in the rows whose runs don't fit into it."""

    def __init__(self, table: HarmTable) -> None:
        self._table = table
        self._read = lru_cache(HELD_RUNS)(stored_evidence)
        self._layers: set[str] = set()
        self._has_faults = False
        self._rows = [table.usual, *table.rows] if table.usual else []
        folders = dict.fromkeys(folder for row in self._rows for folder in _folders(row))
        self._spans = {folder: run.facts.span for folder in folders if (run := self._read(folder)) and run.facts.users}
        self._scale = _hull(multimode(filter(None, map(self._span, self._rows))))

    def axis(self) -> Markup | None:
        """The ends of the common scale."""
        return _axis(self._scale) if self._scale else None

    def legend(self) -> Markup | None:
        """That of the charts drawn so far."""
        keys = harm_keys(self._layers) + ((Key("line", "--ink", "fault"),) if self._has_faults else ())
        whole = "the usual throughput" if "throughput" in self._layers else "requests"
        of_seed = ", in one typical seed" if self._table.has_several_seeds else ""
        return h("p", f"Share of {whole} over time{of_seed}", map(key_entry, keys), cls="harm-legend") if keys else None

    def chart(self, row: HarmRow, cell: HarmCell) -> Markup | None:
        """None if the row is about no time, or the cell has no run with requests, or shows nothing."""
        if cell.design_cell is None or cell.design_cell.shows_nothing or all(row is not other for other in self._rows):
            return None
        run_cell, scale = cell.design_cell.typical, _hull(filter(None, (self._scale, self._span(row))))
        if not (scale and _folder(run_cell) in self._spans and (evidence := self._read(_folder(run_cell)))):
            return None
        steps = int(np.clip(evidence.requests.sizes.sum() // DUE_PER_STEP, FEWEST_STEPS, MOST_STEPS))
        is_shown = _is_shown(row, run_cell, evidence, np.linspace(*scale, steps + 1, dtype=np.int64))
        lanes = list(filter(None, _lanes(evidence, run_cell, scale, is_shown)))
        rows = () if row.is_usual else run_cell.rows
        faults = [fault for number in rows for fault in evidence.facts.turns.faults_of(number)]
        marks = dict.fromkeys(_mark(span, scale) for span in drawn_spans(run_cell, faults))
        self._layers.update(*lanes)
        self._has_faults |= bool(marks)
        return h(
            "div",
            [_svg(areas, steps) for areas in lanes],
            h("div", marks, cls="fault-marks"),
            _axis(scale, "own scale") if scale != self._scale else None,
            cls="cell-chart",
        )

    def _span(self, row: HarmRow) -> Span | None:
        return _hull(self._spans[folder] for folder in _folders(row) if folder in self._spans)


def _folder(run_cell: RunCell) -> Path:
    return Path(run_cell.run[1].dir)


def _folders(row: HarmRow) -> list[Path]:
    return [_folder(cell.design_cell.typical) for cell in row.cells if cell.design_cell]


def _hull(spans: Iterable[Span]) -> Span | None:
    times_ns = {time_ns for span in spans for time_ns in span}
    return Span(min(times_ns), max(times_ns)) if len(times_ns) > 1 else None


def _is_shown(row: HarmRow, run_cell: RunCell, evidence: Evidence, edges_ns: Column) -> NDArray[np.bool_]:
    """Which steps of a chart are drawn. Without a calm run, the row without a fault ends with the first one."""
    has_faults = row.is_usual and bool(run_cell.run.plan.chaos)
    return np.asarray(edges_ns[1:] <= ((evidence.facts.disturbed_ns or 0) if has_faults else edges_ns[-1]))


def _lanes(evidence: Evidence, run_cell: RunCell, scale: Span, is_shown: NDArray[np.bool_]) -> Iterator[Areas]:
    """Open and closed loops are drawn apart, since their shares are of different wholes."""
    facts, series = evidence.facts, series_in(evidence, run_cell.impact, len(is_shown), scale)
    for is_closed in (False, True):
        if groups := [group for users in facts.workloads() if facts.is_closed(users) == is_closed for group in users]:
            shares = shares_of(series, run_cell.impact, groups)
            yield areas_of(shares._replace(has_requests=shares.has_requests & is_shown))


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
