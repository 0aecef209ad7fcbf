"""The error budget of an objective: the bad requests that it allows in a run, and the periods that had them."""

from collections.abc import Sequence
from typing import Literal, NamedTuple, TypeAlias

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics.operations import PER_MILLE
from splitbrain.experiments.measure.metrics.users import AVAILABILITY, STALE
from splitbrain.experiments.results.decision.objectives import limit_of

Unit: TypeAlias = Literal["requests", "reads", "client seconds"]
"""Clients without a `rate` send nothing while they wait, so their availability is a share of their time."""


class Count(NamedTuple):
    """How many of the requests that an objective's labels select were bad."""

    bad: float
    total: float

    @property
    def bad_share(self) -> float:
        return self.bad / self.total if self.total else 0.0


class PeriodCount(NamedTuple):
    time: str  # `10-20 s`
    title: str  # `eu-west-1 cut off`
    spans_ms: Sequence[tuple[float, float]]
    counted: Count


class Budget(NamedTuple):
    """The error budget of one objective in one run."""

    allowed_share: float  # of the total; 0 if the objective allows nothing
    unit: Unit
    periods: Sequence[PeriodCount]  # in order of time; together they are the measured time
    is_approximate: bool = False  # a very long run keeps its times only roughly

    @property
    def whole(self) -> Count:
        counts = [period.counted for period in self.periods]
        return Count(sum(count.bad for count in counts), sum(count.total for count in counts))

    @property
    def allowed(self) -> float:
        """The budget, in its unit. It need not be a whole number."""
        return self.allowed_share * self.whole.total

    def used_share(self, count: Count) -> float | None:
        """The share of the budget that a period or the whole run used; None if there is no budget to use."""
        return count.bad / self.allowed if self.allowed else None


def allowed_share(line: expect.Expectation) -> float | None:
    """The share of bad requests that an objective allows; None unless it is a limit on a share of requests.

    `availability >= 99%` and `latency_p99_ms < 300ms` both allow 1%.
    """
    limit = limit_of(line)
    if limit is None:
        return None
    metric, operator = limit.metric.name, limit.operator
    if metric == AVAILABILITY.name and operator in (">", ">=", "=="):
        return round(max(0.0, 1 - limit.bound), 12)  # 1 - 0.98 is not exactly 0.02
    if metric == STALE.name and operator in ("<", "<=", "=="):
        return limit.bound
    if metric in PER_MILLE and operator in ("<", "<="):
        return (1000 - PER_MILLE[metric]) / 1000
    return None
