"""Reads the filter as short terms, which `filters.py` decides, or as a condition of `--where`, which may join those."""

import re
from collections.abc import Sequence
from contextlib import suppress

from splitbrain.experiments.measure.expect.grammar import UNITS
from splitbrain.experiments.results.store.condition_terms import QUOTED, terms_of, with_terms_replaced
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.ui.served import store
from splitbrain.experiments.tools.ui.table.filters import TERM, short_matches

KEYWORDS = ("OR", "NOT", "IN", "IS", "LIKE", "ILIKE", "BETWEEN", "CASE")
OPERATORS = ("+", "-", "*", "/", "&&", "||")
VERDICT = re.compile(r"\bis (?:valid|invalid|passed|failed)\b")
SIGN_OR_CALL = re.compile(r"[<>=\u2264\u2265\u2260]|\w\(")
COMPARISON = re.compile(rf"{SIGN_OR_CALL.pattern}|\w:")
WORD = re.compile(rf"(?:{QUOTED}|\[[^\[\]]*\]|\([^()]*\)|\S)+")  # quotes and brackets may hold spaces
INNER_WORDS = (*KEYWORDS, *OPERATORS, "AND")


def matching(entries: Sequence[Entry], text: str) -> set[str]:
    """The folders of the runs that pass the filter. Raises BadRequest."""
    if not _is_beyond_short_terms(text):
        with suppress(BadRequest):
            return short_matches(entries, text)
    try:
        return _where(entries, text)
    except BadRequest:
        with suppress(BadRequest):
            if found := short_matches(entries, text):  # what looked like a condition are the words of a note
                return found
        if _is_beyond_short_terms(text) and (joined := _with_and_for_spaces(entries, text)) != text:
            return _where(entries, joined)
        raise


def _with_and_for_spaces(entries: Sequence[Entry], text: str) -> str:
    """The condition with AND between terms that only a space joins.

    A word counts as a term only if some run has it. Else it is more likely a mistake, which must be explained.
    """
    replacements = {}
    for term in terms_of(text):
        parts = _parts(term.text)
        words = [part for part in parts if not (COMPARISON.search(part) or VERDICT.search(part))]
        if len(parts) > 1 and all(short_matches(entries, word) for word in words):
            replacements[term] = f"({' AND '.join(parts)})"
    return with_terms_replaced(text, replacements)


def _parts(term: str) -> list[str]:
    """Split at the spaces that stand inside no comparison."""
    parts: list[str] = []
    previous = ""
    for word in WORD.findall(term):
        is_continued = previous.endswith(tuple("<>=:")) or previous.upper() in INNER_WORDS
        continues = word.startswith(tuple("<>=!")) or word in UNITS or word.upper() in INNER_WORDS
        if parts and (is_continued or continues):
            parts[-1] += f" {word}"
        else:
            parts.append(word)
        previous = word
    return parts


def _where(entries: Sequence[Entry], condition: str) -> set[str]:
    from splitbrain.experiments.results.store.conditions import Conditions  # lazy: it loads DuckDB

    variants = {entry.variant for entry in entries}

    def as_short_terms(term: str) -> dict[str, bool] | None:
        if _is_beyond_short_terms(term) or ("." in term and term.partition(".")[0] in variants):
            return None
        folders = short_matches(entries, term)
        return {entry.folder: entry.folder in folders for entry in entries}

    return Conditions(store(), entries, as_short_terms).matches(condition)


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
