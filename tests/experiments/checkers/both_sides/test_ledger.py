"""`ledger` accuses no history of correct accounts, and passes none with a planted anomaly."""

from collections.abc import Iterator
from typing import Any

import pytest
from support.histories.event_stores import ledger_history
from support.histories.planted_anomalies import History, Planter, assert_found, followed

from splitbrain.experiments.measure.checkers.history.ledger import LEDGER, ledger

LATE_NS = 10**6  # by the store's clock


def then(history: History, *calls: tuple[Any, ...]) -> History:
    return followed(history, *calls, key="a")


def after(history: History, versions: int, cents: int) -> tuple[int, int, int]:
    """The state of the account a some versions and cents after the end of a history."""
    version, balance, _ = history[-1].result
    return version + versions, balance + cents, LATE_NS + versions


def answers_differ(history: History) -> Iterator[History]:
    for one in history:
        if one.key == "a" and one.outcome == "ok":
            version, cents, at_ns = one.result[:3]
            yield then(history, ("look", None, (version, cents + 100, at_ns)))


def a_movement_is_added_wrongly(history: History) -> Iterator[History]:
    yield then(history, ("move", 5, after(history, 1, 1_000)))


def an_account_is_overdrawn(history: History) -> Iterator[History]:
    yield then(history, ("move", -10_000, after(history, 1, -1_000_000)))


def two_movements_get_one_version(history: History) -> Iterator[History]:
    yield then(history, *[("move", 5, after(history, 1, 500))] * 2)


def a_movement_is_seen_before_it_begins(history: History) -> Iterator[History]:
    yield then(history, ("balance", None, after(history, 1, 500)), ("move", 5, after(history, 1, 500)))


def a_movement_is_made_up(history: History) -> Iterator[History]:
    seen = "balance", None, after(history, 1, 7_700)
    yield then(history, ("move", 77, None, "fail"), seen)
    yield then(history, ("move", 78, None, "info"), seen)
    yield then(history, ("move", 77, None, "info"), seen, ("balance", None, after(history, 2, 15_400)))
    yield then(history, ("balance", None, after(history, 100, 0)))


def the_past_lacks_a_movement(history: History) -> Iterator[History]:
    past = "past", 0, (*history[-1].result, LATE_NS + 9)
    yield then(history, ("move", 5, after(history, 1, 500)), past)
    yield then(history, ("move", 5, None, "info"), ("move", 5, after(history, 2, 1_000)), past)


def the_past_has_a_later_movement(history: History) -> Iterator[History]:
    yield then(history, ("move", 5, after(history, 1, 500)), ("past", 9, (*after(history, 1, 500), LATE_NS)))


PLANTERS = (
    Planter("two-balances", "wrong-total", answers_differ),
    Planter("wrong-sum", "wrong-total", a_movement_is_added_wrongly),
    Planter("below-zero", "", an_account_is_overdrawn),
    Planter("doubled", "lost-update", two_movements_get_one_version),
    Planter("reordered", "writes-reordered", a_movement_is_seen_before_it_begins),
    Planter("phantom", "foreign-value", a_movement_is_made_up),
    Planter("past-missed", "", the_past_lacks_a_movement),
    Planter("past-exceeded", "", the_past_has_a_later_movement),
)


@pytest.mark.parametrize("seeds", [range(100), pytest.param(range(100, 10_000), marks=pytest.mark.slow)])
def test_a_correct_history_is_never_accused(seeds: range) -> None:
    for seed in seeds:
        verdict = ledger(ledger_history(seed))
        assert verdict.valid is True, (seed, verdict.reason)


@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(ledger, ledger_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} - {""} == set(LEDGER.finds)
