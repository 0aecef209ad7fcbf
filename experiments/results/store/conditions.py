"""The condition of `--where` and of the UI's filter: expectations, comparisons of settings and SQL on the table `runs`.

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
from splitbrain.experiments.results.store.condition_terms import (
    SHORT_METRICS,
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
from splitbrain.experiments.results.store.term_errors import why_not_sql, why_refused
from splitbrain.experiments.results.store.views import RUNS
from splitbrain.experiments.results.store.whole_designs import of_whole_designs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean

Shorthand: TypeAlias = Callable[[str], Results | None]

SHORT_METRIC = re.compile(rf"(?<![\w.])(?:{'|'.join(SHORT_METRICS)})\b")
WORDS = {"fabric": tuple(FABRIC_TABLE), "state": (*STATES, "unreadable")}  # the columns whose values are all known
ON_WORDS = re.compile(
    rf"""(?:runs\.)?"?(?P<column>{"|".join(WORDS)})"?\s*(?:==?|!=|<>|(?:not\s+)?in)"""
    r"(?P<words>[\s(]*(?:'[^']*'[\s),]*)+)",
    re.IGNORECASE,
)
WITH_EXPONENT = re.compile(r"(?:runs\.)?(?P<column>\w+)\s*(?:==?|!=|<>)\s*(?P<value>\d+e\d+)", re.IGNORECASE)


class Conditions:
    """Evaluates conditions on some runs of a store."""

    def __init__(self, store: Path, candidates: Sequence[Entry], shorthand: Shorthand = lambda _: None) -> None:
        """
        Args:
            shorthand: decides a term that `--where` would refuse, raises BadRequest, or returns None to refuse it too.
        """
        self.store = store
        self.candidates = candidates
        self.shorthand = shorthand
        self.metrics = dict.fromkeys(metric for entry in candidates for metric in entry.metrics)
        self.columns = dict.fromkeys((*RUNS, *self.metrics))
        self.judge = ExpectationJudge(store, candidates)

    def matches(self, condition: str, *, by_design: bool = False) -> set[str]:
        """The folders of the runs that match. Raises BadRequest with the wrong term and the remedy.

        Args:
            by_design: a term on metrics or checks holds for all runs of a design, or for none.
        """
        terms = terms_of(condition)
        decided = self._decide(condition, terms, self._by_design if by_design else self._as_expectation)
        try:
            return self._matches(condition, decided)
        except QueryError, BadRequest:
            check_structure(condition)
        # Only now is each term tried by itself, since that takes a query for each.
        decided |= self._decide(condition, [term for term in terms if term not in decided], self._unless_accepted)
        try:
            return self._matches(condition, decided)
        except QueryError as error:
            raise BadRequest(why_not_sql(condition, error)) from error

    def _decide(self, condition: str, terms: Sequence[Term], results_of: Shorthand) -> dict[Term, Results]:
        decided = {}
        for term in terms:
            try:
                results = results_of(term.text)
            except BadRequest as error:
                if term.text == condition.strip():
                    raise
                raise BadRequest(f"in `{term.text}`: {error}") from error
            if results is not None:
                decided[term] = results
        return decided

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

    def _by_design(self, term: str) -> Results | None:
        """None unless the term is an expectation, or SQL on a metric."""
        results = self._as_expectation(term)
        names = (name[0].strip('"').lower().removeprefix("runs.") for name in NAME.finditer(term))
        if results is None and any(name in self.metrics for name in names):
            holding, failing = self.matches(term), self.matches(f"NOT ({term})")
            results = {folder: folder in holding for folder in holding | failing}
        if results is None:
            results = self._with_short_metrics(term)
        return None if results is None else of_whole_designs(results, self.candidates)

    def _unless_accepted(self, term: str) -> Results | None:
        """None for SQL or a setting, and else the results of another reading. Raises BadRequest if there is none."""
        try:
            self._matches(term, {})
        except BadRequest:
            if (results := self._with_blanks(term)) is None:
                raise
            return results
        except QueryError as error:
            for results_of in (self.shorthand, self._with_blanks, self._with_short_metrics):
                if (other_results := results_of(term)) is not None:
                    return other_results
            raise BadRequest(why_refused(term, error, self.columns, self._paths)) from error
        return None

    def _with_blanks(self, term: str) -> Results | None:
        return with_blanks(term, self._settings, self._paths)

    def _with_short_metrics(self, term: str) -> Results | None:
        """The results of an expectation that has `p99` for `latency_p99_ms`; None for any other term."""
        written_out = SHORT_METRIC.sub(lambda short: SHORT_METRICS[short[0]], term)
        return self._as_expectation(written_out) if written_out != term else None

    def _matches(self, condition: str, decided: Mapping[Term, Results]) -> set[str]:
        """Raises QueryError, or BadRequest for an impossible value or a wrong comparison of a setting."""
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
        plans = ListedPlans(self.store)
        return {entry.folder: plans.settings(entry) for entry in self.candidates if not entry.problem}

    @cached_property
    def _paths(self) -> dict[str, None]:
        distinct = {entry.setup: self._settings[entry.folder] for entry in self.candidates if not entry.problem}
        return dict.fromkeys(path for of_run in distinct.values() for path in of_run if path not in self.columns)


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
            raise BadRequest(f"{column} is a text, which needs single quotes: '{comparison['value']}'")
