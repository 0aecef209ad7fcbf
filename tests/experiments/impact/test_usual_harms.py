"""Which harms need no fault, on evidence that is written out by hand."""

import pytest
from msgspec.structs import replace
from support.stores import made_harms
from support.stores.made_evidence import (
    EU,
    USERS,
    Hit,
    Step,
    impact_of,
    made,
    outage,
    plan_with,
)

from splitbrain.experiments.results.impact import run_impact
from splitbrain.experiments.results.store.harms import NO_ROW


@pytest.mark.parametrize(
    ("hit", "users", "length_s"),
    [
        (Hit(0, 30, "stale"), USERS, 30),
        (Hit(0, 30, "stale", users=EU), USERS[:1], 30),
        (Hit(10, 15, "stale"), USERS, 5),
    ],
)
def test_stale_reads_at_a_steady_rate_are_one_harm_of_the_whole_run(hit, users, length_s):
    (found,) = impact_of(made([], [hit])).usual_harms
    assert (found.users, found.length_ms / 1e3) == (users, pytest.approx(length_s, abs=0.05))


def test_failures_at_their_usual_rate_are_counted_by_step_and_are_no_harm():
    hits = [Hit(0.1, 30, every=25)]
    impact = impact_of(made([Step(5), Step(20)], hits), made([], hits))
    counts = sorted((usual.fault, usual.row, usual.count) for usual in impact.as_usual)
    assert (impact.harms, counts) == ((), [("", NO_ROW, 10), ("A", 1, 30), ("B", 2, 20)])


@pytest.mark.parametrize(
    ("usual", "is_usual"), [({"count": 70}, True), ({"count": 50}, False), ({"count": 70, "item": "other"}, False)]
)
def test_a_loss_is_usual_if_the_calm_run_lost_about_as_many_of_its_kind(usual, is_usual):
    loss = made_harms.grave("lost", count=100)
    calm = run_impact.Calm(made([], []), harms=(replace(loss, **usual),))
    impact = run_impact.impact_of(plan_with(), made([Step(5)], [], losses=(loss,)), calm)
    assert (impact.usual_harms, impact.harms) == (((loss,), ()) if is_usual else ((), (loss,)))


@pytest.mark.parametrize(("usual", "count"), [([], 1), ([outage(2, 2.04, users=EU)], 0)])
def test_one_failure_is_a_harm_for_users_who_never_fail(usual, count):
    assert len(impact_of(made([Step(5)], [*usual, outage(6, 6.04, users=EU)])).harms) == count
