"""Values that were never written to their key, by histories written out."""

import msgspec
import pytest

from splitbrain.actors.history import Operation, Outcome
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.final_state.written import values_written

S = 1_000_000_000


def put(at: int, value: Value, *, key: str = "k1", outcome: Outcome = "ok") -> Operation:
    return one("put", at, key, (value,), None, outcome)


def get(at: int, *shown: Value, key: str = "k1", outcome: Outcome = "ok") -> Operation:
    return one("get", at, key, None, shown, outcome)


def one(function: str, at: int, key: str, value: Value, result: Value, outcome: Outcome) -> Operation:
    """An operation that takes one second from second `at` on."""
    return Operation(
        process=at,
        node=3,
        workload="siblings",
        function=function,
        key=key,
        value=value,
        intended_ns=at * S,
        invoke_ns=at * S,
        return_ns=None if outcome == "info" else (at + 1) * S,
        outcome=outcome,
        result=result,
        error="unavailable" if outcome == "fail" else None,
    )


@pytest.mark.parametrize(
    ("history", "valid"),
    [
        ([put(0, 1), put(0, 2, key="k2"), get(2, 1), get(2, 2, key="k2")], True),
        ([put(0, 1), get(2, 1), get(2, 1, key="k2")], False),
        ([get(2, 1)], False),
        ([put(0, 1, outcome="info"), get(2, 1)], True),  # it may have been stored
        ([put(0, 1, outcome="fail"), get(2, 1)], False),
        ([get(0, 1), put(5, 1)], False),
        ([get(0, 1), put(0, 1)], True),  # at one time
        ([put(0, 1), get(2)], "unknown"),
        ([put(0, 1), get(2, 7, outcome="fail")], "unknown"),
        ([], "unknown"),
    ],
)
def test_each_value_that_a_get_shows_was_put_to_its_key(history: list[Operation], valid: object) -> None:
    assert values_written(history, str).valid == valid


@pytest.mark.parametrize(
    ("history", "why"),
    [
        (
            [put(0, 1, key="k2"), get(2, 1)],
            "k1: operation 1 (get by 3/2, 2000.0-3000.0 ms) returned 1, which was written to key k2",
        ),
        ([get(2, 1)], "k1: operation 0 (get by 3/2, 2000.0-3000.0 ms) returned 1, which no put wrote"),
        (
            [put(0, 1, outcome="fail"), get(2, 1)],
            "k1: operation 1 (get by 3/2, 2000.0-3000.0 ms) returned 1, but operation 0 (put by 3/0, 0.0-1000.0 ms), "
            "which would have written it, failed (unavailable)",
        ),
    ],
)
def test_it_says_where_a_foreign_value_comes_from(history: list[Operation], why: str) -> None:
    verdict = values_written(history, str)
    assert (verdict.reason, verdict.evidence["found"]) == (why, 1)


def test_all_findings_are_counted_and_some_told() -> None:
    evidence = values_written(
        [msgspec.structs.replace(get(2, 1), process=process) for process in range(9)], str
    ).evidence
    assert (evidence["found"], len(evidence["first"])) == (9, 5)
