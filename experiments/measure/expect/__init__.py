"""Expectations: lines such as `availability >= 95%`, `naive: linearizable is invalid` or
`cured.latency_p99_ms <= 0.2 * naive.latency_p99_ms in 90% of runs`.

They are read by a small grammar with units, never by `eval`:

    line        = [variant {"," variant} ":"] claim ["in" SHARE "of runs" | "in some run"]
    claim       = CHECKER "is" ("valid" | "invalid") | sum ("<=" | "<" | ">=" | ">" | "==" | "!=") sum
    sum         = product {("+" | "-") product}
    product     = factor {("*" | "/") factor}
    factor      = NUMBER[UNIT] | [VARIANT "."] METRIC ["[" LABEL "=" VALUE {"," ...} "]"] | "(" sum ")"

Names may contain dashes, so a minus needs spaces around it. Read `grammar.py` first, which parses a line;
`judgement.py` evaluates it against runs, and `limits.py` says what a latency is with the failed requests.
"""

from splitbrain.experiments.measure.expect.arithmetic import ArithmeticReader, MalformedExpectation
from splitbrain.experiments.measure.expect.grammar import (
    Comparison,
    Expectation,
    Reference,
    VerdictIs,
    measure,
    parse,
    quantity,
    reference,
    references,
)
from splitbrain.experiments.measure.expect.judgement import (
    GroupRun,
    checkers_named,
    judge,
    judge_group,
    limited_latencies,
    limited_percentile,
    of_answers,
    range_of,
    value,
)

__all__ = [
    "ArithmeticReader",
    "Comparison",
    "Expectation",
    "GroupRun",
    "MalformedExpectation",
    "Reference",
    "VerdictIs",
    "checkers_named",
    "judge",
    "judge_group",
    "limited_latencies",
    "limited_percentile",
    "measure",
    "of_answers",
    "parse",
    "quantity",
    "range_of",
    "reference",
    "references",
    "value",
]
