"""An expectation in words."""

from splitbrain.chaos.words import share_words
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import UNITS, Arithmetic, Expression, Number, Reference, VerdictIs
from splitbrain.experiments.measure.metric_titles import labels_text, title_of

_RELATIONS = {">=": "is at least", "<=": "is at most", ">": "is above", "<": "is below", "==": "is", "!=": "is not"}
_SUBJECTS = {"unknown_outcomes": "the number of unknown outcomes"}  # its title alone would read as a verdict


def expectation_words(text: str) -> str:
    """`raft: availability (write) is at least 99%`. A line in another release's grammar stays as it is."""
    try:
        line = expect.parse(text)
    except ValueError:
        return text
    claim = line.claim
    if isinstance(claim, VerdictIs):
        words = f"{claim.checker} {'passes' if claim.valid else 'fails'}"
    else:
        words = f"{_words(claim.left)} {_RELATIONS[claim.operator]} {_words(claim.right)}"
    if line.share is not None:
        words += f" in {share_words(line.share)} of runs" if line.share else " in some run"
    if line.scenarios:
        words += f" under {', '.join(line.scenarios)}"
    return f"{', '.join(line.variants)}: {words}" if line.variants else words


def _words(expression: Expression) -> str:
    """One side of a comparison: `99%`, `150 ms`, `availability (write) of raft`, or arithmetic on such sides."""
    if isinstance(expression, Number):
        unit_size, _ = UNITS[expression.unit]
        space = " " if expression.unit[:1].isalpha() else ""
        return f"{expression.value / unit_size:,.12g}{space}{expression.unit}"
    if isinstance(expression, Reference):
        words = _SUBJECTS.get(expression.name) or title_of(expression.name)
        if expression.labels:
            words += f" ({labels_text(expression.labels[1:-1])})"
        if expression.variant:
            words += f" of {expression.variant}"
        return words
    return f"{_operand_words(expression.left)} {expression.operator} {_operand_words(expression.right)}"


def _operand_words(operand: Expression) -> str:
    return f"({_words(operand)})" if isinstance(operand, Arithmetic) else _words(operand)
