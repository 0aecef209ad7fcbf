"""`long-fork` from both sides: a correct history is never accused, a planted fork never passed."""

from typing import Any

import pytest
from support.histories.invariant_stores import once_written_history
from support.histories.planted_anomalies import History, followed

from splitbrain.experiments.measure.checkers.history.long_fork import LONG_FORK, long_fork

SEEDS = range(30)
PLANTERS = [("long-fork", ""), ("long-fork", "z")]  # and what only one of the two readers reads as well


def txns(history: History, *steps: tuple[tuple[str, str, Any], ...]) -> History:
    return followed(history, *(("txn", one, one) for one in steps))


def test_a_correct_history_is_valid() -> None:
    for seed in SEEDS:
        history, initial = once_written_history(seed)
        assert long_fork(history, initial=initial).valid is True, seed
        assert long_fork(txns(history, (("w", "p", None),)), initial=initial).valid is True, seed


@pytest.mark.parametrize(("kind", "more"), PLANTERS)
def test_a_planted_fork_is_named(kind: str, more: str) -> None:
    for seed in SEEDS:
        history, initial = once_written_history(seed)
        one = ("r", "x", 1), ("r", "y", initial), *(("r", key, initial) for key in more)
        planted = txns(history, (("w", "x", 1),), (("w", "y", 1),), one, (("r", "x", initial), ("r", "y", 1)))
        assert set(long_fork(planted).evidence["counts"]) == {kind}, seed
        assert set(long_fork(txns(planted, (("w", "x", None),))).evidence["counts"]) == {kind}, seed


def test_reads_after_a_delete_are_no_fork_and_are_not_passed() -> None:
    history, _ = once_written_history(0)
    before, after = (("r", "x", 1), ("r", "y", None)), (("r", "x", None), ("r", "y", 1))
    deleted = txns(history, (("w", "x", 1),), before, (("w", "x", None), ("w", "y", 1)), after)
    assert long_fork(deleted).valid == "unknown"


def test_readers_of_their_own_writes_are_no_fork() -> None:
    history, initial = once_written_history(0)
    skew = ((("w", own, 1), ("r", own, 1), ("r", other, initial)) for own, other in ("xy", "yx"))
    assert long_fork(txns(history, *skew), initial=initial).valid is True


def test_each_anomaly_that_the_checker_names_has_a_planter() -> None:
    assert set(LONG_FORK.finds) <= {kind for kind, _ in PLANTERS}
