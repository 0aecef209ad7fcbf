"""Draws a *strip* for each cell of a table of scenarios: a line of characters that shows the harmed requests over time.

The strips share one time scale, as far as that shows the whole of each failure. Each draws its cell's typical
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
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.runs import stored_evidence
from splitbrain.experiments.results.harms.series import series_in
from splitbrain.experiments.views.strips.marks import HEAL, keys_of, marks_of
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow

MOST_STRETCH = 2  # on a scale that grew by more, the harms of short faults would get too few marks


class RowStrips(NamedTuple):
    """Each strip begins with the first fault of its row, and has one more mark than steps, for the heal."""

    marks: list[list[str]]  # by row and design; empty without a run that can be read
    lengths_ns: list[int]  # by row, the time that its strips cover
    legend: list[str]


class _Times(NamedTuple):
    """When a cell's first fault began, and some lengths of time from then on."""

    begin_ns: int
    faults_ns: int  # until its last fault was healed
    harms_ns: int  # until its harms ended, or its faults if those ended later
    run_ns: int  # until the run ended


def row_strips(rows: Sequence[HarmRow], steps: int) -> RowStrips:
    """The strips of some rows, each with `steps` marks."""
    times_by_row = [[_times_of(cell) for cell in row.cells] for row in rows]
    common_ns = _common_length_ns([times for times in chain.from_iterable(times_by_row) if times])
    strips_by_row: list[list[str]] = []
    lengths_ns: list[int] = []
    meanings: set[str] = set()
    for row, row_times in zip(rows, times_by_row, strict=True):
        # A strip is longer than the common scale if its harms need that, and never reaches beyond its run.
        needed_ns = [min(max(common_ns, times.harms_ns), times.run_ns) for times in row_times if times]
        length_ns = max(needed_ns, default=common_ns)
        strips = []
        for cell, times in zip(row.cells, row_times, strict=True):
            strip = ""
            if cell.design_cell and times:
                strip, strip_meanings = _strip_of(cell.design_cell.typical, times, length_ns, steps)
                meanings |= strip_meanings
            strips.append(strip)
        strips_by_row.append(strips)
        lengths_ns.append(length_ns)
    all_marks = "".join(chain.from_iterable(strips_by_row))
    return RowStrips(strips_by_row, lengths_ns, keys_of(all_marks, meanings))


def drawn_spans(run_cell: RunCell, faults: Sequence[FaultSpan]) -> list[Span]:
    """The time of each fault, as a cell's chart marks it. One that gave commands lasts until the last has ended."""
    ends_ns: dict[str, int] = {}
    for command in run_cell.commands:
        ends_ns[command.label] = max(ends_ns.get(command.label, 0), command.ended_ns)
    return [Span(fault.span.begin_ns, ends_ns.get(fault.label, fault.span.end_ns)) for fault in faults]


def _common_length_ns(cells: Sequence[_Times]) -> int:
    """The time that strips cover, unless their own harms need more or their run has less.

    It holds all harms of the faults that are no longer than the median fault. It grows to hold those of longer faults
    too, but only by `MOST_STRETCH`: if the short faults need 4 s, it grows for harms of 8 s, and not for those of 9 s.
    """
    median_faults_ns = median_low([cell.faults_ns for cell in cells] or [0])
    least_ns = max((cell.harms_ns for cell in cells if cell.faults_ns <= median_faults_ns), default=0)
    return max((cell.harms_ns for cell in cells if cell.harms_ns <= MOST_STRETCH * least_ns), default=0)


def _strip_of(run_cell: RunCell, times: _Times, length_ns: int, steps: int) -> tuple[str, set[str]]:
    """The strip of one cell, and what the heights of its marks mean."""
    evidence = stored_evidence(Path(run_cell.summary.dir))
    if evidence is None:
        return "", set()
    drawn = Evidence(evidence.facts, _drawn_requests(evidence.requests, run_cell, times.begin_ns))
    series = series_in(drawn, run_cell.impact, steps, Span(times.begin_ns, times.begin_ns + length_ns))
    marks, meanings = marks_of(series, run_cell.impact)
    is_healed = 0 < times.faults_ns < times.run_ns
    if not marks.strip() or not is_healed:
        return f"{marks} ", meanings  # the space stands in for HEAL, so that all strips are equally wide
    heal_index = max(1, round(steps * times.faults_ns / length_ns))
    return marks[:heal_index] + HEAL + marks[heal_index:], meanings


def _drawn_requests(requests: RequestColumns, run_cell: RunCell, begin_ns: int) -> RequestColumns:
    """A failed request that was in flight as the fault began is drawn with that fault."""
    if not run_cell.of_kinds("failed"):
        return requests
    is_moved = (requests.answered < requests.sizes) & (requests.due_ns < begin_ns) & (begin_ns <= requests.ended_ns)
    due_ns = np.where(is_moved, begin_ns, requests.due_ns)
    return requests._replace(due_ns=due_ns).where(due_ns.argsort(kind="stable"))


def _times_of(cell: HarmCell) -> _Times | None:
    """The times of a cell's typical run; None if the cell gets no strip."""
    if cell.design_cell is None or cell.design_cell.shows_nothing:
        return None
    run_cell = cell.design_cell.typical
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
