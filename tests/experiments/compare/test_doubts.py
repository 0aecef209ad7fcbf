"""The doubts on checks, leaders and seeds, and the runs that differ by the chance of an election."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, compared, stored

from splitbrain.chaos.schedule import Step
from splitbrain.experiments.compare.answer.doubts import ONE_SEED, doubt_of, fewest_seeds
from splitbrain.experiments.compare.answer.leaders import ends_with_other_leader, first_leaders
from splitbrain.experiments.compare.comparison import JudgedRow, UnknownChange
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.results.store.summary import Effects
from splitbrain.experiments.results.store.timeline import LeaderSteps, Timeline

P50, P99, MEAN = "latency_p50_ms", "latency_p99_ms", "latency_mean_ms"
BY_LEADER = "because their first leaders are in different regions"


def two_sides(**fields):
    return replace(compared(P50, [100], [101]), **fields)


def check(*, fails_on="b", of="b", note="may be chance"):
    a, b = fails_on != "a", fails_on != "b"
    counts_a, counts_b = ({str(holds).lower(): 1} for holds in (a, b))
    return JudgedRow(
        name="set", kind="check", of=of, a=a, b=b, word="unknown", counts_a=counts_a, counts_b=counts_b, note=note
    )


@pytest.mark.parametrize("letter", ["a", "b"])
def test_a_check_whose_change_does_not_count_names_the_side_that_failed_it(letter):
    judged = (check(of="c", note="is of another side"), check(note=""), check(fails_on=letter), check(note="is last"))
    assert doubt_of(two_sides(judged=judged)) == f"check set failed on {letter}, which may be chance"


def test_lag_comes_before_a_check_and_names_each_title_once():
    unknown = tuple(UnknownChange("b", "worse", title) for title in ("p99", "p50", "p99", "mean", "downtime"))
    doubt = doubt_of(two_sides(judged=(check(),), due_to_lag=unknown))
    assert doubt == "only an idle machine can show whether p99, p50 and 2 more changed"


@pytest.mark.parametrize(
    ("rows", "doubt"),
    [
        ([{"word": "no noise estimate"}], ONE_SEED),
        ([{"word": "no noise estimate"}, {"name": P99}], "more seeds are needed for latency p50 and latency p99"),
        ([{}, {"name": P99}, {"name": MEAN}], "more seeds are needed for 3 metrics"),
        ([{"depends_on_leader": True}], f"the seeds can't decide latency p50, {BY_LEADER}"),
        ([{"depends_on_leader": True}, {}], f"the seeds can't decide latency p50, partly {BY_LEADER}"),
        ([{"depends_on_leader": True, "looks": "worse"}], "more seeds are needed for latency p50"),
        ([{"votes": False}, {"of": "c"}, {"word": "no detectable change"}], ""),
    ],
)
def test_the_doubt_on_undecided_metrics_gives_their_reason(rows, doubt):
    comparison = two_sides()
    undecided = replace(comparison.shown[0], word="too few runs to say")
    assert doubt_of(replace(comparison, metrics=tuple(replace(undecided, **fields) for fields in rows))) == doubt


def test_the_fewest_seeds_are_the_distinct_ones_of_the_side_or_the_baseline():
    comparison = two_sides()
    seeds = {"a": (1, 2, 3), "b": (1, 1, 2, 2), "c": (1, 2, 3, 4)}
    sides = tuple(replace(comparison.sides[0], letter=letter, seeds=own) for letter, own in seeds.items())
    assert [fewest_seeds(replace(comparison, sides=sides), letter) for letter in "bc"] == [2, 3]


def with_setting(name):
    return {"system": replace(PLAN.system, settings={name: "n1"})}


def test_first_leaders_count_unless_all_runs_chose_theirs_or_the_servers_are_elsewhere():
    by_chance = [stored(first_leader=region) for region in ("us", "eu", None, "us")]
    chosen = [stored(first_leader="ap", **with_setting("first_leader"))]
    elsewhere = [stored(first_leader="ap", cluster=replace(PLAN.cluster, regions=("ap",) * 3))]
    assert first_leaders({"a": by_chance, "b": chosen}) == {"a": ("eu", "us"), "b": ("ap",)}
    assert first_leaders({"a": chosen, "b": chosen}) == {}
    assert first_leaders({"a": by_chance, "b": elsewhere}) == {}


def led_from(*regions, **fields):
    """A run with a fault, whose leaders were in these regions in turn. An empty one is a time without a leader."""
    leaders = tuple(LeaderSteps({"n1": region} if region else {}, index, 1) for index, region in enumerate(regions))
    timeline = Timeline(begin_ns=0, end_ns=1, leaders=leaders, faults=(), fault_count=0, any_fault="")
    return stored(effects=Effects(timeline=timeline), **{"chaos": (Step(fault="crash"),)} | fields)


@pytest.mark.parametrize(
    ("side_runs", "expected"),
    [
        ([led_from("eu", "us", "ap")], True),
        ([led_from("", "eu", "")], True),
        ([led_from("eu", "ap", **with_setting("first_leader"))], True),
        ([led_from("eu", "ap", "us")], False),
        ([led_from("us", "ap")], False),
        ([led_from()], False),
        ([led_from("eu", "ap", chaos=())], False),
        ([led_from("eu", "ap", **with_setting("preferred"))], False),
        ([led_from("eu", "ap"), led_from("eu", "ap")], False),
    ],
)
def test_single_runs_end_with_other_leaders_by_chance_only_if_they_began_alike(side_runs, expected):
    baseline_runs = [led_from("eu", "us")]
    for a, b in ((baseline_runs, side_runs), (side_runs, baseline_runs)):
        assert ends_with_other_leader(two_sides(matched={"b": Matched(a, b, True, 0)}), "b") is expected
