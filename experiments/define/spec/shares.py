"""Finds numbers that lack a percent sign: `availability >= 95` can't hold, and `utilisation_max <= 50` can't fail."""

from collections.abc import Iterator

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import Arithmetic, Expression, Number
from splitbrain.experiments.measure.metrics import metric_definition

ABOVE_ONE = ("fullest_server", "keys_moved_share")
"""Metrics with the unit share that can exceed 1: they are relative to a mean, or can count a thing twice."""


def percent_left_out(line: expect.Expectation) -> Iterator[str]:
    """Error messages for a comparison of a share with a plain number that no share exceeds."""
    if not isinstance(line.claim, expect.Comparison):
        return
    left, operator, right = line.claim
    for side, opposite, upper_limits in ((left, right, ("<", "<=")), (right, left, (">", ">="))):
        if is_share(side) and isinstance(opposite, Number):
            yield from beyond_shares(opposite, is_upper_limit=operator in upper_limits and not _is_success(side))


def _is_success(expression: Expression) -> bool:
    """`availability < 1` is the usual way to ask whether any request failed."""
    return isinstance(expression, expect.Reference) and metric_definition(expression.name).better == "higher"


def beyond_shares(number: Number, *, is_upper_limit: bool = False) -> Iterator[str]:
    """An error message if a number without a unit is too large for a share, or as its upper limit allows nearly any."""
    if not number.unit and number.value == 1 and is_upper_limit:
        yield "as a limit on a fraction, 1 means 100%; write 1%"
    if not number.unit and number.value > 1:
        yield f"a fraction must be between 0 and 1, or 0% and 100%; write {number.value:.12g}%"


def is_share(expression: Expression) -> bool:
    """Whether an expression is never above 1: a share, or a difference or fraction of shares."""
    match expression:
        case expect.Reference():
            return metric_definition(expression.name).unit == "share" and expression.name not in ABOVE_ONE
        case Arithmetic(operator="-"):
            return is_share(expression.left) and is_share(expression.right)
        case Arithmetic(operator="*"):
            sides = (expression.left, expression.right)
            return any(map(is_share, sides)) and all(is_share(side) or _is_part(side) for side in sides)
        case _:
            return False


def _is_part(expression: Expression) -> bool:
    return isinstance(expression, Number) and expression.value <= 1
