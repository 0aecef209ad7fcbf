"""The entries of a recorded run as a stream, so that a large run is never in memory as a whole."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any

import msgspec

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Event
from splitbrain.cluster.journal import (
    Entry,
    FaultHealed,
    FaultInjected,
    FaultSkipped,
    FaultTouched,
    Traffic,
)
from splitbrain.experiments.define.plan.actors import event_types, topology_of
from splitbrain.experiments.measure.recording import Recording, parquet, record
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS
from splitbrain.experiments.measure.recording.stored_values import OPERATION_SQL, operation_of
from splitbrain.experiments.results.store import StoredRun, StoreError, tables
from splitbrain.experiments.results.store.event_rows import tag_of
from splitbrain.experiments.results.store.recorded import in_current_format
from splitbrain.experiments.results.store.verified import required_table


def entries(
    stored: StoredRun, kinds: Iterable[type[Event]], *, from_ns: int = 0, to_ns: int | None = None
) -> Iterator[Entry]:
    """Yield the nodes' events of some kinds within a period, in order of time.

    Args:
        kinds: event classes; `Invoke` and `Return` are ignored, since `operations` yields them.

    Raises: StoreError if the run is not over, or its tables can't be read.
    """
    in_period = f"time_ns BETWEEN {from_ns} AND {_end(to_ns)}"
    with _as_store_error(stored):  # a user-defined class may no longer exist
        types = event_types(stored.plan)
        required_table(stored, tables.EVENTS)
        yield from tables.read_events(stored.path, types, only=tuple(kinds), where=in_period)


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
    return int(next(_rows(stored, tables.EVENTS, query, tag_of(kind), from_ns, _end(to_ns)))[0])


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
    recording = record(topology_of(plan), plan.duration_ns, plan.warm_up_ns, entries(stored, kinds))
    return in_current_format(recording, stored)


def _end(to_ns: int | None) -> int:
    return ENDLESS_NS if to_ns is None else to_ns


def _rows(stored: StoredRun, table: str, query: str, *values: object) -> Iterator[tuple[Any, ...]]:
    path = required_table(stored, table)
    with _as_store_error(stored):
        yield from tables.rows_in(path, query, *values)


@contextmanager
def _as_store_error(stored: StoredRun) -> Iterator[None]:
    try:
        yield
    except (tables.UnreadableTable, msgspec.MsgspecError, LookupError, TypeError, ValueError) as error:
        cause = error.__cause__ if isinstance(error, tables.UnreadableTable) else error
        line = str(cause).splitlines()[0] if str(cause) else type(cause).__name__
        raise StoreError(f"the record in {stored.path} can't be read by this splitbrain: {line}") from error
