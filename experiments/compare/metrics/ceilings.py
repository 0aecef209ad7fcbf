"""Gives a user's own metric a better direction, from an expectation such as `waiting_requests < 5000`.

That value may be a mere ceiling, below which nobody minds a change. So less is better only in a change that is large,
and comes near the ceiling: a rise from 300 to 600 is worse, but one from 3 to 60, or from 600 to 900, is only a change.
"""

from collections.abc import Iterable
from itertools import product
from statistics import median

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import Comparison, Reference

LEAST_FACTOR = 2  # between the sides, in every seed
LEAST_SHARE = 0.1  # of the ceiling, which the higher side's median must reach


def ceiling_of(metric: str, plans: Iterable[Plan]) -> float | None:
    """The lowest value that these plans expect a metric to stay below, in its unit; None if they name none."""
    lines = {line for plan in plans for line in (*plan.expect, *plan.group_expect)}
    ceilings = (_ceiling_in(line, metric) for line in lines)
    return min((ceiling for ceiling in ceilings if ceiling is not None), default=None)


def _ceiling_in(line: str, metric: str) -> float | None:
    try:
        claim = expect.parse(line).claim
    except ValueError:  # written in another release's grammar
        return None
    if not isinstance(claim, Comparison) or claim.operator in ("==", "!="):
        return None
    lower, higher = (claim.left, claim.right) if claim.operator in ("<", "<=") else (claim.right, claim.left)
    if not isinstance(lower, Reference) or lower.name != metric:
        return None
    bound = expect.value(higher, lambda _: None)  # `64 * 1024` has a value, and a bound with a metric has none
    return None if bound is None else bound / lower.in_base_units(1)


def nears_ceiling(values: Values, ceiling: float) -> bool:
    """Whether either side has twice the other's value in every seed, and a median of a tenth of the ceiling."""
    if not values.a or not values.b:
        return False
    lower, higher = sorted((values.a, values.b), key=median)
    pairs: Iterable[tuple[float, float]] = zip(lower, higher, strict=True) if values.paired else product(lower, higher)
    doubles = all(high > 0 and high >= LEAST_FACTOR * low for low, high in pairs)
    return doubles and median(higher) >= LEAST_SHARE * ceiling
