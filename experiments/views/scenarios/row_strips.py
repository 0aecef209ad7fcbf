"""Draws a *strip* for each cell of a table of scenarios: a line of characters that shows its harm over time."""

from collections.abc import Sequence
from itertools import chain
from typing import NamedTuple

from splitbrain.experiments.results.survival.cell_series import RowSeries, StripSeries
from splitbrain.experiments.views.strips.marks import HEAL, keys_of, marks_of


class RowStrips(NamedTuple):
    """Each strip begins with the first fault of its row, and has one more mark than steps, for the heal."""

    marks: list[list[str]]  # by row and design; empty without a run that can be read
    lengths_ns: list[int]  # by row, the time that its strips cover
    legend: list[str]


def row_strips(rows: Sequence[RowSeries]) -> RowStrips:
    """The strips of some rows, with a mark for each step of time."""
    strips_by_row: list[list[str]] = []
    meanings: set[str] = set()
    for cells, length_ns in rows:
        strips = []
        for series in cells:
            strip = ""
            if series:
                strip, strip_meanings = _strip_of(series, length_ns)
                meanings |= strip_meanings
            strips.append(strip)
        strips_by_row.append(strips)
    all_marks = "".join(chain.from_iterable(strips_by_row))
    return RowStrips(strips_by_row, [row.length_ns for row in rows], keys_of(all_marks, meanings))


def _strip_of(series: StripSeries, length_ns: int) -> tuple[str, set[str]]:
    """The strip of one cell, and what the heights of its marks mean."""
    marks, meanings = marks_of(series.counts, series.impact)
    if not marks.strip() or series.healed_after_ns is None:
        return f"{marks} ", meanings  # the space stands in for HEAL, so that all strips are equally wide
    heal_index = max(1, round(len(marks) * series.healed_after_ns / length_ns))
    return marks[:heal_index] + HEAL + marks[heal_index:], meanings
