"""Reads the text of a query without running it."""

import re

import duckdb

from splitbrain.experiments.results.store.views import VIEWS

LISTS_TABLES = re.compile(r"\bshow\b|\binformation_schema\b|\bduckdb_\w+", re.IGNORECASE)  # such a query needs all


def tables_in(sql: str) -> set[str]:
    """The tables that a query may read."""
    if LISTS_TABLES.search(sql):
        return set(VIEWS)
    return VIEWS.keys() & {word.lower() for word in re.findall(r"\w+", sql)}


def without_semicolon(sql: str) -> str:
    """A single statement as it can stand in parentheses, followed by a line feed."""
    text = bytearray(sql.encode())
    for offset, kind in duckdb.tokenize(sql):
        if text[offset : offset + 1] == b";" and kind == duckdb.token_type.operator:
            text[offset] = ord(" ")
    return text.decode()
