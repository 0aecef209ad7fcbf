"""Tells the terms of a condition that depend on what happened in a run from those that depend on what was planned."""

from collections.abc import Sequence
from contextlib import suppress

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.results.store import short_terms
from splitbrain.experiments.results.store.expectation_terms import parse_term
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.latency_lines import opposite
from splitbrain.experiments.results.store.limit_terms import sql_lines
from splitbrain.experiments.results.store.run_result import RESULTS
from splitbrain.experiments.results.store.setting_terms import NAME, unquoted

OUTCOME_COLUMNS = ("ok", "state", "stopped", "too_small", "digest", "messages", "wall_s", "virtual_s")  # of `runs`
ANY_COLUMN = ("from", "columns", "runs")  # with these words, SQL can read a result without naming it


class ResultTerms:
    """Classifies terms by the metrics and checks that some runs have."""

    def __init__(self, entries: Sequence[Entry]) -> None:
        self.metrics = dict.fromkeys(metric for entry in entries for metric in entry.metrics)
        self.checks = {check for entry in entries for check in entry.verdicts}

    def is_on_results(self, term: str) -> bool:
        """Whether a term depends on a metric, a check, or how a run ended."""
        if field := _field_in(term):
            return field == "result"
        is_result_word = term.strip('"').lower() in RESULTS
        names_outcome = not names_in(term).isdisjoint((*OUTCOME_COLUMNS, *ANY_COLUMN))
        return is_result_word or names_outcome or self.is_on_measurements(term)

    def is_on_measurements(self, term: str) -> bool:
        """Whether a term names a metric or a check."""
        if _field_in(term):  # its value may be `failed`, like the metric
            return False
        return not names_in(term).isdisjoint(self.metrics) or self._line_of(term) is not None

    def seeks_failure(self, term: str) -> bool | None:
        """True for a term that worse runs meet, such as `writes_lost > 0`; False if better ones do; else None."""
        line = self._line_of(term)
        if line is None:
            return None
        if _seeks_failure(line):
            return True
        return False if _seeks_failure(opposite(line)) else None

    def _line_of(self, term: str) -> expect.Expectation | None:
        """The line of `expect` that says the same, if there is one and it names a metric or a check."""
        compared = short_terms.COMPARISON.fullmatch(term)
        if compared and compared["name"] in self.checks:
            asks_for_pass = short_terms.VERDICTS.get(unquoted(compared["value"]).lower()) is True
            claim = expect.VerdictIs(compared["name"], valid=asks_for_pass != (compared["sign"] in ("!=", "<>")))
            return expect.Expectation(term, variants=(), claim=claim, share=None)
        lines = in_sql.lines if (in_sql := sql_lines(term, self.metrics)) else ()
        with suppress(expect.MalformedExpectation):
            lines = lines or (parse_term(term, self.metrics),)
        if len(lines) != 1 or any(metric.variant for metric in lines[0].references):  # that is the path of a setting
            return None
        return lines[0] if lines[0].checker or lines[0].references else None


def names_in(term: str) -> set[str]:
    """The columns that a term may name, among its other words."""
    return {column_name(name[0]) for name in NAME.finditer(term)}


def column_name(text: str) -> str:
    return text.replace('"', "").lower().removeprefix("runs.")


def _field_in(term: str) -> str | None:
    """The field of a term such as `tag:main` or `variant=raft`."""
    compared = short_terms.COMPARISON.fullmatch(term)
    if compared and short_terms.FIELD.fullmatch(f"{compared['name']}:{compared['value']}"):
        return compared["name"]
    return None


def _seeks_failure(line: expect.Expectation) -> bool:
    """Flawless values say nothing about a ratio of metrics, or about a line that asks for one exact value."""
    if isinstance(line.claim, expect.Comparison) and (len(line.references) > 1 or line.claim.operator == "=="):
        return False
    return expects_failure(line)
