"""The terms of SQL that are upper limits on a latency percentile, such as `runs.latency_p99_ms BETWEEN 5 AND 20`.

SQL would take the percentile of the answers. So these terms are judged as expectations, which count all requests.
"""

import re
from contextlib import suppress
from decimal import Decimal
from typing import NamedTuple

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics.operations import PER_MILLE
from splitbrain.experiments.results.store.condition_terms import COMMENT
from splitbrain.experiments.results.store.expectation_terms import AROUND_COLUMN, ExpectationJudge, comparisons_in
from splitbrain.experiments.results.store.setting_terms import Results

PERCENTILE = re.compile(rf"\b(?:{'|'.join(PER_MILLE)})\b(?!\[)")
NUMBER = re.compile(r"(?<![\w.])'?(?:\d+(?:_\d+)*\.?\d*|\.\d+)(?:e[+-]?\d{1,2})?'?(?![\w.])")  # in any form of SQL
NOT_BETWEEN = re.compile(r"\bnot\s+between\b")


class LimitTerm(NamedTuple):
    """A term as lines of `expect`: one, or the two ends of a BETWEEN."""

    lines: tuple[expect.Expectation, ...]
    is_negated: bool

    def results(self, judge: ExpectationJudge) -> Results:
        """Whether the term holds, by folder."""
        by_line = [judge.results(line) for line in self.lines]
        results: dict[str, bool | None] = {}
        for folder in by_line[0]:
            outcomes = [of_line[folder] for of_line in by_line]
            if False in outcomes or None not in outcomes:
                results[folder] = all(outcomes) != self.is_negated
            else:
                results[folder] = None
        return results


def limit_in(sql: str) -> LimitTerm | None:
    """None unless a term compares a percentile's column with plain numbers, and one of them is an upper limit."""
    text = AROUND_COLUMN.sub("", re.sub(COMMENT, " ", sql).lower())
    text = " ".join(text.split())
    text = NUMBER.sub(lambda number: f"{Decimal(number[0].strip("'")):f}", text)
    text = PERCENTILE.sub(r"(\g<0> / 1ms)", text)  # a column has no unit
    with suppress(expect.MalformedExpectation):
        lines = tuple(expect.parse(comparison, ()) for comparison in comparisons_in(text))
        is_sql = not any(line.of_group or line.variants or line.scenarios for line in lines)
        if is_sql and "%" not in text and any(expect.limited_percentile(line.claim) for line in lines):
            return LimitTerm(lines, is_negated=bool(NOT_BETWEEN.search(text)))
    return None
