"""What the texts of a metric's row show and leave out, and what a comparison makes of its rows."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison, JudgedRow, MetricRow
from splitbrain.experiments.compare.sides.pairing import Side
from splitbrain.experiments.compare.sides.parameters import Difference
from splitbrain.experiments.measure.over_seeds import UNDER, OverSeeds
from splitbrain.experiments.views.designs.texts import facts
from splitbrain.experiments.views.designs.usual_numbers import _change_text

ROW = MetricRow(
    name="latency_p50_ms", of="b", unit="ms", better="lower", shown=True, a=16, b=20, ratio=1.25, low=1.1, high=1.4,
    word="worse", pairs=5, method="logs", p=0.01, seeds_a=5, seeds_b=5, runs_a=5, runs_b=5,
)  # fmt: skip
BY_DIFFERENCES = {"method": "differences", "difference": 4.0, "difference_low": -1.0, "difference_high": 7.0}
OF_SHARE = {"method": "differences", "difference": -0.015, "difference_low": -0.02, "difference_high": -1e-6}
OPEN = "too few runs to say"
OLD = Side(letter="a", name="old", title="old", label="bank sim", runs=("r1", "r2"), seeds=(1, 2))
NEW = replace(OLD, letter="b", name="new", title="new")


def comparison_of(*rows, **fields):
    plain = Comparison(identical=False, sides=(OLD, NEW), differs=(), judged=(), metrics=rows)
    return replace(plain, **fields)


@pytest.mark.parametrize(
    ("fields", "change", "interval"),
    [
        ({}, "+25.0%", "+10.0% to +40.0%"),
        (BY_DIFFERENCES | {"low": -0.2}, "+25.0%", "-100.0% to +40.0%"),
        (BY_DIFFERENCES | {"low": None, "high": None}, "+4 ms", "-1 ms to +7 ms"),
        (BY_DIFFERENCES | {"ratio": None}, "+4 ms", "-1 ms to +7 ms"),
        ({"method": "differences", "difference": 4.0, "low": None}, "+25.0%", ""),
        (OF_SHARE | {"unit": "share"}, "-1.50 pt", "-2.00 pt to 0.00 pt"),
        ({"spread_b": OverSeeds(20, 18, 22, 5, 5, lag_bound=UNDER)}, "", ""),
        ({"medians_disagree": True, "p": 0.05}, "", ""),
        ({"medians_disagree": True, "word": OPEN, "p": 0.06}, "+25.0%", "+10.0% to +40.0%"),
        ({"medians_disagree": True, "word": OPEN, "p": 0.06, "looks": "worse"}, "", "+10.0% to +40.0%"),
    ],
)
def test_a_change_is_a_ratio_or_a_difference_and_never_contradicts_the_medians(fields, change, interval):
    row = replace(ROW, **fields)
    assert (words.change(row), words.interval(row)) == (change, interval)


@pytest.mark.parametrize(
    ("fields", "remark"),
    [
        ({}, ""),
        ({"votes": False}, "not part of the verdict"),
        ({"votes": False, "shown": False}, ""),
        ({"votes": False, "word": OPEN}, ""),
        ({"votes": False, "word": OPEN, "looks": "worse", "note": "x"}, "likely worse; not part of the verdict; x"),
        ({"medians_disagree": True, "word": OPEN}, "some seeds changed in a way that the medians don't show"),
        ({"medians_disagree": True, "word": OPEN, "p": 0.06}, ""),
    ],
)
def test_a_remark_explains_what_the_figures_leave_open(fields, remark):
    assert words.remark(replace(ROW, **fields)) == remark


@pytest.mark.parametrize(("p_holm", "word"), [(0.05, "small change"), (0.06, "no detectable change")])
def test_a_significant_change_that_does_not_matter_is_small(p_holm, word):
    assert words.assessment(replace(ROW, word="no detectable change", p_holm=p_holm)) == word


@pytest.mark.parametrize(
    ("path", "value", "text"),
    [
        ("commit", "0123456789abc", "0123456789"),
        ("commit", "0123456789abc-dirty", "0123456789-dirty"),
        ("commit", ["abc", "def"], "2 commits"),
        ("nodes", [3, 5], "3, 5"),
        ("pre_vote", False, "false"),
    ],
)
def test_a_setting_is_shown_as_in_a_file_and_a_commit_is_shortened(path, value, text):
    assert words.value_text(path, value) == text


@pytest.mark.parametrize(
    ("figure", "is_shown"), [("72 ms", True), ("0 ms", True), ("7 ms", False), ("99 ms", False), ("72 to 76", False)]
)
def test_a_figure_is_shown_if_each_of_its_numbers_is(figure, is_shown):
    assert words.has_numbers_of("p99 72 ms (70 to 75)", figure) == is_shown


@pytest.mark.parametrize(
    ("fields", "basis"),
    [
        ({}, "the 5 seeds of both designs."),
        ({"pairs": 0, "seeds_b": 7, "runs_b": 7}, "5 seeds against 7."),
        ({"runs_b": 6}, "the 5 seeds of both designs; the runs of one seed count once."),
    ],
)
def test_the_footnote_is_of_the_tested_metric_with_the_most_seeds(fields, basis):
    fewer = replace(ROW, pairs=3, seeds_a=3, seeds_b=3)
    untested = replace(ROW, pairs=9, seeds_a=9, seeds_b=9, p=None)
    assert f"based on {basis}" in words.footnote(comparison_of(fewer, replace(ROW, **fields), untested), "b")


def test_hidden_metrics_are_counted_without_those_of_other_sides():
    hidden = replace(ROW, shown=False, word=OPEN)
    rows = (ROW, hidden, replace(hidden, of="c"), hidden)
    assert words.hidden(comparison_of(*rows), "b") == "2 more metrics with --all"


@pytest.mark.parametrize(("name", "suffix"), [("old", ""), ("r1", ""), ("@last~1", " (@last~1)")])
def test_a_side_has_its_requested_name_unless_that_is_shown_already(name, suffix):
    assert words.side_text(replace(OLD, name=name)) == f"old: bank sim, 2 runs, seeds 1..2{suffix}"


@pytest.mark.parametrize(
    ("paths", "values", "named"),
    [
        (["cluster.nodes", "seed"], (3, 5), "cluster.nodes (3, 5)"),
        (["cluster.nodes"], ("old", "new"), "cluster.nodes"),
        (["text"], ("x" * 19, "y" * 19), f"text ({'x' * 19}, {'y' * 19})"),
        (["text"], ("x" * 19, "y" * 20), "text"),
        (["cluster.nodes", "cluster.fsync"], (3, 5), "cluster.nodes and cluster.fsync"),
        (["cluster.nodes", "cluster.fsync", "workload.rate"], (3, 5), "cluster and workload"),
    ],
)
def test_the_first_line_has_less_detail_the_more_differs(paths, values, named):
    by_letter = dict(zip("ab", values, strict=True))
    differs = tuple(Difference(path=path, kind="parameter", values=by_letter) for path in paths)
    assert facts(comparison_of(differs=differs)) == [f"the runs differ in {named}"]


@pytest.mark.parametrize(
    ("fields", "is_worse", "is_changed"),
    [
        ({}, True, True),
        ({"word": "better"}, False, True),
        ({"votes": False}, False, False),
        ({"shown": False}, False, False),
    ],
)
def test_only_the_voting_rows_of_the_points_decide(fields, is_worse, is_changed):
    whole = comparison_of(ROW, points=(comparison_of(replace(ROW, **fields), point="raft"),))
    assert (whole.worse, whole.changed) == (is_worse, is_changed)


def test_the_json_has_named_spreads_and_the_verdicts_of_checks():
    check = JudgedRow(name="safe", kind="check", of="b", a=True, b=False, word="worse", counts_a={}, counts_b={})
    document = comparison_of(
        replace(ROW, spread_a=OverSeeds(16, 15, 19, 5, 5)),
        judged=(check, replace(check, name="x < 1", kind="expect")),
    ).to_json()
    assert document["metrics"][0]["spread_a"]["high"] == 19
    assert document["verdicts"] == {"safe": {"a": True, "b": False}}


@pytest.mark.parametrize(
    ("side", "text"),
    [
        ([50, 150, 60, 170, 80], "-20.0%, may be chance"),
        ([80, 81, 79, 80, 82], "-20.0%"),
        ([101, 99, 102, 98, 101], ""),
        ([80], "-20.0%"),  # a line below says that one seed can't show the noise
    ],
)
def test_a_change_that_the_seeds_cannot_tell_from_chance_is_marked_or_left_out(side, text):
    (row,) = compared("latency_p99_ms", [100] * len(side), side).shown
    assert _change_text(row) == text
