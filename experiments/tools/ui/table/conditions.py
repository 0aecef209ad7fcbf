"""Reads the filter as short terms, which `filters.py` decides, or as a condition of `--where`, which may join those."""

import re
from collections.abc import Sequence
from contextlib import suppress

from splitbrain.experiments.measure.expect.grammar import UNITS
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.ui.served import store
from splitbrain.experiments.tools.ui.table.filters import TERM, filtered

KEYWORDS = ("OR", "NOT", "IN", "IS", "LIKE", "ILIKE", "BETWEEN", "CASE")
OPERATORS = ("+", "-", "*", "/", "&&", "||")
VERDICT = re.compile(r"\bis (?:valid|invalid|passed|failed)\b")
SIGN_OR_CALL = re.compile(r"[<>=\u2264\u2265\u2260]|\w\(")


def matching(entries: Sequence[Entry], text: str) -> list[Entry]:
    """The runs that pass the filter. Raises BadRequest."""
    if not _is_beyond_short_terms(text):
        with suppress(BadRequest):
            return filtered(entries, text)
    try:
        return _where(entries, text)
    except BadRequest:
        with suppress(BadRequest):
            if found := filtered(entries, text):  # what looked like a condition are the words of a note
                return found
        raise


def _where(entries: Sequence[Entry], condition: str) -> list[Entry]:
    from splitbrain.experiments.results.store.conditions import Conditions  # lazy: it loads DuckDB

    variants = {entry.variant for entry in entries}

    def as_short_terms(term: str) -> dict[str, bool] | None:
        if _is_beyond_short_terms(term) or ("." in term and term.partition(".")[0] in variants):
            return None
        folders = {entry.folder for entry in filtered(entries, term)}
        return {entry.folder: entry.folder in folders for entry in entries}

    folders = Conditions(store(), entries, as_short_terms).folders(condition)
    return [entry for entry in entries if entry.folder in folders]


def _is_beyond_short_terms(text: str) -> bool:
    """Whether a text has syntax that short terms lack. Without a comparison, `or` and `in` are words to search for."""
    terms = [(name, value) for _, name, _, value in TERM.findall(text) if value and not value.startswith('"')]
    words = [value for name, value in terms if not name]
    if VERDICT.search(" ".join(words)) or any(word in KEYWORDS or SIGN_OR_CALL.search(word) for word in words):
        return True
    for name, value in terms:
        has_labels = name.count("[") > name.count("]")
        if name and (has_labels or value.startswith(("'", "(")) or value.endswith(")") or SIGN_OR_CALL.search(value)):
            return True
    if len(words) == len(terms):
        return False
    return any(word.upper() in KEYWORDS or word in (*OPERATORS, *UNITS) or word[0] == "(" for word in words)
