"""SQL access to a run's recording, so that a page of a million operations needs no object for each."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import wraps
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

import duckdb
import msgspec
import numpy as np
from numpy.typing import NDArray

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.history import Abandoned, Operation
from splitbrain.actors.message import Event
from splitbrain.actors.operator import CommandDone
from splitbrain.cluster.journal import (
    CommandGiven,
    DiskFailed,
    FaultHealed,
    FaultInjected,
    FaultSkipped,
    FaultTouched,
    FinalPhaseEntered,
    HostClock,
    NodePaused,
    NodeResumed,
    NodeStarted,
    NodeStopped,
    RunStopped,
    Traffic,
)
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import event_types, models_of, topology_of
from splitbrain.experiments.define.plan.fault_traits import with_traits
from splitbrain.experiments.measure.recording import Recording, parquet, record
from splitbrain.experiments.measure.recording.command_outcomes import REPORTS
from splitbrain.experiments.measure.recording.databases import connection_for, small_connection
from splitbrain.experiments.measure.recording.long_history import HELD, LongHistory
from splitbrain.experiments.measure.recording.stored_values import OPERATION_SQL, operation_of
from splitbrain.experiments.results.store import StoredRun, tabled, tables
from splitbrain.experiments.results.store.recorded import OF_RECORDS, as_damage, in_current_format

Ints = NDArray[np.int64]
T = TypeVar("T")

LOADED_BYTES = 500_000  # a smaller history is read once, into the database for short queries

DRAWN: tuple[type[Event], ...] = (
    RoleChanged,
    RoleInGroup,
    NodeStarted,
    NodeStopped,
    NodePaused,
    NodeResumed,
    DiskFailed,
    FaultInjected,
    FaultHealed,
    FaultSkipped,
    FaultTouched,
    FinalPhaseEntered,
    RunStopped,
    Traffic,
    HostClock,
    Abandoned,
)
"""The events that a page shows; a run may have millions of others."""


def once_per_source(compute: Callable[[Source], T]) -> Callable[[Source], T]:
    """Cache a function of a source: a run's page and its group's charts ask for the same."""

    @wraps(compute)
    def cached(source: Source) -> T:
        if source.results is None:
            return compute(source)
        if compute not in source.results:
            source.results[compute] = compute(source)
        result: T = source.results[compute]
        return result

    return cached


class Source(NamedTuple):
    """A stored run with its tables `history` and `events`; in both, `place` is the row number."""

    stored: StoredRun
    recording: Recording  # only the drawn events, and a history only if it is long
    connection: duckdb.DuckDBPyConnection
    part: str = ""  # a clause that limits the history for `placed`
    results: dict[Any, Any] | None = None  # of `once_per_source`

    @property
    def plan(self) -> Plan:
        return self.stored.plan

    def columns(self, query: str, *values: Any) -> dict[str, Any]:
        """A query's columns as numpy arrays."""
        arrays: dict[str, Any] = self.connection.execute(query, list(values)).fetchnumpy()
        return arrays

    def rows(self, columns: str, where: str = "true") -> list[Any]:
        """These columns of the operations for which a condition holds, in the order of the history."""
        return self.connection.execute(f"SELECT {columns} FROM history WHERE {where} ORDER BY place").fetchall()

    def of_clients(self, nodes: Iterable[int], *, numbered_anew: bool) -> Source:
        """A copy whose `placed` finds only the operations of these client nodes."""
        row_number = "row_number() OVER (ORDER BY place) - 1" if numbered_anew else "place"
        is_theirs = f"list_contains({list(nodes)}, node)"
        subquery = f"SELECT * REPLACE ({row_number} AS place) FROM temp.main.history WHERE {is_theirs}"
        return self._replace(part=f"WITH history AS ({subquery}) ", results=None)

    def placed(self, where: str, *values: Any) -> list[tuple[int, Operation]]:
        """The operations that match an SQL condition, each with its index in the history."""
        query = f"{self.part}SELECT place, {OPERATION_SQL} FROM history WHERE {where} ORDER BY place"
        rows = self.connection.execute(query, list(values)).fetchall()
        return [(index, operation_of(row)) for index, *row in rows]


@contextmanager
def opened(stored: StoredRun, *, loads_history: bool = True) -> Iterator[Source]:
    """Open a run's tables. For a run in progress, or one that was cut off, they are made from its journals.

    Args:
        loads_history: read a short history into memory, which pays only for many queries.

    Raises: StoreError if the record can't be read.
    """
    with tabled(stored) as with_tables, _connection_for(with_tables.path) as connection:
        folder = with_tables.path
        with as_damage(stored.path, (*OF_RECORDS, duckdb.Error)):
            _add_tables(connection, folder, loads_history=loads_history)
            entries = list(tables.read_events(folder, event_types(stored.plan), only=_drawn_events(stored.plan)))
            recording = _recording(stored, connection, entries)
            [(count,)] = connection.execute("SELECT count(*) FROM history").fetchall()
            if count > HELD:
                recording = msgspec.structs.replace(recording, history=LongHistory(folder / tables.HISTORY, count))
        yield Source(stored, recording, connection, results={})


def _drawn_events(plan: Plan) -> tuple[type[Event], ...]:
    """`DRAWN`, and the events that show when an operator's commands ended, if the system reports that."""
    return (*DRAWN, CommandGiven, *REPORTS) if CommandDone in event_types(plan) else DRAWN


def _is_short(history: Path) -> bool:
    return history.exists() and history.stat().st_size < LOADED_BYTES


def _connection_for(folder: Path) -> AbstractContextManager[duckdb.DuckDBPyConnection]:
    is_short = _is_short(folder / tables.HISTORY)
    return connection_for(folder / tables.EVENTS) if is_short else small_connection()


def _add_tables(connection: duckdb.DuckDBPyConnection, folder: Path, *, loads_history: bool) -> None:
    """Define `history` and `events`. They are temporary, so other connections to the database don't see them."""
    kind_of_history = "TABLE" if loads_history and _is_short(folder / tables.HISTORY) else "VIEW"
    for name, file, kind in (("history", tables.HISTORY, kind_of_history), ("events", tables.EVENTS, "VIEW")):
        path = parquet.quoted(parquet.exactly(folder / file))
        connection.execute(
            f"CREATE TEMP {kind} {name} AS SELECT * EXCLUDE file_row_number, file_row_number AS place "
            f"FROM read_parquet({path}, hive_partitioning = false, file_row_number = true)"
        )


def _recording(stored: StoredRun, connection: duckdb.DuckDBPyConnection, entries: list[Any]) -> Recording:
    plan = stored.plan
    recording = record(topology_of(plan), plan.duration_ns, plan.warm_up_ns, entries)
    last = (
        "SELECT greatest((SELECT max(coalesce(ended_ns, invoke_ns)) FROM history), (SELECT max(time_ns) FROM events))"
    )
    [(last_ns,)] = connection.execute(last).fetchall()
    faults = with_traits(recording.faults, plan)
    end_ns = last_ns or plan.duration_ns
    recording = msgspec.structs.replace(recording, end_ns=end_ns, models=models_of(plan), faults=faults)
    return in_current_format(recording, stored)
