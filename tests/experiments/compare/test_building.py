"""What `compare_sides` makes of its options, and what it puts around the tests: heading, harms, notes and JSON."""

import pytest
from support.stores.compared_runs import stored
from support.stores.made_harms import EVERYONE, harm

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.pipeline.documents import document_of
from splitbrain.experiments.results.store.harms import Impact

P50 = "latency_p50_ms"


def runs(seeds=(1, 2), p50=10, **more):
    return [stored(seed, {P50: p50 * seed, "availability[during=crash]": 1.0}, **more) for seed in seeds]


def compared(old, new, **options):
    return compare_sides([Runs("old", old), Runs("new", new)], with_shift=False, **options)


def impact(*harms):
    return Impact(users=EVERYONE, harms=harms)


def variants():
    return runs(variant="x") + runs(variant="y")


@pytest.mark.parametrize(
    ("old", "new", "seeds"), [([7], [7], "seed 7"), ([7], [8], "2 seeds"), ([1, 2], [2, 3], "3 seeds")]
)
def test_the_heading_names_each_experiment_once_and_counts_distinct_seeds(old, new, seeds):
    assert compared(runs(old), runs(new, experiment="other")).heading == f"made-up, other: simulated, {seeds}"


@pytest.mark.parametrize(
    ("options", "is_requested"),
    [({}, False), ({"metrics": [P50]}, True), ({"every": True}, True), ({"labelled": True}, True)],
)
def test_each_option_that_chooses_metrics_makes_them_requested(options, is_requested):
    assert (P50 in compared(runs(), runs(), **options).requested) is is_requested


def test_named_metrics_leave_out_the_users_with_their_harms_and_faults():
    old, new = runs(impact=impact()), runs(impact=impact(harm()))
    judged, named = compared(old, new), compared(old, new, metrics=[P50])
    assert (len(judged.harms), judged.faults, list(judged.matched)) == (1, ("crash",), ["b"])
    assert (named.harms, named.faults, named.matched) == ((), (), {})


def test_a_side_has_its_own_harms_of_all_points_once_and_the_worst_first():
    short, long, middle = harm(seconds=1), harm(seconds=9), harm(seconds=4)
    old, new = [], []
    for variant, added in zip("wxyz", (short, long, short, middle), strict=True):
        old += runs([1], variant=variant, impact=impact())
        new += runs([1], variant=variant, impact=impact(added))
    assert [side.harms for side in compared(old, new).sides] == [(), (long, middle, short)]


def test_a_table_of_harms_needs_them_measured_on_every_side():
    assert compared(runs(impact=impact()), runs()).harms == ()
    assert len(compared(runs(impact=impact()), runs([1]) + runs([2], impact=impact())).harms) == 1


def test_a_small_machine_gets_a_note_only_without_a_table_of_harms():
    note = "new: the machine was too small for 2 of 2 runs"
    assert note in compared(runs(), runs(too_small=True)).notes
    assert note not in compared(runs(impact=impact()), runs(too_small=True, impact=impact())).notes


def test_points_know_the_faults_and_pooled_sides_have_none():
    apart, pooled = compared(variants(), variants()), compared(variants(), variants(), pooled=True)
    assert [(part.point, part.faults) for part in apart.points] == [("x", ("crash",)), ("y", ("crash",))]
    assert (apart.notes, pooled.points) == ((), ())


def test_a_comparison_is_identical_only_if_every_side_is():
    for digest, is_identical in ("same", True), ("other", False):
        sides = [Runs(name, runs([1], digest=text)) for name, text in (("x", "same"), ("y", "same"), ("z", digest))]
        assert compare_sides(sides, with_shift=False).identical is is_identical


def test_the_json_has_the_verdicts_of_checks_by_letter_and_spreads_by_name():
    old = runs([1, 2, 6], verdicts={"linearizable": True}, expect={"elections < 3": True})
    new = runs([1, 2, 6], p50=20, verdicts={"linearizable": False}, expect={"elections < 3": True})
    values = compared(old, new).to_json()
    assert values["verdicts"] == {"linearizable": {"a": True, "b": False}}
    (row,) = [row for row in values["metrics"] if row["name"] == P50]
    assert [row["spread_b"][key] for key in ("low", "median", "high")] == [20, 40, 120]
    assert (row["spread_a"]["median"], values["worse"], values["notes"]) == (20, True, ())


def test_the_json_of_points_has_tests_only_there():
    values = compared(variants(), variants()).to_json()
    tests = {"metrics", "judged", "verdicts", "shift"}
    assert [(point["point"], tests <= point.keys()) for point in values["points"]] == [("x", True), ("y", True)]
    assert tests.isdisjoint(values)


@pytest.mark.parametrize(
    ("options", "names"),
    [
        ({}, {P50}),
        ({"every": True}, {P50, "latency_mean_ms"}),
        ({"labelled": True}, {P50, "latency_mean_ms", f"{P50}[op=read]"}),
    ],
)
def test_the_json_has_only_the_shown_metrics(options, names):
    old, new = ([stored(metrics={P50: 1, "latency_mean_ms": 5, f"{P50}[op=read]": 1})] for _ in "ab")
    assert {row["name"] for row in compared(old, new, **options).to_json()["metrics"]} == names


def test_the_document_has_the_titles_of_the_screen_and_a_gate_only_if_asked():
    comparison = compare_sides([Runs("@1", runs(variant="x")), Runs("@2", runs(variant="y"))], with_shift=False)
    document = document_of(comparison)
    assert ([side["title"] for side in document["sides"]], document["gate"]) == (["x", "y"], None)
    assert document_of(comparison, gate_of(comparison, "worse"))["gate"] is not None
