"""Opens every DuckDB database. Those for reading a run's files use little memory and preserve the order of rows."""

import os
import resource
import tempfile
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import cache, cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from splitbrain.cluster.available_cores import cores
from splitbrain.experiments.measure.recording import parquet

if TYPE_CHECKING:
    import duckdb

DUCKDB_MB = 96  # memory limit of a query
LARGE_BYTES = 4_000_000  # a larger file gets a connection with a memory limit
COPY_AT = 5  # a large file is copied at this query; a copy takes about as long as that many queries


def open_database(*, is_parallel: bool = False, **settings: str) -> duckdb.DuckDBPyConnection:
    """A new database in memory. It starts no thread, unless its queries are to use all cores.

    A thread reserves about 70 MB of address space, and DuckDB aborts the process if it can't start one. So under
    `ulimit -v` no database is parallel.
    """
    import duckdb  # imported late: a short history does not need it

    is_unlimited = resource.getrlimit(resource.RLIMIT_AS)[0] == resource.RLIM_INFINITY
    threads = cores() if is_parallel and is_unlimited else 1
    return duckdb.connect(config={"threads": threads, "async_threads": 0, **settings})


class SmallDatabase:
    """A DuckDB database with a low memory limit, which spills to disk. Rows keep their order."""

    def __init__(self) -> None:
        self._spill = tempfile.TemporaryDirectory(prefix="splitbrain-duckdb-")
        self.folder = Path(self._spill.name)
        self._connection = open_database()
        self._connection.execute(
            f"SET memory_limit = '{DUCKDB_MB}MB'; "
            f"SET temp_directory = {parquet.quoted(self._spill.name)};"
            "SET enable_external_file_cache = false"  # the operating system caches these files anyway
        )

    def cursor(self) -> duckdb.DuckDBPyConnection:
        """A new connection to the same database."""
        return _ordered_cursor(self._connection)

    def close(self) -> None:
        self._connection.close()
        self._spill.cleanup()


@contextmanager
def small_connection() -> Iterator[duckdb.DuckDBPyConnection]:
    """A connection to a new database with a low memory limit."""
    database = SmallDatabase()
    try:
        yield database.cursor()
    finally:
        database.close()


@cache
def _short_database(process: int) -> duckdb.DuckDBPyConnection:
    """The database for short queries, one per process: a forked process can't use its parent's."""
    return open_database().execute("SET enable_external_file_cache = false")


def short_connection() -> duckdb.DuckDBPyConnection:
    """A connection for short queries; close it afterwards. Rows keep their order.

    All such connections of a process share one database, because opening another takes longer than such a query. So
    create only temporary tables there.
    """
    return _ordered_cursor(_short_database(os.getpid()))


def _ordered_cursor(database: duckdb.DuckDBPyConnection) -> duckdb.DuckDBPyConnection:
    """A new connection to the database, on which a filter does not reorder rows."""
    return database.cursor().execute("SET enable_caching_operators = false")


def connection_for(path: Path) -> AbstractContextManager[duckdb.DuckDBPyConnection]:
    """A connection for reading this file, with a low memory limit if the file is large."""
    return small_connection() if _is_large(path) else short_connection()


def _is_large(path: Path) -> bool:
    return path.exists() and path.stat().st_size > LARGE_BYTES


class QueriedFile:
    """A Parquet file that is queried many times, and the database that runs the queries.

    DuckDB spends up to half of such a query on decompression, most with the gzip of earlier releases. So a large file
    is soon copied, with a faster compression, into the database's temporary folder.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._queries = 0

    @cached_property
    def database(self) -> SmallDatabase:
        """The database, opened by the first query."""
        return SmallDatabase()

    def begin_query(self) -> Path:
        """Count a query, and return the path to read: the file, or its copy with the same rows in the same order."""
        self._queries += 1
        if self._queries == COPY_AT and _is_large(self._path):
            self._copy()
        return self._path

    def _copy(self) -> None:
        import duckdb

        copy = self.database.folder / "copy.parquet"
        options = "FORMAT parquet, COMPRESSION snappy, ROW_GROUP_SIZE 20480, ROW_GROUP_SIZE_BYTES '8MB'"
        query = f"COPY (FROM {parquet.FILE}) TO {parquet.quoted(str(copy))} ({options})"
        try:
            with self.database.cursor() as connection:
                connection.execute(query, [parquet.exactly(self._path)])
        except duckdb.Error:  # out of disk space or memory; keep reading the original
            copy.unlink(missing_ok=True)
        else:
            self._path = copy
