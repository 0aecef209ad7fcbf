"""The verdict leaves out no users, and claims no more than the runs show."""

import pytest
from support.stores.compared_runs import stored
from support.stores.made_up_users import Harm, compared, table

from splitbrain.experiments.compare import Runs, compare_sides
from splitbrain.experiments.compare.answer.finding import Finding
from splitbrain.experiments.compare.answer.outcome import OpenQuestion, SideVerdict, verdicts_of
from splitbrain.experiments.compare.answer.sentences import sentence
from splitbrain.experiments.compare.answer.verdict import result
from splitbrain.experiments.compare.users.measures import DOWNTIME, SERVED
from splitbrain.experiments.compare.users.user_changes import Certainty


def verdict(old, new, **more):
    return result(compared(*([table(seed, harms, hits=0) for seed in range(8)] for harms in (old, new)), **more))


@pytest.mark.costly
@pytest.mark.parametrize("kind", ["slow", "stale"])
def test_the_users_who_lose_most_are_not_said_to_be_the_only_ones(kind):
    text = verdict([], [Harm(kind, 0, "read", 1), Harm(kind, 1, "read", 3)])
    assert "other users are affected too" in text
    assert "other users are affected too" not in verdict([], [Harm(kind, 0, "read", 1)])


@pytest.mark.costly
@pytest.mark.parametrize("is_bound", [0, 1])
def test_a_loss_that_only_the_metric_shows_may_be_a_lag(is_bound):
    metrics = [{"writes_lost": count, "writes_lost_is_bound": is_bound} for count in (0, 5)]
    assert "new is worse than old: it has 5 lost writes, not 0" in verdict([], [], metrics=metrics)


def downtime(word, certainty, shares=(1, 0.6)):
    values, shares = ((0, 8_100), shares) if word == "worse" else ((8_100, 0), shares[::-1])
    texts = dict(zip("ab", map(SERVED.text, shares), strict=True))
    return Finding(word, certainty, "users", DOWNTIME.name, DOWNTIME.title, texts, values, measure=DOWNTIME)


def test_a_possible_gain_excuses_no_loss():
    findings = downtime("worse", Certainty.SURE), downtime("better", Certainty.POSSIBLE)
    judged = SideVerdict("b", "new", "old", findings, (), (), (), seeds=3, is_identical=False)
    assert (
        sentence(judged)
        == "new is worse than old: it responds to 60% of requests on time, not 100%, over the whole run."
    )


def test_a_gain_beside_a_possible_loss_is_undecided():
    findings = downtime("better", Certainty.SURE), downtime("worse", Certainty.POSSIBLE, shares=(0.9, 0.8))
    judged = SideVerdict("b", "new", "old", findings, (), (), (), seeds=3, is_identical=False)
    assert judged.outcome == "undecided"
    assert sentence(judged) == (
        "new may be a trade-off against old: it responds to 100% of requests on time, not 60%, over the whole run; "
        "but it responds to 80% of requests on time, not 90%, over the whole run, which may be chance."
    )


@pytest.mark.parametrize(("p99s_ms", "outcome"), [((150, 70, 190), "undecided"), ((101, 70, 190), "better")])
def test_a_gain_beside_a_worse_median_that_no_test_confirms_is_undecided(p99s_ms, outcome):
    def runs(p50_ms, p99s_ms):
        return [stored(seed, {"latency_p50_ms": p50_ms, "latency_p99_ms": ms}) for seed, ms in enumerate(p99s_ms)]

    sides = [Runs("old", runs(50, (100, 100, 100))), Runs("new", runs(5, p99s_ms))]
    (judged,) = verdicts_of(compare_sides(sides))
    assert judged.outcome == outcome


def test_equal_figures_are_not_quoted():
    findings = (downtime("worse", Certainty.SURE, shares=(0.9, 0.9)),)
    judged = SideVerdict("b", "new", "old", findings, (), (), (), seeds=3, is_identical=False)
    assert sentence(judged) == "new is worse than old: it is worse in percentage on time, over the whole run."


def test_the_json_calls_an_undecided_availability_answered_also_with_labels():
    undecided = (OpenQuestion("availability, read", "availability[op=read]"), OpenQuestion("what users saw"))
    judged = SideVerdict("b", "new", "old", (), (), undecided, (), seeds=3, is_identical=False)
    assert judged.to_json()["undecided"] == ["answered, read", "what users saw"]
