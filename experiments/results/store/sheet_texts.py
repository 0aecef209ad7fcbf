"""Keeps texts from becoming formulas when a spreadsheet opens a query's result as CSV."""

import re

import duckdb

from splitbrain.experiments.measure.formats.csv_history import FORMULA_INSIDE, FORMULA_START, GUARD
from splitbrain.experiments.results.store.record_files import Warn

WITH_GUARD = rf"\1{GUARD}\2"
WITH_TEXT = ("VARCHAR", "ENUM", "JSON", "BLOB", "STRUCT", "VARIANT")  # words in the types that may hold any text
NEGATIVE_NUMBER = r"-(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?"
CONTROL_CHARACTERS = r"'[\x00-\x08\x0b-\x1f]'"


def without_formulas(connection: duckdb.DuckDBPyConnection, sql: str, warn: Warn) -> str:
    """Wrap a query so that each text or header that a spreadsheet would take for a formula gets an apostrophe.

    Strings with terminal control characters are written as JSON. A warning counts both.
    """
    selected, changed = [], []
    for number, (name, kind, *_) in enumerate(connection.execute(f"DESCRIBE {sql}").fetchall(), 1):
        text = f"#{number}::VARCHAR"
        is_number = f"regexp_full_match({text}, {_literal(NEGATIVE_NUMBER)})"
        is_formula = f"regexp_matches({text}, {_literal(FORMULA_START)}) AND NOT {is_number}"
        plain = f"if({is_formula}, chr(39) || {text}, {text})"
        at_start = f"if(regexp_matches({text}, {CONTROL_CHARACTERS}), to_json(#{number})::VARCHAR, {plain})"
        guarded = f"regexp_replace({at_start}, {_literal(FORMULA_INSIDE)}, {_literal(WITH_GUARD)}, 'g')"
        has_text = any(word in kind for word in WITH_TEXT)
        selected.append(f"{guarded if has_text else f'#{number}'} AS {quoted_name(_header(name))}")
        if has_text:
            changed.append(f"count(*) FILTER ({guarded} != {text})")
    counts = connection.execute(f"SELECT {', '.join(changed)} FROM ({sql}\n)").fetchone() if changed else None
    if count := sum(counts or ()):
        warn(f"strings changed as they look like formulas or have control characters (Parquet keeps them): {count:,}")
    return f"SELECT {', '.join(selected)} FROM ({sql}\n)"


def _header(name: str) -> str:
    is_formula = re.match(FORMULA_START, name) and not re.fullmatch(NEGATIVE_NUMBER, name)
    return re.sub(FORMULA_INSIDE, WITH_GUARD, GUARD + name if is_formula else name)


def _literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def quoted_name(column: str) -> str:
    """A column's name in SQL."""
    return '"' + column.replace('"', '""') + '"'
