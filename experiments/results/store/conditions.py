"""The condition of `--where` and of the UI's filter: expectations, settings, short terms and SQL on the table `runs`.

DuckDB evaluates the whole condition. Before that, each term that is not SQL is decided for every run, and a column
with the results takes its place. A result may be unknown, which NOT leaves unknown, as in SQL.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import TypeAlias

from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.store import short_terms
from splitbrain.experiments.results.store.condition_terms import (
    Term,
    check_structure,
    terms_of,
    with_terms_replaced,
)
from splitbrain.experiments.results.store.expectation_terms import (
    ExpectationJudge,
    check_shares,
    is_also_sql,
    parse_term,
    why_of_group,
)
from splitbrain.experiments.results.store.filters import STATES
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.limit_terms import limit_in
from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.results.store.query import Flags, QueryError, query
from splitbrain.experiments.results.store.setting_terms import NAME, Results, with_blanks, with_flags
from splitbrain.experiments.results.store.term_errors import FORMS, needs_value, why_not_sql, why_refused
from splitbrain.experiments.results.store.views import RUNS
from splitbrain.experiments.results.store.whole_designs import of_whole_designs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean

Reading: TypeAlias = Results | str | None
"""What becomes of a term: its results, another condition that means the same, or None if it stays as it is."""

MOST_REWRITES = 10  # `raft -nodes>=5` takes three: its space, its minus, and the end of its path
TRUTHS = ("true", "false", "null", "0", "1")  # words that are conditions in SQL
WORDS = {"fabric": tuple(FABRIC_TABLE), "state": (*STATES, "unreadable")}  # the columns whose values are all known
ON_WORDS = re.compile(
    rf"""(?:runs\.)?"?(?P<column>{"|".join(WORDS)})"?\s*(?:==?|!=|<>|(?:not\s+)?in)"""
    r"(?P<words>[\s(]*(?:'[^']*'[\s),]*)+)",
    re.IGNORECASE,
)
WITH_EXPONENT = re.compile(r"(?:runs\.)?(?P<column>\w+)\s*(?:==?|!=|<>)\s*(?P<value>\d+e\d+)", re.IGNORECASE)


class Conditions:
    """Evaluates conditions on some runs of a store."""

    def __init__(
        self, store: Path, candidates: Sequence[Entry], *, plans: ListedPlans | None = None, is_search: bool = False
    ) -> None:
        """
        Args:
            plans: those that earlier conditions on this store have read.
            is_search: a word that no run has selects none, as in a field for searching. Otherwise it is an error.
        """
        self.store = store
        self.candidates = candidates
        self.plans = plans or ListedPlans(store)
        self.is_search = is_search
        self.metrics = dict.fromkeys(metric for entry in candidates for metric in entry.metrics)
        self.columns = dict.fromkeys((*RUNS, *self.metrics))
        self.judge = ExpectationJudge(store, candidates)

    def matches(self, condition: str, *, by_design: bool = False) -> set[str]:
        """The folders of the runs that match. Raises BadRequest with the wrong term and the remedy.

        Args:
            by_design: a term on metrics or checks holds for all runs of a design, or for none.
        """
        read, as_typed = self._by_design if by_design else self._without_query, condition.strip()
        for _ in range(MOST_REWRITES):
            terms = terms_of(condition)
            readings = _read(terms, read, as_typed)
            if not _texts_among(readings):
                try:
                    return self._matches(condition, _results_among(readings))
                except QueryError, BadRequest:
                    check_structure(condition)
                # Only now is each term tried by itself, since that takes a query for each.
                readings |= _read([term for term in terms if term not in readings], self._unless_accepted, as_typed)
            if not _texts_among(readings):
                break
            condition = with_terms_replaced(condition, _texts_among(readings))
        else:
            raise BadRequest(f"it can't be read; {FORMS}")
        try:
            return self._matches(condition, _results_among(readings))
        except QueryError as error:
            raise BadRequest(why_not_sql(condition, error)) from error

    def _without_query(self, term: str) -> Reading:
        """Read a term that can't be SQL: words, fields, or an expectation."""
        if not self._is_only_short(term):
            return self._as_expectation(term)
        parts = short_terms.parts_of(term)
        if len(parts) > 1 or term.startswith("-"):
            return _written_out(parts)
        if field := short_terms.FIELD.fullmatch(term):
            return short_terms.field_results(field["name"], field["value"], self.candidates)
        results = short_terms.word_results(term, self.candidates)
        if not any(results.values()):
            if "." in term and term in self._paths:
                raise BadRequest(needs_value(term))
            if not self.is_search:
                raise BadRequest(short_terms.no_such_word(term, self.candidates))
        return results

    def _is_only_short(self, term: str) -> bool:
        """Whether a term must not be tried as SQL, which would take any number for true, and subtract `-ok`."""
        parts = short_terms.parts_of(term)
        return "-ok" in parts or all(self._is_word_or_field(part.removeprefix("-")) for part in parts)

    def _is_word_or_field(self, term: str) -> bool:
        """A column of numbers or truths, such as `ok`, is a condition in SQL, and no word to search for."""
        name = _column_name(term)
        is_text = name in RUNS and "VARCHAR" in RUNS[name].kind
        is_sql = name in TRUTHS or (name in self.columns and not is_text)
        return bool(short_terms.FIELD.fullmatch(term) or (short_terms.WORD.fullmatch(term) and not is_sql))

    def _as_expectation(self, term: str) -> Results | None:
        """None if the term is no expectation, or was SQL or a setting before conditions took expectations."""
        if limit := limit_in(term):
            return limit.results(self.judge)
        try:
            line = parse_term(term, self.metrics)
        except expect.MalformedExpectation:
            return None
        if line.share is not None:
            raise BadRequest(why_of_group(line))
        if line.of_group or is_also_sql(line, self.columns):  # the dot in `runs.availability` follows no variant
            return None
        if any(reference.name not in self.columns and reference.name in self._paths for reference in line.references):
            return None
        return self.judge.results(line)

    def _by_design(self, term: str) -> Reading:
        """Like `_without_query`, but a term on metrics or checks has the result of each run's design."""
        if self._is_only_short(term):
            return self._without_query(term)
        if (results := self._as_expectation(term)) is not None:
            return of_whole_designs(results, self.candidates)
        reading = self._unless_accepted(term)
        if isinstance(reading, str) or not self._names_result(term):
            return reading
        if reading is None:
            holding, failing = self.matches(term), self.matches(f"NOT ({term})")
            reading = {folder: folder in holding for folder in holding | failing}
        return of_whole_designs(reading, self.candidates)

    def _names_result(self, term: str) -> bool:
        """Whether a term names a metric or a check."""
        names = {_column_name(name[0]) for name in NAME.finditer(term)}
        checks = {check for entry in self.candidates for check in entry.verdicts}
        compared = short_terms.COMPARISON.fullmatch(term)
        if compared and compared["name"] in short_terms.FIELDS:  # its value may be `failed`, like the metric
            return False
        return not names.isdisjoint(self.metrics) or bool(compared and compared["name"] in checks)

    def _unless_accepted(self, term: str) -> Reading:
        """None for SQL or a setting, and else another reading. Raises BadRequest if there is none."""
        try:
            self._matches(term, {})
        except (QueryError, BadRequest) as error:
            if (reading := self._as_short_term(term)) is not None:
                return reading
            if isinstance(error, BadRequest):
                raise
            raise BadRequest(why_refused(term, error, self.columns, self._paths)) from error
        return None

    def _as_short_term(self, term: str) -> Reading:
        parts = short_terms.parts_of(term)
        try:
            if (results := with_blanks(term, self._settings, self._paths)) is not None:
                return results
        except BadRequest:
            if len(parts) == 1:  # otherwise the blanks stand between terms, and not in a value
                raise
        if len(parts) > 1 or term.startswith("-"):
            return _written_out(parts)
        if (results := short_terms.named_results(term, self.candidates)) is not None:
            return results
        written_out = short_terms.with_whole_metrics(term)
        if written_out == term and term.partition(".")[0] not in self.columns:
            written_out = short_terms.with_whole_path(term, self._distinct_settings)
        return written_out if written_out != term else None

    def _matches(self, condition: str, decided: Mapping[Term, Results]) -> set[str]:
        """Raises QueryError, or BadRequest for an impossible value or a wrong comparison of a setting."""
        for term, results in decided.items():
            if term.text == condition.strip():  # nothing is left for SQL
                return {folder for folder, holds in results.items() if holds}
        columns = {term: f"term {number}" for number, term in enumerate(decided, 1)}
        sql = with_terms_replaced(condition, {term: f'"{column}"' for term, column in columns.items()})
        flags = {column: decided[term] for term, column in columns.items()}
        for term in terms_of(sql):
            check_shares(term.text, self.metrics)
            _check_word(term.text)
            _check_quotes(term.text)
        try:
            return self._query(sql, flags)
        except QueryError:
            with_settings, flags_of_settings = with_flags(sql, self._settings, self._paths)
            if not flags_of_settings:
                raise
        return self._query(with_settings, {**flags, **flags_of_settings})

    def _query(self, sql: str, flags: Flags) -> set[str]:
        found = query(self.store, f"SELECT folder FROM runs WHERE ({sql}\n)", runs=self.candidates, flags=flags)
        return {folder for (folder,) in found.rows}

    @cached_property
    def _settings(self) -> dict[str, dict[str, str]]:
        return {entry.folder: self.plans.settings(entry) for entry in self.candidates if not entry.problem}

    @cached_property
    def _distinct_settings(self) -> list[dict[str, str]]:
        by_setup = {entry.setup: self._settings[entry.folder] for entry in self.candidates if not entry.problem}
        return list(by_setup.values())

    @cached_property
    def _paths(self) -> dict[str, None]:
        return dict.fromkeys(path for of_run in self._distinct_settings for path in of_run if path not in self.columns)


def _read(terms: Sequence[Term], read: Callable[[str], Reading], as_typed: str) -> dict[Term, Results | str]:
    """The terms that get a reading. An error names its term, unless the user typed nothing else."""
    readings = {}
    for term in terms:
        try:
            reading = read(term.text)
        except BadRequest as error:
            if term.text == as_typed:
                raise
            raise BadRequest(f"in `{term.text}`: {error}") from error
        if reading is not None:
            readings[term] = reading
    return readings


def _texts_among(readings: Mapping[Term, Results | str]) -> dict[Term, str]:
    return {term: reading for term, reading in readings.items() if isinstance(reading, str)}


def _results_among(readings: Mapping[Term, Results | str]) -> dict[Term, Results]:
    return {term: reading for term, reading in readings.items() if not isinstance(reading, str)}


def _written_out(parts: Sequence[str]) -> str:
    """Terms that stood side by side. A minus selects the runs that its term does not, also if that is unknown."""
    terms = (f"({part[1:]}) IS NOT TRUE" if part.startswith("-") else part for part in parts)
    return " AND ".join(terms)


def _column_name(text: str) -> str:
    return text.strip('"').lower().removeprefix("runs.")


def _check_word(term: str) -> None:
    """Raise BadRequest for a term such as `state != 'compelte'`."""
    if comparison := ON_WORDS.fullmatch(term):
        column = comparison["column"].lower()
        for word in re.findall("'([^']*)'", comparison["words"]):
            if word not in WORDS[column]:
                raise BadRequest(f"{column} is never {word!r}; {did_you_mean(word, WORDS[column])}")


def _check_quotes(term: str) -> None:
    """Raise BadRequest for a term such as `run = 12e45678`, in which SQL would compare two ids as numbers."""
    if comparison := WITH_EXPONENT.fullmatch(term):
        column = comparison["column"].lower()
        if column in RUNS and RUNS[column].kind == "VARCHAR":
            raise BadRequest(f"{column} is a string, which needs single quotes: '{comparison['value']}'")
