"""The condition of `--where` and of the UI's filter: expectations, comparisons of settings and SQL on the table `runs`.

DuckDB evaluates the whole condition. Before that, each term that is not SQL is decided for every run, and a column
with the results takes its place. A result may be unknown, which NOT leaves unknown, as in SQL.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import TypeAlias

from splitbrain.experiments.measure import expect
from splitbrain.experiments.results.store.condition_terms import Term, check_structure, terms_of, with_terms_replaced
from splitbrain.experiments.results.store.expectation_terms import (
    ExpectationJudge,
    is_also_sql,
    parse_term,
    why_of_group,
)
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.results.store.query import Flags, QueryError, query
from splitbrain.experiments.results.store.setting_terms import with_flags
from splitbrain.experiments.results.store.term_errors import why_not_sql, why_refused
from splitbrain.experiments.results.store.views import RUNS
from splitbrain.experiments.text.bad_request import BadRequest

Results: TypeAlias = Mapping[str, bool | None]  # of a term, by folder
Shorthand: TypeAlias = Callable[[str], Results | None]


def folders_where(store: Path, candidates: Sequence[Entry], condition: str) -> set[str]:
    """The folders of the runs that match `--where`. Raises BadRequest if it is wrong."""
    try:
        return Conditions(store, candidates).folders(condition)
    except BadRequest as error:
        raise BadRequest(f"--where {condition}: {error}") from error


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

    def folders(self, condition: str) -> set[str]:
        """The folders of the runs that match. Raises BadRequest with the wrong term and the remedy."""
        terms = terms_of(condition)
        decided = self._decide(condition, terms, self._as_expectation)
        try:
            return self._folders(condition, decided)
        except (QueryError, BadRequest):
            check_structure(condition)
        # Only now is each term tried by itself, since that takes a query for each.
        decided |= self._decide(condition, [term for term in terms if term not in decided], self._unless_accepted)
        try:
            return self._folders(condition, decided)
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

    def _unless_accepted(self, term: str) -> Results | None:
        """None for SQL or a setting, and else the results of the shorthand. Raises BadRequest if that has none."""
        try:
            self._folders(term, {})
        except QueryError as error:
            if (results := self.shorthand(term)) is None:
                raise BadRequest(why_refused(term, error, self.columns, self._paths)) from error
            return results
        return None

    def _folders(self, condition: str, decided: Mapping[Term, Results]) -> set[str]:
        """Raises QueryError, or BadRequest for a wrong comparison of a setting."""
        columns = {term: f"term {number}" for number, term in enumerate(decided, 1)}
        sql = with_terms_replaced(condition, {term: f'"{column}"' for term, column in columns.items()})
        flags = {column: decided[term] for term, column in columns.items()}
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
