"""Transactions on registers: what is known of the order of writes, and what is not claimed."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.histories.transactions import (
    Txn,
    any_order,
    as_registers,
    at_once,
    drawn,
    has_an_order,
    history_of,
    in_turn,
    real_time,
    steps_of,
)

from splitbrain.experiments.measure.checkers.transactions.rw_register import rw_register
from splitbrain.experiments.measure.checkers.verdict import Verdict


def judged(txns: list[Txn], level: str = "strict-serializable", **options: object) -> Verdict:
    return rw_register(
        history_of(one._replace(steps=as_registers(one.steps)) for one in txns), consistency=level, **options
    )


@pytest.mark.parametrize(
    ("txns", "kinds", "breaks"),
    [
        ([Txn(steps_of("x:=1"), "fail"), *at_once("x=1")], {"G1a"}, {"read-committed"}),
        (at_once("x:=1 x:=2", "x=1"), {"G1b", "G-single"}, {"read-committed"}),
        (at_once("x:=1 y=1", "y:=1 x=1"), {"G1c"}, {"read-committed"}),
        (at_once("x= y=1", "y:=1 x:=2"), {"G-single"}, {"consistent-view", "repeatable-read"}),
        # Nobody read x before writing it: yet the second writer had seen the first, and the reader the second.
        (at_once("x:=1 z:=1", "z=1 x:=2 y:=1", "y=1 x=1"), {"G-single"}, {"consistent-view", "repeatable-read"}),
        (at_once("x=1 x:=2", "x=2 x:=1"), {"cyclic-versions", "G0", "G1c"}, {"read-uncommitted"}),
        (at_once("x=1 x:=1"), {"future-read"}, {"read-committed"}),
        (at_once("x=", "x=7"), {"unwritten-read"}, {"read-uncommitted"}),
        (in_turn("x:=1", "x:=2", "x=1"), {"G-single-realtime"}, {"strong-snapshot-isolation"}),
    ],
)
def test_each_anomaly_is_found_by_its_name(txns: list[Txn], kinds: set[str], breaks: set[str]) -> None:
    verdict = judged(txns)
    assert verdict.valid is False
    assert set(verdict.evidence["anomalies"]) == kinds
    assert set(verdict.evidence["breaks"]) == breaks


@pytest.mark.parametrize(
    ("txns", "initial", "kinds", "breaks"),
    [
        (at_once("y=1 x:=1 y:=2", "x=1 y=1"), {"y": 1}, {"G-single"}, {"consistent-view", "repeatable-read"}),
        (at_once("x=1 y=1", "x=1 y:=2", "y=1 x:=2"), 1, {"G2-item"}, {"repeatable-read"}),
        (at_once("x=0 x:=1", "x=0 x:=2"), 0, {"lost-update", "G2-item"}, {"cursor-stability", "ROLA"}),
        (at_once("x=1 x:=2 x=1"), 1, {"internal", "own-write-unseen"}, {"read-uncommitted"}),
        (in_turn("x:=1", "x=2"), 2, {"G-single-realtime"}, {"strong-snapshot-isolation"}),
    ],
)
def test_anomalies_with_initial_values_are_found_by_their_names(txns, initial, kinds, breaks):
    verdict = judged(txns, initial=initial)
    assert (set(verdict.evidence["anomalies"]), set(verdict.evidence["breaks"])) == (kinds, breaks)


@pytest.mark.parametrize(
    "txns",
    [
        at_once("x:=1 y:=2", "x:=2 y:=1"),  # perhaps a cycle of writes, but nobody saw it
        at_once("y= x:=2 x=2 x:=1 x=1"),
        at_once("x:=1", "x:=2", "x=1", "x=2"),
    ],
)
def test_where_an_order_is_possible_nothing_is_claimed(txns: list[Txn]) -> None:
    assert judged(txns).valid is True


def test_the_first_value_can_be_told() -> None:
    txns = at_once("x=0 x:=1", "x=")
    assert judged(txns, initial=0).valid is False
    assert judged(at_once("x=0 x:=1", "x=0"), initial=0).valid is True
    assert set(judged(at_once("x=5"), initial=0).evidence["anomalies"]) == {"unwritten-read"}


@pytest.mark.costly
@given(st.integers(0, 2**32), st.integers(1, 4), st.sampled_from((0.0, 0.25)))
def test_nothing_is_made_up_where_the_first_value_is_written_again(seed: int, again: int, mistakes: float) -> None:
    txns = [
        one._replace(steps=tuple((kind, key, None if value == again else value) for kind, key, value in one.steps))
        for one in drawn(seed, mistakes=mistakes, lists=False)
    ]
    assert judged(txns).valid is not False or not has_an_order(txns, real_time)


@pytest.mark.costly
@given(st.integers(0, 2**32), st.sampled_from((0.0, 0.25, 0.5)))
@settings(max_examples=250)
def test_histories_are_judged_as_by_brute_force(seed: int, mistakes: float) -> None:
    txns = drawn(seed, mistakes=mistakes, lists=False)
    assert (judged(txns).valid is not False) is has_an_order(txns, real_time)
    assert (judged(txns, "serializable").valid is not False) is has_an_order(txns, any_order)
