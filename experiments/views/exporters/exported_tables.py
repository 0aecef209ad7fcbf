"""Tells an exported table from any other CSV or Parquet file. Only its columns can, since CSV has no signature."""

import csv
import io
from collections.abc import Sequence
from pathlib import Path

import duckdb

from splitbrain.cluster.whole_files import is_stream
from splitbrain.experiments.measure.recording import parquet
from splitbrain.experiments.measure.recording.databases import short_connection
from splitbrain.experiments.results.store.views import VIEWS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.output_formats import start_of

TYPICAL_COLUMNS = (
    *(set(list(view.columns)[:3]) for view in VIEWS.values()),
    {"design", "experiment", "runs", "seeds", "outcome"},
)
"""For each table, columns that all its exports have. The others depend on the runs, and on the release."""


def guard_table(path: Path, form: str, columns: Sequence[str]) -> None:
    """Raise BadRequest if a table with these columns would replace a file that is no export.

    An export is one of the tables of `--table`, or has the same columns, as after the same `--sql`. The path must have
    passed `guard_output`. Raises OSError if it can't be read.
    """
    if is_stream(path) or not path.exists() or not path.stat().st_size:
        return
    existing = _csv_columns(path) if form == "csv" else _parquet_columns(path)
    if existing != list(columns) and not any(typical.issubset(existing) for typical in TYPICAL_COLUMNS):
        reason = "it exists and is not an export of a table or of this query"
        raise BadRequest(f"{path} is not written, because {reason}; choose another name, or delete it")


def _csv_columns(path: Path) -> list[str]:
    return next(csv.reader(io.StringIO(start_of(path), newline="")), [])


def _parquet_columns(path: Path) -> list[str]:
    """The names of a file's columns; none if it can't be read."""
    try:
        with short_connection() as connection:
            described = connection.execute(f"DESCRIBE FROM {parquet.FILE}", [parquet.exactly(path.resolve())])
            return [name for name, *_ in described.fetchall()]
    except duckdb.Error:
        return []
