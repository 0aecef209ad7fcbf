"""Deleted keys, and other values with several possible writers."""

import pytest
from support.histories.planted_transactions import LISTS, PREDICATES, REGISTERS, Planter, correct
from support.histories.transactions import Txn, history_of

from splitbrain.experiments.measure.checkers.transactions import ambiguous
from splitbrain.experiments.measure.checkers.transactions.list_append import list_append
from splitbrain.experiments.measure.checkers.transactions.predicate import predicate
from splitbrain.experiments.measure.checkers.transactions.rw_register import rw_register


def txns(texts: str, timing: str = "at once", at: int = 0, model: str = PREDICATES) -> list[Txn]:
    made = Planter("", "", texts, timing=timing).planted(model, at)
    return [one._replace(process=None) for one in made]


def test_a_row_that_comes_back_in_a_range_is_a_phantom() -> None:
    history = history_of([*txns("x=7 x<"), *txns("*= *=x5 | x= x<5", at=50)])
    assert predicate(history, consistency="repeatable-read", initial={"x": 7}).valid is True
    assert predicate(history, consistency="snapshot-isolation", initial={"x": 7}).valid is False


@pytest.mark.parametrize("level", ["serializable", "strict-serializable"])
def test_write_skew_over_rows_that_were_deleted_before_is_found(level: str) -> None:
    history = history_of([*txns("x<1 y<2 z<3 | x=1 y=2 x< y< z=3 z<4", "in turn"), *txns("*=z4 x<5 | *=z4 y<6", at=50)])
    assert predicate(history, consistency=level).valid is False


def test_a_stale_read_of_an_absent_key_is_serializable() -> None:
    history = history_of(txns("x<1 | x=1 x< | x= x<2 | *=", "in turn"))
    assert predicate(history, consistency="serializable").valid is True
    assert predicate(history).evidence["breaks"] == ["strong-snapshot-isolation"]


def test_a_value_that_was_written_twice_is_still_judged() -> None:
    assert rw_register(history_of(txns("x<1 | x<2 | x<1 | x=1", "in turn"))).valid is True
    assert rw_register(history_of(txns("x<1 | x<1 | x<2 | x=1", "in turn"))).valid is False


def test_an_element_that_was_appended_twice_leaves_the_verdict_open() -> None:
    verdict = list_append(history_of(txns("x<1 | x<1 | x=1", "in turn", model=LISTS)))
    assert (verdict.valid, verdict.evidence["keeps"]) == ("unknown", [])


def test_sources_that_were_not_all_tried_give_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ambiguous, "MOST", 1)
    verdict = predicate(history_of(txns("x<1 | x< | x<2 | *=", "in turn")))
    assert (verdict.valid, "several possible sources" in verdict.reason) == ("unknown", True)


@pytest.mark.costly
@pytest.mark.parametrize("snapshots", [False, True])
@pytest.mark.parametrize("model", [REGISTERS, PREDICATES])
def test_a_long_correct_history_with_many_deletes_is_decided(model: str, snapshots: bool) -> None:
    transactions, initial = correct(0, model, 500, snapshots=snapshots)
    level = "snapshot-isolation" if snapshots else "strict-serializable"
    assert predicate(history_of(transactions), consistency=level, initial=initial).valid is True
