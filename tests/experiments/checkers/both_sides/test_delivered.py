"""`delivered` accuses no history of a correct system, and passes none with a planted anomaly."""

from collections.abc import Iterator
from typing import Any

import pytest
from support.histories.deliveries import messages_history, values_with
from support.histories.planted_anomalies import History, Planter, assert_found, edited, followed

from splitbrain.experiments.measure.checkers.final_state.delivered import DELIVERED, delivered


def with_effects(history: History, *effects: Any) -> History:
    return edited(history, len(history) - 1, result=effects)


def a_message_has_no_effect(history: History) -> Iterator[History]:
    for message in values_with(history, "ok"):
        yield with_effects(history, *(one for one in history[-1].result if one != message))


def a_message_has_two_effects(history: History) -> Iterator[History]:
    for message in history[-1].result:
        yield with_effects(history, *history[-1].result, message)


def an_effect_has_no_message(history: History) -> Iterator[History]:
    for message in ("never sent", *values_with(history, "fail")):
        yield with_effects(history, *history[-1].result, message)
    yield followed(with_effects(history, *history[-1].result, "sent later"), ("send", "sent later", None))


PLANTERS = (
    Planter("message-lost", "lost-write", a_message_has_no_effect),
    Planter("message-doubled", "duplicate-delivery", a_message_has_two_effects),
    Planter("message-phantom", "phantom-element", an_effect_has_no_message),
)


def test_a_correct_history_is_never_accused() -> None:
    for seed in range(200):
        verdict = delivered(messages_history(seed))
        assert verdict.valid is True, (seed, verdict.reason)


@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(delivered, messages_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} == set(DELIVERED.finds)


def test_without_an_acknowledged_message_nothing_is_known() -> None:
    refused = [one for one in messages_history(0) if one.outcome != "ok"]
    assert delivered(followed(refused, ("read", None, ()))).valid == "unknown"
