"""The entries of a recorded run as a stream, so that a large run is never in memory as a whole."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any

import duckdb
import msgspec

from splitbrain.actors.history import Invoke, Operation, Return
from splitbrain.actors.message import Event
from splitbrain.cluster.journal import (
    FABRIC_EVENTS,
    Entry,
    FaultHealed,
    FaultInjected,
    FaultSkipped,
    FaultTouched,
    Traffic,
)
from splitbrain.experiments.define.plan.actors import event_types, topology_of
from splitbrain.experiments.measure.recording import Recording, parquet, record
from splitbrain.experiments.measure.recording.databases import connection_for
from splitbrain.experiments.measure.recording.stored_values import OPERATION_SQL, from_json, operation_of
from splitbrain.experiments.results.store import StoredRun, StoreError, load_recording, tables
from splitbrain.experiments.results.store.verified import required_table

ROWS = 4096  # rows fetched at a time


def entries(
    stored: StoredRun, kinds: Iterable[type[Event]], *, from_ns: int = 0, to_ns: int | None = None
) -> Iterator[Entry]:
    """Yield the nodes' events of some kinds within a period, in order of time.

    Args:
        kinds: event classes; `Invoke` and `Return` are ignored, since `operations` yields them.

    Raises: StoreError if the run is not over, or its tables can't be read.
    """
    with _as_store_error(stored):  # a user-defined class may no longer exist
        types = (*event_types(stored.plan), *FABRIC_EVENTS)
    types_by_tag = {str(kind.__struct_config__.tag): kind for kind in types}
    tags = [str(kind.__struct_config__.tag) for kind in kinds if kind not in (Invoke, Return)]
    query = f"""SELECT time_ns, node, kind, fields FROM {parquet.FILE}
               WHERE list_contains(?, kind) AND time_ns >= ? AND time_ns <= ?"""
    with _as_store_error(stored):
        for time_ns, node, kind, fields in _rows(stored, tables.EVENTS, query, tags, from_ns, _end(to_ns)):
            values_in_order = from_json(fields).values()
            yield Entry(time_ns, node, msgspec.convert([kind, *values_in_order], types_by_tag[kind], str_keys=True))


def operations(stored: StoredRun, *, from_ns: int = 0, to_ns: int | None = None) -> Iterator[Operation]:
    """Yield the operations that began and ended within a period, by end time; those that never ended come last.

    Raises: see `entries`.
    """
    query = f"""SELECT {OPERATION_SQL} FROM {parquet.FILE} WHERE invoke_ns >= ? AND coalesce(ended_ns, invoke_ns) <= ?
                ORDER BY ended_ns NULLS LAST, invoke_ns"""
    with _as_store_error(stored):
        for row in _rows(stored, tables.HISTORY, query, from_ns, _end(to_ns)):
            yield operation_of(row)


def begun_before(stored: StoredRun, time_ns: int) -> dict[int, int]:
    """How many operations each process had begun before that time. Raises: see `entries`."""
    if time_ns <= 0:
        return {}
    query = f"SELECT process, count(*) FROM {parquet.FILE} WHERE invoke_ns < ? GROUP BY process"
    return dict(_rows(stored, tables.HISTORY, query, time_ns))


def count_operations(stored: StoredRun, *, from_ns: int, to_ns: int | None) -> tuple[int, int]:
    """How many operations were open at some time of a period, and how many of these never ended.

    Raises: see `entries`.
    """
    query = f"""SELECT count(*), count(*) - count(ended_ns) FROM {parquet.FILE}
                WHERE (ended_ns IS NULL OR ended_ns >= ?) AND invoke_ns <= ?"""
    return next(_rows(stored, tables.HISTORY, query, from_ns, _end(to_ns)))


def count_events(stored: StoredRun, kind: type[Event], *, from_ns: int, to_ns: int | None) -> int:
    """The number of events of a kind within a period. Raises: see `entries`."""
    query = f"SELECT count(*) FROM {parquet.FILE} WHERE kind = ? AND time_ns >= ? AND time_ns <= ?"
    return int(next(_rows(stored, tables.EVENTS, query, str(kind.__struct_config__.tag), from_ns, _end(to_ns)))[0])


def longest_ns(stored: StoredRun) -> int:
    """How long the longest operation was open. Raises: see `entries`."""
    query = f"SELECT coalesce(max(ended_ns - invoke_ns), 0) FROM {parquet.FILE}"
    return int(next(_rows(stored, tables.HISTORY, query))[0])


def outline(stored: StoredRun) -> Recording:
    """A small recording of a run: its faults and traffic counts, without operations, messages or other events.

    Raises: see `entries`.
    """
    kinds = (FaultInjected, FaultHealed, FaultTouched, FaultSkipped, Traffic)
    plan = stored.plan
    return record(topology_of(plan), plan.duration_ns, plan.warm_up_ns, entries(stored, kinds))


def recorded(stored: StoredRun) -> tuple[Recording, list[tuple[int, Traffic]]]:
    """A run's recording, and its hosts' message counts over time.

    An interrupted run has only its journals, so only its total number of messages is known.
    """
    recording, traffic = load_recording(stored.path), []
    if tables.written(stored.path):
        reports = entries(stored, [Traffic])
        traffic = [(entry.time_ns, entry.item) for entry in reports if isinstance(entry.item, Traffic)]
    return recording, traffic


def _end(to_ns: int | None) -> int:
    return (1 << 62) if to_ns is None else to_ns


def _rows(stored: StoredRun, table: str, query: str, *values: object) -> Iterator[tuple[Any, ...]]:
    path = required_table(stored, table)
    with _as_store_error(stored), connection_for(path) as connection:  # this connection preserves the order of rows
        cursor = connection.execute(query, [parquet.exactly(path), *values])
        while rows := cursor.fetchmany(ROWS):
            yield from rows


@contextmanager
def _as_store_error(stored: StoredRun) -> Iterator[None]:
    try:
        yield
    except (duckdb.Error, msgspec.MsgspecError, LookupError, TypeError, ValueError) as error:
        line = str(error).splitlines()[0] if str(error) else type(error).__name__
        raise StoreError(f"the record in {stored.path} can't be read by this splitbrain: {line}") from error
