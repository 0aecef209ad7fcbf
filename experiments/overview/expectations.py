"""An expectation in words."""

from splitbrain.experiments import expect
from splitbrain.experiments.expect.grammar import UNITS, Arithmetic, Expression, Number, Reference, VerdictIs
from splitbrain.experiments.metric_titles import labels_text, title_of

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
        words += f" in {line.share * 100:.3g}% of runs" if line.share else " in some run"
    if line.scenarios:
        words += f" under {', '.join(line.scenarios)}"
    return f"{', '.join(line.variants)}: {words}" if line.variants else words


def _words(expression: Expression) -> str:
    if isinstance(expression, Number):
        unit = expression.unit
        return f"{expression.value / UNITS[unit][0]:,.12g}{' ' * unit[:1].isalpha()}{unit}"
    if isinstance(expression, Reference):
        labels = f" ({labels_text(expression.labels[1:-1])})" if expression.labels else ""
        subject = _SUBJECTS.get(expression.name) or title_of(expression.name)
        return subject + labels + (f" of {expression.variant}" if expression.variant else "")
    sides = (expression.left, expression.right)
    return f" {expression.operator} ".join(
        f"({_words(one)})" if isinstance(one, Arithmetic) else _words(one) for one in sides
    )
