"""Transactions over several services, and the events of orders."""

import pytest
from support.histories.timelines import fail, final_metrics_of, info, metrics_of, ok

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.distributed import Decided, EventTaken, OrderKept, Promised, TakenBack
from splitbrain.actors.history import CallBegan
from splitbrain.cluster.topology import Topology

SPANS_MS = {
    "warm-up": (0, 900),
    "a": (2_000, 2_020),
    "b": (3_000, 3_400),
    "c": (4_000, 4_030),
    "d": (5_000, 5_010),
    "e": (6_000, 6_050),
}


def test_a_participant_is_blocked_from_its_promise_to_the_decision_or_the_end():
    events = []
    for name, (begin_ms, end_ms) in SPANS_MS.items():
        events += [(begin_ms, 0, Promised(name)), (end_ms, 0, Decided(name, committed=True))]
    assert metrics_of(events=events)["blocked_max_ms"] == 400
    assert metrics_of(events=events[:-1])["blocked_max_ms"] == 12_000 - 6_000


def test_an_event_lags_from_its_order_to_its_effect():
    events = []
    for name, (begin_ms, end_ms) in SPANS_MS.items():
        events += [(begin_ms, 0, OrderKept(name)), (end_ms, 1, EventTaken(name))]
    metrics = metrics_of(events=events)
    assert metrics["event_lag_p50_ms"] == 30
    assert metrics["event_lag_max_ms"] == 400
    assert metrics_of(events=events[:-1])["event_lag_max_ms"] is None


def test_a_read_is_partial_unless_two_accounts_have_their_200_together():
    balances = [(900, 90, 100), (2_000, 90, 100), (3_000, 90, 110), (4_000, 100, 110)]
    reads = [ok(due_ms, 10, value=("a", "b"), result=(("a", a), ("b", b))) for due_ms, a, b in balances]
    assert metrics_of(reads)["partial_reads"] == 2


def test_a_step_that_is_undone_twice_is_one_compensation():
    events = [(at_ms, 0, TakenBack(step)) for at_ms, step in [(999, "a"), (1_000, "b"), (2_000, "c"), (3_000, "c")]]
    assert metrics_of(events=events)["compensations"] == 2


def test_the_last_read_pairs_orders_with_events():
    orders, events = (1, 2, 3, 4, 5), (4, 5, 5, 5, 6, 7)
    history = [ok(1_000 + order, 10, "add", value=order) for order in orders]
    history += [info(1_100, 10, "add", value=6), info(1_200, 10, "add", value=7)]
    metrics = final_metrics_of([*history, ok(10_000, 10, result=(orders, events))], model="orders")
    assert metrics["events_lost"] == 3
    assert metrics["events_phantom"] == 2
    assert metrics["events_doubled"] == 1


@pytest.mark.parametrize(("decided_ms", "blocked_ms"), [(999, None), (1_000, 1_000 - 200)])
def test_a_wait_for_a_decision_counts_whole_if_it_outlasts_the_warm_up(decided_ms, blocked_ms):
    events = [(200, 0, Promised("a")), (decided_ms, 0, Decided("a", committed=True))]
    assert metrics_of(events=events)["blocked_max_ms"] == blocked_ms


def test_a_participant_with_several_servers_is_blocked_from_its_first_promise_to_its_last_decision():
    promises = [(2_000, 0, Promised("a")), (2_100, 1, Promised("a"))]
    decisions = [(2_200, 0, Decided("a", committed=True)), (2_700, 1, Decided("a", committed=True))]
    assert metrics_of(events=promises + decisions)["blocked_max_ms"] == 700


@pytest.mark.parametrize(("function", "until_ms"), [("outcome", 12_000), ("read", 2_600)])
def test_an_undecided_promise_outlasts_an_election_only_if_the_new_leader_asks_for_the_outcome(function, until_ms):
    call = CallBegan(process=1, cause=-1, cause_serial=0, service="n", function=function, key="a", value=None)
    elections = [(100, 0, RoleChanged("leader", 1)), (2_600, 1, RoleChanged("leader", 2))]
    events = [*elections, (2_000, 0, Promised("a")), (3_000, 1, call)]
    assert metrics_of(events=events)["blocked_max_ms"] == until_ms - 2_000


@pytest.mark.parametrize(("server", "lag_ms"), [(1, 30), (2, 500)])
def test_an_event_that_is_taken_again_lags_longer_only_if_another_server_takes_it(server, lag_ms):
    """That is a new leader, which lacks the first effect."""
    events = [(1_000, 0, OrderKept("a")), (1_030, 1, EventTaken("a")), (1_500, server, EventTaken("a"))]
    topology = Topology.of({"shop": ["us"], "mail": ["us", "us"]})
    assert metrics_of(events=events, topology=topology)["event_lag_max_ms"] == lag_ms


@pytest.mark.parametrize(("kept_ms", "lag_ms"), [(11_599, None), (11_600, 400)])
def test_an_event_is_overdue_once_it_has_taken_longer_than_any_other(kept_ms, lag_ms):
    events = [(2_000, 0, OrderKept("a")), (2_400, 1, EventTaken("a")), (kept_ms, 0, OrderKept("b"))]
    assert metrics_of(events=events)["event_lag_max_ms"] == lag_ms


@pytest.mark.parametrize(
    ("transfer", "partial_reads"),
    [
        (ok(1_500, 10, "transfer", value=(("a", -10), ("b", 10))), 1),
        (info(1_500, 10, "transfer", value=(("a", -10), ("c", 10))), None),
        (fail(1_500, 10, "transfer", value=(("a", -10), ("c", 10))), 1),
    ],
)
def test_a_total_shows_no_partial_transfer_if_money_may_have_left_the_accounts(transfer, partial_reads):
    read = ok(2_000, 10, value=("a", "b"), result=(("a", 90), ("b", 100)))
    assert metrics_of([transfer, read])["partial_reads"] == partial_reads


@pytest.mark.parametrize(("took_ms", "phantoms"), [(1_000, 1), (1_001, None)])
def test_an_event_is_no_phantom_while_its_order_is_under_way(took_ms, phantoms):
    history = [
        ok(2_000, 10, "add", value=1),
        info(9_000, took_ms, "add", value=2),
        ok(10_000, 10, result=((1,), (1, 2))),
    ]
    assert final_metrics_of(history, model="orders")["events_phantom"] == phantoms
