"""Measures one metric on two sides: its medians, and the estimate of its change. `classification.py` gives the word."""

from collections.abc import Iterable, Sequence
from math import isfinite, log

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.minority import minority_of
from splitbrain.experiments.compare.comparison import MetricRow
from splitbrain.experiments.compare.metrics.classification import LEAST_SHARE, MeasuredMetric
from splitbrain.experiments.compare.metrics.estimate import (
    Estimate,
    Method,
    Values,
    as_ratio,
    disagree,
    estimate,
    ratio_bounds,
    share_as_change,
)
from splitbrain.experiments.compare.metrics.medians import bounds_of, with_medians
from splitbrain.experiments.compare.metrics.one_sided import Counts, is_new_anomaly, is_new_staleness
from splitbrain.experiments.compare.metrics.own_bounds import better_direction
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.metrics.unconfirmed import is_large
from splitbrain.experiments.compare.sides.pairing import Matched, is_identical
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import Metric, metric_definition, own_among
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.store import StoredRun

OF_STALE_READS = ("stale_reads_share", "stale_age_max_ms")


def measured(name: str, letter: str, by_seed: BySeed, *, shown: bool = False, is_named: bool = False) -> MeasuredMetric:
    """A metric's values on both sides and the estimate of their difference. `is_named`: by the user's `--metric`."""
    matched = by_seed.matched
    per_run_a, per_run_b = values_of(name, matched.a), values_of(name, matched.b)
    metric = metric_definition(name)._replace(name=name)
    is_user_defined = bool(own_among([name]))
    if is_user_defined:
        per_seed = by_seed.reduce(per_run_a, per_run_b, method="differences").values
        plans = (run.plan for run in (*matched.a, *matched.b))
        metric = metric._replace(better=better_direction(name, plans, per_seed, is_named=is_named))
        if metric.better and is_named:
            metric = metric._replace(least=LEAST_SHARE)
    return measured_values(metric, letter, by_seed, per_run_a, per_run_b, shown=shown)


def measured_values(
    metric: Metric, letter: str, by_seed: BySeed, per_run_a: Counts, per_run_b: Counts, *, shown: bool = True
) -> MeasuredMetric:
    """Like `measured`, but the caller gives the value of each run of either side. The metric's name may have labels.

    Four cases need no test, and the first that applies decides the row:
    1. There are no values to compare, so nothing can be estimated.
    2. The sides are the same runs. They are `identical` even if their values are lower bounds, or all 0.
    3. A lower bound leaves the change open, even if that bound is 0.
    4. Neither side ever has this anomaly, or stale reads.
    """
    matched = by_seed.matched
    row = _row_without_values(metric, letter, shown=shown)
    method = _method(metric, (*per_run_a, *per_run_b))
    spread_a = by_seed.a.spread(per_run_a, method=method, bounds=bounds_of(metric.name, matched.a))
    spread_b = by_seed.b.spread(per_run_b, method=method, bounds=bounds_of(metric.name, matched.b))
    tested = by_seed.for_performance(per_run_a, per_run_b) if metric.of_performance else (per_run_a, per_run_b)
    per_seed, used_runs_a, used_runs_b = by_seed.reduce(*tested, method=method)
    has_seeds_to_compare = bool(per_seed.a and per_seed.b)
    if not (spread_a and spread_b and has_seeds_to_compare):
        return _untested(_not_compared(with_medians(row, spread_a, spread_b), matched))

    run_count = len(per_run_a) + len(per_run_b)
    unused = run_count - used_runs_a - used_runs_b
    note = f"tested without {unused} of {run_count} runs, for lack of values" if unused else ""
    estimated = estimate(per_seed, method=method)
    row = _with_estimate(replace(row, note=note, runs_a=used_runs_a, runs_b=used_runs_b), estimated, per_seed)
    row = with_medians(row, spread_a, spread_b)
    least = metric.least if metric.least_is == "absolute" else share_as_change(metric.least, estimated)

    has_same_values = not estimated.change and list(per_seed.a) == list(per_seed.b)
    if has_same_values and is_identical(matched):
        return _untested(replace(row, word="identical", low=1.0 if row.ratio else None, high=row.ratio, note=""))
    if _is_open_ended(spread_a, spread_b, estimated, least=least):
        return _untested(replace(row, p=None, note="a lower bound makes the change uncertain"))
    if _never_occurs(metric, per_seed, estimated):
        return _untested(replace(row, word="no detectable change", p=None))

    medians_disagree = disagree(spread_b.median - spread_a.median, estimated, least=least)
    minority = minority_of(per_seed, log if method == "logs" else float, least=least) if shown else None
    is_share = row.unit == "share"
    return MeasuredMetric(
        row=replace(row, medians_disagree=medians_disagree, minority=minority),
        found=estimated,
        least=least,
        is_large=is_large(per_seed, estimated, least=least, is_share=is_share, is_controlled=by_seed.is_controlled),
        is_counterexample=_is_counterexample(metric, matched, per_run_a, per_run_b),
    )


def _row_without_values(metric: Metric, letter: str, *, shown: bool) -> MetricRow:
    return MetricRow(
        name=metric.name, of=letter, unit=metric.unit, better=metric.better, shown=shown, a=None, b=None, ratio=None,
        low=None, high=None, word="not comparable", pairs=0, least=metric.least, least_is=metric.least_is,
    )  # fmt: skip


def _never_occurs(metric: Metric, per_seed: Values, estimated: Estimate) -> bool:
    """Whether a metric of an anomaly or of stale reads is 0 in every seed, and the seeds are enough for a test."""
    is_usually_zero = metric.is_anomaly or is_about_staleness(metric)
    has_enough_seeds = estimated.p is not None
    return is_usually_zero and has_enough_seeds and not any((*per_seed.a, *per_seed.b))


def _untested(row: MetricRow) -> MeasuredMetric:
    """A row whose word is final. It is no member of the family of tests, so it costs the others no power."""
    return MeasuredMetric(row, found=None, least=0.0)


def _is_counterexample(metric: Metric, matched: Matched, per_run_a: Counts, per_run_b: Counts) -> bool:
    """Whether only one side has this anomaly, or stale reads."""
    if not is_about_staleness(metric):
        return metric.is_anomaly and is_new_anomaly(matched, per_run_a, per_run_b)
    share_metric = metric.name if metric.is_stale_share else "stale_reads_share"
    a, b = _stale_reads(share_metric, matched.a, per_run_a), _stale_reads(share_metric, matched.b, per_run_b)
    return is_new_staleness(matched, a, b, shares=values_of(share_metric, (*matched.a, *matched.b)))


def is_about_staleness(metric: Metric) -> bool:
    """Whether a metric measures stale reads. Its name may have labels."""
    return metric.is_stale_share or MetricName.parse(metric.name).metric in OF_STALE_READS


def _stale_reads(share_metric: str, runs: Sequence[StoredRun], values: Counts) -> Counts:
    """Metrics have only the share of stale reads, so their number is taken as that share of all answers."""
    counts: list[float | None] = []
    for value, share, answers in zip(values, values_of(share_metric, runs), values_of("ok", runs), strict=True):
        if value:
            counts.append(max(1, (share or 0) * (answers or 0)))
        else:
            counts.append(value)  # 0, or None if it is not known
    return counts


def _is_open_ended(spread_a: OverSeeds, spread_b: OverSeeds, estimated: Estimate, *, least: float) -> bool:
    """Whether the change can't be told, because a side's median is only a lower bound, such as `> 4 s`.

    Args:
        least: the smallest change that matters, on the scale of the estimate.
    """
    lower, higher = (spread_a, spread_b) if estimated.change > 0 else (spread_b, spread_a)
    if higher.median_is_bound:
        # `2 s` against `> 9 s` is a clear change, but `2 s` against `> 2.01 s` may be a tiny one or a large one.
        # `> 2 s` against `> 9 s` counts as clear too. One interrupted recovery makes a run's maximum a bound, so a
        # schedule of many faults could otherwise hide any regression.
        return abs(estimated.change) <= least
    # `> 4 s` against `9 s` is open, since the first may really be 5 s or 20 s. `4 s` against `9 s` is not.
    return lower.median_is_bound


def _not_compared(row: MetricRow, matched: Matched) -> MetricRow:
    """The row of a metric that has no value on one side, or in no pair of partner runs."""
    runs = (*matched.a, *matched.b)
    if row.a is None and row.b is None:
        note = "neither design has a value"
    elif row.a is None or row.b is None:
        note = "only one design has a value"
    else:
        note = "the runs that have a value are not partners"
    for run in runs:
        if run.summary and (reason := run.summary.no_value.get(row.name)):
            return replace(row, note=f"{note}: {reason}")
    return replace(row, note=note)


def _method(metric: Metric, values: Iterable[float | None]) -> Method:
    """Use logs, except for metrics with an absolute threshold and for values that aren't positive."""
    positive = all(value is None or value > 0 for value in values)
    return "logs" if positive and metric.least_is == "share" else "differences"


def _with_estimate(row: MetricRow, estimated: Estimate, values: Values) -> MetricRow:
    row = replace(
        row,
        p=estimated.p,
        method=estimated.method,
        pairs=len(values.a) if values.paired else 0,
        seeds_a=len(values.a),
        seeds_b=len(values.b),
    )
    if estimated.method == "logs":
        return replace(row, low=as_ratio(estimated.low), high=as_ratio(estimated.high))
    row = replace(
        row,
        difference_low=estimated.low if isfinite(estimated.low) else None,
        difference_high=estimated.high if isfinite(estimated.high) else None,
    )
    low, high = ratio_bounds(values, estimated) or (None, None)
    return replace(row, low=low, high=high)
