"""Transfers that are whole, and one event for each order: histories that are right, wrong and empty."""

from typing import Any

import pytest

from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.checkers.final_state.order_events import events_told
from splitbrain.experiments.measure.checkers.final_state.transfers import transfers_kept, transfers_whole

ACCOUNTS = ("east/k", "west/k")


def operation(begin: int, function: str, value: Any, result: Any = None, outcome: Any = "ok") -> Operation:
    """It takes a moment, and begins at a second."""
    begin *= SECOND
    return Operation(
        process=begin // SECOND,
        node=0,
        workload="transfers",
        function=function,
        key="k",
        value=value,
        intended_ns=begin,
        invoke_ns=begin,
        return_ns=None if outcome == "info" else begin + 1,
        outcome=outcome,
        result=result,
        error=None,
    )


def read(begin: int, east: int, west: int) -> Operation:
    return operation(begin, "read", ACCOUNTS, tuple(zip(ACCOUNTS, (east, west), strict=True)))


def move(begin: int, amount: int, outcome: str = "ok") -> Operation:
    """From east to west."""
    return operation(begin, "transfer", tuple(zip(ACCOUNTS, (-amount, amount), strict=True)), outcome=outcome)


@pytest.mark.parametrize(
    ("history", "whole", "kept"),
    [
        ([], "unknown", "unknown"),
        ([move(10, 5)], "unknown", "unknown"),
        ([move(10, 5), read(20, 95, 105)], True, True),
        ([move(10, 5), read(20, 95, 100), read(30, 95, 105)], False, True),  # half of it was seen
        ([move(10, 5), read(20, 100, 100)], True, False),  # acknowledged, and lost
        ([move(10, 5), read(20, 90, 110)], True, False),  # carried out twice
        ([move(10, 5, "fail"), read(20, 95, 105)], True, False),
        ([move(10, 5, "info"), read(20, 95, 105)], True, True),
        ([move(10, 5, "info"), read(20, 100, 100)], True, True),
        ([move(10, 5, "info"), read(20, 95, 100)], False, False),
        ([move(10, 120), read(20, -20, 220)], True, False),
        ([read(20, 100, 100), move(30, 5)], True, True),  # nobody read it afterwards
        ([move(20, 5, "info"), read(20, 95, 100)], False, "unknown"),  # it may have been half way
        ([move(20, 5, "fail"), read(20, 95, 100)], False, "unknown"),
    ],
)
def test_transfers(history: list[Operation], whole: Any, kept: Any) -> None:
    assert (transfers_whole(history).valid, transfers_kept(history).valid) == (whole, kept)


def test_many_transfers_without_an_answer_can_not_be_judged() -> None:
    history = [move(10 + place, 1 << place, "info") for place in range(18)]
    assert transfers_kept([*history, read(99, 100, 100)]).valid == "unknown"


@pytest.mark.parametrize(
    ("orders", "events", "found"),
    [
        ((1, 2), (2, 1), {}),
        ((1,), (1,), {"order-lost": 1}),
        ((1, 2), (1,), {"event-lost": 1}),
        ((1, 2), (1, 2, 3), {"event-phantom": 1}),
        ((1, 2), (1, 2, 2), {"event-doubled": 1}),
    ],
)
def test_events(orders: tuple[int, ...], events: tuple[int, ...], found: dict[str, int]) -> None:
    """Orders 1 and 2 were acknowledged."""
    history = [operation(10, "add", 1), operation(20, "add", 2)]
    verdict = events_told([*history, operation(30, "read", None, (orders, events))])
    assert (verdict.valid, verdict.evidence["counts"]) == (not found, found)
    assert events_told(history).valid == "unknown"


@pytest.mark.parametrize(("healed_s", "kept"), [(5, False), (18.5, False), (19.5, "unknown"), (21, False)])
def test_an_abandoned_transfer_has_a_second_after_the_last_fault_before_the_read(healed_s, kept) -> None:
    history = [move(10, 5, "info"), read(20, 95, 100)]
    assert transfers_kept(history, [int(healed_s * SECOND)]).valid == kept


@pytest.mark.parametrize(
    ("east", "west", "kept"),
    [(95, 105, True), (95, 100, "unknown"), (90, 110, False), (105, 100, False)],
    ids=["whole", "half", "twice", "undone twice"],
)
def test_a_fault_excuses_only_a_part_of_an_abandoned_transfer(east: int, west: int, kept: Any) -> None:
    history = [move(10, 5, "info"), read(20, east, west)]
    assert transfers_kept(history, [int(19.5 * SECOND)]).valid == kept


def test_a_customer_that_is_judged_does_not_make_up_for_a_part_of_a_transfer() -> None:
    other = operation(21, "read", ("east/o", "west/o"), (("east/o", 100), ("west/o", 100)))
    assert transfers_kept([move(10, 5, "info"), read(20, 95, 100), other], [int(19.5 * SECOND)]).valid == "unknown"


def test_an_event_has_a_second_after_its_order() -> None:
    late = [operation(10, "add", 1), operation(30, "add", 2)]
    assert events_told([*late, operation(30, "read", None, ((1, 2), (1,)))]).valid == "unknown"
    assert events_told([*late, operation(30, "read", None, ((1, 2), ()))]).valid is False
    assert events_told([*late, operation(30, "read", None, ((1, 2), (1, 1)))]).valid is False
