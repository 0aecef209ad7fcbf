"""Event stores and accounts made of events: histories that are right, wrong and empty."""

from typing import Any

import pytest

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.history.ledger import ledger
from splitbrain.experiments.measure.checkers.history.streams import streams


def operation(begin: int, function: str, value: Any, result: Any = None, outcome: Any = "ok") -> Operation:
    """It takes 5 ns."""
    return Operation(
        process=begin,
        node=0,
        workload="ledger",
        function=function,
        key="a",
        value=value,
        intended_ns=begin,
        invoke_ns=begin,
        return_ns=None if outcome == "info" else begin + 5,
        outcome=outcome,
        result=result,
        error=None,
    )


def move(begin: int, amount: int, version: int = 0, cents: int = 0, outcome: str = "ok") -> Operation:
    """Its event has the time of its version."""
    return operation(begin, "move", amount, (version, cents, 10 * version), outcome)


def look(begin: int, version: int, cents: int) -> Operation:
    return operation(begin, "look", None, (version, cents, 10 * version))


def past(begin: int, version: int, cents: int, until: int) -> Operation:
    return operation(begin, "past", 0, (version, cents, 10 * version, until))


FIRST, SECOND = move(10, 5, 1, 500), move(20, -2, 2, 300)


@pytest.mark.parametrize(
    ("history", "found"),
    [
        ([FIRST, SECOND, look(30, 1, 500), past(40, 1, 500, 19)], set()),
        ([FIRST, SECOND, look(30, 0, 0)], set()),  # late, and right
        ([FIRST, SECOND, look(30, 2, 500)], {"two-balances"}),  # an event was skipped
        ([FIRST, move(20, -2, 2, 500)], {"wrong-sum"}),
        ([FIRST, move(20, -7, 2, -200)], {"below-zero"}),
        ([FIRST, move(20, 5, 1, 500)], {"doubled", "reordered"}),
        ([FIRST, SECOND, past(40, 1, 500, 25)], {"past-missed"}),
        ([FIRST, past(21, 1, 500, 25), SECOND], set()),  # nobody had moved the rest when it was asked for
        ([look(10, 1, 500), move(20, 5, 1, 500)], {"reordered"}),
        ([FIRST, look(30, 2, 300)], {"phantom"}),  # nobody has moved that
        ([FIRST, move(20, -2, outcome="info"), look(30, 2, 300)], set()),
        ([FIRST, move(20, -2, outcome="fail"), look(30, 2, 300)], {"phantom"}),
    ],
)
def test_answers_of_an_account_fit_one_sequence(history: list[Operation], found: set[str]) -> None:
    verdict = ledger(history)
    assert set(verdict.evidence["counts"]) == found
    assert verdict.valid is (not found)


def append(begin: int, data: Any, expected: int | None, version: int, outcome: str = "ok", name: str = "") -> Operation:
    value = (expected, name, 1, ("put",), (data,), None, "")
    return operation(begin, "append", value, (version, 10 * version, "", False), outcome)


def read(begin: int, since: int, *events: tuple[int, int, Any]) -> Operation:
    """Events as (version, time, data)."""
    columns = [("a", version, time, 1, "put", data) for version, time, data in events]
    return operation(begin, "read", (since, None), tuple(zip(*columns, strict=True)) or ((),) * 6)


ONE, TWO = append(10, "x", 0, 1), append(20, "y", 1, 2)
NOTHING = operation(25, "append", (2, "7.1", 1, (), (), None, ""), (2, 20, "", False))
LATE = operation(30, "append", (0, "7.1", 1, ("put",), ("x",), None, ""), (2, 20, "", True))  # a copy of that


@pytest.mark.parametrize(
    ("history", "found"),
    [
        ([ONE, TWO, read(30, 0, (1, 10, "x"), (2, 20, "y"))], set()),
        ([ONE, TWO, read(30, 0, (2, 20, "y"))], {"gap"}),
        ([ONE, TWO, read(30, 1, (2, 25, "y"))], {"two-events"}),  # the store has lost the one, and taken another
        ([ONE, append(20, "y", None, 1), read(30, 0, (1, 10, "x"))], {"two-events"}),  # it was taken for a copy
        ([ONE, append(20, "y", 0, 2), read(30, 0, (1, 10, "x"))], {"unexpected"}),
        ([ONE, append(20, "y", 0, 2, name="7.1"), append(20, "y", 1, 2, name="7.1"), read(30, 0, (1, 10, "x"))], set()),
        ([ONE, TWO, NOTHING, LATE, read(30, 0, (1, 10, "x"))], set()),  # all was as wanted
        ([ONE, append(20, "y", 1, 2, "fail"), read(30, 1, (2, 20, "y"))], {"phantom"}),
        ([ONE, append(20, "y", 1, 2, "info"), read(30, 1, (2, 20, "y"))], set()),
    ],
)
def test_a_stream_is_one_sequence(history: list[Operation], found: set[str]) -> None:
    verdict = streams(history)
    assert set(verdict.evidence["counts"]) == found
    assert verdict.valid is (not found)


@pytest.mark.parametrize("judge", [ledger, streams])
def test_without_an_answer_nothing_is_known(judge: Any) -> None:
    assert judge([]).valid == "unknown"
