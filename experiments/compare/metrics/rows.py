"""Builds a comparison's metric rows: it measures the change of each metric, and `classification.py` gives it a word."""

from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from math import isfinite, log, log1p

from msgspec.structs import replace

from splitbrain.experiments.compare.answer.minority import minority_of
from splitbrain.experiments.compare.comparison import CHANGES, ORDER, MetricRow
from splitbrain.experiments.compare.metrics.ceilings import ceiling_of, nears_ceiling
from splitbrain.experiments.compare.metrics.classification import MeasuredMetric, classified_rows, joined_notes
from splitbrain.experiments.compare.metrics.estimate import (
    ALPHA,
    Estimate,
    Method,
    Values,
    as_ratio,
    disagree,
    estimate,
    ratio_bounds,
)
from splitbrain.experiments.compare.metrics.medians import bounds_of, leader_note, with_medians
from splitbrain.experiments.compare.metrics.one_sided import Counts, is_new_anomaly, is_new_staleness
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.metrics.unconfirmed import EACH_SHARE, MEAN_FACTOR, is_large
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import METRICS, Metric, metric_definition, own_among
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.store import StoredRun

OF_STALE_READS = ("stale_reads_share", "stale_age_max_ms")
OF_GROUPS = ("availability", "uptime", "throughput_ops_s", "longest_outage_ms", "latency_p50_ms", "latency_p99_ms")
HIDDEN_STRICTER = 10  # metrics that are not shown are tested at ALPHA divided by this
MOVES_MEDIAN = 0.05  # the least difference in the share answered that can explain a change of p50


def metric_rows(
    sides: Mapping[str, Matched],
    *,
    shown: Sequence[str],
    other_tests: int = 0,
    titles: Mapping[str, str] | None = None,
    is_needed: Callable[[str], bool] = bool,
) -> tuple[MetricRow, ...]:
    """A row for each metric that any side has; Holm's correction is over those that are shown.

    Args:
        sides: letter -> its runs matched with those of side a.
        shown: names of metrics, in display order.
        other_tests: the number of verdicts that are tested in the same family.
        titles: letter -> the name of that side in notes; by default its letter.
        is_needed: whether a metric that has labels, and is not shown, gets a row.
    """
    titles = titles or {}
    shown_names = set(shown)
    metrics: list[MeasuredMetric] = []
    for letter, matched in sides.items():
        names = metric_names((*matched.a, *matched.b))
        needed = (name for name in names if name in shown_names or not _has_labels(name) or is_needed(name))
        metrics += _all_measured(needed, letter, matched, shown=shown_names)
    rows = classified_rows([metric for metric in metrics if metric.row.shown], other_tests=other_tests)
    rows = [_with_leaders(row, sides[row.of], titles) for row in rows]
    rows += _hidden_rows(metrics, other_tests=other_tests)
    rows = [with_unanswered(row, sides[row.of], titles) for row in rows]
    ordered_names = dict.fromkeys([*shown, *(row.name for row in rows)])
    display_order = {name: index for index, name in enumerate(ordered_names)}
    return tuple(sorted(rows, key=lambda row: (not row.shown, ORDER.index(row.word), display_order[row.name], row.of)))


def _hidden_rows(metrics: Sequence[MeasuredMetric], *, other_tests: int) -> list[MetricRow]:
    """The rows of the metrics that are not shown.

    They are corrected as if all were shown, and at a stricter level, so that they add few false alarms. The many with
    labels don't count against those without.
    """

    def hidden_among(family: Sequence[MeasuredMetric], *, with_labels: bool) -> list[MetricRow]:
        def is_wanted(row: MetricRow) -> bool:
            return not row.shown and _has_labels(row.name) == with_labels

        if not any(is_wanted(metric.row) for metric in family):
            return []
        rows = classified_rows(family, other_tests=other_tests, stricter=HIDDEN_STRICTER)
        return [row for row in rows if is_wanted(row)]

    shown_or_unlabelled = [metric for metric in metrics if metric.row.shown or not _has_labels(metric.row.name)]
    return hidden_among(shown_or_unlabelled, with_labels=False) + hidden_among(metrics, with_labels=True)


def labelled_rows(sides: Mapping[str, Matched]) -> Iterator[MetricRow]:
    """The metrics of regions, functions and phases that changed, or probably did. Only programs read them."""
    for letter, matched in sides.items():
        if is_identical(matched):
            continue
        names = (name for name in map(MetricName.parse, metric_names(matched.a)) if name.metric in OF_GROUPS)
        family = list(_all_measured((str(name) for name in names if name.labels), letter, matched))
        for row in classified_rows(family, other_tests=0, stricter=HIDDEN_STRICTER * len(sides)):
            if row.looks or row.word in CHANGES:
                yield with_unanswered(replace(row, votes=False), matched, {})


def _all_measured(
    names: Iterable[str], letter: str, matched: Matched, *, shown: Container[str] = ()
) -> Iterator[MeasuredMetric]:
    """`measured` for each name. Many labels of a metric have the same values, and those are estimated once."""
    by_seed = BySeed(matched)
    runs = (*matched.a, *matched.b)
    stored = [run.summary.metrics for run in runs if run.summary]
    known: dict[object, MeasuredMetric] = {}
    for name in names:
        values = [metrics.get(name) for metrics in stored]
        key = (MetricName.parse(name).metric, name in shown, *values, *bounds_of(name, runs))
        same = known.get(key)
        if same and same.row.method:  # a row without a method has a note that holds only for its own name
            yield MeasuredMetric(replace(same.row, name=name), *same[1:])
        else:
            known[key] = measured(name, letter, matched, by_seed, shown=name in shown)
            yield known[key]


def _has_labels(name: str) -> bool:
    return bool(MetricName.parse(name).labels)


def is_identical(matched: Matched) -> bool:
    """Whether every run of either side has a partner with the same digest."""
    if not matched.paired or matched.alone:
        return False
    digests_a = {(run.plan.seed, _digest(run)) for run in matched.a}
    digests_b = {(run.plan.seed, _digest(run)) for run in matched.b}
    return digests_a == digests_b and all(digest is not None for _, digest in digests_a)


def _digest(run: StoredRun) -> str | None:
    return run.summary.digest if run.summary else None


def metric_names(runs: Iterable[StoredRun]) -> list[str]:
    """The metrics that any of the runs has."""
    merged: dict[str, float] = {}
    for run in runs:
        merged |= run.summary.metrics if run.summary else {}
    return list(merged)


def _bare(metric: Metric, letter: str, *, shown: bool) -> MetricRow:
    return MetricRow(
        name=metric.name, of=letter, unit=metric.unit, better=metric.better, shown=shown, a=None, b=None, ratio=None,
        low=None, high=None, word="not comparable", pairs=0, least=metric.least, least_is=metric.least_is,
    )  # fmt: skip


def measured(name: str, letter: str, matched: Matched, by_seed: BySeed, *, shown: bool = False) -> MeasuredMetric:
    """A metric's values on both sides and the estimate of their difference, not yet classified."""
    per_run_a = values_of(name, matched.a)
    per_run_b = values_of(name, matched.b)
    metric = metric_definition(name)._replace(name=name)
    if own_among([name]):
        per_seed = by_seed.reduce(per_run_a, per_run_b, method="differences").values
        ceiling = ceiling_of(name, (run.plan for run in (*matched.a, *matched.b)))
        if ceiling is not None and nears_ceiling(per_seed, ceiling):
            metric = metric._replace(better="lower")
    return measured_values(metric, letter, matched, by_seed, per_run_a, per_run_b, shown=shown)


def measured_values(
    metric: Metric,
    letter: str,
    matched: Matched,
    by_seed: BySeed,
    per_run_a: Counts,
    per_run_b: Counts,
    *,
    shown: bool = True,
) -> MeasuredMetric:
    """Like `measured`, but the caller gives the value of each run of either side. The metric's name may have labels.

    Four cases need no test, and the first that applies decides the row:
    1. There are no values to compare, so nothing can be estimated.
    2. The sides are the same runs. They are `identical` even if their values are lower bounds, or all 0.
    3. A lower bound leaves the change open, even if that bound is 0.
    4. Neither side ever has this anomaly, or stale reads.
    """
    row = _bare(metric, letter, shown=shown)
    method = _method(metric, (*per_run_a, *per_run_b))
    spread_a = by_seed.spread(0, per_run_a, method=method, bounds=bounds_of(metric.name, matched.a))
    spread_b = by_seed.spread(1, per_run_b, method=method, bounds=bounds_of(metric.name, matched.b))
    tested = by_seed.of_performance(per_run_a, per_run_b) if metric.of_performance else (per_run_a, per_run_b)
    per_seed, used_runs_a, used_runs_b = by_seed.reduce(*tested, method=method)
    has_seeds_to_compare = bool(per_seed.a and per_seed.b)
    if not (spread_a and spread_b and has_seeds_to_compare):
        return _untested(_not_compared(with_medians(row, spread_a, spread_b), matched))

    note = _unused_runs_note(used=used_runs_a + used_runs_b, total=len(per_run_a) + len(per_run_b))
    estimated = estimate(per_seed, method=method)
    row = _with_estimate(replace(row, note=note, runs_a=used_runs_a, runs_b=used_runs_b), estimated, per_seed)
    row = with_medians(row, spread_a, spread_b)
    least = _least(metric, estimated)

    has_same_values = not estimated.change and list(per_seed.a) == list(per_seed.b)
    if has_same_values and is_identical(matched):
        return _untested(replace(row, word="identical", low=1.0 if row.ratio else None, high=row.ratio, note=""))
    if _is_open_ended(spread_a, spread_b, estimated, least=least):
        return _untested(replace(row, p=None, note="a lower bound leaves the change open"))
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


def _unused_runs_note(*, used: int, total: int) -> str:
    """`tested without 2 of 10 runs, for lack of values`; empty if all runs were used."""
    unused = total - used
    return f"tested without {unused} of {total} runs, for lack of values" if unused else ""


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
    if is_about_staleness(metric):
        share_metric = metric.name if metric.is_stale_share else "stale_reads_share"
        return _is_new_staleness(share_metric, matched, per_run_a, per_run_b)
    return metric.is_anomaly and is_new_anomaly(matched, per_run_a, per_run_b)


def is_about_staleness(metric: Metric) -> bool:
    """Whether a metric measures stale reads. Its name may have labels."""
    return metric.is_stale_share or MetricName.parse(metric.name).metric in OF_STALE_READS


def _is_new_staleness(share_metric: str, matched: Matched, per_run_a: Counts, per_run_b: Counts) -> bool:
    """Metrics have only the share of stale reads, so their number is taken as that share of all answers."""

    def stale_reads(runs: Sequence[StoredRun], values: Counts) -> Counts:
        counts: list[float | None] = []
        for value, share, answers in zip(values, values_of(share_metric, runs), values_of("ok", runs), strict=True):
            if value:
                counts.append(max(1, (share or 0) * (answers or 0)))
            else:
                counts.append(value)  # 0, or None if it is not known
        return counts

    if any(per_run_a) == any(per_run_b):
        return False
    return is_new_staleness(matched, stale_reads(matched.a, per_run_a), stale_reads(matched.b, per_run_b))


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
        note = "neither side has a value"
    elif row.a is None or row.b is None:
        note = "only one side has a value"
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


def _least(metric: Metric, estimated: Estimate) -> float:
    """The smallest change that matters, on the scale of the estimate."""
    if metric.least_is == "absolute":
        return metric.least
    return log1p(metric.least) if estimated.method == "logs" else metric.least * abs(estimated.a)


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
    low, high = (value if isfinite(value) else None for value in (estimated.low, estimated.high))
    row = replace(row, difference_low=low, difference_high=high)
    low, high = ratio_bounds(values, estimated) or (None, None)
    return replace(row, low=low, high=high)


def _with_leaders(row: MetricRow, matched: Matched, titles: Mapping[str, str]) -> MetricRow:
    """Say if the first leader's region explains the noise. More seeds would then measure only how often each leads."""
    notes = []
    for letter, runs in (("a", matched.a), (row.of, matched.b)):
        if note := leader_note(row, titles.get(letter, letter), runs, values_of(row.name, runs)):
            notes.append(note)
    if not notes or row.word == "identical":
        return row
    return replace(row, needed=None, depends_on_leader=True, note=joined_notes(row.note, *notes))


def with_unanswered(row: MetricRow, matched: Matched, titles: Mapping[str, str]) -> MetricRow:
    """Latencies cover answered operations only, and those without an answer are often the slow ones.

    So a side that looks faster because fewer operations were answered is not called better, and the reverse not worse.
    The change stands if the shares answered differ by noise. A change of the median also stands if they differ too
    little to move it, or if it is tenfold and both sides answered most operations.
    """
    name, labels = MetricName.parse(row.name)
    if not name.startswith("latency_") or row.a is None or row.b is None or row.word == "identical":
        return row
    answered = METRICS["availability"]
    shares = [values_of(str(MetricName(answered.name, labels)), runs) for runs in (matched.a, matched.b)]
    left, right = map(over_seeds, shares)
    if left is None or right is None or abs(right.median - left.median) < answered.least:
        return row
    share_a, share_b = left.median, right.median
    difference = abs(share_b - share_a)
    stands = _is_noise(difference, BySeed(matched).reduce(*shares, method="differences").values)
    if name == "latency_p50_ms":
        is_tenfold = min(share_a, share_b) > 0.5 and max(row.a, row.b) >= MEAN_FACTOR * min(row.a, row.b)
        stands = stands or is_tenfold or difference < MOVES_MEDIAN
    misleading = "better" if share_b < share_a else "worse"
    if row.word == misleading and not stands:
        row = replace(row, word="changed")
    if row.looks == misleading and not stands:
        row = replace(row, looks="changed")
    first, other = (titles.get(letter, letter) for letter in ("a", row.of))
    note = f"only answered operations count: {1 - share_a:.2%} got no answer on {first}, {1 - share_b:.2%} on {other}"
    return replace(row, note=joined_notes(row.note, note))


def _is_noise(difference: float, shares: Values) -> bool:
    """Whether a difference in the share answered is small, and the seeds could have tested it but don't confirm it."""
    if difference >= EACH_SHARE or not (shares.a and shares.b):
        return False
    estimated = estimate(shares, method="differences")
    return not estimated.same and estimated.p is not None and estimated.p > ALPHA
