"""`splitbrain sql`: SQL over all runs of the store."""

import datetime
import decimal
import math
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.experiments.results.store.query import QueryError, Rows, query
from splitbrain.experiments.results.store.views import EXAMPLES, VIEWS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.output import (
    Answer,
    answering,
    incomplete,
    is_json_output,
    plain_table,
    store_option,
)
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

SHOWN = 100  # rows
NUMERIC_TYPES = ("INT", "DOUBLE", "FLOAT", "DECIMAL")


@click.command
@click.argument("select", required=False)
@click.option(
    "--limit",
    type=WholeNumber(1),
    default=SHOWN,
    show_default=True,
    help="The most rows to print. --json prints all.",
)
@store_option
@answering
def sql(select: str | None, *, limit: int, store: Path) -> Answer:
    """Query all runs of the store in DuckDB's SQL, read-only. Without SELECT, list the tables.

    A metric is a column of `runs` once some run has a value for it.

    \b
    splitbrain sql
    splitbrain sql "SELECT run, latency_p50_ms FROM runs ORDER BY 2 DESC LIMIT 5"
    splitbrain sql "SELECT experiment, variant, median(availability) FROM runs GROUP BY ALL"
    """
    if select is None:
        return _tables()
    left_out: list[str] = []
    omissions = Omissions()
    most_rows = None if is_json_output() else limit
    try:
        rows = query(store, select, warn=omissions.warn, left_out=left_out.append, most_rows=most_rows)
    except QueryError as error:
        raise BadRequest(str(error)) from error

    def view(out: Console) -> None:
        _print(out, rows)

    columns = [{"name": name, "type": kind} for name, kind in zip(rows.columns, rows.kinds, strict=True)]
    try:
        document = {"columns": columns, "rows": [_row(rows.columns, row) for row in rows.rows]}
        _count_changed(rows, omissions)
    except RecursionError as error:
        raise BadRequest("the result is nested too deeply to be shown; cast it to VARCHAR") from error
    return incomplete(Answer(document | omissions.document(), view), left_out)


def _count_changed(rows: Rows, omissions: Omissions) -> None:
    """Report the values that the answer can't give exactly."""
    for name, kind in zip(rows.columns, rows.kinds, strict=True):
        if "_NS" in kind:
            omissions.warn(f"column {name} is cut to microseconds; cast it to VARCHAR to keep nanoseconds")
    if is_json_output():
        omissions.count("non_finite", _non_finite(rows.rows), "values that are NaN or infinite, and null in JSON")


def _non_finite(value: Any) -> int:
    if isinstance(value, dict | list | tuple):
        return sum(map(_non_finite, value.values() if isinstance(value, dict) else value))
    return isinstance(value, float) and not math.isfinite(value)


def _row(columns: list[str], row: tuple[Any, ...]) -> dict[str, Any]:
    """A row as a mapping; a repeated column name gets the column's number appended."""
    by_column: dict[str, Any] = {}
    for index, (name, value) in enumerate(zip(columns, row, strict=True)):
        key = name
        while key in by_column:
            key = f"{key}_{index + 1}"
        by_column[key] = plain(value)
    return by_column


def plain(value: Any) -> Any:
    """Convert a DuckDB value to a JSON value. A decimal that a float would round, and a huge integer, become text."""
    if isinstance(value, dict):
        return {str(key): plain(inner) for key, inner in value.items()}
    if isinstance(value, list | tuple):
        return [plain(inner) for inner in value]
    if isinstance(value, decimal.Decimal):
        return float(value) if decimal.Decimal(repr(float(value))) == value else str(value)
    if isinstance(value, int) and not isinstance(value, bool) and abs(value) >= 1 << 63:
        return str(value)
    if isinstance(value, datetime.date | datetime.time):
        return value.isoformat()
    return value if value is None or isinstance(value, bool | int | float | str) else str(value)


def _print(out: Console, rows: Rows) -> None:
    table = plain_table(*rows.columns)
    for column, kind in zip(table.columns, rows.kinds, strict=True):
        column.justify = "right" if any(part in kind for part in NUMERIC_TYPES) else "left"
    for row in rows.rows:
        table.add_row(*map(_cell, row))
    out.print(table)
    if rows.unfetched:
        out.print(f"... {rows.unfetched:,} more of {len(rows.rows) + rows.unfetched:,} rows: --limit, or --json")


def _cell(value: Any) -> str:
    if value is None:
        return ""
    if isinstance(value, float):
        return f"{value:.6g}" if abs(value) < 1e6 else f"{value:.15g}"
    return str(plain(value)).lower() if isinstance(value, bool) else str(plain(value))


def _tables() -> Answer:
    def view(out: Console) -> None:
        for name, table in VIEWS.items():
            out.print(f"{name}: {table.what}", style="bold")
            out.print(f"  {', '.join(table.columns)}", soft_wrap=False)
        out.print("  runs also has a column for each metric; `splitbrain list metrics` shows them")
        out.print()
        for example in EXAMPLES:
            out.print(f'splitbrain sql "{example}"', soft_wrap=True)

    document = {
        name: {"what": table.what, "columns": {column: definition.kind for column, definition in table.columns.items()}}
        for name, table in VIEWS.items()
    }
    return Answer({"tables": document}, view)
