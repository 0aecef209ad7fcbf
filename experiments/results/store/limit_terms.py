"""The terms that may be upper limits on a latency: `runs.latency_p99_ms BETWEEN 5 AND 20`, `NOT p99 > 20ms`.

SQL would take the latency of the answers. So these terms are judged as expectations, which count all requests.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from decimal import Decimal
from typing import NamedTuple

from msgspec.structs import replace

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import METRIC_UNITS
from splitbrain.experiments.measure.metrics import METRICS, metric_definition
from splitbrain.experiments.measure.metrics.operations import LATENCIES
from splitbrain.experiments.results.store.condition_terms import COMMENT
from splitbrain.experiments.results.store.expectation_terms import (
    AROUND_COLUMN,
    ExpectationJudge,
    comparisons_in,
    parse_term,
)
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.latency_lines import TOO_SLOW_MS, opposite, upper_limited
from splitbrain.experiments.results.store.setting_terms import Results

COLUMN = re.compile(r"(?<![\w.])[a-z]\w*\b(?!\[)")
NUMBER = re.compile(r"(?<![\w.])'?(?:\d+(?:_\d+)*\.?\d*|\.\d+)(?:e[+-]?\d{1,2})?'?(?![\w.])")  # in any form of SQL
NOT_BETWEEN = re.compile(r"\bnot\s+between\b")


class SqlLines(NamedTuple):
    """A term of SQL as lines of `expect`: one, or the two ends of a BETWEEN."""

    lines: tuple[expect.Expectation, ...]
    is_outside: bool  # NOT BETWEEN

    def has_upper_limit(self, *, is_negated: bool) -> bool:
        """Whether the term, or the opposite that the condition asks for, is an upper limit on a latency."""
        opposites = map(opposite, self.lines) if is_negated != self.is_outside else ()
        return any(map(upper_limited, (*self.lines, *opposites)))

    def results(self, judge: ExpectationJudge, *, is_negated: bool) -> Results:
        """Whether the term holds, by folder. See `line_results`."""
        by_line = [line_results(line, judge, is_negated=is_negated != self.is_outside) for line in self.lines]
        results: dict[str, bool | None] = {}
        for folder in set[str]().union(*by_line):
            outcomes = [of_line.get(folder) for of_line in by_line]
            if False in outcomes or None not in outcomes:
                results[folder] = all(outcomes) != self.is_outside
            else:
                results[folder] = None
        return results


def line_results(line: expect.Expectation, judge: ExpectationJudge, *, is_negated: bool) -> Results:
    """Whether a line holds, by folder.

    Args:
        is_negated: the condition asks for the opposite. If that is an upper limit on a latency, it is what is judged.
    """
    if not (is_negated and upper_limited(opposite(line))):
        return judge.results(line)
    return {folder: None if holds is None else not holds for folder, holds in judge.results(opposite(line)).items()}


def sql_lines(sql: str, own: Collection[str]) -> SqlLines | None:
    """None unless a term compares nothing but the columns of metrics and plain numbers."""

    def without_unit(column: re.Match[str]) -> str:
        is_metric = column[0] in METRICS or column[0] in own
        unit = METRIC_UNITS[metric_definition(column[0]).unit] if is_metric else ""
        return f"({column[0]} / 1{unit})" if unit else column[0]

    text = AROUND_COLUMN.sub("", re.sub(COMMENT, " ", sql).lower())
    text = " ".join(text.split())
    text = NUMBER.sub(lambda number: f"{Decimal(number[0].strip("'")):f}", text)
    text = COLUMN.sub(without_unit, text)
    with suppress(expect.MalformedExpectation):
        lines = tuple(parse_term(comparison, own) for comparison in comparisons_in(text))
        has_scope = any(line.of_group or line.variants or line.scenarios for line in lines)
        if not has_scope and "%" not in text and "[" not in text:
            return SqlLines(lines, is_outside=bool(NOT_BETWEEN.search(text)))
    return None


def with_slow_failures(entries: Sequence[Entry], names: Collection[str]) -> Iterator[list[Entry]]:
    """For each latency among the names, the runs with failed requests as if that latency fell on one of those."""
    with_failures = [entry for entry in entries if entry.metrics.get("failed")]
    for latency in LATENCIES:
        if with_failures and latency in names:
            slowed = {entry.folder: entry.metrics | {latency: TOO_SLOW_MS} for entry in with_failures}
            yield [replace(entry, metrics=slowed.get(entry.folder, entry.metrics)) for entry in entries]
