"""What the strips and the charts of a table of scenarios draw: the requests of each cell's typical run over time."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.windows import FaultSpan
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.harms.series import ClassCounts
from splitbrain.experiments.results.harms.shares import Shares
from splitbrain.experiments.results.store.harms import Impact


class StripSeries(NamedTuple):
    """The requests of one cell from its first fault on."""

    counts: ClassCounts
    impact: Impact
    healed_after_ns: int | None  # None if its faults are momentary, or last to the end


class RowSeries(NamedTuple):
    """The strips of one row."""

    cells: Sequence[StripSeries | None]  # by design; None if it shows nothing, or its run can't be read
    length_ns: int  # the time that they cover


class ChartSeries(NamedTuple):
    """The chart of one cell."""

    scale: Span
    steps: int  # of time
    lanes: Sequence[Shares]  # open and closed loops are drawn apart, since their shares are of different wholes
    faults: Sequence[Span]


def drawn_spans(run_cell: RunCell, faults: Sequence[FaultSpan]) -> list[Span]:
    """The time of each fault, as a cell's chart marks it. One that gave commands lasts until the last has ended."""
    ends_ns: dict[str, int] = {}
    for command in run_cell.commands:
        ends_ns[command.label] = max(ends_ns.get(command.label, 0), command.ended_ns)
    return [Span(fault.span.begin_ns, ends_ns.get(fault.label, fault.span.end_ns)) for fault in faults]
