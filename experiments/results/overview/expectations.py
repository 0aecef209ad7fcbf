"""A stored expectation: what it names, and how it reads in words.

A run stores an expectation as text, which today's grammar may reject. Such a line names nothing.
"""

from collections.abc import Callable

from splitbrain.chaos.words import share_words
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import (
    UNITS,
    Arithmetic,
    Expectation,
    Expression,
    Number,
    Reference,
    VerdictIs,
)
from splitbrain.experiments.measure.metric_titles import labels_text, title_of

_RELATIONS = {">=": "is at least", "<=": "is at most", ">": "is above", "<": "is below", "==": "is", "!=": "is not"}
_SUBJECTS = {
    "unknown_outcomes": "the number of unknown outcomes",  # its title alone would read as a verdict
    "stale_reads_share": "percentage of stale reads",
}


def parsed(text: str) -> Expectation | None:
    """None for a line that can't be parsed."""
    try:
        return expect.parse(text)
    except ValueError:
        return None


def claim_of(text: str) -> expect.Comparison | VerdictIs | None:
    """What an expectation claims."""
    line = parsed(text)
    return line.claim if line else None


def checker_of(text: str) -> str | None:
    """The checker that an expectation names, if it names one."""
    line = parsed(text)
    return line.checker if line else None


def references(text: str) -> list[Reference]:
    """The metrics that an expectation names."""
    line = parsed(text)
    return list(line.references) if line else []


def expectation_words(text: str) -> str:
    """`raft: availability (write) is at least 99%`. A line that can't be parsed stays as it is."""
    if (line := parsed(text)) is None:
        return text
    claim = line.claim
    if isinstance(claim, VerdictIs):
        words = f"{claim.checker} {'passes' if claim.valid else 'fails'}"
    else:
        left, right = (expression_text(side, _term_words) for side in (claim.left, claim.right))
        words = f"{left} {_RELATIONS[claim.operator]} {right}"
    words += share_suffix(line)
    if line.scenarios:
        words += f" under {', '.join(line.scenarios)}"
    return f"{', '.join(line.variants)}: {words}" if line.variants else words


def share_suffix(line: Expectation) -> str:
    """` in 80% of runs`; empty if it must hold in every run."""
    if line.share is None:
        return ""
    return f" in {share_words(line.share)} of runs" if line.share else " in some run"


def expression_text(expression: Expression, term_text: Callable[[Number | Reference], str]) -> str:
    """One side of a comparison. `term_text` formats each of its numbers and metrics."""
    if not isinstance(expression, Arithmetic):
        return term_text(expression)
    operands = []
    for operand in (expression.left, expression.right):
        text = expression_text(operand, term_text)
        operands.append(f"({text})" if isinstance(operand, Arithmetic) else text)
    return f" {expression.operator} ".join(operands)


def _term_words(term: Number | Reference) -> str:
    """`99%`, `150 ms`, `availability (write) of raft`."""
    if isinstance(term, Number):
        unit_size, _ = UNITS[term.unit]
        space = " " if term.unit[:1].isalpha() else ""
        return f"{term.value / unit_size:,.12g}{space}{term.unit}"
    words = _SUBJECTS.get(term.name) or title_of(term.name)
    if term.labels:
        words += f" ({labels_text(term.labels[1:-1])})"
    if term.of_answers:
        words += " of answered requests"
    return f"{words} of {term.variant}" if term.variant else words
