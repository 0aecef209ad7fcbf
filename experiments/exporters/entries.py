"""The entries of a recorded run as a stream, so that a large run is never in memory as a whole."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from itertools import count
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
from splitbrain.experiments.plan.actors import event_types, topology_of
from splitbrain.experiments.recording import Recording, parquet, record
from splitbrain.experiments.recording.databases import small_connection
from splitbrain.experiments.recording.stored_values import OPERATION, from_json, operation_of
from splitbrain.experiments.store import StoredRun, StoreError, load_recording, tables
from splitbrain.experiments.store.verified import required_table

ROWS = 4096  # that are fetched at a time


def entries(
    stored: StoredRun, kinds: Iterable[type[Event]], *, from_ns: int = 0, to_ns: int | None = None
) -> Iterator[Entry]:
    """The events of nodes, of some kinds and from a period of time, in order of time.

    Args:
        kinds: of events; `Invoke` and `Return` are not among them: see `operations`.

    Raises: StoreError if the run is not over, or its tables can't be read.
    """
    with _explained(stored):  # a class of the user's own may be gone
        types = (*event_types(stored.plan), *FABRIC_EVENTS)
    known = {str(kind.__struct_config__.tag): kind for kind in types}
    wanted = [str(kind.__struct_config__.tag) for kind in kinds if kind not in (Invoke, Return)]
    query = f"""SELECT time_ns, node, kind, fields FROM {parquet.FILE}
               WHERE list_contains(?, kind) AND time_ns >= ? AND time_ns <= ?"""
    values = [_table(stored, tables.EVENTS), wanted, from_ns, _end(to_ns)]
    with _explained(stored):
        for time_ns, node, kind, fields in _rows(query, values):
            values_in_order = from_json(fields).values()
            yield Entry(time_ns, node, msgspec.convert([kind, *values_in_order], known[kind], str_keys=True))


def operations(stored: StoredRun, *, from_ns: int = 0, to_ns: int | None = None) -> Iterator[Operation]:
    """The operations that began and ended within a stretch of time, in order of their end; those without one last.

    Raises: see `entries`.
    """
    columns = ", ".join(f'"{name}"' for name in OPERATION)
    query = f"""SELECT {columns} FROM {parquet.FILE} WHERE invoke_ns >= ? AND coalesce(ended_ns, invoke_ns) <= ?
                ORDER BY ended_ns NULLS LAST, invoke_ns"""
    with _explained(stored):
        for row in _rows(query, [_table(stored, tables.HISTORY), from_ns, _end(to_ns)]):
            yield operation_of(row)


def begun_before(stored: StoredRun, time_ns: int) -> dict[int, int]:
    """How many operations each process had begun before that time. Raises: see `entries`."""
    if time_ns <= 0:
        return {}
    query = f"SELECT process, count(*) FROM {parquet.FILE} WHERE invoke_ns < ? GROUP BY process"
    with _explained(stored):
        return dict(_rows(query, [_table(stored, tables.HISTORY), time_ns]))


def count_operations(stored: StoredRun, *, from_ns: int, to_ns: int | None) -> tuple[int, int]:
    """How many operations were open at some time of a period, and how many of these never ended.

    Raises: see `entries`.
    """
    query = f"""SELECT count(*), count(*) - count(ended_ns) FROM {parquet.FILE}
                WHERE (ended_ns IS NULL OR ended_ns >= ?) AND invoke_ns <= ?"""
    with _explained(stored):
        total, unfinished = next(_rows(query, [_table(stored, tables.HISTORY), from_ns, _end(to_ns)]))
    return total, unfinished


def count_events(stored: StoredRun, kind: type[Event], *, from_ns: int, to_ns: int | None) -> int:
    """How many events of a kind a period has. Raises: see `entries`."""
    query = f"SELECT count(*) FROM {parquet.FILE} WHERE kind = ? AND time_ns >= ? AND time_ns <= ?"
    values = [_table(stored, tables.EVENTS), str(kind.__struct_config__.tag), from_ns, _end(to_ns)]
    with _explained(stored):
        return int(next(_rows(query, values))[0])


def longest_ns(stored: StoredRun) -> int:
    """How long the longest operation was open. Raises: see `entries`."""
    query = f"SELECT coalesce(max(ended_ns - invoke_ns), 0) FROM {parquet.FILE}"
    with _explained(stored):
        return int(next(_rows(query, [_table(stored, tables.HISTORY)]))[0])


def outline(stored: StoredRun) -> Recording:
    """A run's recording without what grows with its length: faults and traffic, but no operation, message or event.

    Raises: see `entries`.
    """
    kinds = (FaultInjected, FaultHealed, FaultTouched, FaultSkipped, Traffic)
    plan = stored.plan
    return record(topology_of(plan), plan.duration_ns, plan.warm_up_ns, entries(stored, kinds))


def recorded(stored: StoredRun) -> tuple[Recording, list[tuple[int, Traffic]]]:
    """A run's recording, and its hosts' message counts over time.

    A run that was cut off has only its journals; of its messages only the total is known.
    """
    recording, traffic = load_recording(stored.path), []
    if tables.written(stored.path):
        reports = entries(stored, [Traffic])
        traffic = [(entry.time_ns, entry.item) for entry in reports if isinstance(entry.item, Traffic)]
    return recording, traffic


def _table(stored: StoredRun, name: str) -> str:
    return parquet.exactly(required_table(stored, name))


def _end(to_ns: int | None) -> int:
    return (1 << 62) if to_ns is None else to_ns


def _rows(query: str, values: list[Any]) -> Iterator[tuple[Any, ...]]:
    with small_connection() as connection:  # which keeps rows in their order
        found = connection.execute(query, values)
        for _ in count():
            rows = found.fetchmany(ROWS)
            if not rows:
                return
            yield from rows


@contextmanager
def _explained(stored: StoredRun) -> Iterator[None]:
    try:
        yield
    except (duckdb.Error, msgspec.MsgspecError, LookupError, TypeError, ValueError) as error:
        line = str(error).splitlines()[0] if str(error) else type(error).__name__
        raise StoreError(f"the record in {stored.path} can't be read by this splitbrain: {line}") from error
