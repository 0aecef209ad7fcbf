"""SQL over all runs of a store, with DuckDB tables in memory and views of the Parquet files. It only reads the store.

The files of other folders, the network and every statement but one SELECT are refused, so a query that came from
somewhere else can harm nothing.
"""

import errno
import os
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Literal, NamedTuple, TypeAlias, TypeVar

import duckdb

from splitbrain.cluster.whole_files import draft_of_output
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import open_database
from splitbrain.experiments.measure.recording.stored_values import to_json
from splitbrain.experiments.results.store import tables
from splitbrain.experiments.results.store.description import SUMMARY, ShortSummary, decoded, read_description
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import read_run, read_summary
from splitbrain.experiments.results.store.index import Entry, entries, with_todays_metrics
from splitbrain.experiments.results.store.metric_columns import metric_columns
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.store.query_text import tables_in, without_semicolon
from splitbrain.experiments.results.store.record_files import RecordFiles, Warn, with_unique_ids
from splitbrain.experiments.results.store.sheet_texts import quoted_name, without_formulas
from splitbrain.experiments.results.store.views import METRICS, RUNS, SETTINGS, VERDICTS, VIEWS
from splitbrain.experiments.text.decoding import is_deeper

FILES = {"history": tables.HISTORY, "events": tables.EVENTS, "seconds": tables.METRICS}
OF_THE_QUERY = (
    duckdb.ParserException,
    duckdb.BinderException,
    duckdb.CatalogException,
    duckdb.PermissionException,
    duckdb.ConversionException,
    duckdb.OutOfRangeException,
    duckdb.OutOfMemoryException,
)
"""Errors that come from the query, not from a broken file."""
NO_ROOM = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
POLL_S = 0.05
MAX_DEPTH = 256  # of a query's brackets; DuckDB's time grows with the cube of a list's depth
T = TypeVar("T")
Flags: TypeAlias = Mapping[str, Mapping[str, bool | None]]  # further columns of `runs`, with their values by folder
Table: TypeAlias = tuple[dict[str, str], dict[str, list[Any]]]  # the type and the values of each column, by its name
Given: TypeAlias = Sequence[tuple[str, str, Sequence[Any]]]  # the name, the type and the values of each column
GIVEN = "given_columns"  # the table that has them


class QueryError(Exception):
    """A query that DuckDB refuses, or that is not a SELECT. The message says what is wrong and what exists."""


class QueryScope(NamedTuple):
    """The store and the runs that a query reads."""

    store: Path
    runs: Sequence[Entry]  # their ids are unique
    files: RecordFiles
    warn: Warn  # called for each run or file that is left out
    flags: Flags = {}
    given: Given = ()


def silently(_: str) -> None:
    """A `Warn` that ignores the warning."""


class Rows(NamedTuple):
    """The result of a query."""

    columns: list[str]
    kinds: list[str]  # DuckDB's names of the types
    rows: list[tuple[Any, ...]]
    unfetched: int = 0  # the number of further rows


def query(
    store: Path,
    sql: str,
    *,
    runs: Sequence[Entry] | None = None,
    warn: Warn = silently,
    left_out: Warn | None = None,
    flags: Flags | None = None,
    most_rows: int | None = None,
) -> Rows:
    """Run a query over a store.

    Args:
        sql: one SELECT.
        runs: the runs to include, with the metrics that these entries have; None: all, with today's metrics.
        warn: called with each warning, such as what the result leaves out and why.
        left_out: called in place of `warn` for each run or file that is left out.
        most_rows: fetch only so many rows, and count the others.

    Raises: QueryError for an invalid query, StoreError for a store that can't be read.
    """

    def rows(connection: duckdb.DuckDBPyConnection) -> Rows:
        cursor = connection.execute(sql)
        described = cursor.description or []
        names, kinds = [column[0] for column in described], [str(column[1]) for column in described]
        if most_rows is None:
            return Rows(names, kinds, cursor.fetchall())
        fetched = cursor.fetchmany(min(most_rows, sys.maxsize))
        if cursor.fetchone() is None:
            return Rows(names, kinds, fetched)
        cursor.abort()
        ((count,),) = connection.sql(without_semicolon(sql)).aggregate("count(*)").fetchall()
        return Rows(names, kinds, fetched, unfetched=max(1, count - most_rows))  # a random sample may be smaller now

    return _run_query(store, sql, runs, rows, warn=warn, left_out=left_out or warn, flags=flags)


def _warn_of_doubles(connection: duckdb.DuckDBPyConnection, sql: str, warn: Warn) -> None:
    """Warn of columns that lose precision: Parquet has no 128-bit integers, the type of a sum of integers."""
    for name, kind, *_ in connection.execute(f"DESCRIBE {sql}").fetchall():
        if "HUGEINT" in kind:
            warn(f"column {name} is written as DOUBLE, which rounds beyond 2^53; cast it to BIGINT or DECIMAL(38, 0)")


def write(
    store: Path,
    sql: str,
    out: Path,
    *,
    form: Literal["csv", "parquet"],
    runs: Sequence[Entry],
    warn: Warn = silently,
    left_out: Warn | None = None,
    given: Given = (),
    check_columns: Callable[[list[str]], None] = lambda _: None,
) -> int:
    """Write a query's result to a file, atomically. Returns the number of rows. The table GIVEN has `given`.

    Args:
        check_columns: called with the names of the columns before anything is written; it may raise.

    Raises: QueryError, StoreError as `query` does, and OSError.
    """
    options = "FORMAT csv, HEADER" if form == "csv" else "FORMAT parquet, COMPRESSION zstd"

    def copied(connection: duckdb.DuckDBPyConnection) -> int:
        inner = without_semicolon(sql)
        if form == "parquet":
            _warn_of_doubles(connection, inner, warn)
        rows = without_formulas(connection, inner, warn) if form == "csv" else inner
        check_columns([name for name, *_ in connection.execute(f"DESCRIBE FROM ({rows}\n)").fetchall()])
        target = parquet.quoted(str(draft.resolve()))
        try:
            count = connection.execute(f"COPY ({rows}\n) TO {target} ({options}, USE_TMP_FILE false)").fetchone()
        except duckdb.Error as error:
            if draft.name not in str(error):
                raise
            number = next((code for code in NO_ROOM if os.strerror(code) in str(error)), None)  # DuckDB has no errno
            raise (OSError(number, os.strerror(number)) if number else OSError(str(error))) from error
        return int(count[0]) if count else 0

    with draft_of_output(out) as draft:
        return _run_query(store, sql, runs, copied, warn=warn, left_out=left_out or warn, may_write=draft, given=given)


def _run_query(
    store: Path,
    sql: str,
    runs: Sequence[Entry] | None,
    execute: Callable[[duckdb.DuckDBPyConnection], T],
    *,
    warn: Warn,
    left_out: Warn,
    may_write: Path | None = None,
    flags: Flags | None = None,
    given: Given = (),
) -> T:
    """Call `execute` with a connection that has the query's tables. Files that can't be read are left out."""
    rows = entries(store) if runs is None else runs
    if runs is None and reads_metrics(sql):
        rows = with_todays_metrics(store, rows)
    for broken in (entry for entry in rows if entry.state == "unreadable"):
        left_out(broken.problem)
    readable = with_unique_ids([entry for entry in rows if entry.state != "unreadable"], warn)
    files = RecordFiles(store.resolve(), readable, left_out)
    scope = QueryScope(store, readable, files, left_out, flags or {}, given)
    while True:
        try:
            with _sandboxed(sql, scope, may_write) as connection:
                result = _interruptibly(execute, connection)
                break
        except QueryError as error:
            if isinstance(error.__cause__, OF_THE_QUERY) or not files.leave_out_broken():
                raise
    for file, lacking in files.lacking.items():
        remedy = "export --to edn and jsonl read the journals"
        warn(f"{len(lacking):,} run(s) have no {file} yet, and so no rows: {some(lacking)}; {remedy}")
    return result


def _interruptibly(execute: Callable[[duckdb.DuckDBPyConnection], T], connection: duckdb.DuckDBPyConnection) -> T:
    """Run a query in another thread: a thread that executes one may not notice Ctrl-C until the query ends."""
    with ThreadPoolExecutor(1) as pool:
        try:
            running = pool.submit(execute, connection)
        except RuntimeError as error:
            raise MemoryError("no thread can start") from error
        try:
            while not wait([running], POLL_S).done:
                pass  # a signal that another thread received is handled only between waits
            return running.result()
        finally:
            while not running.done():  # repeatedly, since each new statement clears the interrupt
                connection.interrupt()
                wait([running], POLL_S)


@contextmanager
def _sandboxed(sql: str, scope: QueryScope, may_write: Path | None) -> Iterator[duckdb.DuckDBPyConnection]:
    """A connection with the query's tables and no access to anything else. DuckDB's errors become QueryError."""
    with open_database(is_parallel=True, temp_directory="") as connection:
        if [str(statement.type) for statement in _statements(connection, sql)] != ["StatementType.SELECT"]:
            raise QueryError(f"only one SELECT is allowed: {sql.strip()[:80] or 'there is none'}")
        try:
            _create_tables(connection, scope, sql, may_write)
            yield connection
        except duckdb.Error as error:
            raise QueryError(_explained(error)) from error


def _statements(connection: duckdb.DuckDBPyConnection, sql: str) -> list[Any]:
    try:
        text = sql.encode()
    except UnicodeEncodeError as error:
        raise QueryError(str(error)) from error
    starts = (text[offset : offset + 1] for offset, kind in duckdb.tokenize(sql) if kind == duckdb.token_type.operator)
    if is_deeper(b"".join(starts), MAX_DEPTH):
        raise QueryError(f"the query's brackets are nested deeper than {MAX_DEPTH}")
    try:
        return list(connection.extract_statements(sql))
    except duckdb.Error as error:
        raise QueryError(_explained(error)) from error


def _explained(error: duckdb.Error) -> str:
    """DuckDB's message, with a list of the tables if one is missing."""
    text = str(error).strip()
    if "Table with name" in text:
        head = text.splitlines()[0]
        return f"{head} The tables are {', '.join(VIEWS)}; `splitbrain sql` shows their columns"
    if "file system operations are disabled" in text:
        return f"{text.splitlines()[0]}; a query reads the store's own tables alone: {', '.join(VIEWS)}"
    return text


def reads_metrics(sql: str) -> bool:
    """Whether a query may read a table that has metrics."""
    return not tables_in(sql).isdisjoint(("runs", "metrics"))


def _create_tables(connection: duckdb.DuckDBPyConnection, scope: QueryScope, sql: str, may_write: Path | None) -> None:
    """Create the tables that a query names, then turn off external access and lock the configuration."""
    needed = tables_in(sql)
    for name, make in TABLES.items():
        if name in needed:
            _table(connection, name, *make(scope))
    if scope.given:
        kinds = {name: kind for name, kind, _ in scope.given}
        _table(connection, GIVEN, kinds, {name: list(values) for name, _, values in scope.given})
    where = f"{scope.store.resolve()}/"
    # DuckDB checks the glob pattern, then the files.
    allowed = ", ".join(map(parquet.quoted, (where, parquet.exactly(where))))
    connection.execute("SET autoinstall_known_extensions = false")
    connection.execute("SET autoload_known_extensions = false")
    connection.execute(f"SET allowed_directories = [{allowed}]")
    if may_write is not None:
        connection.execute(f"SET allowed_paths = [{parquet.quoted(str(may_write.resolve()))}]")
    connection.execute("SET enable_external_access = false")
    for name in FILES.keys() & needed:
        _view(connection, name, scope.files.paths(FILES[name]))
    connection.execute("SET lock_configuration = true")


def _table(
    connection: duckdb.DuckDBPyConnection, name: str, kinds: dict[str, str], columns: dict[str, list[Any]]
) -> None:
    """Create a table from Python values; lists and mappings are passed as JSON."""
    plain = {column: kind if kind in ("BIGINT", "DOUBLE", "BOOLEAN") else "VARCHAR" for column, kind in kinds.items()}
    given = {column: tables.array(columns[column], plain[column]) for column in kinds}
    cast = ", ".join(f"{_cast(column, plain[column], kind)} AS {quoted_name(column)}" for column, kind in kinds.items())
    connection.register("given", given)
    connection.execute(f"CREATE TABLE {name} AS SELECT {cast} FROM given")
    connection.unregister("given")


def _cast(column: str, plain: str, kind: str) -> str:
    value = f"CAST({quoted_name(column)} AS {plain})"  # numpy gives no type for a column without values
    if kind == "TIMESTAMP":
        return f"make_timestamp_ns(CAST({value} AS BIGINT))::TIMESTAMP"
    return value if kind == plain else f"CAST(CAST({value} AS JSON) AS {kind})"


def _view(connection: duckdb.DuckDBPyConnection, name: str, paths: dict[str, str]) -> None:
    """Create a view over the same Parquet file of several runs, with a column for the run's id."""
    if not paths:
        empty = ", ".join(f"NULL::{kind} AS {quoted_name(column)}" for column, (kind, _) in VIEWS[name].columns.items())
        connection.execute(f"CREATE VIEW {name} AS SELECT {empty} WHERE false")
        return
    connection.execute("CREATE SCHEMA IF NOT EXISTS files")  # a separate schema, hidden from SHOW TABLES
    kinds = {"file": "VARCHAR", "run": "VARCHAR"}
    _table(connection, f"files.{name}", kinds, {"file": [*paths], "run": [*paths.values()]})
    source = parquet.files(paths, "filename = 'file', union_by_name = true")
    rows = f"SELECT run, * EXCLUDE (file, run) FROM {source} JOIN files.{name} USING (file)"
    connection.execute(f"CREATE VIEW {name} AS {rows} {tables.WITH_SERVER if name == 'history' else ''}")


def _runs(scope: QueryScope) -> Table:
    """The rows of `runs`, with a column for each metric."""
    runs = scope.runs
    columns: dict[str, list[Any]] = {
        name: [getattr(entry, name) for entry in runs]
        for name in RUNS
        if name not in ("created", "duration_s", "params", "tags")
    }
    columns["created"] = [str(entry.created_ns) for entry in runs]
    columns["duration_s"] = [entry.duration_ns / 1e9 for entry in runs]
    columns["tags"] = [to_json(list(entry.tags)) for entry in runs]
    columns["params"] = [to_json({path: str(value) for path, value in entry.params.items()}) for entry in runs]
    kinds = {name: column.kind for name, column in RUNS.items()}
    for metric, numbers in metric_columns([entry.metrics for entry in runs]).items():
        kinds[metric], columns[metric] = "DOUBLE", numbers
    for name, values in scope.flags.items():
        kinds[name] = "BOOLEAN"
        columns[name] = [values.get(entry.folder) for entry in runs]
    return kinds, columns


def _summaries(scope: QueryScope, *, corrects: bool = False) -> Iterator[tuple[str, ShortSummary]]:
    """The summary of each run that has one. With `corrects`, it has today's metrics."""
    for entry in scope.runs:
        folder = scope.store / entry.folder
        try:
            if (content := read_description(folder).summary) is not None:
                summary = decoded(folder, SUMMARY, content, ShortSummary)
                if corrects and summary.has_old_metrics and (today := read_summary(folder)):
                    summary.metrics = today.metrics
                yield entry.run, summary
        except StoreError as error:
            scope.warn(str(error))


def _metrics(scope: QueryScope) -> Table:
    rows = []
    for run, summary in _summaries(scope, corrects=True):
        for metric, value in summary.metrics.items():
            name, labels = MetricName.parse(metric)
            rows.append((run, metric, name, ",".join(map("=".join, labels)), value))
    return _as_columns(METRICS, rows)


def _verdicts(scope: QueryScope) -> Table:
    rows = []
    for run, summary in _summaries(scope):
        for name, verdict in summary.verdicts.items():
            rows.append((run, "check", name, str(verdict.valid).lower(), verdict.reason))
        for line in summary.expect:
            rows.append((run, "expect", line.text, str(line.holds).lower(), to_json(line.value)))
    return _as_columns(VERDICTS, rows)


def _settings(scope: QueryScope) -> Table:
    from splitbrain.experiments.define.plan.parameters import parameters_of

    rows = []
    for entry in scope.runs:
        try:
            run = read_run(scope.store / entry.folder)
        except StoreError as error:  # removed a moment ago, or changed
            scope.warn(str(error))
            continue
        settings = {**parameters_of(run.plan), **run.origin.environment()}
        rows += [(entry.run, path, tables.json_text(value)) for path, value in settings.items()]
    return _as_columns(SETTINGS, rows)


def _as_columns(view: dict[str, Any], rows: Sequence[tuple[Any, ...]]) -> Table:
    kinds = {name: column.kind for name, column in view.items()}
    return kinds, {name: [row[index] for row in rows] for index, name in enumerate(kinds)}


Maker = Callable[[QueryScope], Table]
TABLES: dict[str, Maker] = {"runs": _runs, "metrics": _metrics, "verdicts": _verdicts, "settings": _settings}
