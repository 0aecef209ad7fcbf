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
from splitbrain.experiments.measure.metrics.operations import LATENCIES
from splitbrain.experiments.results.store import short_terms
from splitbrain.experiments.results.store.condition_terms import (
    Term,
    check_structure,
    requirements_of,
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
from splitbrain.experiments.results.store.limit_terms import line_results, sql_lines, with_slow_failures
from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.results.store.query import Flags, QueryError, query
from splitbrain.experiments.results.store.result_terms import ResultTerms, column_name, names_in
from splitbrain.experiments.results.store.run_result import OK
from splitbrain.experiments.results.store.setting_terms import Results, with_blanks, with_flags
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
        self.result_terms = ResultTerms(candidates)
        self.metrics = self.result_terms.metrics
        self.columns = dict.fromkeys((*RUNS, *self.metrics))
        self.judge = ExpectationJudge(store, candidates)

    def matches(self, condition: str, *, by_design: bool = False) -> set[str]:
        """The folders of the runs that match. Raises BadRequest with the wrong term and the remedy.

        Args:
            by_design: a term on metrics or checks holds for all runs of a design, or for none.
        """
        _, folders = self._evaluated(condition, self._by_design if by_design else self._by_run)
        return folders

    def without_results(self, condition: str) -> str:
        """What a condition requires of runs whatever their results; empty if nothing. Raises as `matches`."""
        written_out, _ = self._evaluated(condition, self._by_run)
        requirements = requirements_of(written_out)
        kept = [text for text in requirements if not any(map(self._is_on_results, terms_of(text)))]
        return condition if kept == requirements else " AND ".join(f"({text})" for text in kept)

    def _is_on_results(self, term: Term) -> bool:
        if not self.result_terms.is_on_results(term.text):
            return False
        compared = short_terms.COMPARISON.fullmatch(term.text)  # a setting's value may be `messages`, like the column
        return not (compared and short_terms.WORD.fullmatch(compared["value"]) and compared["name"] in self._paths)

    def _evaluated(self, condition: str, read: Callable[[Term], Reading]) -> tuple[str, set[str]]:
        """The condition with its short terms written out, and the folders of the runs that match."""
        as_typed = condition.strip()
        for _ in range(MOST_REWRITES):
            terms = terms_of(condition)
            readings = _read(terms, read, as_typed)
            if not _texts_among(readings):
                try:
                    return condition, self._matches(condition, _results_among(readings))
                except QueryError, BadRequest:
                    check_structure(condition)
                # Only now is each term tried by itself, since that takes a query for each.
                unread = [term for term in terms if term not in readings]
                readings |= _read(unread, lambda term: self._unless_accepted(term.text), as_typed)
            if not _texts_among(readings):
                break
            condition = with_terms_replaced(condition, _texts_among(readings))
        else:
            raise BadRequest(f"it can't be read; {FORMS}")
        try:
            return condition, self._matches(condition, _results_among(readings))
        except QueryError as error:
            raise BadRequest(why_not_sql(condition, error)) from error

    def _by_run(self, term: Term) -> Reading:
        """Read a term that can't be left to SQL: words, fields, `ok`, an expectation, or one on a latency."""
        if self._is_only_short(term.text):
            return self._as_words(term.text)
        if column_name(term.text) == OK:  # the column is NULL for an unfinished run, which `NOT ok` must select
            return short_terms.field_results("result", OK, self.candidates)
        in_sql = sql_lines(term.text, self.metrics)
        if in_sql and in_sql.has_upper_limit(is_negated=term.is_negated):
            return in_sql.results(self.judge, is_negated=term.is_negated)
        if (results := self._as_expectation(term)) is not None:
            return results
        may_hide_limit = not in_sql and not names_in(term.text).isdisjoint(LATENCIES)  # in a function, for example
        return self._by_itself(term.text) if may_hide_limit else None

    def _by_design(self, term: Term) -> Reading:
        """Like `_by_run`, but a term on metrics or checks has the result of each run's design."""
        reading = self._by_run(term)
        if self._is_only_short(term.text):
            return reading
        if column_name(term.text) == OK and isinstance(reading, Mapping):
            unfinished = {entry.folder: False for entry in self.candidates if entry.state != "complete"}
            return {**of_whole_designs(reading, self.candidates, is_one_enough=False), **unfinished}
        is_on_measurements = self.result_terms.is_on_measurements(term.text)
        if reading is None:
            reading = self._by_itself(term.text) if is_on_measurements else self._unless_accepted(term.text)
        if reading is None or isinstance(reading, str) or not is_on_measurements:
            return reading
        seeks_failure = self.result_terms.seeks_failure(term.text)
        # If nothing shows which run is the worst, all must meet what the condition asks of the term.
        is_one_enough = term.is_negated if seeks_failure is None else seeks_failure
        return of_whole_designs(reading, self.candidates, is_one_enough=is_one_enough)

    def _by_itself(self, term: str) -> Results | str:
        """Read a term that may be SQL. With a latency in a function, it is unknown if failed requests may change it."""
        if (reading := self._unless_accepted(term)) is not None:
            return reading
        results = self._sql_results(term)
        hidden_names = () if sql_lines(term, self.metrics) else names_in(term)
        for slowed in with_slow_failures(self.candidates, hidden_names):
            if_slow = Conditions(self.store, slowed, plans=self.plans)._sql_results(term)
            for folder in {*results, *if_slow}:
                if results.get(folder) != if_slow.get(folder):
                    results[folder] = None
        return results

    def _sql_results(self, term: str) -> dict[str, bool | None]:
        holding, failing = self._matches(term, {}), self._matches(f"NOT ({term})", {})
        return {folder: folder in holding for folder in holding | failing}

    def _as_words(self, term: str) -> Reading:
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
        name = column_name(term)
        is_text = name in RUNS and "VARCHAR" in RUNS[name].kind
        is_sql = name in TRUTHS or (name in self.columns and not is_text)
        return bool(short_terms.FIELD.fullmatch(term) or (short_terms.WORD.fullmatch(term) and not is_sql))

    def _as_expectation(self, term: Term) -> Results | None:
        """None if the term is no expectation, or was SQL or a setting before conditions took expectations."""
        try:
            line = parse_term(term.text, self.metrics)
        except expect.MalformedExpectation:
            return None
        if line.share is not None:
            raise BadRequest(why_of_group(line))
        if line.of_group or is_also_sql(line, self.columns):  # the dot in `runs.availability` follows no variant
            return None
        if any(reference.name not in self.columns and reference.name in self._paths for reference in line.references):
            return None
        return line_results(line, self.judge, is_negated=term.is_negated)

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


def _read(terms: Sequence[Term], read: Callable[[Term], Reading], as_typed: str) -> dict[Term, Results | str]:
    """The terms that get a reading. An error names its term, unless the user typed nothing else."""
    readings = {}
    for term in terms:
        try:
            reading = read(term)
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
