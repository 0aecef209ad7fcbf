"""Anomalies of stores with siblings. The value of a write is its own, followed by those that it replaces."""

import pytest
from support.histories.timelines import fail, final_metrics_of, info, metrics_of, ok

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.settings import MS
from splitbrain.experiments.measure.metrics.staleness import AgedRead, aged_reads

PUTS = [ok(100, 10, "put", value=("a",)), ok(200, 10, "put", value=("b",)), ok(1_990, 10, "put", value=("c", "a"))]


def test_gets_that_lack_a_value_are_stale_and_those_with_a_replaced_one_have_a_false_conflict():
    gets = [
        ok(999, 10, "get", result=()),
        ok(2_030, 10, "get", result=("a", "b")),
        ok(2_100, 10, "get", result=("a", "b", "c")),
        ok(2_210, 10, "get", result=("c",)),  # b was acknowledged at 210
        ok(2_500, 10, "get", result=("a", "b")),
        ok(10_000, 10, "get", result=("b", "c")),
    ]
    metrics = metrics_of(PUTS + gets, model="siblings")
    assert metrics["stale_reads_share"] == 3 / 5
    assert metrics["stale_age_max_ms"] == 2_000
    assert metrics["false_conflicts"] == 1
    assert metrics["siblings_max"] == 3


@pytest.mark.parametrize(
    ("shown", "lost", "replaced", "deleted"),
    [(("c",), 0, 0, 0), ((), 1, 0, 0), (("a", "c"), 0, 1, 0), (("b", "c"), 0, 0, 1)],
)
def test_the_last_get_shows_lost_replaced_and_deleted_values(shown, lost, replaced, deleted):
    history = [*PUTS, ok(2_500, 10, "delete", value=(None, "b")), ok(10_000, 10, "get", result=shown, server=0)]
    metrics = final_metrics_of(history, events=[(0, 0, RoleChanged("leader", 1))], model="siblings")
    assert metrics["writes_lost"] == lost
    assert metrics["siblings_false"] == replaced
    assert metrics["resurrected"] == deleted


def test_the_age_of_a_get_counts_from_the_last_put_that_was_acknowledged_before_it_began():
    shown_by_due_ms = {50: (), 2_000: ("a", "b"), 2_005: ("a", "b"), 2_030: ("b", "c")}
    gets = [ok(due_ms, 10, "get", result=shown) for due_ms, shown in shown_by_due_ms.items()]
    unacknowledged = [info(2_001, 1, "put", value=("d",)), info(2_500, 10, "get")]
    assert aged_reads(PUTS + gets + unacknowledged) == [
        AgedRead((2_000 - 210) * MS, stale=False),
        AgedRead(5 * MS, stale=True),
        AgedRead(30 * MS, stale=False),
    ]


def test_a_get_after_the_warm_up_has_the_age_of_a_put_in_it():
    gets = [ok(999, 10, "get", result=()), ok(1_000, 10, "get", result=())]
    assert aged_reads(PUTS + gets, since_ns=1_000 * MS) == [AgedRead((1_000 - 210) * MS, stale=True)]


@pytest.mark.parametrize(
    ("write", "ages_ms"),
    [
        (info(2_100, 10, "put", value=("d", "c")), []),
        (info(2_100, 10, "delete", value=(None, "c")), []),
        (ok(2_209, 10, "put", value=("d", "c")), []),
        (ok(2_210, 10, "put", value=("d", "c")), [200]),  # it begins as the get ends
        (fail(2_100, 10, "put", value=("d", "c")), [200]),
        (info(2_100, 10, "put", value=("d", "b")), [200]),
    ],
)
def test_a_get_has_no_age_if_a_write_may_have_replaced_the_last_put(write, ages_ms):
    history = [*PUTS, write, ok(2_200, 10, "get", result=()), ok(5_000, 10, "put", value=("e", "c"))]
    assert [read.age_ns / MS for read in aged_reads(history)] == ages_ms


def test_gets_count_from_the_end_of_the_warm_up_if_they_succeed():
    shown_by_due_ms = {999: ("a", "b", "c"), 1_000: ("a",), 3_000: ("b", "c")}
    puts = [*PUTS[:2], ok(990, 1_010, "put", value=("c", "a"))]
    gets = [ok(due_ms, 10, "get", result=shown) for due_ms, shown in shown_by_due_ms.items()]
    metrics = metrics_of([*puts, *gets, info(4_000, 10, "get")], model="siblings")
    assert metrics["stale_reads_share"] == 1 / 2
    assert metrics["siblings_max"] == 2
    assert metrics["false_conflicts"] == 0


def test_a_conflict_is_false_if_one_value_replaced_the_other_through_a_third():
    history = [*PUTS, info(2_500, 10, "put", value=("d", "c")), ok(3_000, 10, "get", result=("a", "d"))]
    assert metrics_of(history, model="siblings")["false_conflicts"] == 1
