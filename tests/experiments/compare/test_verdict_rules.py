"""The rules that turn findings into a verdict, a sentence, a doubt and a gate."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import compared, side, stored

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.clauses import clause
from splitbrain.experiments.compare.answer.doubts import doubt_of
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.findings import findings_of
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.compare.answer.main_findings import halves, worth_a_clause
from splitbrain.experiments.compare.answer.minority import minority_of
from splitbrain.experiments.compare.answer.outcome import SideVerdict
from splitbrain.experiments.compare.answer.possible_losses import (
    TitledRow,
    titles_that_look_worse,
    titles_that_may_be_worse,
)
from splitbrain.experiments.compare.answer.sentences import sentences
from splitbrain.experiments.compare.answer.user_findings import findings_on_users
from splitbrain.experiments.compare.comparison import UnknownChange
from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.users.measures import ANSWERED, DOWNTIME, MEAN, MEDIAN, STALE, TAIL
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, Section, UserRow
from splitbrain.experiments.measure.over_seeds import over_seeds

POSSIBLE, PROBABLE, SURE = Certainty


def finding(word, certainty=SURE, measure=MEDIAN, **more):
    return Finding(
        word, certainty, "users", measure.name, measure.title, {"a": "1", "b": "2"}, (1, 2), measure=measure, **more
    )


def verdict(*findings, **more):
    return SideVerdict("b", "new", "old", findings, (), (), (), seeds=3, is_identical=False)._replace(**more)


@pytest.mark.parametrize(
    ("judged", "outcome"),
    [
        (verdict(finding("worse"), finding("better", PROBABLE)), "trade"),
        (verdict(finding("worse"), words_open_by_lag={"better"}), "undecided"),
        (verdict(finding("worse"), words_open_by_lag={"worse"}), "worse"),
        (verdict(finding("worse"), unearned=(finding("better"),)), "undecided"),
        (verdict(finding("better"), words_open_by_lag={"worse"}), "undecided"),
        (verdict(finding("better"), words_open_by_lag={"better"}), "better"),
        (verdict(finding("better"), look_worse=("p99",)), "undecided"),
        (verdict(finding("better"), may_be_worse=("p99",)), "better"),
        (verdict(finding("changed"), finding("worse", POSSIBLE)), "different"),
        (verdict(finding("worse", POSSIBLE)), "undecided"),
        (verdict(not_compared=("a check",), is_identical=True), "undecided"),
        (verdict(is_identical=True), "identical"),
        (verdict(), "same"),
    ],
)
def test_the_outcome(judged, outcome):
    assert judged.outcome == outcome


@pytest.mark.parametrize(("size", "measure"), [(2, MEDIAN), (1.9, TAIL)])
def test_of_one_subject_the_most_familiar_measure_is_stated_if_it_is_half_as_large(size, measure):
    findings = [finding("worse", measure=TAIL, size=4), finding("worse", size=size), finding("worse", measure=STALE)]
    assert [stated.measure for stated in worth_a_clause(findings, "b")] == [measure, STALE]


def test_a_loss_on_the_subject_of_a_stated_gain_is_never_left_out():
    losses = [finding("worse", measure=measure) for measure in (STALE, ANSWERED, TAIL)]
    before_but, after_but = halves(verdict(finding("better"), *losses), most=1)
    assert ([gain.measure for gain in before_but], [loss.measure for loss in after_but]) == ([MEDIAN], [STALE, TAIL])


@pytest.mark.parametrize(
    ("failures", "text"),
    [((1, 4), "fails check set in 4 of its runs, not 1"), ((0, 4), "fails check set"), ((4, 0), "passes check set")],
)
def test_the_clause_on_a_check(failures, text):
    assert clause(Finding("worse", SURE, "check", "set", "check set", {}, failures), "b") == text


@pytest.mark.parametrize(("word", "is_remarked"), [("worse", True), ("better", False)])
def test_only_a_loss_says_that_other_users_have_it_too(word, is_remarked):
    text = clause(finding(word, users="reads from eu", has_others=True), "b")
    assert ("other users are affected too" in text) is is_remarked


@pytest.mark.parametrize(
    ("fields", "ending"),
    [
        ({}, "not 1, over the whole run"),
        ({"is_calm": True}, "not 1"),
        ({"is_cut": True}, "not 1, in the time that both designs measured"),
    ],
)
def test_a_clause_says_of_which_time_its_numbers_are(fields, ending):
    assert clause(finding("worse", **fields), "b").endswith(ending)


@pytest.mark.parametrize(("failures", "in_runs"), [(2, "in 2 of 4 runs"), (3, "")])
def test_a_check_that_fails_in_at_most_half_of_the_runs_says_so(failures, in_runs):
    sides = [
        Runs(str(count), [stored(seed, verdicts={"set": seed >= count}) for seed in range(4)])
        for count in (0, failures)
    ]
    assert [(found.values, found.in_runs) for found in findings_of(compare_sides(sides), "b")] == [
        ((0, failures), in_runs)
    ]


@pytest.mark.parametrize(
    ("better", "interval", "median", "may_be_worse", "looks_worse"),
    [
        ("lower", (0.5, 1.1), 105, False, False),
        ("lower", (0.5, 1.2), 109, True, False),
        ("lower", (0.5, 1.2), 111, True, True),
        ("higher", (0.91, 2), 95, False, False),
        ("higher", (0.9, 2), 111, True, False),
        ("higher", (0.5, 2), 89, True, True),
        ("", (0.5, 2), 50, False, False),
    ],
)
def test_an_undecided_metric_may_be_worse_by_its_interval_and_looks_so_by_its_median(
    better, interval, median, may_be_worse, looks_worse
):
    (row,) = compared("latency_p50_ms", [100], [median]).shown
    rows = [
        TitledRow(replace(row, better=better, low=interval[0], high=interval[1], least=0.1, least_is="share"), "p50")
    ]
    assert bool(titles_that_may_be_worse([], "b", rows)) is may_be_worse
    assert bool(titles_that_look_worse([], "b", rows)) is looks_worse


def test_lag_is_the_gravest_doubt_but_only_on_its_own_side():
    comparison = compared("latency_p50_ms", [100], [101])
    assert doubt_of(replace(comparison, due_to_lag=(UnknownChange("b", "worse", "p99"),))).endswith(
        "whether p99 changed"
    )
    assert doubt_of(replace(comparison, due_to_lag=(UnknownChange("c", "worse", "p99"),))).startswith("one seed")
    assert doubt_of(comparison, with_seeds=False) == ""


def section(measure, a, b, certainty=SURE, *, when="", seconds=10, share=1):
    change = CellChange(measure.level(b) - measure.level(a), certainty, 0, True)
    spreads = (over_seeds([a]), over_seeds([b]))
    row = UserRow("all users", share, spreads, (None, change), spreads, (None, None))
    phase = f"during={when}" if when else ""
    return Section(measure.name, measure.title, when, phase, seconds, not when, False, (row,))


def with_users(*sections, **more):
    return replace(compared("elections", [1], [1]), users=sections, **more)


@pytest.mark.parametrize(
    ("sections", "expected"),
    [
        ([section(TAIL, 9, 1), section(MEAN, 1, 9)], [(TAIL, ""), (MEAN, "")]),
        ([section(MEDIAN, 1, 9), section(MEDIAN, 1, 8, when="kill")], [(MEDIAN, "kill")]),
        ([section(MEDIAN, 1, 9), section(MEDIAN, 1, 7, when="kill")], [(MEDIAN, "")]),
        ([section(DOWNTIME, 0, 800), section(DOWNTIME, 0, 900, when="kill")], [(DOWNTIME, "")]),
        ([section(TAIL, 1, 8, when="long", seconds=30), section(TAIL, 1, 9, when="short")], [(TAIL, "long")]),
        ([section(TAIL, 1, 7, when="long", seconds=30), section(TAIL, 1, 9, when="short")], [(TAIL, "short")]),
        ([section(TAIL, 1, 9, when="few", share=0.1), section(TAIL, 1, 8, when="all")], [(TAIL, "all")]),
        ([section(TAIL, 1, 9, when="few", share=0.1), section(TAIL, 1, 7, when="all")], [(TAIL, "few")]),
        ([section(TAIL, 1, 9, POSSIBLE, when="maybe"), section(TAIL, 1, 3, when="sure")], [(TAIL, "sure")]),
    ],
)
def test_each_measure_has_its_main_change(sections, expected):
    assert [(found.measure, found.when) for found in findings_on_users(with_users(*sections), "b")] == expected


def test_a_sentence_quotes_the_users_with_the_largest_change_in_each_direction():
    changes = {"us": (0.5, 1, 0.5), "eu": (1, 80, 0.1), "af": (0.01, 9, 0.1), "ap": (40, 10, 0.2), "sa": (200, 90, 0.1)}
    rows = []
    for region, (before_ms, after_ms, share) in changes.items():
        (row,) = section(MEDIAN, before_ms, after_ms, share=share).rows
        rows.append(row._replace(title=f"reads from {region}"))
    part = with_users(section(MEDIAN, 1, 1)._replace(rows=tuple(rows)))
    text, *_ = sentences([verdict(*findings_on_users(part, "b"))])
    assert text == (
        "new is a trade-off against old: it has a median latency of 90 ms for reads from sa, not 200 ms, "
        "over the whole run; but it has a median latency of 80 ms for reads from eu, not 1 ms, over the whole run "
        "(other users are affected too)."
    )


@pytest.mark.parametrize(("amounts", "users"), [((9, 80, 20), "eu"), ((90, 8, 20), "ap")])
def test_of_several_parts_the_largest_change_is_stated(amounts, users):
    findings = [
        finding("worse", users=region, amount=amount, size=100 / amount)
        for region, amount in zip(("ap", "eu", "us"), amounts, strict=True)
    ]
    assert [stated.users for stated in worth_a_clause(findings, "b")] == [users]


@pytest.mark.parametrize(("regions", "has_doubt"), [(("us",), True), (("eu", "us"), False), ((), False)])
def test_a_first_leader_in_other_regions_casts_doubt_on_a_latency(regions, has_doubt):
    part = with_users(section(MEDIAN, 1, 9), first_leaders={"a": ("eu",), "b": regions})
    assert doubt_of(part, with_seeds=False).startswith("the first leader was elected in us (a: eu)") is has_doubt


def test_a_gate_names_the_first_side_that_got_worse_and_then_the_others():
    sides = [side(name, "latency_p50_ms", [ms] * 5) for name, ms in zip("wxyz", (10, 1, 30, 20), strict=True)]
    reason = gate_of(compare_sides(sides, metrics=["latency_p50_ms"]), "worse").reason
    assert reason == "y has latency p50 of 30 ms, not 10 ms; z got worse too"


def test_lost_runs_fail_a_gate():
    assert (
        str(gate_of(compared("elections", [1], [1]).with_lost(["seed 2"]), "worse")) == "gate failed: runs are missing"
    )


@pytest.mark.parametrize(("side_count", "sentence_count", "clause_count"), [(2, 2, 2), (3, 3, 1), (4, 4, 1), (5, 1, 1)])
def test_more_sides_get_fewer_clauses_and_then_share_a_sentence(side_count, sentence_count, clause_count):
    judged = verdict(finding("worse"), finding("worse", measure=STALE))
    texts = list(sentences([judged] * side_count))
    assert (len(texts), texts[0].count(", not 1")) == (sentence_count, clause_count)


def test_among_many_sides_one_with_gains_set_aside_keeps_its_own_sentence():
    spared = verdict(finding("worse"), side="spared", unearned=(finding("better", measure=STALE),))
    first, *others = sentences([*[verdict(finding("worse", POSSIBLE))] * 4, spared])
    assert first.startswith("spared against old is undecided: a step was not tested")
    assert "Its regressions are confirmed" in first
    assert "spared" not in " ".join(others)


@pytest.mark.parametrize(("side", "minority"), [([10, 90, 30, 70, 50], None), ([10, 80, 30, 140, 50], (2, 40, 140))])
def test_a_minority_has_the_values_of_the_seed_that_changed_most(side, minority):
    baseline = [10, 20, 30, 40, 50] if minority else [1, 2, 3, 4, 5]
    found = minority_of(Values(baseline, side, paired=True))
    assert (found and (found.seeds, found.a, found.b)) == minority
