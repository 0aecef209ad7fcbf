"""Counts the requests for the strips of a table of scenarios.

The strips share one time scale, as far as that shows the whole of each failure. Each has its cell's typical
run. `steps` is the number of time steps in a strip, and has nothing to do with the steps of a schedule.
"""

from collections.abc import Sequence
from itertools import chain
from pathlib import Path
from statistics import median_low
from typing import NamedTuple

import numpy as np

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.results.survival.cell_series import RowSeries, StripSeries, drawn_spans

MOST_STRETCH = 2  # on a scale that grew by more, the harms of short faults would get too few marks


class _Times(NamedTuple):
    """When a cell's first fault began, and some lengths of time from then on."""

    begin_ns: int
    faults_ns: int  # until its last fault was healed
    harms_ns: int  # until its harms ended, or its faults if those ended later
    run_ns: int  # until the run ended


def strip_series(rows: Sequence[Sequence[DesignCell | None]], steps: int) -> list[RowSeries]:
    """The series of some rows of cells."""
    times_by_row = [[_times_of(cell) for cell in cells] for cells in rows]
    common_ns = _common_length_ns([times for times in chain.from_iterable(times_by_row) if times])
    series_by_row = []
    for cells, row_times in zip(rows, times_by_row, strict=True):
        # A strip is longer than the common scale if its harms need that, and never reaches beyond its run.
        needed_ns = [min(max(common_ns, times.harms_ns), times.run_ns) for times in row_times if times]
        length_ns = max(needed_ns, default=common_ns)
        series = []
        for cell, times in zip(cells, row_times, strict=True):
            series.append(_series_of(cell.typical, times, length_ns, steps) if cell and times else None)
        series_by_row.append(RowSeries(series, length_ns))
    return series_by_row


def _common_length_ns(cells: Sequence[_Times]) -> int:
    """The time that strips cover, unless their own harms need more or their run has less.

    It holds all harms of the faults that are no longer than the median fault. It grows to hold those of longer faults
    too, but only by `MOST_STRETCH`: if the short faults need 4 s, it grows for harms of 8 s, and not for those of 9 s.
    """
    median_faults_ns = median_low([cell.faults_ns for cell in cells] or [0])
    least_ns = max((cell.harms_ns for cell in cells if cell.faults_ns <= median_faults_ns), default=0)
    return max((cell.harms_ns for cell in cells if cell.harms_ns <= MOST_STRETCH * least_ns), default=0)


def _series_of(run_cell: RunCell, times: _Times, length_ns: int, steps: int) -> StripSeries | None:
    evidence = stored_evidence(Path(run_cell.summary.dir))
    if evidence is None:
        return None
    drawn = Evidence(evidence.facts, _drawn_requests(evidence.requests, run_cell, times.begin_ns))
    counts = series_in(drawn, run_cell.impact, steps, Span(times.begin_ns, times.begin_ns + length_ns))
    is_healed = 0 < times.faults_ns < times.run_ns
    return StripSeries(counts, run_cell.impact, times.faults_ns if is_healed else None)


def _drawn_requests(requests: RequestColumns, run_cell: RunCell, begin_ns: int) -> RequestColumns:
    """A failed request that was in flight as the fault began is drawn with that fault."""
    if not run_cell.of_kinds("failed"):
        return requests
    is_moved = (requests.answered < requests.sizes) & (requests.due_ns < begin_ns) & (begin_ns <= requests.ended_ns)
    due_ns = np.where(is_moved, begin_ns, requests.due_ns)
    return requests._replace(due_ns=due_ns).where(due_ns.argsort(kind="stable"))


def _times_of(cell: DesignCell | None) -> _Times | None:
    """The times of a cell's typical run; None if the cell gets no strip."""
    if cell is None or cell.shows_nothing:
        return None
    run_cell = cell.typical
    if (evidence := stored_evidence(Path(run_cell.summary.dir))) is None:
        return None
    measured = evidence.facts.span
    turns = evidence.facts.turns
    faults = [fault for row in run_cell.rows for fault in turns.faults_of(row)]
    fault_spans = sorted(drawn_spans(run_cell, faults)) or [measured]
    begin_ns = max(fault_spans[0].begin_ns, measured.begin_ns)
    healed_ns = max(span.end_ns for span in fault_spans)
    recovered_ns = max((round(end_ms * 1e6) for harm in run_cell.harms for _, end_ms in harm.spans_ms), default=0)

    def length_until_ns(at_ns: int) -> int:
        return max(0, min(at_ns, measured.end_ns) - begin_ns)

    return _Times(
        begin_ns,
        faults_ns=length_until_ns(healed_ns),
        harms_ns=length_until_ns(max(healed_ns, recovered_ns)),
        run_ns=length_until_ns(measured.end_ns),
    )
