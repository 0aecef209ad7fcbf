"""The expectations by which a design is accepted or rejected, and the values that they judge."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import expects_failure
from splitbrain.experiments.measure.expect.limits import range_of_all_ms
from splitbrain.experiments.results.overview.expectations import parsed
from splitbrain.experiments.results.store import Summary

_MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "==", "!=": "!="}


class Limit(NamedTuple):
    """One metric compared with a constant, whichever of them the file writes first."""

    metric: expect.Reference
    operator: str
    bound: float  # in the metric's own unit

    @property
    def name(self) -> str:
        """The metric's key in a run's metrics."""
        return self.metric.name + self.metric.labels


def is_objective(line: expect.Expectation) -> bool:
    """Whether an expectation says what one design must achieve. Others compare designs, or expect a failure."""
    return not line.compares_variants and not expects_failure(line)


def objectives_of(plan: Plan) -> list[expect.Expectation]:
    """The objectives that apply to a run, with those that must hold only in a share of the runs."""
    objectives = []
    for line in map(parsed, (*plan.expect, *plan.group_expect)):
        if line and is_objective(line) and _applies(line, plan.variant):
            objectives.append(line)
    return objectives


def have_same_objectives(groups: Iterable[Sequence[Plan]]) -> bool:
    """Whether each group has all the objectives of the others, as far as those apply to its variants."""
    variants_and_lines = [({plan.variant for plan in plans}, _objectives_without_texts(plans)) for plans in groups]
    all_lines = {line for _, lines in variants_and_lines for line in lines}
    return not any(
        _applies(missing, variant)
        for variants, lines in variants_and_lines
        for missing in all_lines - lines
        for variant in variants
    )


def _objectives_without_texts(plans: Iterable[Plan]) -> set[expect.Expectation]:
    """Two lines that differ only in their spaces are equal."""
    return {line._replace(text="") for plan in plans for line in objectives_of(plan)}


def _applies(line: expect.Expectation, variant: str | None) -> bool:
    """A line may name its variants before a colon, or its only one before each metric."""
    named = line.variants or [reference.variant for reference in line.references if reference.variant]
    return not named or variant in named


def limit_of(line: expect.Expectation) -> Limit | None:
    """None for a line about a check, or with arithmetic on metrics."""
    if not isinstance(line.claim, expect.Comparison) or len(line.references) != 1:
        return None
    left, operator, right = line.claim
    if isinstance(right, expect.Reference):
        left, operator, right = right, _MIRRORED[operator], left
    bound = expect.value(right, lambda _: None)
    if not isinstance(left, expect.Reference) or bound is None:
        return None
    return Limit(left, operator, bound / left.in_base_units(1))


def judged_value(line: expect.Expectation, summary: Summary) -> float | None:
    """The value that a limit judges in a run; None if the run lacks it, or if the line is no `Limit`.

    An upper limit on a latency percentile judges all requests. Its value is infinite if too many got no answer.
    """
    limit = limit_of(line)
    if limit is None:
        return None
    percentile = expect.limited_percentile(line.claim)
    if percentile and (ends_ms := range_of_all_ms(percentile, summary.metrics, {})):
        return ends_ms[1]
    return summary.metrics.get(limit.name)
