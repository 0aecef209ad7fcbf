"""Judge expectations: by one run's metrics and verdicts, or by all runs of a group."""

import math
import operator
from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence
from itertools import product
from types import MappingProxyType
from typing import Any, Literal, NamedTuple, TypeAlias

from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.expect.grammar import (
    Arithmetic,
    Comparison,
    Expectation,
    Expression,
    Number,
    Reference,
    VerdictIs,
    parse,
    references,
)
from splitbrain.experiments.measure.expect.limits import range_of_all_ms
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.metrics.operations import LATENCIES, PER_MILLE
from splitbrain.experiments.measure.metrics.reading import why_only_a_bound

Holds: TypeAlias = bool | Literal["unknown"]
Metrics: TypeAlias = Mapping[str, float | None]

WORST_FIRST: tuple[Holds, ...] = (False, "unknown", True)

_ENDLESS_MS = 1e30  # not infinity, whose product with 0 is undefined
_MOST_COMBINATIONS = 2**10  # of the values that a line's metrics may have; a line with more is unknown
_EXACT: Mapping[str, float] = MappingProxyType({})
_COMPARE: dict[str, Callable[[float, float], bool]] = {
    "<=": operator.le,
    "<": operator.lt,
    ">=": operator.ge,
    ">": operator.gt,
    "==": operator.eq,
    "!=": operator.ne,
}


def checkers_named(texts: Iterable[str], variant: str | None) -> tuple[str, ...]:
    """The checkers that expectations of this variant name, in their order."""
    lines = map(parse, texts)
    about = (line for line in lines if not line.variants or variant in line.variants)
    return tuple(dict.fromkeys(line.checker for line in about if line.checker is not None))


def expects_failure(line: Expectation) -> bool:
    """Whether flawless runs would break a line, such as `writes_lost > 0` or `a.availability > b.availability`."""
    if isinstance(line.claim, VerdictIs):
        return not line.claim.valid
    order = _order(line.claim, {reference: _best_value(reference) for reference in line.references})
    # Flawless values make both sides 0 in `latency_p99_ms[after=crash] < 2 * latency_p99_ms[before=crash]`.
    is_tie_of_metrics = order == 0 and len(line.references) > 1 and not line.compares_variants
    return order is not None and not is_tie_of_metrics and not _COMPARE[line.claim.operator](order, 0)


def _best_value(reference: Reference) -> float | None:
    metric = metric_definition(reference.name)
    return {"lower": 0.0, "higher": 1.0 if metric.unit == "share" else _ENDLESS_MS}.get(metric.better)


def limited_latencies(claim: Comparison | VerdictIs) -> list[Reference]:
    """The latencies in a claim that must count failed requests, wherever those make it harder to meet."""
    if isinstance(claim, VerdictIs) or claim.operator in ("==", "!="):
        return []
    named = dict.fromkeys((*references(claim.left), *references(claim.right)))
    return [reference for reference in named if reference.name in LATENCIES and not reference.of_answers]


def of_answers(line: Expectation, latencies: Collection[Reference]) -> Expectation:
    """A line in which these latencies have the label `answered=true`."""

    def labelled(expression: Expression) -> Expression:
        if isinstance(expression, Arithmetic):
            return expression._replace(left=labelled(expression.left), right=labelled(expression.right))
        if isinstance(expression, Reference) and expression in latencies:
            return expression._replace(of_answers=True)
        return expression

    assert isinstance(line.claim, Comparison)
    return line._replace(claim=line.claim._replace(left=labelled(line.claim.left), right=labelled(line.claim.right)))


def limited_percentile(claim: Comparison | VerdictIs) -> Reference | None:
    """The latency percentile on which a claim is a constant upper limit, unless that is only for the answers."""
    if isinstance(claim, VerdictIs) or claim.operator in ("==", "!="):
        return None
    match (*references(claim.left), *references(claim.right)):
        case [only] if only.name in PER_MILLE and not only.of_answers:
            order = _order(claim, {only: _ENDLESS_MS})
            return only if order is not None and not _COMPARE[claim.operator](order, 0) else None
    return None


class GroupRun(NamedTuple):
    """One run of a group."""

    variant: str | None
    pairing: tuple[Any, ...]  # equal in runs that are compared: seed, fabric
    metrics: Metrics
    verdicts: Mapping[str, Verdict]
    is_partial: bool = False  # it lost clients or was stopped, so it can break a line, but not meet one
    without_lag: Mapping[str, float] = _EXACT  # as for `judge`
    point: Mapping[str, str] = {}  # in the matrix; runs that are compared agree on the axes that they share
    case: Hashable = None  # equal in the runs of one design and scenario, which `in 80% of runs` counts together


def judge(
    line: Expectation, metrics: Metrics, verdicts: Mapping[str, Verdict], *, without_lag: Mapping[str, float] = _EXACT
) -> tuple[Holds, Any]:
    """Judge a line by one run.

    Args:
        without_lag: for each metric that is only known as a range, the other end.

    Returns: whether it holds, and the value that it was judged by: the checker's verdict, or the left side's value (of
        a lone metric in its own unit). Without data, or with a verdict of unknown, it is unknown. So it is if
        the outcome differs within a range. A value that is only a lower bound is a range too. A latency that must
        be small is judged by all requests, but its value is that of the answers.
    """
    if isinstance(line.claim, VerdictIs):
        verdict = verdicts[line.claim.checker]
        holds: Holds = "unknown" if verdict.valid == "unknown" else verdict.valid is line.claim.valid
        return holds, {True: "valid", False: "invalid"}.get(verdict.valid, "unknown")  # type: ignore[arg-type]
    run = GroupRun(None, (), metrics, verdicts, without_lag=without_lag)
    return _compare(line.claim, {reference.variant: run for reference in line.references})


def judge_group(line: Expectation, runs: Sequence[GroupRun]) -> tuple[Holds, Any, tuple[str, ...]]:
    """Judge a line by all runs of a group: by each pair of the variants that it compares, or by a share of runs.

    A share is that of one design's runs in one scenario, so that good runs of another can't make up for bad ones.

    Returns: whether it holds; the values that it was judged by, one a run or pair; the variants that it names.
    """
    compared = tuple(dict.fromkeys(ref.variant for ref in line.references if ref.variant))
    outcomes = _pairs(line, runs, compared) if compared else _each(line, runs)
    variants = compared or line.variants
    if not outcomes:
        return "unknown", None, variants
    by_cases: dict[Hashable, list[Holds]] = {}
    for outcome in outcomes:
        by_cases.setdefault(outcome.cases, []).append(outcome.holds)
    holds = worst(_in_enough_runs(of_cases, line.share) for of_cases in by_cases.values())
    return holds, [outcome.value for outcome in outcomes], variants


def worst(results: Iterable[Holds]) -> Holds:
    """False if any result is, or else unknown if any is."""
    return min(results, key=WORST_FIRST.index)


def _in_enough_runs(results: Sequence[Holds], share: float | None) -> Holds:
    held, open_ = results.count(True), results.count("unknown")
    needed = max(1, (1.0 if share is None else share) * len(results) - 1e-9)
    if held >= needed:
        return True
    return "unknown" if held + open_ >= needed else False


def range_of(values: Sequence[Any], number: Callable[[float], str]) -> str:
    """The values from `judge_group` as text: from the smallest to the largest, or the verdicts if there are no numbers.

    Args:
        number: formats a number.
    """
    numbers = [item for item in values if isinstance(item, int | float) and not isinstance(item, bool)]
    if numbers:
        text = " to ".join(dict.fromkeys((number(min(numbers)), number(max(numbers)))))
    else:
        text = ", ".join(sorted({"no value" if item is None else str(item) for item in values}))
    return text if len(values) == 1 else f"{text} in {len(values)} runs"


class _Outcome(NamedTuple):
    """A line's result in one run, or in the runs that it compares."""

    holds: Holds
    value: Any
    cases: Hashable  # of those runs


def _each(line: Expectation, runs: Sequence[GroupRun]) -> list[_Outcome]:
    meant = [run for run in runs if not line.variants or run.variant in line.variants]
    return [_outcome_in([run], *judge(line, run.metrics, run.verdicts, without_lag=run.without_lag)) for run in meant]


def _pairs(line: Expectation, runs: Sequence[GroupRun], compared: Sequence[str]) -> list[_Outcome]:
    """One outcome for each pairing that all compared variants have a run of."""
    assert isinstance(line.claim, Comparison)
    meant = [run for run in runs if run.variant in compared]
    shared_axes = [axis for run in meant[:1] for axis in run.point if all(axis in other.point for other in meant)]
    by_pairing: dict[tuple[Any, ...], dict[str | None, list[GroupRun]]] = {}
    for run in meant:
        pairing = (*run.pairing, *(run.point[axis] for axis in shared_axes))
        by_pairing.setdefault(pairing, {}).setdefault(run.variant, []).append(run)
    outcomes = []
    for by_variant in by_pairing.values():
        for together in product(*(by_variant.get(variant, ()) for variant in compared)):
            coordinates = {coordinate for run in together for coordinate in run.point.items()}
            if len(coordinates) == len(dict(coordinates)):  # no axis has two values
                outcomes.append(_outcome_in(together, *_compare(line.claim, {run.variant: run for run in together})))
    return outcomes


def _outcome_in(runs: Sequence[GroupRun], holds: Holds, measured: Any) -> _Outcome:
    """An outcome that rests on these runs. A pass becomes unknown if one of them is partial."""
    if holds is True and any(run.is_partial for run in runs):
        holds = "unknown"
    return _Outcome(holds, measured, tuple(run.case for run in runs))


def _compare(claim: Comparison, by_variant: Mapping[str | None, GroupRun]) -> tuple[Holds, float | None]:
    """A latency has two readings if requests failed: that of the answers, and that of all requests.

    A claim must hold with each. So failures count against the side that must be smaller, and never for the other.
    """
    named = (*references(claim.left), *references(claim.right))
    values = {ref: by_variant[ref.variant].metrics.get(ref.name + ref.labels) for ref in named}
    shown = values[claim.left] if isinstance(claim.left, Reference) else value(claim.left, values.get)
    readings = {ref: [_ends(ref.name + ref.labels, by_variant[ref.variant])] for ref in values}
    for latency in limited_latencies(claim):
        run = by_variant[latency.variant]
        if of_all_ms := range_of_all_ms(latency, run.metrics, run.without_lag):
            readings[latency].append(sorted({min(end_ms, _ENDLESS_MS) for end_ms in of_all_ms}))
    if math.prod(sum(map(len, of_metric)) for of_metric in readings.values()) > _MOST_COMBINATIONS:
        return "unknown", shown
    return worst(_within(claim, dict(zip(values, ends, strict=True))) for ends in product(*readings.values())), shown


def _within(claim: Comparison, ranges: Mapping[Reference, Sequence[float | None]]) -> Holds:
    """The result of a claim if it is the same wherever the metrics lie in their ranges; else unknown."""
    orders = [_order(claim, dict(zip(ranges, corner, strict=True))) for corner in product(*ranges.values())]
    if -1 in orders and 1 in orders:  # the sides are equal somewhere between
        orders.append(0)
    outcomes: set[Holds] = {"unknown" if order is None else _COMPARE[claim.operator](order, 0) for order in orders}
    return outcomes.pop() if len(outcomes) == 1 else "unknown"


def _ends(name: str, run: GroupRun) -> Sequence[float | None]:
    """The ends of the range in which a metric lies; a single value if it is exact."""
    measured = run.metrics.get(name)
    if measured is None:
        return [None]
    ends = [measured]
    if name in run.without_lag:
        ends.append(min(run.without_lag[name], _ENDLESS_MS))
    if why_only_a_bound(name, run.metrics):
        return [min(ends), _ENDLESS_MS]
    return ends


def _order(claim: Comparison, values: Mapping[Reference, float | None]) -> float | None:
    """-1, 0 or 1 if the left side is smaller, equal or larger; NaN if a side is NaN, and None if it has no value."""
    left, right = value(claim.left, values.get), value(claim.right, values.get)
    if left is None or right is None:
        return None
    return 0 if left == right else int(left > right) - int(left < right) or math.nan


def value(expression: Expression, value_of: Callable[[Reference], float | None]) -> float | None:
    """The value of an expression in base units; None if a metric has no data, or on division by zero."""
    match expression:
        case Number():
            return expression.value
        case Reference():
            measured = value_of(expression)
            return None if measured is None else expression.in_base_units(measured)
        case Arithmetic():
            left, right = value(expression.left, value_of), value(expression.right, value_of)
            if left is None or right is None or (expression.operator == "/" and right == 0):
                return None
            return _ARITHMETIC[expression.operator](left, right)


_ARITHMETIC: dict[str, Callable[[float, float], float]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": operator.truediv,
}
