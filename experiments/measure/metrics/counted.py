"""Counts of operations by outcome, and percentiles of their latencies, for metrics.

A history in memory is counted from its columns. A longer one is counted by DuckDB: counts by region and function, and
percentiles from a series of histograms, each a thousand times finer than the last. The results are exact, and memory
use does not grow with the history.
"""

from collections import Counter
from functools import cache, cached_property
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple, Protocol

from splitbrain.cluster.nearest_rank import rank_of
from splitbrain.experiments.measure.metrics.columns import NEVER, OUTCOMES, Columns, is_rejection
from splitbrain.experiments.measure.metrics.outages import Span
from splitbrain.experiments.measure.recording.long_history import LongHistory

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

STEP = 1_024  # how much finer each histogram of a percentile is than the last
PARTS_NS = (STEP**2, STEP, 1)


class SendWaits(NamedTuple):
    """The times from the intended starts of operations until they were sent."""

    total_ns: int
    longest_ns: int


class Counted(Protocol):
    """Counts and latencies of a set of operations."""

    def count(self, outcome: str) -> int:
        """The number of operations with this outcome."""

    @property
    def total(self) -> int:
        """The number of operations."""

    @property
    def answered(self) -> int:
        """The number of operations that were answered in time."""

    @property
    def succeeded(self) -> int:
        """The number of those that ended with ok."""

    @property
    def rejected(self) -> int:
        """The number of operations that a server refused: they had no effect, and show nothing about the state."""

    @property
    def in_flight_max(self) -> int:
        """The largest number of operations that were open at once."""

    @property
    def open_ns(self) -> int:
        """The total time for which operations were open inside the span; without a span, of all that ended."""

    @property
    def waits(self) -> SendWaits:
        """How long the operations waited for a free client."""

    @property
    def latency_mean_ns(self) -> float | None:
        """The mean latency of the answered operations; None if there are none."""

    def latency_ns(self, per_mille: int, *, at_least: int = 1, unanswered: int = 0) -> int | None:
        """A percentile of the latencies of the answered operations; None if there are fewer than `at_least`.

        Args:
            unanswered: so many further operations count as slower than all. If it is one of them, it is None too.
        """


class CountedColumns:
    """`Counted` for operations in memory."""

    def __init__(self, operations: Columns, span: Span | None = None) -> None:
        self._operations = operations
        self._span = span

    @property
    def total(self) -> int:
        return len(self._operations)

    def count(self, outcome: str) -> int:
        return int((self._operations.outcome == OUTCOMES.index(outcome)).sum())

    @property
    def answered(self) -> int:
        return int(self._operations.answered.sum())

    @property
    def succeeded(self) -> int:
        return int((self._operations.answered & (self._operations.outcome == OUTCOMES.index("ok"))).sum())

    @property
    def rejected(self) -> int:
        return int(self._operations.rejected.sum())

    @property
    def in_flight_max(self) -> int:
        import numpy as np

        begun, ended = np.sort(self._operations.invoke_ns), np.sort(self._operations.ended_ns)
        over = np.searchsorted(ended, begun, side="right")  # how many had ended when each one began
        return int((np.arange(1, len(begun) + 1) - over).max(initial=0))

    @property
    def open_ns(self) -> int:
        operations = self._operations
        if self._span is not None:
            return int((operations.ended_ns.clip(*self._span) - operations.invoke_ns.clip(*self._span)).sum())
        ended = operations.ended_ns != NEVER
        return int((operations.ended_ns[ended] - operations.invoke_ns[ended]).sum())

    @property
    def waits(self) -> SendWaits:
        waits_ns = (self._operations.invoke_ns - self._operations.intended_ns).clip(0)
        return SendWaits(int(waits_ns.sum()), int(waits_ns.max(initial=0)))

    @cached_property
    def _latencies_ns(self) -> NDArray[np.int64]:
        import numpy as np

        operations = self._operations
        returned = operations.answered & (operations.return_ns != NEVER)
        return np.sort(operations.return_ns[returned] - operations.intended_ns[returned])

    @property
    def latency_mean_ns(self) -> float | None:
        return int(self._latencies_ns.sum()) / len(self._latencies_ns) if len(self._latencies_ns) else None

    def latency_ns(self, per_mille: int, *, at_least: int = 1, unanswered: int = 0) -> int | None:
        count = len(self._latencies_ns)
        rank = rank_of(count + unanswered, per_mille)
        return int(self._latencies_ns[rank - 1]) if count >= max(1, at_least, rank) else None


class RegionFunction(NamedTuple):
    """Identifies the operations of one function from the clients of one region."""

    region: str
    function: str


class Grid:
    """A long history, counted once by region and function. `group` combines the counts of several cells."""

    def __init__(self, history: LongHistory, span: Span | None = None) -> None:
        self.history = history
        self.ends: dict[RegionFunction, Counter[tuple[str, str | None, bool]]] = {}  # (outcome, error, answered)
        self._groups: dict[tuple[RegionFunction, ...], CountedGroup] = {}  # cached by their cells
        self._open_ns: Counter[RegionFunction] = Counter()
        self._latencies_ns: Counter[RegionFunction] = Counter()  # the sum for answered operations
        query = f"""SELECT region, function, outcome, error, answered, count(*), sum({_open_sql(span)}),
                           sum(return_ns - intended_ns) FROM history GROUP BY ALL"""
        for region, function, outcome, error, answered, count, open_ns, took_ns in self.history.ask(query):
            cell = RegionFunction(region, function)
            self.ends.setdefault(cell, Counter())[outcome, error, answered] += count
            self._open_ns[cell] += int(open_ns or 0)
            self._latencies_ns[cell] += int(took_ns or 0) if answered else 0

    def group(self, region: str | None, function: str | None) -> CountedGroup:
        """The counts for one region, one function, both, or (with two Nones) all operations."""
        cells = tuple(cell for cell in self.ends if region in (None, cell.region) and function in (None, cell.function))
        if cells not in self._groups:
            conditions = {"region = ?": region, "function = ?": function}
            given = {text: name for text, name in conditions.items() if name is not None}
            self._groups[cells] = CountedGroup(self, cells, " AND ".join(given) or "true", tuple(given.values()))
        return self._groups[cells]


def _open_sql(span: Span | None) -> str:
    """The time for which an operation was open, as `Counted.open_ns` counts it."""
    if span is None:
        return "ended_ns - invoke_ns"
    until = f"least(coalesce(ended_ns, {NEVER}), {span.end_ns})"
    return f"greatest(0, {until} - greatest(invoke_ns, {span.begin_ns}))"


class CountedGroup:
    """`Counted` for some cells of a grid: the operations that match an SQL condition."""

    def __init__(self, grid: Grid, cells: tuple[RegionFunction, ...], where: str, values: tuple[str, ...]) -> None:
        self._history = grid.history
        self._where = where
        self._values = values
        self._ends: Counter[tuple[str, str | None, bool]] = Counter()
        for cell in cells:
            self._ends.update(grid.ends[cell])
        self._open_ns = sum(grid._open_ns[cell] for cell in cells)
        self._latencies_ns = sum(grid._latencies_ns[cell] for cell in cells)
        self._histogram = cache(self._count_latencies)

    @property
    def total(self) -> int:
        return self._ends.total()

    def count(self, outcome: str) -> int:
        return sum(count for (ended, _, _), count in self._ends.items() if ended == outcome)

    @property
    def answered(self) -> int:
        return sum(count for (_, _, answered), count in self._ends.items() if answered)

    @property
    def succeeded(self) -> int:
        return sum(count for (outcome, _, answered), count in self._ends.items() if answered and outcome == "ok")

    @property
    def rejected(self) -> int:
        return sum(
            count for (outcome, error, _), count in self._ends.items() if outcome == "fail" and is_rejection(error)
        )

    @cached_property
    def in_flight_max(self) -> int:
        query = f"""
            SELECT max(open), sum(change) FROM (
                SELECT change, sum(change) OVER (ORDER BY at_ns, change ROWS UNBOUNDED PRECEDING) AS open FROM (
                    SELECT invoke_ns AS at_ns, 1 AS change FROM history WHERE {self._where} UNION ALL
                    SELECT ended_ns, -1 FROM history WHERE {self._where})
                WHERE at_ns >= ? AND at_ns < ?)"""
        most = before = 0  # `before`: operations that are open when a range begins
        for times_ns in self._history.time_ranges():
            ((more, change),) = self._history.ask(query, *self._values, *self._values, *times_ns)
            most, before = max(most, before + int(more or 0)), before + int(change or 0)
        return most

    @property
    def open_ns(self) -> int:
        return self._open_ns

    @cached_property
    def waits(self) -> SendWaits:
        wait = "greatest(0, invoke_ns - intended_ns)"
        query = f"SELECT sum({wait}), max({wait}) FROM history WHERE {self._where}"
        ((total_ns, longest_ns),) = self._history.ask(query, *self._values)
        return SendWaits(int(total_ns or 0), int(longest_ns or 0))

    @property
    def latency_mean_ns(self) -> float | None:
        return self._latencies_ns / self.answered if self.answered else None

    def latency_ns(self, per_mille: int, *, at_least: int = 1, unanswered: int = 0) -> int | None:
        counts = self._histogram(PARTS_NS[0], 0, None)
        count = sum(counts.values())
        rank, begin_ns = rank_of(count + unanswered, per_mille), 0
        if count < max(1, at_least, rank):
            return None
        for part_ns, finer_ns in pairwise((*PARTS_NS, 0)):
            for part in sorted(counts):
                if rank <= counts[part]:
                    break
                rank -= counts[part]
            begin_ns = part * part_ns
            if finer_ns:
                counts = self._histogram(finer_ns, begin_ns, begin_ns + part_ns)
        return begin_ns

    def _count_latencies(self, part_ns: int, from_ns: int, to_ns: int | None) -> dict[int, int]:
        """A histogram of the latencies in a range, with buckets of `part_ns` that are numbered from 0 ns."""
        took = "return_ns - intended_ns"
        in_range = "" if to_ns is None else f"AND {took} >= {from_ns} AND {took} < {to_ns}"
        query = f"""SELECT ({took}) // {part_ns}, count(*) FROM history
                    WHERE answered AND return_ns IS NOT NULL AND {self._where} {in_range} GROUP BY 1"""
        return dict(self._history.ask(query, *self._values))
