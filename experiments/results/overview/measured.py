"""The metrics that expectations name, and what they measured."""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any

import msgspec

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.grammar import TIME, Expression
from splitbrain.experiments.measure.metrics import METRICS, own_among
from splitbrain.experiments.measure.metrics.client_waits import shortage_metrics
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.overview.check_results import verdict_words
from splitbrain.experiments.results.overview.expectations import checker_of, claim_of, references
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.readings import key_metrics
from splitbrain.experiments.results.store import Expected
from splitbrain.experiments.results.store.summary import GroupExpected
from splitbrain.experiments.text.amounts import PRECISE, number_text, time_text


def value_words(line: Expected) -> str:
    """Format what an expectation measured, on both sides if both name metrics; for many runs or pairs, the range."""
    if line.value is None:
        return "no value"
    if checker_of(line.text):
        return verdict_words(line.value)
    claim = claim_of(line.text)
    if not isinstance(claim, expect.Comparison):
        return _side_words(line.value, partial(number_text, digits=PRECISE))
    left = _side_words(line.value, partial(_amount_text, claim.left, claim.right))
    if line.right is msgspec.UNSET:
        return f"{left} of answered requests" if line.holds is False and line.reason else left
    right = _side_words(line.right, partial(_amount_text, claim.right, claim.left))
    left_without_runs, _, _ = left.partition(" in ")  # both sides end in the number of runs, and once is enough
    return f"{left_without_runs} against {right}"


def _side_words(value: Any, number: Callable[[float], str]) -> str:
    return expect.range_of(value if isinstance(value, list) else [value], number)


def _amount_text(side: Expression, other: Expression, amount: float) -> str:
    """The value of one side of a comparison. A metric is in its own unit, and arithmetic in base units."""
    if isinstance(side, expect.Reference):
        return precise_value(side.name, amount)
    if isinstance(other, expect.Reference):
        return precise_value(other.name, amount / other.in_base_units(1))
    return time_text(amount, PRECISE) if side.dimension == TIME else number_text(amount, PRECISE)


def judged_by(line: Expected, metrics: Mapping[str, float | None]) -> str:
    """Explain an expectation's outcome: the value that it was judged by, or why there is none."""
    explanation = _judged_by(line, metrics)
    if isinstance(line, GroupExpected) and line.holds is not True and line.scenarios:
        explanation += f" under {', '.join(line.scenarios)}"
    return explanation


def _judged_by(line: Expected, metrics: Mapping[str, float | None]) -> str:
    if isinstance(line.reason, str):
        return line.reason
    value_text = value_words(line)
    named = references(line.text)
    only_metric = named[0] if len(named) == 1 else None
    if line.value is None:
        if only_metric is None or only_metric.name not in METRICS:
            return value_text
        if metrics.get(only_metric.name + only_metric.labels) is None:
            return f"{value_text}: {METRICS[only_metric.name].formula}"
        return "not checked: the machine was too small for this run"  # only that leaves it without a value
    if checker := checker_of(line.text):
        return f"{checker} {value_text}"
    is_bound = only_metric is not None and is_lower_bound(only_metric.name + only_metric.labels, metrics)
    return f"measured {bounded(value_text, is_bound=is_bound)}"


def metrics_named(runs: Iterable[tuple[Plan, Mapping[str, float]]]) -> list[str]:
    """The metrics that these runs' files name, the user's own, then the usual ones; only those that some run has."""
    all_runs = list(runs)
    lines = dict.fromkeys(text for plan, _ in all_runs for text in (*plan.expect, *plan.group_expect))
    referenced = [reference.name + reference.labels for text in lines for reference in references(text)]
    measured = [metrics for _, metrics in all_runs]
    user_defined = own_among(name for metrics in measured for name in metrics)
    names = dict.fromkeys((*referenced, *user_defined, *key_metrics(measured), *shortage_metrics(measured)))
    return [name for name in names if any(name in metrics for metrics in measured)]
