"""Outages of a run whose operations are too many for memory: DuckDB reads them, one range of time after another."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import starmap

from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics.columns import NEVER
from splitbrain.experiments.measure.metrics.outages import Batch, OperationTimes, ServedBatches, Span
from splitbrain.experiments.measure.recording import Unsent
from splitbrain.experiments.measure.recording.long_history import LongHistory

COLUMNS = {
    "intended_ns": "intended_ns::BIGINT",
    "ended_ns": f"coalesce(ended_ns, {NEVER})::BIGINT",
    "answered": "answered",
    "ok": "outcome = 'ok'",
}


class ServedTable(ServedBatches):
    """A long history, read from its file."""

    def __init__(self, history: LongHistory, unsent: Sequence[Unsent] = ()) -> None:
        self._history = history
        self._unsent = unsent

    def by_start(self) -> Iterator[Batch]:
        for span in self._ranges:
            yield from self._read("intended_ns", span)

    def by_end(self) -> Iterator[Batch]:
        for span in (Span(NEVER, NEVER + 1), *reversed(self._ranges)):
            yield from self._read("ended_ns", span)

    @cached_property
    def of_node(self) -> Mapping[NodeId, ServedBatches]:
        nodes = {node for (node,) in self._history.ask("SELECT DISTINCT node FROM history")}
        nodes.update(operation.node for operation in self._unsent)
        if len(nodes) == 1:
            return {nodes.pop(): self}
        return {
            node: ServedTable(
                self._history.only("node = ?", node), [each for each in self._unsent if each.node == node]
            )
            for node in sorted(nodes)
        }

    @cached_property
    def _ranges(self) -> list[Span]:
        return list(starmap(Span, self._history.time_ranges()))

    @cached_property
    def _never_sent(self) -> Batch:
        return Batch.of(list(map(OperationTimes.of_unsent, self._unsent)))

    def _read(self, time: str, span: Span) -> list[Batch]:
        """The operations that have this column's time in a span, as one batch sorted by it; none if there are none."""
        columns = ", ".join(f"{value} AS {name}" for name, value in COLUMNS.items())
        condition = (
            f"{time} IS NULL" if span.begin_ns == NEVER else f"{time} >= {span.begin_ns} AND {time} < {span.end_ns}"
        )
        sent = Batch(**self._history.arrays(f"SELECT {columns} FROM (FROM history WHERE {condition})"))
        due_ns = self._never_sent.intended_ns
        batch = sent.joined(self._never_sent.where((span.begin_ns <= due_ns) & (due_ns < span.end_ns)))
        return [batch.sorted_by(getattr(batch, time))] if len(batch.intended_ns) else []
