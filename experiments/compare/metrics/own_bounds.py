"""Gives a user's own metric a better direction, from an expectation such as `waiting_requests < 5000`.

Unless `--metric` names the metric, that value may be a mere ceiling, below which nobody minds a change. Less is then
better only in a change that is large, and comes near the ceiling: a rise from 300 to 600 is worse, but one from 3 to
60, or from 600 to 900, is only a change.
"""

from collections.abc import Iterable
from itertools import product
from statistics import median
from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import Comparison, Reference
from splitbrain.experiments.results.overview.expectations import claim_of

LEAST_FACTOR = 2  # between the sides, in every seed
LEAST_SHARE = 0.1  # of the ceiling, which the higher side's median must reach


Direction: TypeAlias = Literal["lower", "higher", ""]


class Bound(NamedTuple):
    """A value that a file expects a metric not to cross."""

    better: Direction  # the side of it on which the metric should stay
    value: float  # in the metric's unit

    def distance(self, value: float) -> float:
        """As a share of the larger of the two, so that a value of 100 is nearer to 200 than to 10."""
        return abs(self.value - value) / (max(abs(self.value), abs(value)) or 1)


def better_direction(metric: str, plans: Iterable[Plan], values: Values, *, is_named: bool) -> Direction:
    """Which way a user's own metric is better; "" if neither is. Of several bounds, the nearest decides."""
    bounds = bounds_in(plans, metric)
    if is_named and bounds and values.a:
        return min(sorted(bounds), key=lambda bound: bound.distance(median(values.a))).better
    ceilings = [bound.value for bound in bounds if bound.better == "lower"]
    return "lower" if ceilings and _nears_ceiling(values, min(ceilings)) else ""


def bounds_in(plans: Iterable[Plan], metric: str) -> set[Bound]:
    """The values that these plans expect a metric to stay below or above."""
    lines = {line for plan in plans for line in (*plan.expect, *plan.group_expect)}
    return {bound for line in lines if (bound := _bound_in(line, metric))}


def _bound_in(line: str, metric: str) -> Bound | None:
    claim = claim_of(line)
    if not isinstance(claim, Comparison) or claim.operator in ("==", "!="):
        return None
    lower, higher = (claim.left, claim.right) if claim.operator in ("<", "<=") else (claim.right, claim.left)
    is_ceiling = isinstance(lower, Reference)
    bounded, limit = (lower, higher) if is_ceiling else (higher, lower)
    if not isinstance(bounded, Reference) or bounded.name != metric:
        return None
    value = expect.value(limit, lambda _: None)  # `64 * 1024` has a value, and a bound with a metric has none
    return None if value is None else Bound("lower" if is_ceiling else "higher", value / bounded.in_base_units(1))


def _nears_ceiling(values: Values, ceiling: float) -> bool:
    """Whether either side has twice the other's value in every seed, and a median of a tenth of the ceiling."""
    if not values.a or not values.b:
        return False
    lower, higher = sorted((values.a, values.b), key=median)
    pairs: Iterable[tuple[float, float]] = zip(lower, higher, strict=True) if values.paired else product(lower, higher)
    doubles = all(high > 0 and high >= LEAST_FACTOR * low for low, high in pairs)
    return doubles and median(higher) >= LEAST_SHARE * ceiling
