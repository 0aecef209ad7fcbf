"""Outages of a run whose operations are too many for memory: DuckDB reads them, one range of time after another."""

from collections.abc import Iterator, Mapping
from functools import cached_property

from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics.columns import NEVER
from splitbrain.experiments.metrics.outages import Batch, ServedBatches
from splitbrain.experiments.recording.long_history import LongHistory

COLUMNS = {
    "intended_ns": "intended_ns::BIGINT",
    "ended_ns": f"coalesce(ended_ns, {NEVER})::BIGINT",
    "answered": "answered",
    "ok": "outcome = 'ok'",
}


class ServedTable(ServedBatches):
    """`Served` for a long history, read from its file."""

    def __init__(self, history: LongHistory) -> None:
        super().__init__()
        self._history = history

    def by_start(self) -> Iterator[Batch]:
        for begin_ns, end_ns in self._ranges:
            for batch in self._read(f"intended_ns >= {begin_ns} AND intended_ns < {end_ns}"):
                yield batch.sorted_by(batch.intended_ns)

    def by_end(self) -> Iterator[Batch]:
        yield from self._read("ended_ns IS NULL")
        for begin_ns, end_ns in reversed(self._ranges):
            for batch in self._read(f"ended_ns >= {begin_ns} AND ended_ns < {end_ns}"):
                yield batch.sorted_by(batch.ended_ns)

    @cached_property
    def of_node(self) -> Mapping[NodeId, ServedBatches]:
        nodes = [node for (node,) in self._history.ask("SELECT DISTINCT node FROM history ORDER BY node")]
        if len(nodes) == 1:
            return {nodes[0]: self}
        return {node: ServedTable(self._history.only("node = ?", node)) for node in nodes}

    @cached_property
    def _ranges(self) -> list[tuple[int, int]]:
        return self._history.time_ranges()

    def _read(self, condition: str) -> list[Batch]:
        """The operations for which a condition holds, as one batch; none if there are none."""
        columns = ", ".join(f"{value} AS {name}" for name, value in COLUMNS.items())
        batch = Batch(**self._history.arrays(f"SELECT {columns} FROM (FROM history WHERE {condition})"))
        return [batch] if len(batch.intended_ns) else []
