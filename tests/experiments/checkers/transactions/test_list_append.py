"""Transactions on lists: which anomalies they show, and which levels they keep."""

from typing import Any

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.histories.transactions import (
    Txn,
    any_order,
    at_once,
    drawn,
    has_an_order,
    history_of,
    in_turn,
    real_time,
    steps_of,
)

from splitbrain.experiments.measure.checkers.transactions.levels import LEVELS, broken_by
from splitbrain.experiments.measure.checkers.transactions.list_append import list_append
from splitbrain.experiments.measure.checkers.verdict import Verdict


def judged(txns: list[Txn], level: str = "strict-serializable") -> Verdict:
    return list_append(history_of(txns), consistency=level)


FAILED = Txn(steps_of("x+1"), "fail")
UNKNOWN = Txn(steps_of("x+2"), "info")


@pytest.mark.parametrize(
    ("txns", "kinds", "breaks"),
    [
        (at_once("x+1 y+1", "x+2 y+2", "x=1,2 y=2,1"), {"G0"}, {"read-uncommitted"}),
        ([FAILED, *at_once("x=1")], {"G1a"}, {"read-committed"}),
        (at_once("x+1 x+2", "x=1"), {"G1b", "G-single"}, {"read-committed"}),
        (at_once("x+1 y=1", "x+2 y+1", "x=1,2"), {"G1c"}, {"read-committed"}),
        (at_once("x+1 y+1", "x+2 y=", "x=1,2"), {"G-single"}, {"consistent-view", "repeatable-read"}),
        (at_once("x+1", "x=1 y=", "y+1", "y=1 x="), {"G-nonadjacent"}, {"snapshot-isolation", "repeatable-read"}),
        (at_once("x+1 y=", "y+1 x="), {"G2-item"}, {"repeatable-read"}),
        (at_once("x+0", "x=0 x+1", "x=0 x+2"), {"lost-update", "G2-item"}, {"cursor-stability", "ROLA"}),
        ([FAILED, *at_once("x+3", "x=1,3")], {"G1a", "dirty-update"}, {"read-committed"}),
        ([FAILED, UNKNOWN, *at_once("x+3", "x=1,2,3")], {"G1a", "dirty-update"}, {"read-committed"}),
        (at_once("x+1", "x+2", "x=1,2,1"), {"duplicate-elements"}, {"read-uncommitted"}),
        (at_once("x+1", "x+2", "x=2", "x=1,2,1"), {"duplicate-elements", "incompatible-order"}, {"read-uncommitted"}),
        ([FAILED, *at_once("x+3 x+4", "x=3,1,4")], {"G1a", "dirty-update"}, {"read-committed"}),  # no cycle of writes
        (at_once("x+1", "x+2", "x+3", "x=1,3", "x=1,2,3"), {"incompatible-order"}, {"read-committed"}),
        (at_once("x+1 x+2", "x+3", "x=2,1,3"), {"cyclic-versions"}, {"read-uncommitted"}),
        (at_once("x+1", "x=1 x="), {"internal", "G-single"}, {"read-atomic", "consistent-view", "repeatable-read"}),
        (at_once("x+3 x="), {"internal", "own-write-unseen"}, {"read-uncommitted"}),
        (at_once("x=1 x+1"), {"future-read"}, {"read-committed"}),
        (at_once("x+1", "x=1,7"), {"unwritten-read"}, {"read-uncommitted"}),
        (in_turn("x+1", "x+2", "x=1", "x=1,2"), {"G-single-realtime"}, {"strong-snapshot-isolation"}),
        (
            in_turn("x+1", "x+2", "x=1", "x=1,2", processes=(0, 1, 1, 2)),
            {"G-single-process", "G-single-realtime"},
            {"strong-session-snapshot-isolation"},
        ),
    ],
)
def test_each_anomaly_is_found_by_its_name(txns: list[Txn], kinds: set[str], breaks: set[str]) -> None:
    verdict = judged(txns)
    assert verdict.valid is False
    assert set(verdict.evidence["anomalies"]) == kinds
    assert set(verdict.evidence["breaks"]) == breaks


@pytest.mark.parametrize(
    "txns",
    [
        at_once("x= x+1 x+2", "x=1,2"),  # one transaction may write twice over what it read
        at_once("y= x+3 x=3 x+4 x=3,4"),
        at_once("x=", "x+1", "x+2"),  # no order of what nobody read
        [Txn(steps_of("x+2 y="), "info"), *at_once("x+1 y+1", "x=1,2 y=1")],  # nobody knows what it read
    ],
)
def test_where_an_order_is_possible_nothing_is_claimed(txns: list[Txn]) -> None:
    assert judged(txns).valid is True


@given(st.integers(0, 2**32))
def test_a_read_whose_answer_is_missing_accuses_nobody(seed: int) -> None:
    """It is no read of an empty list."""
    history = [msgspec.structs.replace(one, result=None) for one in history_of(drawn(seed, mistakes=0.3))]
    assert list_append(history).valid is not False


@given(st.integers(0, 2**32), st.integers(1, 3), st.integers(2, 5), st.sampled_from((0.0, 0.2)))
def test_nothing_is_made_up_where_an_element_is_appended_twice(
    seed: int, one: int, other: int, mistakes: float
) -> None:
    def renamed(value: Any) -> Any:
        return tuple(map(renamed, value)) if isinstance(value, tuple) else one if value == other else value

    txns = [
        txn._replace(steps=tuple((kind, key, renamed(value)) for kind, key, value in txn.steps))
        for txn in drawn(seed, mistakes=mistakes)
    ]
    assert judged(txns).valid is not False or not has_an_order(txns, real_time)


def test_read_write_edges_side_by_side_are_no_matter_of_snapshots() -> None:
    """Generalised snapshot isolation forbids only cycles whose read-write edges stand apart."""
    txns = at_once("x= z=3", "y= x+1", "y+2 z+3")
    assert judged(txns, "snapshot-isolation").valid is True
    assert judged(txns, "serializable").valid is False


def test_a_level_is_judged_by_what_it_forbids_and_the_next_one_is_told() -> None:
    verdict = judged(at_once("x+1 y=", "y+1 x="), "read-committed")
    assert verdict.valid is True
    assert verdict.evidence["keeps"] == ["strong-snapshot-isolation"]
    assert verdict.evidence["broken_by"]["operations"] == [0, 1]


@pytest.mark.costly
@given(st.integers(0, 2**32), st.sampled_from(list(LEVELS)))
def test_what_is_shown_breaks_the_level_that_was_asked_for(seed: int, level: str) -> None:
    verdict = judged(drawn(seed, mistakes=0.3), level)
    assert verdict.valid is not False or level in broken_by([verdict.evidence["broken_by"]["anomaly"]])


def test_write_skew_is_not_shown_for_a_snapshot_that_was_broken_by_more_transactions() -> None:
    txns = at_once("x= y+1", "y= x+2", "a+1 b+1", "b=1 c+1", "c=1 a=")
    assert judged(txns, "snapshot-isolation").evidence["broken_by"]["operations"] == [2, 3, 4]


def test_a_level_is_not_said_to_hold_if_not_all_that_it_forbids_is_looked_for() -> None:
    """A monotonic view forbids some cycles with one read-write edge, but not all."""
    half = at_once("x+1 y+1", "x=1 y=")
    assert judged(half, "monotonic-view").valid == "unknown"
    assert judged(half, "read-committed").valid is True
    assert judged(half, "parallel-snapshot-isolation").valid is False


def test_places_may_see_writes_in_different_orders_without_losing_their_snapshots() -> None:
    fork = at_once("x+1", "x=1 y=", "y+1", "y=1 x=")
    assert judged(fork).evidence["keeps"] == ["parallel-snapshot-isolation"]
    assert judged(fork, "causal-cerone").valid is True


@pytest.mark.costly
@given(st.integers(0, 2**32), st.sampled_from((0.0, 0.1, 0.3)))
@settings(max_examples=250)
def test_histories_are_judged_as_by_brute_force(seed: int, mistakes: float) -> None:
    txns = drawn(seed, mistakes=mistakes)
    kept = not judged(txns).evidence["breaks"]
    assert kept is has_an_order(txns, real_time)
    assert (judged(txns, "serializable").valid is not False) is has_an_order(txns, any_order)
    assert kept or mistakes > 0
