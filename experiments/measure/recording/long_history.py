"""A history that is too long for memory: it stays in a Parquet file, and only the needed part is read.

It can be used like any sequence of operations. Callers that need only a part use `pieces`, for the operations of some
keys, or `ask`, which runs an SQL query in DuckDB. Nothing here holds more than ROWS rows, or the memory that DuckDB is
allowed.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, overload

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import QueriedFile, small_connection
from splitbrain.experiments.measure.recording.stored_values import (
    JSON_COLUMNS,
    OPERATION_SQL,
    operation_of,
    values_of,
)

if TYPE_CHECKING:
    import duckdb
    from numpy.typing import NDArray

    from splitbrain.experiments.measure.recording.partitioned import Partitions

ROWS = 4_096  # rows fetched at once
BATCH = 100_000  # operations per range of `time_ranges`
ENDLESS_NS = 1 << 62
HELD = 100_000
"""The most operations to keep in memory at once: about 50 MB."""
FEW_PIECES = 16  # splitting the file takes about as long as this many passes over it


NUMBERED = f"SELECT * EXCLUDE file_row_number, file_row_number AS place FROM {parquet.NUMBERED_FILE}"
OF_KEYS = "coalesce(key IN (SELECT unnest(?)), false)"
"""A filter on a list of keys, as a look-up per row. `coalesce` prevents a join that may reorder the rows."""


class Placed(NamedTuple):
    """An operation and its index in the history."""

    place: int
    operation: Operation


class LongHistory(Sequence[Operation]):
    """The operations of a `history.parquet` in order of invocation, optionally filtered by an SQL condition."""

    def __init__(self, path: Path, count: int) -> None:
        self.path = path
        self.answered_sql = "answered"  # the value that queries get in that column
        self._count = count
        self._where = "true"
        self._values: tuple[Any, ...] = ()
        self._file = QueriedFile(path)  # shared by all views of this history

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[Operation]:
        return (operation for _, operation in self.placed())

    def __reversed__(self) -> Iterator[Operation]:
        return reversed(list(self))  # the inherited method would read the file once for each operation

    @overload
    def __getitem__(self, place: int) -> Operation: ...
    @overload
    def __getitem__(self, place: slice) -> list[Operation]: ...
    def __getitem__(self, place: int | slice) -> Operation | list[Operation]:
        if isinstance(place, slice):
            return list(self)[place]
        if not -self._count <= place < self._count:
            raise IndexError(place)
        if self._where == "true":
            return next(self.placed("place = ?", place % self._count)).operation
        return next(operation for number, operation in enumerate(self) if number == place % self._count)

    def only(self, where: str, *values: Any) -> LongHistory:
        """A view of the operations that match an SQL condition on the file's columns."""
        ((count,),) = self.ask(f"SELECT count(*) FROM history WHERE {where}", *values)
        part = copy(self)
        part._count, part._where = count, f"({self._where}) AND ({where})"
        part._values = (*self._values, *values)
        return part

    def placed(self, where: str = "true", *values: Any) -> Iterator[Placed]:
        """The operations that match an SQL condition, each with its index in the file."""
        for index, *row in self.ask(f"SELECT place, {OPERATION_SQL} FROM history WHERE {where}", *values):
            yield Placed(index, operation_of(row))

    def ask(self, query: str, *values: Any) -> Iterator[tuple[Any, ...]]:
        """Run an SQL query and yield its rows. The table `history` has the file's columns and `place`, the index."""
        with self._execute(query, values) as result:
            while rows := result.fetchmany(ROWS):
                yield from rows

    def arrays(self, query: str, *values: Any) -> dict[str, NDArray[Any]]:
        """Like `ask`, but returns the whole result in memory, one array per column."""
        with self._execute(query, values) as result:
            return result.fetchnumpy()

    def time_ranges(self) -> list[tuple[int, int]]:
        """Half-open ranges of ns that cover all time in order; about BATCH operations begin in each.

        A query that sorts takes one range at a time: DuckDB needs minutes, or fails, to sort all within its memory.
        """
        numbered = "SELECT invoke_ns, row_number() OVER () AS number FROM history"
        rows = self.ask(f"SELECT invoke_ns FROM ({numbered}) WHERE number % {BATCH} = 0")
        return list(pairwise(sorted({-ENDLESS_NS, ENDLESS_NS, *(at_ns for (at_ns,) in rows)})))

    def write(self, path: Path) -> None:
        """Write these operations to a new file, each with its index in this history's file as `place`."""
        rows, values = self._rows()
        with small_connection() as connection:
            connection.execute(f"COPY ({rows}) TO {parquet.quoted(str(path))} (FORMAT parquet)", values)

    @contextmanager
    def _execute(self, query: str, values: Sequence[Any]) -> Iterator[duckdb.DuckDBPyConnection]:
        rows, view_values = self._rows()
        with self._file.database.cursor() as connection:
            yield connection.execute(f"WITH history AS ({rows}) {query}", [*view_values, *values])

    def _rows(self) -> tuple[str, list[Any]]:
        """The query for these operations, and its parameters. Each call stands for one pass over the file."""
        source, path = self._source()
        columns = "*" if self.answered_sql == "answered" else f"* REPLACE ({self.answered_sql} AS answered)"
        return f"SELECT {columns} FROM ({source}) WHERE {self._where}", [parquet.exactly(path), *self._values]

    def _source(self) -> tuple[str, Path]:
        """The query for all rows with `place`, and the file that is its parameter."""
        return NUMBERED, self._file.begin_query()

    def pieces(self) -> Iterator[Piece]:
        """Split the operations by key into pieces: as many keys as fit in memory, or one key that is larger.

        Keys come in the order of their first operation. However many pieces there are, the file is read a fixed number
        of times: beyond FEW_PIECES, one pass splits it into a temporary file for each piece.
        """
        pieces = list(self._batches())
        return iter(pieces if len(pieces) <= FEW_PIECES else self._partitioned(pieces))

    def _batches(self) -> Iterator[Piece]:
        sizes = self.ask("SELECT key, count(*), min(place) AS first FROM history GROUP BY key ORDER BY first")
        keys: list[str] = []
        count = 0
        for key, size, _ in sizes:
            if keys and count + size > HELD:
                yield Piece(self, tuple(keys), count)
                keys, count = [], 0
            keys.append(key)
            count += size
        if keys:
            yield Piece(self, tuple(keys), count)

    def _partitioned(self, pieces: list[Piece]) -> list[Piece]:
        """The same pieces, each with a separate file if there is room for that."""
        import duckdb

        from splitbrain.experiments.measure.recording.partitioned import Partitions  # lazy: few histories are long

        try:
            files = Partitions(*self._rows(), [piece.keys for piece in pieces])
        except duckdb.Error, OSError:  # each piece then reads the whole file, which is only slower
            return pieces
        return [
            Piece(_Partition(self, files, number, piece.count), piece.keys, piece.count)
            for number, piece in enumerate(pieces)
        ]


class _Partition(LongHistory):
    """The operations of some keys in a temporary file, with their indexes in the whole history."""

    def __init__(self, whole: LongHistory, files: Partitions, number: int, count: int) -> None:
        super().__init__(files.paths[number], count)
        self._where = (
            "place IS NOT NULL"  # not "true", which would mean that an operation's index in this view is its `place`
        )
        self._file = whole._file  # for its database
        self._files = files  # keeps the files from being deleted

    def _source(self) -> tuple[str, Path]:
        return f"FROM {parquet.FILE}", self.path


@dataclass(frozen=True)
class Piece:
    """The operations of some keys of a long history."""

    history: LongHistory
    keys: tuple[str, ...]
    count: int  # the number of operations

    @property
    def is_large(self) -> bool:
        """Whether these operations are too many for memory; such a piece has a single key."""
        return self.count > HELD

    @classmethod
    def all_of(cls, history: LongHistory) -> Piece:
        """A piece with all keys of a history."""
        keys = tuple(key for (key,) in history.ask("SELECT DISTINCT key FROM history ORDER BY key"))
        return cls(history, keys, len(history))

    def __iter__(self) -> Iterator[Placed]:
        return self.where("true")

    def where(self, condition: str, *values: Any) -> Iterator[Placed]:
        """The piece's operations that match an SQL condition."""
        of_keys, keys = self._of_keys()
        return self.history.placed(f"{of_keys} AND ({condition})", *keys, *values)

    def fields(self, names: Sequence[str]) -> dict[str, list[Any]]:
        """Columns of the named fields and of `place`, without building an object for each operation."""
        columns = ", ".join(f'"{name}"' for name in ("place", *names))
        of_keys, keys = self._of_keys()
        arrays = self.history.arrays(f"SELECT {columns} FROM history WHERE {of_keys}", *keys)
        fields = {name: column.tolist() for name, column in arrays.items()}
        return fields | {name: values_of(fields[name]) for name in JSON_COLUMNS if name in fields}

    def by_key(self) -> Iterator[tuple[str, list[Placed]]]:
        """All operations of each key."""
        of_key: dict[str, list[Placed]] = defaultdict(list)
        for indexed in self:
            of_key[indexed.operation.key].append(indexed)
        for key in self.keys:
            yield key, of_key.pop(key)

    def _of_keys(self) -> tuple[str, list[Any]]:
        """The SQL condition that selects the piece's operations, and its parameters."""
        return ("true", []) if self.count == len(self.history) else (OF_KEYS, [list(self.keys)])


def of_functions(history: Sequence[Operation], *functions: str) -> Sequence[Operation]:
    """The operations that called one of these functions."""
    if isinstance(history, LongHistory):
        return history.only("list_contains(?, function)", list(functions))
    return [operation for operation in history if operation.function in functions]


def by_key(history: Sequence[Operation]) -> Iterator[tuple[str, list[Placed]]]:
    """The operations of each key with their indexes, keys in the order of their first operation.

    For a long history, only as many keys are in memory as `pieces` returns together.
    """
    if isinstance(history, LongHistory):
        for piece in history.pieces():
            yield from piece.by_key()
        return
    of_key: dict[str, list[Placed]] = defaultdict(list)
    for index, operation in enumerate(history):
        of_key[operation.key].append(Placed(index, operation))
    yield from of_key.items()
