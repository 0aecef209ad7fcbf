"""Counts of a run's operations by client region and function, computed once and shared by all metrics."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from itertools import compress, cycle
from operator import attrgetter
from typing import NamedTuple, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure import numpy_later as np
from splitbrain.experiments.measure.metrics.columns import NEVER, Columns, columns_of
from splitbrain.experiments.measure.metrics.counted import Counted, CountedColumns, Grid
from splitbrain.experiments.measure.metrics.outages import ServedBatches, ServedColumns, Span, measured
from splitbrain.experiments.measure.metrics.phases import Phase
from splitbrain.experiments.measure.recording import Recording, Unsent
from splitbrain.experiments.measure.recording.answers import answered_in, with_answers
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.users.spans import covers

Part: TypeAlias = tuple[str | None, str | None]
"""A region and a function; None: all of them."""


class Timed(NamedTuple):
    """The service that some clients got during a phase."""

    oks: int
    uptime: float | None


def after_warm_up(recording: Recording) -> Sequence[Operation]:
    """The operations that were meant to start after the warm-up."""
    if isinstance(recording.history, LongHistory):
        return recording.history.only("intended_ns >= ?", recording.warm_up_ns)
    return [operation for operation in recording.history if operation.intended_ns >= recording.warm_up_ns]


def unsent_by_function(run: Recording) -> dict[str, list[Unsent]]:
    """Functions are drawn on sending, so a node's n-th unsent operation gets that of its n-th sent one, or else ""."""
    of_node: dict[NodeId, list[Unsent]] = defaultdict(list)
    for operation in sorted(run.abandoned, key=attrgetter("intended_ns")):
        of_node[operation.node].append(operation)
    of_function: dict[str, list[Unsent]] = defaultdict(list)
    for node, unsent in of_node.items():
        for operation, function in zip(unsent, cycle(_first_functions(run.history, node, len(unsent)) or [""])):
            of_function[function].append(operation)
    return of_function


def _first_functions(history: Sequence[Operation], node: NodeId, count: int) -> list[str]:
    """The functions of the first operations that a client node sent."""
    if isinstance(history, LongHistory):
        query = "SELECT function FROM history WHERE node = ? ORDER BY invoke_ns, process, function LIMIT ?"
        return [function for (function,) in history.ask(query, node, count)]
    sent = ((each.invoke_ns, each.process, each.function) for each in history if each.node == node)
    return [function for _, _, function in sorted(sent)[:count]]


def _due_in_sql(spans: Sequence[Span]) -> str:
    """The condition that an operation was due in one of some spans. It bisects them, since there may be thousands."""
    if len(spans) == 1:
        return f"intended_ns >= {spans[0].begin_ns} AND intended_ns < {spans[0].end_ns}"
    earlier, later = spans[: len(spans) // 2], spans[len(spans) // 2 :]
    return f"if(intended_ns < {later[0].begin_ns}, {_due_in_sql(earlier)}, {_due_in_sql(later)})"


class SharedCounts:
    """The counts of a recording's operations, cached for each part: a region, a function, both or neither."""

    def __init__(self, recording: Recording, phases: Sequence[Phase] = ()) -> None:
        """Count the recording's history. `phases` are those that callers will name."""
        self._recording = recording
        self._phases = list(dict.fromkeys([(measured(recording),), *phases]))
        self._after_warm_up: Phase = (Span(recording.warm_up_ns, NEVER),)
        self._file = with_answers(recording) if isinstance(recording.history, LongHistory) else None
        self._columns = (
            columns_of(recording.history, answered_in(recording)) if self._file is None else columns_of(self._file)
        )
        self._of_part: dict[Part, Columns] = {}
        self._served: dict[Part, ServedBatches] = {}
        self._timed: dict[Part, dict[Phase, Timed]] = {}
        self._counted: dict[tuple[Part, Phase], Counted] = {}
        self._last_read: tuple[Phase, Columns | Grid] | None = None  # only one phase of a long history is in memory

    def _long(self) -> LongHistory:
        assert self._file is not None, "any other history has columns"
        return self._file

    @cached_property
    def _open_grid(self) -> Grid:
        span = measured(self._recording)
        return Grid(self._long().only("ended_ns IS NULL OR ended_ns > ?", span.begin_ns), span)

    @cached_property
    def _regions(self) -> set[str]:
        topology = self._recording.topology
        return {topology.regions[client] for client in topology.clients}

    def _canonical_part(self, region: str | None, function: str | None) -> Part:
        """The most general part with the same operations: if all clients are in one region, that is all regions."""
        alone = self._columns is not None and self._columns.functions == (function,)
        alone = alone and not self._recording.abandoned  # those of a client that has sent nothing have no function
        return None if self._regions == {region} else region, None if alone else function

    def _columns_of(self, part: Part) -> Columns:
        assert self._columns is not None
        if part not in self._of_part:
            self._of_part[part] = self._columns.of(self._recording.topology, *part)
        return self._of_part[part]

    def served(self, region: str | None, function: str | None) -> ServedBatches:
        """When the clients of a part were answered, warm-up included."""
        part = self._canonical_part(region, function)
        if part not in self._served:
            self._served[part] = self._find_served(*part)
        return self._served[part]

    def _find_served(self, region: str | None, function: str | None) -> ServedBatches:
        if self._columns is not None:
            return ServedColumns.of(self._columns_of((region, function)), self.unsent(region, function))
        history = self._long()
        for column, name in (("region", region), ("function", function)):
            history = history if name is None else history.only(f"{column} = ?", name)
        from splitbrain.experiments.measure.metrics.outages_in_sql import ServedTable  # lazy: few histories are long

        return ServedTable(history, self.unsent(region, function))

    def timed(self, region: str | None, function: str | None, phase: Phase) -> Timed:
        """The service that a part got in the measured time or a phase. All phases share their passes."""
        part = self._canonical_part(region, function)
        if part not in self._timed:
            served, phases = self.served(*part), self._phases
            uptimes = served.uptime_in(phases, self._recording.asked_until_ns)
            self._timed[part] = dict(zip(phases, map(Timed, served.oks_in(phases), uptimes), strict=True))
        return self._timed[part][phase]

    def counted(self, region: str | None, function: str | None, phase: Phase | None = None) -> Counted:
        """Counts and latencies of a part's operations that were due in a phase, or else after the warm-up."""
        key = self._canonical_part(region, function), phase or self._after_warm_up
        if key not in self._counted:
            if self._counted and next(iter(self._counted))[1] != key[1]:
                self._counted.clear()  # callers take one phase after another
            self._counted[key] = self._count(*key)
        return self._counted[key]

    def _count(self, part: Part, phase: Phase) -> Counted:
        if self._columns is not None:
            columns = self._columns_of(part)
            return CountedColumns(columns.where(covers(phase, columns.intended_ns)))
        if self._last_read is None or self._last_read[0] != phase:
            history = self._long().only(_due_in_sql(phase))
            in_memory = columns_of(history)
            self._last_read = phase, Grid(history) if in_memory is None else in_memory
        _, read = self._last_read
        return read.group(*part) if isinstance(read, Grid) else CountedColumns(read.of(self._recording.topology, *part))

    def in_flight(self, region: str | None, function: str | None) -> Counted:
        """The counts of a part's operations that were open after the warm-up, whenever they began."""
        if self._columns is None:
            return self._open_grid.group(region, function)
        columns, span = self._columns_of(self._canonical_part(region, function)), measured(self._recording)
        return CountedColumns(columns.where(columns.ended_ns > span.begin_ns), span)

    def unsent(self, region: str | None, function: str | None) -> list[Unsent]:
        """A part's operations that were never sent, warm-up included."""
        regions = self._recording.topology.regions
        unsent = self._recording.abandoned if function is None else self._unsent_of.get(function, [])
        return [operation for operation in unsent if region in (None, regions[operation.node])]

    def unsent_in(self, region: str | None, function: str | None, phase: Phase | None) -> list[Unsent]:
        """Those of `unsent` that were due in a phase, or else after the warm-up."""
        unsent = self.unsent(region, function)
        due_ns = np.array([operation.intended_ns for operation in unsent], np.int64)
        return list(compress(unsent, covers(phase or self._after_warm_up, due_ns)))

    @cached_property
    def _unsent_of(self) -> dict[str, list[Unsent]]:
        return unsent_by_function(self._recording)

    def functions(self) -> tuple[str, ...]:
        """The functions that clients called, sorted; warm-up included."""
        if self._columns is not None:
            return self._columns.functions
        return tuple(sorted(name for (name,) in self._long().ask("SELECT DISTINCT function FROM history")))
