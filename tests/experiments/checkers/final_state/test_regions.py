"""Carts, counters and servers that come back: histories that are right, wrong and empty."""

from typing import Any

import pytest

from splitbrain.actors.events.regions import CaughtUp, ChangeHeld
from splitbrain.actors.history import Operation
from splitbrain.actors.settings import SECOND
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.final_state.carts import carts_kept, missing_in
from splitbrain.experiments.measure.checkers.final_state.counts_kept import counts_kept
from splitbrain.experiments.measure.checkers.internal.caught_up import caught_up
from splitbrain.experiments.measure.recording import Observed


def operation(begin: int, function: str, value: Any = None, result: Any = None, outcome: Any = "ok") -> Operation:
    """It takes a moment, and begins at a second."""
    begin *= SECOND
    end = None if outcome == "info" else begin + 1
    return Operation(
        process=begin // SECOND,
        node=0,
        workload="carts",
        function=function,
        key="k",
        value=value,
        intended_ns=begin,
        invoke_ns=begin,
        return_ns=end,
        outcome=outcome,
        result=result,
        error=None,
        ended_ns=end,
    )


def add(begin: int, item: int, outcome: str = "ok") -> Operation:
    return operation(begin, "add", item, item, outcome)


def remove(begin: int, item: int, found: bool = True, outcome: str = "ok") -> Operation:
    return operation(begin, "remove", item, found, outcome)


def read(begin: int, *versions: tuple[int, ...]) -> Operation:
    return operation(begin, "read", None, versions)


@pytest.mark.parametrize(
    ("history", "valid"),
    [
        ([], "unknown"),
        ([add(1, 1)], "unknown"),
        ([add(1, 1), read(2, (1,))], True),
        ([add(1, 1), read(2, ())], False),  # lost
        ([add(1, 1), read(2, ()), read(3, (1,))], True),  # late
        ([add(1, 1), add(2, 2), read(3, (1,), (2,))], True),  # two versions
        ([add(1, 1), read(2, (1, 1))], False),  # twice
        ([read(2, (1,))], False),  # out of thin air
        ([add(1, 1, "fail"), read(2, (1,))], False),
        ([add(1, 1, "info"), read(2, (1,))], True),
        ([add(1, 1, "info"), read(2, ())], True),
        ([add(1, 1), remove(2, 1), read(3, ())], True),
        ([add(1, 1), remove(2, 1), read(3, (1,))], False),  # returned
        ([add(1, 1), remove(2, 1, found=False), read(3, (1,))], True),  # it had not come there yet
        ([add(1, 1), remove(2, 1, outcome="info"), read(3, ())], True),
        ([read(1, ()), add(2, 1)], "unknown"),  # nobody read it afterwards
    ],
)
def test_carts(history: list[Operation], valid: Any) -> None:
    assert carts_kept(history).valid == valid


def test_a_read_is_stale_if_what_it_misses_was_there_before_and_stays() -> None:
    history = [add(1, 1), read(2, ()), add(3, 2), read(4, (1,)), add(5, 3), read(6, (1, 3))]
    assert missing_in(history) == [1, 0, 0]


def count(begin: int, amount: int, outcome: str = "ok") -> Operation:
    return operation(begin, "change", ("add", amount), None, outcome)


@pytest.mark.parametrize(
    ("history", "valid"),
    [
        ([count(1, 5)], "unknown"),
        ([count(1, 5), operation(2, "read", None, 5)], True),
        ([count(1, 5), operation(2, "read", None, 0)], False),
        ([count(1, 5), count(2, -3, "info"), operation(3, "read", None, 2)], True),
        ([count(1, 5), count(2, -3, "info"), operation(3, "read", None, 1)], False),
        ([count(1, 5), count(2, -3, "fail"), operation(3, "read", None, 2)], False),
        ([operation(1, "change", ("write", 5)), operation(2, "read", None, 7)], "unknown"),  # no counter
    ],
)
def test_counters(history: list[Operation], valid: Any) -> None:
    assert counts_kept(history).valid == valid


HELD, AWAY, BACK = ChangeHeld(0, 1), CaughtUp(False), CaughtUp(True)


@pytest.mark.parametrize(
    ("told", "valid"),
    [
        ([(0, HELD)], "unknown"),
        ([(0, HELD), (1, HELD), (2, AWAY), (2, HELD), (2, BACK)], True),
        ([(0, HELD), (1, HELD), (2, AWAY), (2, BACK)], False),
        ([(0, HELD), (2, AWAY), (2, BACK)], True),  # 1 has no more either: 0 may be the one that is cut off
        ([(2, AWAY), (0, HELD), (1, HELD), (2, BACK)], True),  # made since
    ],
)
def test_who_comes_back(told: list[tuple[int, Any]], valid: Any) -> None:
    events = [Observed(time, node, event) for time, (node, event) in enumerate(told)]
    assert caught_up(events, Topology(("a", "b", "c"), 3)).valid == valid
