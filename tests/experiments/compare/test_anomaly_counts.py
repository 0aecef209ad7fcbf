"""How often a run has an anomaly, when it can't tell, and which row then enters the verdict."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, stored
from support.stores.made_harms import grave

from splitbrain.experiments.compare.comparison import AnomalyRow
from splitbrain.experiments.compare.metrics.anomalies import anomalies_in, anomaly_of_metric, counts_of, unproven_count
from splitbrain.experiments.compare.metrics.anomaly_rows import anomaly_rows, with_anomalies
from splitbrain.experiments.compare.sides.pairing import match
from splitbrain.experiments.results.store.harms import Impact

LOST = anomaly_of_metric("writes_lost")


def lost(count, **more):
    return grave("lost", count=count, **more)


def run(*harms, metrics=None, seed=1, variant=None, **impact):
    return stored(seed, metrics, variant=variant, impact=Impact(harms=harms, **impact))


@pytest.mark.parametrize(
    ("counted", "count"),
    [
        (run(lost(2), lost(9, is_unknown=True), lost(20, item="event"), usual_harms=(lost(3),)), 5),
        (run(lost(9, is_unknown=True)), None),
        (run(lost(9, is_overwritten=True)), 0),
        (run(metrics={"writes_lost": 4}), 0),  # a copy that only lags
        (run(checks_losses=False), None),
        (stored(1, {"writes_lost": 4, "confirmed_lost": 7, "writes_missing": 2}), 7),
        (stored(), None),
    ],
)
def test_a_loss_is_counted_by_proven_harms_or_else_by_the_largest_metric(counted, count):
    assert counts_of(LOST, match([counted], [counted])) == ([count], [count])


@pytest.mark.parametrize(("remnants", "count"), [({}, 8), ({"resurrected": 3}, 3), ({"resurrected": 0}, None)])
def test_proven_remnants_replace_their_metric(remnants, count):
    runs = [run(metrics={"resurrected": 8}, proven_remnants=remnants)]
    assert counts_of(anomaly_of_metric("resurrected"), match(runs, runs))[0] == [count]


@pytest.mark.parametrize(
    ("clean", "count"), [(run(), None), (run(has_all_writes=True), 0), (run(metrics={"writes_lost": 0}), 0)]
)
def test_beside_a_run_that_looked_otherwise_no_loss_is_zero_only_if_all_would_show(clean, count):
    other = run(metrics={"writes_lost": 0, "writes_lost_is_bound": 1})
    assert counts_of(LOST, match([clean], [other])) == ([count], [None])


def test_an_unproven_loss_counts_at_least_once():
    assert unproven_count(LOST, run(lost(0, is_unknown=True), lost(4, is_unknown=True), lost(20))) == 5


def test_a_metric_of_losses_is_an_anomaly_only_in_a_run_whose_harms_are_unknown():
    metrics = {"writes_lost": 2, "dirty_reads": 1, "oversold": 0, "elections": 3}
    assert [kind.name for kind in anomalies_in([run(metrics=metrics)])] == ["dirty_reads"]
    assert anomalies_in([stored(1, metrics)])[0] == LOST


def test_each_kind_of_harm_is_listed_once_under_the_name_of_its_only_metric():
    harms = lost(1, item="message"), lost(2, is_overwritten=True), grave("doubled", item="event"), grave("check")
    assert [kind[:2] for kind in anomalies_in([run(*harms), run(*harms)])] == [
        ("lost_messages", "lost messages"),
        ("writes_lost", "overwritten writes"),
        ("events_doubled", "duplicated events"),
    ]


def row_of(old, new):
    """The row of lost writes. Each side has a list of harms for each seed."""
    sides = [[run(*harms, seed=seed) for seed, harms in enumerate(side)] for side in (old, new)]
    ((_, row),) = anomaly_rows({"b": match(*sides)}, other_tests=0)
    return row


def test_more_unproven_losses_leave_a_side_unknown_unless_it_is_worse():
    proven, doubtful = [lost(2)], [lost(2), lost(1, is_unknown=True)]
    assert row_of([proven] * 3, [proven, doubtful, proven]).word == "unknown"
    assert row_of([doubtful] * 3, [doubtful] * 3).word != "unknown"
    assert row_of([doubtful] * 3, [proven] * 3).word != "unknown"
    assert row_of([[]] * 3, [doubtful] * 3).word == "worse"


def test_a_baseline_whose_runs_mostly_cannot_tell_leaves_a_side_unknown():
    unproven = [lost(1, is_unknown=True)]
    assert row_of([unproven, unproven, []], [[]] * 3).note == "some runs can't show it"
    assert row_of([unproven, [], []], [[]] * 3).word != "unknown"


def test_a_variant_with_a_new_loss_stands_for_all_that_are_pooled():
    old = [run(lost(6), variant="x"), run(variant="y")]
    new = [run(variant="x"), run(lost(4), variant="y")]
    ((_, row),) = anomaly_rows({"b": match(old, new)}, other_tests=0)
    assert (row.a, row.b, row.word) == (0, 4, "worse")


@pytest.mark.parametrize(
    ("metric", "values", "votes"),
    [("writes_lost", [0, 0, 3], False), ("writes_lost", [0, 0, 0], True), ("elections", [0, 0, 3], True)],
)
def test_the_metric_of_an_anomaly_votes_only_if_it_is_always_zero(metric, values, votes):
    assert with_anomalies(compared(metric, [0, 0, 0], values), []).metrics[0].votes is votes


def test_a_metric_with_the_values_of_its_anomaly_gets_its_row():
    part = compared("writes_lost", [0, 0], [1, 3])
    row = replace(part.metrics[0], note="of the anomaly")
    assert with_anomalies(part, [AnomalyRow(LOST, row)]).metrics == (row,)
