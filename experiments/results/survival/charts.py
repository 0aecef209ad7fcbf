"""Counts the requests for the charts of a table of scenarios. Each chart has its cell's typical run."""

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from statistics import multimode

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.harms.shares import Shares, shares_of
from splitbrain.experiments.results.survival.cell_series import ChartSeries, drawn_spans

FEWEST_STEPS, MOST_STEPS = 20, 60
DUE_PER_STEP = 16  # with fewer requests, a share is mostly noise


def chart_series(rows: Sequence[Sequence[DesignCell | None]]) -> tuple[Span | None, list[list[ChartSeries | None]]]:
    """The common time scale of some rows of cells, and their series. The first row is the one without a fault.

    A row whose runs don't fit into the common scale gets a longer one.
    """
    row_spans = [_span_of(cells) for cells in rows]
    common_scale = _hull(multimode(filter(None, row_spans)))
    series_by_row = []
    for index, (cells, span) in enumerate(zip(rows, row_spans, strict=True)):
        scale = _hull(filter(None, (common_scale, span)))
        series_by_row.append([_series_of(cell, scale, is_usual_row=index == 0) for cell in cells])
    return common_scale, series_by_row


def _span_of(cells: Sequence[DesignCell | None]) -> Span | None:
    """The time in which any of these cells' runs was measured."""
    spans = []
    for cell in filter(None, cells):
        if evidence := _evidence_with_users(cell.typical):
            spans.append(evidence.facts.span)
    return _hull(spans)


def _hull(spans: Iterable[Span]) -> Span | None:
    times_ns = {time_ns for span in spans for time_ns in span}
    return Span(min(times_ns), max(times_ns)) if len(times_ns) > 1 else None


def _evidence_with_users(run_cell: RunCell) -> Evidence | None:
    evidence = stored_evidence(Path(run_cell.summary.dir))
    return evidence if evidence and evidence.facts.users else None


def _series_of(cell: DesignCell | None, scale: Span | None, *, is_usual_row: bool) -> ChartSeries | None:
    """None if the cell shows nothing, or has no run with requests."""
    if cell is None or cell.shows_nothing or scale is None:
        return None
    run_cell = cell.typical
    if (evidence := _evidence_with_users(run_cell)) is None:
        return None
    steps = int(np.clip(evidence.requests.sizes.sum() // DUE_PER_STEP, FEWEST_STEPS, MOST_STEPS))
    edges_ns: Column = np.linspace(*scale, steps + 1, dtype=np.int64)
    end_ns = edges_ns[-1]
    if is_usual_row and run_cell.run.plan.chaos:  # without a calm run, this row ends with the first fault
        end_ns = evidence.facts.disturbed_ns or 0
    lanes = list(_lanes(evidence, run_cell, scale, is_shown=edges_ns[1:] <= end_ns))
    rows = () if is_usual_row else run_cell.rows
    faults = [fault for number in rows for fault in evidence.facts.turns.faults_of(number)]
    return ChartSeries(scale, steps, lanes, drawn_spans(run_cell, faults))


def _lanes(evidence: Evidence, run_cell: RunCell, scale: Span, *, is_shown: NDArray[np.bool_]) -> Iterator[Shares]:
    facts, series = evidence.facts, series_in(evidence, run_cell.impact, len(is_shown), scale)
    for is_closed in (False, True):
        if groups := [group for users in facts.workloads() if facts.is_closed(users) == is_closed for group in users]:
            shares = shares_of(series, run_cell.impact, groups)
            yield shares._replace(has_requests=shares.has_requests & is_shown)
