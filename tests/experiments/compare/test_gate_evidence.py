"""A gate that could not have failed does not pass. One that only noise leaves open does."""

import pytest
from msgspec.structs import replace
from support.stores.compared_runs import PLAN, side, stored

from splitbrain.chaos.final_phase import FinalSettings
from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.gate import gate_of
from splitbrain.experiments.pipeline.comparisons import markdown
from splitbrain.experiments.views.terminal.comparison_junit import junit

P50 = "latency_p50_ms"
SEEDS = range(1, 6)


def is_ok(*sides, fail_on="worse", metrics=(P50,)):
    """Whether the gate exits with 0. JUnit and Markdown must say the same."""
    comparison = compare_sides(sides, metrics=metrics)
    gate = gate_of(comparison, fail_on)
    assert (b"<failure" not in junit(comparison, gate)) == gate.ok
    decision = markdown(comparison, gate).splitlines()[-1].partition(":")[0]
    assert ("fail" not in decision) == gate.ok
    return gate.ok


def steady(name, **more):
    return side(name, P50, [10] * len(SEEDS), **more)


@pytest.mark.parametrize("fail_on", ["worse", "change"])
@pytest.mark.parametrize(("seeds", "ok"), [(1, False), (2, False), (3, True)])
def test_runs_that_differ_need_three_seeds(seeds, ok, fail_on):
    assert is_ok(side("old", P50, [10] * seeds), side("new", P50, [10] * seeds), fail_on=fail_on) == ok


def test_identical_runs_need_only_one():
    assert is_ok(side("old", P50, [10], digest="same"), side("new", P50, [10], digest="same"))


def test_only_the_seeds_that_are_compared_count():
    old, new = ([stored(seed, {P50: 10}) for seed in seeds] for seeds in (range(1, 7), range(5, 11)))
    assert not is_ok(Runs("old", old), Runs("new", new))


def test_each_variant_needs_three_seeds():
    def runs():
        many = [stored(seed, {P50: 10}, variant="many") for seed in SEEDS]
        return [*many, stored(1, {P50: 10}, variant="few")]

    assert not is_ok(Runs("old", runs()), Runs("new", runs()))


@pytest.mark.parametrize(("second", "ok"), [("slow", True), ("renamed", False)])
def test_each_variant_needs_a_partner(second, ok):
    def runs(*variants):
        return [stored(seed, {P50: 10}, variant=variant) for variant in variants for seed in SEEDS]

    assert is_ok(Runs("old", runs("usual", "slow")), Runs("new", runs("usual", second))) == ok


@pytest.mark.parametrize(
    ("old", "new"), [({"linearizable": True}, {}), ({"schedule": "unknown"}, {"schedule": "unknown"})]
)
def test_a_check_that_is_missing_or_unknown_fails_it(old, new):
    assert not is_ok(steady("old", verdicts=old), steady("new", verdicts=new))


@pytest.mark.parametrize(
    ("old", "new", "ok"),
    [({}, {"failed == 0": False}, False), ({}, {"failed == 0": True}, True), ({"failed == 0": False}, {}, True)],
)
def test_an_expectation_that_only_the_candidate_has_must_hold(old, new, ok):
    def runs(expect):
        return [stored(seed, {P50: 10}, expect=expect) for seed in SEEDS]

    assert is_ok(Runs("old", runs(old)), Runs("new", runs(new))) == ok


def test_a_named_metric_needs_a_value_on_both_sides():
    old = Runs("old", [stored(seed, {P50: 10, "latency_p99_ms": 20}) for seed in SEEDS])
    assert not is_ok(old, steady("new"), metrics=(P50, "latency_p99_ms"))


def test_both_sides_need_final_reads_if_one_has_them_or_a_loss_is_named():
    final = replace(PLAN, final=FinalSettings(wait_ns=10, timeout_ns=10))
    assert is_ok(steady("old", plan=final), steady("new", plan=final))
    assert not is_ok(steady("old", plan=final), steady("new"))
    unread = [side(name, "writes_lost", [0] * len(SEEDS)) for name in ("old", "new")]
    assert not is_ok(*unread, metrics=("writes_lost",))


@pytest.mark.parametrize("valid", [True, False])
def test_invariants_that_only_one_side_has_must_hold(valid):
    plan = replace(PLAN, check=("invariants",), unlisted_checks=("invariants",))
    assert is_ok(steady("old"), steady("new", plan=plan, verdicts={"invariants": valid})) == valid


@pytest.mark.parametrize(("fail_on", "ok"), [("worse", True), ("undecided", False)])
def test_a_failed_expectation_that_may_be_chance_is_noise(fail_on, ok):
    def runs(failing_seed):
        return [stored(seed, {P50: 10}, fabric="ray", expect={"failed == 0": seed != failing_seed}) for seed in SEEDS]

    assert is_ok(Runs("old", runs(None)), Runs("new", runs(2)), fail_on=fail_on) == ok
