"""SQL fragments for reading Parquet files with DuckDB.

DuckDB treats a path as a glob pattern, and a folder such as `node=3` in it as a column. It would then read rows of
other runs too, and replace our values. So every path goes through `exactly`, and every query turns such columns off.
"""

from collections.abc import Iterable
from glob import escape
from pathlib import Path

FILE = "read_parquet(?, hive_partitioning = false)"
"""SQL for the rows of one file; the parameter is `exactly(path)`."""
NUMBERED_FILE = "read_parquet(?, hive_partitioning = false, file_row_number = true)"


def exactly(path: Path | str) -> str:
    """The glob pattern that matches only this path."""
    return escape(str(path))


def files(paths: Iterable[Path | str], options: str = "union_by_name = false") -> str:
    """SQL that reads the rows of these files, one after another."""
    return f"read_parquet([{', '.join(quoted(exactly(path)) for path in paths)}], hive_partitioning = false, {options})"


def quoted(text: str) -> str:
    """A string as an SQL literal."""
    return "'" + text.replace("'", "''") + "'"
