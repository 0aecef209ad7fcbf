"""Outages of a run whose operations are too many for memory: DuckDB reads the five columns that they need.

These take 22 bytes an operation. Window queries would take none, but DuckDB can't sort millions of rows of one
partition within its memory limit: it spills for minutes, and then fails.
"""

from splitbrain.experiments.metrics.columns import NEVER
from splitbrain.experiments.metrics.outages import ServedColumns
from splitbrain.experiments.recording.long_history import LongHistory

COLUMNS = {
    "node": "node::INTEGER",
    "intended_ns": "intended_ns::BIGINT",
    "ended_ns": f"coalesce(ended_ns, {NEVER})::BIGINT",
    "answered": "answered",
    "ok": "outcome = 'ok'",
}


class ServedTable(ServedColumns):
    """`Served` for a long history, read from its file."""

    def __init__(self, history: LongHistory) -> None:
        super().__init__(())
        self._node, self._intended_ns, self._ended_ns, self._answered, self._ok = (
            history.arrays(f"SELECT {value} AS {name} FROM history")[name] for name, value in COLUMNS.items()
        )
