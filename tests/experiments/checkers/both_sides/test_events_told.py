"""`events-told` accuses no history of a correct system, and passes none with a planted anomaly."""

from collections.abc import Iterator
from typing import Any

import pytest
from support.histories.deliveries import orders_history, values_with
from support.histories.planted_anomalies import History, Planter, assert_found, edited, followed

from splitbrain.experiments.measure.checkers.final_state.order_events import EVENTS_TOLD, events_told

ORDERS, EVENTS = 0, 1  # the parts of a read's result


def with_more(history: History, order: Any, *parts: int) -> History:
    result = [(*shown, order) if part in parts else shown for part, shown in enumerate(history[-1].result)]
    return edited(history, len(history) - 1, result=tuple(result))


def without(history: History, order: Any, *parts: int) -> History:
    result = [
        tuple(one for one in shown if one != order or part not in parts)
        for part, shown in enumerate(history[-1].result)
    ]
    return edited(history, len(history) - 1, result=tuple(result))


def an_order_vanishes(history: History) -> Iterator[History]:
    return (without(history, order, ORDERS, EVENTS) for order in values_with(history, "ok"))


def an_order_is_made_up(history: History) -> Iterator[History]:
    return (with_more(history, order, ORDERS, EVENTS) for order in ("never sent", *values_with(history, "fail")))


def an_order_is_stored_twice(history: History) -> Iterator[History]:
    return (with_more(history, order, ORDERS) for order in history[-1].result[ORDERS])


def an_event_vanishes(history: History) -> Iterator[History]:
    stored = [one for one in values_with(history, "info") if one in history[-1].result[ORDERS]]
    return (without(history, order, EVENTS) for order in (*stored, *values_with(history, "ok")))


def an_event_has_no_order(history: History) -> Iterator[History]:
    dropped = [one for one in values_with(history, "info") if one not in history[-1].result[ORDERS]]
    return (with_more(history, order, EVENTS) for order in (*dropped, *values_with(history, "fail")))


def an_event_has_two_effects(history: History) -> Iterator[History]:
    return (with_more(history, order, EVENTS) for order in history[-1].result[EVENTS])


PLANTERS = (
    Planter("order-lost", "lost-write", an_order_vanishes),
    Planter("order-phantom", "phantom-element", an_order_is_made_up),
    Planter("order-doubled", "duplicate-delivery", an_order_is_stored_twice),
    Planter("event-lost", "lost-write", an_event_vanishes),
    Planter("event-phantom", "phantom-element", an_event_has_no_order),
    Planter("event-doubled", "duplicate-delivery", an_event_has_two_effects),
)


def test_a_correct_history_is_never_accused() -> None:
    for seed in range(200):
        history = orders_history(seed)
        verdict, early = events_told(history), events_told(history[:-1])
        assert verdict.valid is True, (seed, verdict.reason)
        assert early.valid is not False, (seed, early.reason)


@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(events_told, orders_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} == set(EVENTS_TOLD.finds)


def test_without_an_order_nothing_is_known() -> None:
    refused = [one for one in orders_history(0) if one.outcome != "ok"]
    assert events_told(followed(refused, ("read", None, ((), ())))).valid == "unknown"
