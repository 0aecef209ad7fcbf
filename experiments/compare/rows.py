"""Builds a comparison's metric rows: the change of each metric, and its classification (`Word`)."""

from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from itertools import count
from math import isfinite, log1p
from typing import NamedTuple

import msgspec

from splitbrain.experiments.compare.comparison import CHANGES, ORDER, UNDECIDED, MetricRow, Word
from splitbrain.experiments.compare.estimate import (
    ALPHA,
    FEWEST,
    Estimate,
    Method,
    Values,
    as_ratio,
    disagree,
    estimate,
    holm,
    ratio_bounds,
    runs_needed,
    two_modes_p,
)
from splitbrain.experiments.compare.medians import bounds_of, leader_note, with_medians
from splitbrain.experiments.compare.one_sided import Counts, is_new_anomaly, is_new_staleness
from splitbrain.experiments.compare.seeds import BySeed, values_of
from splitbrain.experiments.compare.sides import Matched
from splitbrain.experiments.compare.unconfirmed import EACH_SHARE, MEAN_FACTOR, is_large
from splitbrain.experiments.metric_name import MetricName
from splitbrain.experiments.metrics import METRICS, Metric, metric_definition
from splitbrain.experiments.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import StoredRun

OF_STALE_READS = ("stale_reads_share", "stale_age_max_ms")
OF_GROUPS = ("availability", "uptime", "throughput_ops_s", "longest_outage_ms", "latency_p50_ms", "latency_p99_ms")
HIDDEN_STRICTER = 10  # metrics that are not shown are tested at ALPHA divided by this
MOVES_MEDIAN = 0.05  # the least difference in the share answered that can explain a change of p50
LEAST_SHARE = 0.05  # the smallest change that matters, for metrics whose row has none
NO_METRIC = metric_definition("")  # a release had it


class MeasuredMetric(NamedTuple):
    """A metric on two sides before it is classified; the classification depends on the number of metrics compared."""

    row: MetricRow
    found: Estimate | None
    least: float  # the smallest change that matters, on the scale of the estimate; 0 if any change does
    is_large: bool = False  # see `unconfirmed.py`
    is_counterexample: bool = False  # whether only one side has an anomaly, which counts like a failed check


def metric_rows(
    sides: Mapping[str, Matched],
    *,
    shown: Sequence[str],
    other_tests: int = 0,
    titles: Mapping[str, str] | None = None,
    is_needed: Callable[[str], bool] = bool,
) -> tuple[MetricRow, ...]:
    """The metrics that any side has; Holm's correction is over those that are shown.

    The others are corrected as if all were shown, and at a stricter level, so that they add few false alarms. Those
    with labels don't count against those without.

    Args:
        sides: letter -> its runs matched with those of side a.
        shown: names of metrics, in display order.
        other_tests: the number of verdicts that are tested in the same family.
        titles: letter -> the name of that side in notes; by default its letter.
        is_needed: whether a metric that has labels, and is not shown, gets a row.
    """
    every: list[MeasuredMetric] = []
    wanted, titles = set(shown), titles or {}
    for letter, matched in sides.items():
        names = metric_names((*matched.a, *matched.b))
        needed = (name for name in names if name in wanted or not _has_labels(name) or is_needed(name))
        every += _all_measured(needed, letter, matched, shown=wanted)
    rows = classified_rows([metric for metric in every if metric.row.shown], other_tests=other_tests)
    rows = [_with_leaders(row, sides[row.of], titles) for row in rows]
    for has_labels in (False, True):
        family = [metric for metric in every if has_labels or metric.row.shown or not _has_labels(metric.row.name)]
        if any(not metric.row.shown and _has_labels(metric.row.name) == has_labels for metric in family):
            hidden = classified_rows(family, other_tests=other_tests, stricter=HIDDEN_STRICTER)
            rows += [row for row in hidden if not row.shown and _has_labels(row.name) == has_labels]
    rows = [with_unanswered(row, sides[row.of], titles) for row in rows]
    display_order = {name: index for index, name in enumerate(dict.fromkeys((*shown, *(row.name for row in rows))))}
    return tuple(sorted(rows, key=lambda row: (not row.shown, ORDER.index(row.word), display_order[row.name], row.of)))


def labelled_rows(sides: Mapping[str, Matched]) -> Iterator[MetricRow]:
    """The metrics of regions, functions and phases that changed, or probably did. Only programs read them."""
    for letter, matched in sides.items():
        if is_identical(matched):
            continue
        names = (name for name in map(MetricName.parse, metric_names(matched.a)) if name.metric in OF_GROUPS)
        family = list(_all_measured((str(name) for name in names if name.labels), letter, matched))
        for row in classified_rows(family, other_tests=0, stricter=HIDDEN_STRICTER * len(sides)):
            if row.looks or row.word in CHANGES:
                yield with_unanswered(msgspec.structs.replace(row, votes=False), matched, {})


def _all_measured(
    names: Iterable[str], letter: str, matched: Matched, *, shown: Container[str] = ()
) -> Iterator[MeasuredMetric]:
    """`measured` for each name. Many labels of a metric have the same values, and those are estimated once."""
    by_seed, runs = BySeed(matched), (*matched.a, *matched.b)
    stored = [run.summary.metrics for run in runs if run.summary]
    known: dict[object, MeasuredMetric] = {}
    for name in names:
        key = (MetricName.parse(name).metric, *[metrics.get(name) for metrics in stored], *bounds_of(name, runs))
        if (same := known.get(key)) and same.row.method:  # a row without a method has its name's reason in its note
            yield MeasuredMetric(msgspec.structs.replace(same.row, name=name, shown=name in shown), *same[1:])
        else:
            known[key] = measured(name, letter, matched, by_seed, shown=name in shown)
            yield known[key]


def _has_labels(name: str) -> bool:
    return bool(MetricName.parse(name).labels)


def is_identical(matched: Matched) -> bool:
    """Whether every run of either side has a partner with the same digest."""
    if not matched.paired or matched.alone:
        return False
    a, b = ({(run.plan.seed, _digest(run)) for run in runs} for runs in (matched.a, matched.b))
    return a == b and all(digest is not None for _, digest in a)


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
    a, b = (values_of(name, runs) for runs in (matched.a, matched.b))
    metric = metric_definition(name)._replace(name=name)
    return measured_values(metric, letter, matched, by_seed, a, b, shown=shown)


def measured_values(
    metric: Metric, letter: str, matched: Matched, by_seed: BySeed, a: Counts, b: Counts, *, shown: bool = True
) -> MeasuredMetric:
    """`measured` for these values of the runs of each side. The metric's name may have labels."""
    name, row = metric.name, _bare(metric, letter, shown=shown)
    is_of_staleness = is_about_staleness(metric)
    method = _method(metric, (*a, *b))
    spread_a = by_seed.spread(0, a, method=method, bounds=bounds_of(name, matched.a))
    spread_b = by_seed.spread(1, b, method=method, bounds=bounds_of(name, matched.b))
    values, runs_a, runs_b = by_seed.reduce(a, b, method=method)
    if not (spread_a and spread_b and values.a and values.b):
        return MeasuredMetric(_not_compared(with_medians(row, spread_a, spread_b), matched), None, 0.0)
    missing = len(a) + len(b) - runs_a - runs_b
    note = f"tested without {missing} of {len(a) + len(b)} runs, for lack of values" if missing else ""
    estimated = estimate(values, method=method)
    row = _with_estimate(msgspec.structs.replace(row, note=note, runs_a=runs_a, runs_b=runs_b), estimated, values)
    row = with_medians(row, spread_a, spread_b)
    least, is_controlled = _least(metric, estimated), by_seed.is_controlled
    if not estimated.change and list(values.a) == list(values.b) and is_identical(matched):
        row = msgspec.structs.replace(row, word="identical", low=1.0 if row.ratio else None, high=row.ratio, note="")
        return MeasuredMetric(row, None, 0.0)
    if _is_open_ended(spread_a, spread_b, estimated, least=least):
        return MeasuredMetric(
            msgspec.structs.replace(row, p=None, note="a lower bound leaves the change open"), None, 0.0
        )
    if (metric.is_anomaly or is_of_staleness) and estimated.p is not None and not any((*values.a, *values.b)):
        return MeasuredMetric(
            msgspec.structs.replace(row, word="no detectable change", p=None), None, 0.0
        )  # costs no power
    if is_of_staleness:
        is_new = _is_new_staleness(name if metric.is_stale_share else "stale_reads_share", matched, a, b)
    else:
        is_new = metric.is_anomaly and is_new_anomaly(matched, a, b)
    return MeasuredMetric(
        msgspec.structs.replace(
            row, medians_disagree=disagree(spread_b.median - spread_a.median, estimated, least=least)
        ),
        estimated,
        least,
        is_large(values, estimated, least=least, is_share=row.unit == "share", is_controlled=is_controlled),
        is_new,
    )


def is_about_staleness(metric: Metric) -> bool:
    """The metric's name may have labels."""
    return metric.is_stale_share or MetricName.parse(metric.name).metric in OF_STALE_READS


def _is_new_staleness(share_metric: str, matched: Matched, a: Counts, b: Counts) -> bool:
    """Metrics have only the share of stale reads, so their number is taken as that share of all answers."""

    def counts(runs: Sequence[StoredRun], values: Counts) -> Counts:
        shares, answers = values_of(share_metric, runs), values_of("ok", runs)
        estimates = (max(1, (share or 0) * (count or 0)) for share, count in zip(shares, answers, strict=True))
        return [value and estimate for value, estimate in zip(values, estimates, strict=True)]

    return any(a) != any(b) and is_new_staleness(matched, counts(matched.a, a), counts(matched.b, b))


def _is_open_ended(a: OverSeeds, b: OverSeeds, estimated: Estimate, *, least: float) -> bool:
    """Whether a lower bound leaves the change open. It does unless it is clearly above the other median.

    That median may be a bound too. One interrupted recovery makes a run's maximum a bound, so a schedule of many faults
    could otherwise hide any regression.
    """
    lower, higher = (a, b) if estimated.change > 0 else (b, a)
    return abs(estimated.change) <= least if higher.median_is_bound else lower.median_is_bound


def _not_compared(row: MetricRow, matched: Matched) -> MetricRow:
    """The row of a metric that has no value on one side, or in no pair of partner runs."""
    if distrusted := _distrusted(metric_definition(row.name), (*matched.a, *matched.b)):
        note = f"{counted(distrusted, 'run')} on a machine that was too small"
        return msgspec.structs.replace(row, word="unknown", note=note)
    notes = ("neither side has a value", "only one side has a value", "the runs that have a value are not partners")
    reasons = (run.summary.no_value.get(row.name) for run in (*matched.a, *matched.b) if run.summary)
    note = notes[(row.a is not None) + (row.b is not None)]
    return msgspec.structs.replace(row, note=next((f"{note}: {reason}" for reason in reasons if reason), note))


def _distrusted(metric: Metric, runs: Iterable[StoredRun]) -> int:
    """The number of runs whose machine was too small for the metric to be meaningful."""
    return sum(bool(run.summary and run.summary.too_small) and metric.of_performance for run in runs)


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
    row = msgspec.structs.replace(
        row,
        p=estimated.p,
        method=estimated.method,
        pairs=len(values.a) if values.paired else 0,
        seeds_a=len(values.a),
        seeds_b=len(values.b),
    )
    if estimated.method == "logs":
        return msgspec.structs.replace(row, low=as_ratio(estimated.low), high=as_ratio(estimated.high))
    low, high = (value if isfinite(value) else None for value in (estimated.low, estimated.high))
    row = msgspec.structs.replace(row, difference_low=low, difference_high=high)
    low, high = ratio_bounds(values, estimated) or (None, None)
    return msgspec.structs.replace(row, low=low, high=high)


def classified_rows(family: Sequence[MeasuredMetric], *, other_tests: int, stricter: int = 1) -> list[MetricRow]:
    """Classify the rows at the level ALPHA / `stricter`, corrected for the size of the family.

    A run is in the same mode for all its metrics, so the bound of `two_modes_p` counts once for each side.
    """
    tested = [metric.found.p for metric in family if metric.found is not None and metric.found.p is not None]
    adjusted = iter(holm([*tested, *[1.0] * other_tests]))
    sides = len({metric.row.of for metric in family})
    enough = next(seeds for seeds in count(FEWEST) if two_modes_p(seeds, seeds) * sides * stricter <= ALPHA)
    rows = []
    for metric in family:
        if metric.found is None:
            rows.append(metric.row)
        elif metric.found.p is None:
            rows.append(_without_interval(metric.row, needed=enough))
        else:
            p_holm = max(next(adjusted), two_modes_p(metric.row.seeds_a, metric.row.seeds_b) * sides)
            row = _word(metric, min(1.0, p_holm * stricter), family=(len(tested) + other_tests) * stricter)
            rows.append(msgspec.structs.replace(row, needed=max(row.needed, enough)) if row.needed else row)
    return [_without_test(row, metric) for row, metric in zip(rows, family, strict=True)]


def _without_test(row: MetricRow, metric: MeasuredMetric) -> MetricRow:
    """Add what the runs show even if the test is not significant."""
    if metric.found is None:
        return row
    word = direction(row, metric.found)
    if metric.is_counterexample and row.word != word:
        note = "; ".join(filter(None, ("0 in every run of one side, so it counts like a check", metric.row.note)))
        return msgspec.structs.replace(row, word=word, needed=None, note=note)
    if metric.is_large and row.word in UNDECIDED:
        return msgspec.structs.replace(row, looks=word, note=metric.row.note)
    return row


def _with_leaders(row: MetricRow, matched: Matched, titles: Mapping[str, str]) -> MetricRow:
    """Say if the first leader's region explains the noise. More seeds would then measure only how often each leads."""
    sides = ((titles.get("a", "a"), matched.a), (titles.get(row.of, row.of), matched.b))
    notes = [note for title, runs in sides if (note := leader_note(row, title, runs, values_of(row.name, runs)))]
    if not notes or row.word == "identical":
        return row
    return msgspec.structs.replace(
        row, needed=None, depends_on_leader=True, note="; ".join(filter(None, (row.note, *notes)))
    )


def _without_interval(row: MetricRow, *, needed: int) -> MetricRow:
    if min(row.seeds_a, row.seeds_b) == 1:
        return msgspec.structs.replace(row, word="no noise estimate")
    return msgspec.structs.replace(row, word="too few runs to say", needed=needed)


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
    a, b = left.median, right.median
    stands = _is_noise(abs(b - a), BySeed(matched).reduce(*shares, method="differences").values)
    if name == "latency_p50_ms":
        is_tenfold = min(a, b) > 0.5 and max(row.a, row.b) >= MEAN_FACTOR * min(row.a, row.b)
        stands = stands or is_tenfold or abs(b - a) < MOVES_MEDIAN
    misleading = "better" if b < a else "worse"
    if row.word == misleading and not stands:
        row = msgspec.structs.replace(row, word="changed")
    if row.looks == misleading and not stands:
        row = msgspec.structs.replace(row, looks="changed")
    first, other = (titles.get(letter, letter) for letter in ("a", row.of))
    note = f"only answered operations count: {1 - a:.2%} got no answer on {first}, {1 - b:.2%} on {other}"
    notes = "; ".join(filter(None, (row.note, note)))
    return msgspec.structs.replace(row, note=notes)


def _is_noise(difference: float, shares: Values) -> bool:
    """Whether a difference in the share answered is small, and the seeds could have tested it but don't confirm it."""
    found = estimate(shares, method="differences") if shares.a and shares.b else None
    return difference < EACH_SHARE and found is not None and not found.same and (found.p or 0) > ALPHA


def _word(metric: MeasuredMetric, p_holm: float, *, family: int) -> MetricRow:
    """Classify a metric, given its p-value after Holm's correction over the family."""
    row, estimated = msgspec.structs.replace(metric.row, p_holm=p_holm), metric.found
    assert estimated is not None
    effect, runs = abs(estimated.change), min(row.seeds_a, row.seeds_b)
    if p_holm <= ALPHA and effect >= metric.least:
        return msgspec.structs.replace(row, word=direction(row, estimated))
    least = metric.least or (log1p(LEAST_SHARE) if estimated.method == "logs" else LEAST_SHARE * abs(estimated.a))
    equal = estimated.same and estimated.change == 0
    inside = -least < estimated.low and estimated.high < least
    if p_holm <= ALPHA and inside:
        note = f"it differs, by less than the {least_text(row)} that matters"
        return msgspec.structs.replace(row, word="no detectable change", note=row.note or note)
    if p_holm <= ALPHA:
        note = f"it differs; whether by the {least_text(row)} that matters is open"
        needed = _needed(estimated, (least,), runs=runs, alpha=ALPHA / family)
        return msgspec.structs.replace(row, word="too few runs to say", needed=needed, note=row.note or note)
    if equal or inside:
        return msgspec.structs.replace(row, word="no detectable change")
    alone = estimated.p is not None and estimated.p <= ALPHA  # significant alone, but not after the correction
    changes = (effect,) if alone else (least, effect)
    needed = _needed(estimated, changes, runs=runs, alpha=ALPHA / family)
    note = row.note or ("may be chance among so many metrics" if alone else "")
    return msgspec.structs.replace(row, word="too few runs to say", needed=needed, note=note)


def _needed(estimated: Estimate, changes: Sequence[float], *, runs: int, alpha: float) -> int | None:
    """The seeds per side needed to detect the first of these changes for which `runs` seeds are too few."""
    for change in changes:
        needed = runs_needed(estimated, change, alpha=alpha)
        if needed is None or needed > runs:
            return needed
    return runs + 1


def direction(row: MetricRow, estimated: Estimate) -> Word:
    if not row.better:
        return "changed"
    return "better" if (estimated.change > 0) == (row.better == "higher") else "worse"


def least_text(row: MetricRow) -> str:
    """The smallest change that matters, as text."""
    if row.least_is == "share":
        return f"{row.least:.3g} times" if row.least > 1 else f"{row.least:.0%}"
    return f"{row.least * 100:g} points" if row.unit == "share" else f"{row.least:g}"
