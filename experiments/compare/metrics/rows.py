"""Builds the rows of all metrics: each is measured (`measuring.py`), and then given a word (`classification.py`)."""

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import ORDER, MetricRow
from splitbrain.experiments.compare.metrics.classification import MeasuredMetric, classified_rows, joined_notes
from splitbrain.experiments.compare.metrics.measuring import measured
from splitbrain.experiments.compare.metrics.medians import bounds_of
from splitbrain.experiments.compare.metrics.seeds import BySeed, values_of
from splitbrain.experiments.compare.metrics.unanswered import with_unanswered
from splitbrain.experiments.compare.sides.pairing import BASELINE, Matched
from splitbrain.experiments.compare.words import precise_text
from splitbrain.experiments.measure.metric_name import MetricName, is_shown
from splitbrain.experiments.measure.over_seeds import by_first_leader, leader_groups_text
from splitbrain.experiments.results.store import StoredRun

HIDDEN_STRICTER = 10  # metrics that are not shown are tested at ALPHA divided by this


def metric_rows(
    sides: Mapping[str, Matched],
    *,
    shown: Sequence[str],
    named: Container[str] = (),
    other_tests: int = 0,
    titles: Mapping[str, str] | None = None,
) -> tuple[MetricRow, ...]:
    """A row for each metric that is shown or has no labels; Holm's correction is over those that are shown.

    Args:
        sides: letter -> its runs matched with those of the baseline.
        shown: names of metrics, in display order.
        named: those of them that the user named with `--metric`.
        other_tests: the number of verdicts that are tested in the same family.
        titles: letter -> the name of that side in notes; by default its letter.
    """
    titles = titles or {}
    shown_names = set(shown)
    metrics: list[MeasuredMetric] = []
    for letter, matched in sides.items():
        names = metric_names((*matched.a, *matched.b))
        needed = (name for name in names if name in shown_names or not _has_labels(name))
        metrics += _all_measured(needed, letter, matched, shown=shown_names, named=named)
    shown_rows = classified_rows([metric for metric in metrics if metric.row.shown], other_tests=other_tests)
    classified = [_with_leaders(row, sides[row.of], titles) for row in shown_rows]
    classified += _hidden_rows(metrics, other_tests=other_tests)
    rows = [with_unanswered(row, sides[row.of], titles) for row in classified]
    ordered_names = dict.fromkeys([*shown, *(row.name for row in rows)])
    display_order = {name: index for index, name in enumerate(ordered_names)}
    return tuple(sorted(rows, key=lambda row: (not row.shown, ORDER.index(row.word), display_order[row.name], row.of)))


def _hidden_rows(metrics: Sequence[MeasuredMetric], *, other_tests: int) -> list[MetricRow]:
    """The rows of the metrics that are not shown.

    They are corrected as if all were shown, and at a stricter level, so that they add few false alarms.
    """
    if all(metric.row.shown for metric in metrics):
        return []
    classified = classified_rows(metrics, other_tests=other_tests, stricter=HIDDEN_STRICTER)
    return [row for row in classified if not row.shown]


def _all_measured(
    names: Iterable[str], letter: str, matched: Matched, *, shown: Container[str], named: Container[str]
) -> Iterator[MeasuredMetric]:
    """Measure each of these metrics. Many labels of a metric have the same values, and those are estimated once."""
    by_seed = BySeed(matched)
    runs = (*matched.a, *matched.b)
    stored = [run.summary.metrics for run in runs if run.summary]
    known: dict[object, MeasuredMetric] = {}
    for name in names:
        values = [metrics.get(name) for metrics in stored]
        key = (MetricName.parse(name).metric, name in shown, *values, *bounds_of(name, runs))
        earlier = known.get(key)
        if earlier and earlier.row.method:  # a row without a method has a note that holds only for its own name
            yield earlier._replace(row=replace(earlier.row, name=name))
        else:
            known[key] = measured(name, letter, by_seed, shown=name in shown, is_named=name in named)
            yield known[key]


def _has_labels(name: str) -> bool:
    return bool(MetricName.parse(name).labels)


def metric_names(runs: Iterable[StoredRun]) -> list[str]:
    """The metrics that any of the runs has."""
    merged: dict[str, float] = {}
    for run in runs:
        if run.summary:
            merged |= run.summary.metrics
    return list(filter(is_shown, merged))


def _with_leaders(row: MetricRow, matched: Matched, titles: Mapping[str, str]) -> MetricRow:
    """Say if the first leader's region explains the noise. More seeds would then measure only how often each leads."""
    notes = []
    for letter, runs in ((BASELINE, matched.a), (row.of, matched.b)):
        leaders = [run.summary.first_leader if run.summary else None for run in runs]
        if groups := by_first_leader(values_of(row.name, runs), leaders, bounds_of(row.name, runs)):
            text = leader_groups_text(groups, lambda value: precise_text(value, row.unit))
            notes.append(f"on {titles.get(letter, letter)} it depends on the first leader's region: {text}")
    if not notes or row.word == "identical":
        return row
    return replace(row, needed=None, depends_on_leader=True, note=joined_notes(row.note, *notes))
