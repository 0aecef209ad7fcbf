"""The terms of a condition that are lines of `expect`, such as `latency_p99_ms[op=write] < 200ms`.

The parser and the judge of expectations decide them, from each run's stored metrics and verdicts.
"""

import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from pathlib import Path

from splitbrain.experiments.define.scenario import OWN, SCENARIO
from splitbrain.experiments.define.spec.shares import percent_left_out
from splitbrain.experiments.define.spec.units import counts_against_shares
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import Arithmetic, Expression, Number
from splitbrain.experiments.measure.expect.limits import with_failures
from splitbrain.experiments.measure.metric_name import MetricName, is_shown
from splitbrain.experiments.measure.metrics.reading import may_be_bound
from splitbrain.experiments.results.store.condition_terms import tokens_of
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.folder import read_summary
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.lag import as_group_run
from splitbrain.experiments.results.store.latency_lines import upper_limited
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean, there_are

SIGNS_OF_SQL = {"=": "==", "<>": "!="}
BETWEEN = re.compile(r"(.+?)\s+(?:not\s+)?between\s+(.+?)\s+and\s+(.+)", re.IGNORECASE)
AROUND_COLUMN = re.compile(r'\bruns\.|"')
NO_RESULTS = expect.GroupRun(None, (), {}, {})


def parse_term(text: str, own: Collection[str]) -> expect.Expectation:
    """Read a term as a line of `expect`, which may have the signs of SQL. Raises MalformedExpectation."""
    for token in reversed(tokens_of(text)):
        before = text[: token.start()]
        if token[0] in SIGNS_OF_SQL and before.count("[") == before.count("]"):
            text = before + SIGNS_OF_SQL[token[0]] + text[token.end() :]
    return expect.parse(text, own)


def is_also_sql(line: expect.Expectation, columns: Collection[str]) -> bool:
    """Whether a line compares nothing but columns and plain numbers. SQL would take a lower bound for the value."""
    if isinstance(line.claim, expect.VerdictIs) or line.variants or line.scenarios or line.share is not None:
        return False
    if any(may_be_bound(reference.name) for reference in line.references):
        return False
    return line.text.isascii() and _is_plain(line.claim.left, columns) and _is_plain(line.claim.right, columns)


def _is_plain(expression: Expression, columns: Collection[str]) -> bool:
    if isinstance(expression, Arithmetic):
        return _is_plain(expression.left, columns) and _is_plain(expression.right, columns)
    if isinstance(expression, Number):
        return not expression.unit
    return expression.name + expression.labels in columns


def check_shares(sql: str, own: Collection[str]) -> None:
    """Raise BadRequest for a term of SQL that compares a share with a number above 1, such as `availability < 99`."""
    for comparison in comparisons_in(AROUND_COLUMN.sub("", sql)):
        with suppress(expect.MalformedExpectation):
            for problem in percent_left_out(parse_term(comparison, own)):
                raise BadRequest(problem)


def comparisons_in(sql: str) -> tuple[str, ...]:
    """The two ends of a BETWEEN, without its NOT; or any other term by itself."""
    between = BETWEEN.fullmatch(sql)
    return (f"{between[1]} >= {between[2]}", f"{between[1]} <= {between[3]}") if between else (sql,)


def why_of_group(line: expect.Expectation) -> str:
    """Why a line that takes several runs to judge selects none, with the remedy."""
    if line.share is not None:
        ending = "in some run" if line.share == 0 else f"in {line.share * 100:g}% of runs"
        return f"`{ending}` applies to a group, but a condition selects single runs; leave it out"
    first = line.references[0]
    return (
        "a variant before a metric compares runs, but a condition selects single runs; to select, write "
        f"`{first.variant}: {first._replace(variant=None)} ...` with a limit; "
        "to compare variants, use `splitbrain compare`"
    )


class ExpectationJudge:
    """Judges lines by each of some stored runs. It reads a run's summary only if the index is not enough, and once."""

    def __init__(self, store: Path, entries: Sequence[Entry]) -> None:
        self.store = store
        self.entries = entries
        self._runs: dict[str, expect.GroupRun] = {}

    def results(self, line: expect.Expectation) -> dict[str, bool | None]:
        """Whether a line holds, by folder. None if it is unknown, and absent where it measures nothing.

        Raises: BadRequest if the line names something that no run has: an empty list would say that nothing failed.
        """
        for problem in (*percent_left_out(line), *counts_against_shares(line)):
            raise BadRequest(problem)
        self._check_names(line)
        runs = {entry.folder: self._run(entry, line) for entry in self.entries}
        latencies = upper_limited(line)

        def has_measured(run: expect.GroupRun, reference: expect.Reference) -> bool:
            has_failures = reference in latencies and with_failures(reference, run.metrics) is not None
            return has_failures or reference.name + reference.labels in run.metrics

        for reference in line.references:
            if not any(has_measured(run, reference) for run in runs.values()):
                _refuse_unmeasured(reference, runs.values())
        results: dict[str, bool | None] = {}
        for entry in self.entries:
            run = runs[entry.folder]
            is_in_scenarios = not line.scenarios or _scenario_of(entry) in line.scenarios
            has_metrics = all(has_measured(run, reference) for reference in line.references)
            if is_in_scenarios and has_metrics and (line.checker is None or line.checker in run.verdicts):
                holds, _, _ = expect.judge_group(line, [run])
                results[entry.folder] = None if holds == "unknown" else holds
        return results

    def _check_names(self, line: expect.Expectation) -> None:
        named_and_known = {
            "variant": (line.variants, {entry.variant for entry in self.entries if entry.variant}),
            "scenario": (line.scenarios, {_scenario_of(entry) for entry in self.entries}),
            "check": (filter(None, [line.checker]), {name for entry in self.entries for name in entry.verdicts}),
        }
        for kind, (named, known) in named_and_known.items():
            for name in named:
                if name not in known:
                    raise BadRequest(f"no run has the {kind} {name}; {did_you_mean(name, sorted(known))}")

    def _run(self, entry: Entry, line: expect.Expectation) -> expect.GroupRun:
        is_in_index = line.checker is None and not any(reference.labels for reference in line.references)
        if upper_limited(line):
            if entry.has_old_metrics:  # it could not be measured again, so its failed requests are unknown
                return NO_RESULTS
            if entry.metrics.get("failed") or entry.metrics.get("availability", 1) < 1:
                is_in_index = False  # it lacks the percentiles of all requests
        if is_in_index and entry.fabric == "sim" and not (entry.too_small or entry.stopped):  # whole, and without lag
            return expect.GroupRun(entry.variant, (), entry.metrics, {})
        if entry.folder not in self._runs:
            self._runs[entry.folder] = NO_RESULTS
            with suppress(StoreError):  # it was removed or damaged since it was listed
                self._runs[entry.folder] = self._read(entry)
        return self._runs[entry.folder]

    def _read(self, entry: Entry) -> expect.GroupRun:
        summary = None if entry.problem else read_summary(self.store / entry.folder)
        return NO_RESULTS if summary is None else as_group_run(summary, entry.variant)


def _scenario_of(entry: Entry) -> str:
    return str(entry.matrix.get(SCENARIO, OWN))


def _refuse_unmeasured(reference: expect.Reference, runs: Collection[expect.GroupRun]) -> None:
    """Raise BadRequest for a metric of which no run has a value, with the labels that runs do have."""
    name = reference.name + reference.labels
    measured = sorted(filter(is_shown, set[str]().union(*(run.metrics for run in runs))))
    forms = [form for form in map(MetricName.parse, measured) if form.metric == reference.name]
    if not forms:
        raise BadRequest(f"no run has measured {name}; `splitbrain explain {reference.name}` says which runs do")
    for label, value in MetricName.parse(name).labels:
        values = sorted(set(filter(None, (form.get(label) for form in forms))))
        if values and value not in values:
            raise BadRequest(
                f"no run has measured {reference.name} with {label}={value}; {did_you_mean(value, values)}"
            )
    raise BadRequest(f"no run has measured {name}; {there_are(list(map(str, forms)), word=name)}")
