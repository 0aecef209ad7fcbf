"""The values that a comparison shows: medians with their range, bounds, and groups by the first leader."""

from statistics import median

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.stores.compared_runs import compared, stored

from splitbrain.experiments.compare import Runs, compare_sides, words
from splitbrain.experiments.compare.answer.outcome import verdicts_of
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.text.bad_request import BadRequest

P50 = "latency_p50_ms"
VALUES = st.sampled_from([0.5, 1, 33, 69, 70, 200])


@pytest.mark.costly
@given(st.lists(st.tuples(VALUES, VALUES), min_size=1, max_size=8))
def test_values_are_medians_and_no_change_contradicts_them(pairs):
    a, b = map(list, zip(*pairs, strict=True))
    (row,) = compared(P50, a, b).shown
    assert (row.a, row.b) == (median(a), median(b))
    assert (row.spread_a.low, row.spread_a.high) == (min(a), max(a))
    rises = words.change(row)[:1] in ("+", "x") or words.interval(row)[:1] in ("+", "x")
    falls = words.change(row)[:1] == "-" or " to -" in words.interval(row)
    assert row.b > row.a or not rises
    assert row.b < row.a or not falls


def test_a_change_that_the_medians_hide_is_still_worse_and_says_so():
    (row,) = compared("writes_lost", [0] * 5, [0, 0, 0, 4, 9]).shown
    assert (row.word, words.change(row), words.values(row)) == ("worse", "", ("0", "0 (0 to 9)"))
    assert "medians don't show" in words.remark(row)


def test_seeds_without_a_value_are_counted_and_the_others_all_shown():
    (row,) = compared(P50, [1, 2, 3, 4, 5], [None, None, 7, 8, 9]).shown
    assert words.values(row) == ("3 ms (1 to 5)", "8 ms (7 to 9, 3 of 5 runs)")


@pytest.mark.parametrize(
    ("a", "b", "word"),
    [
        ((1000, 0), (4000, 1), "worse"),
        ((4000, 1), (1000, 0), "better"),
        ((4000, 0), (1000, 1), "not comparable"),
        ((1000, 1), (4000, 0), "not comparable"),
        ((1000, 1), (4000, 1), "worse"),
        ((4000, 1), (4010, 1), "not comparable"),
    ],
)
def test_a_bound_gives_a_direction_only_if_it_is_above_an_exact_value(a, b, word):
    sides = [
        Runs(name, [stored(seed, {"recovery_max_ms": ms + seed, "unrecovered": count}) for seed in range(-2, 3)])
        for name, (ms, count) in (("old", a), ("new", b))
    ]
    (row,) = compare_sides(sides).shown
    assert (row.word, words.change(row), words.interval(row)) == (word, "", "")
    assert [text.startswith("> ") for text in words.values(row)] == [bool(a[1]), bool(b[1])]


def test_seeds_that_fall_into_groups_by_their_first_leader_are_named_instead_of_a_count():
    def side(name, leaders):
        values = {"us": 0.85, "eu": 0.94}
        runs = [stored(seed, {"availability": values[one]}, first_leader=one) for seed, one in enumerate(leaders)]
        return Runs(name, runs)

    comparison = compare_sides([side("old", ["us", "eu", "us", "eu", "eu"]), side("new", ["eu"] * 4 + ["us"])])
    (row,) = comparison.shown
    assert result(comparison).endswith("decide availability, because their first leaders are in different regions.")
    assert verdicts_of(comparison)[0].to_json()["undecided"] == ["answered"]
    assert "on old it depends on the first leader's region: 85% from us (2 runs), 94% from eu" in words.remark(row)
    assert row.needed is None


def test_a_metric_takes_its_labels_in_any_order():
    name = "availability[region=eu,op=read,during=cut#2]"
    sides = [Runs(side, [stored(1, {name: 1})]) for side in "xy"]
    (row,) = compare_sides(sides, metrics=["availability[during=cut#2, op=read,region=eu]"]).shown
    assert row.name == name
    with pytest.raises(BadRequest, match="has no label 'zone'"):
        compare_sides(sides, metrics=["availability[zone=eu]"])
