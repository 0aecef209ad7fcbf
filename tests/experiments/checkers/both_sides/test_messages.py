"""`messages` accuses no history of a correct broker, and passes none with a planted anomaly."""

from collections.abc import Iterator
from typing import Any

import pytest
from msgspec.structs import replace
from support.histories.broker_logs import NUMBERLESS, POLICIES, correct_history
from support.histories.planted_anomalies import History, Planter, assert_found, edited, followed
from support.search import sized

from splitbrain.experiments.measure.checkers.messages.log import MESSAGES, messages

FAR = 10_000  # an offset after all others, and a new producer


def then(history: History, *calls: tuple[Any, ...]) -> History:
    return followed(history, *calls, key="0")


def append(value: Any, offset: int | None, *, serial: int = 0, life: int = 0, kind: str = "plain") -> tuple[Any, ...]:
    return "append", (-1, FAR, life, serial, kind, ("a",), (value,)), offset, "info" if offset is None else "ok"


def read(begin: int, end: int, *records: tuple[int, Any]) -> tuple[Any, ...]:
    return "read", (begin, 0, True), (end, end, tuple((offset, ("a",), (value,)) for offset, value in records))


def plain_records(history: History, outcome: str = "ok") -> Iterator[tuple[int, int, Any]]:
    """(index of the append, offset, value) of numbered batches outside transactions that the last read shows."""
    offsets = {value: offset for offset, _, (value,) in history[-1].result[2]}
    for index, one in enumerate(history):
        if one.function == "append" and one.outcome == outcome and one.value[1] != NUMBERLESS:
            values = one.value[6] if one.value[4] == "plain" else ()
            yield from ((index, offsets[value], value) for value in values if value in offsets)


def nobody_gets_a_record(history: History) -> Iterator[History]:
    for _, offset, _ in plain_records(history):
        yield [
            replace(one, result=(*one.result[:2], tuple(part for part in one.result[2] if part[0] != offset)))
            if one.function == "read" and one.outcome == "ok"
            else one
            for one in history
        ]


def the_log_begins_too_late(history: History) -> Iterator[History]:
    yield then(history, append("x", FAR), ("bounds", None, (FAR + 1, FAR + 1)))


def one_read_passes_a_record(history: History) -> Iterator[History]:
    for outcome in ("info", "ok"):
        for _, offset, _ in plain_records(history, outcome):
            yield then(history, read(offset, offset + 1))


def two_records_at_one_offset(history: History) -> Iterator[History]:
    yield then(history, append("x", FAR), append("y", FAR, serial=1))
    for _, offset, _ in plain_records(history):
        yield then(history, append("x", None), read(offset, offset + 1, (offset, "x")))


def a_numbered_batch_is_stored_twice(history: History) -> Iterator[History]:
    yield then(history, append("x", FAR), append("x", FAR + 1))
    yield then(history, append("x", FAR), read(FAR + 1, FAR + 2, (FAR + 1, "x")))
    for _, _, value in plain_records(history):
        yield then(history, read(FAR, FAR + 1, (FAR, value)))


def a_later_batch_is_stored_first(history: History) -> Iterator[History]:
    yield then(history, append("x", FAR + 1), append("y", FAR, serial=1))
    yield then(history, append("x", FAR + 1), append("y", None, serial=1), read(FAR, FAR + 1, (FAR, "y")))


def a_record_is_made_up(history: History) -> Iterator[History]:
    yield then(history, read(FAR, FAR + 1, (FAR, "x")))


def a_refused_batch_is_read(history: History) -> Iterator[History]:
    for index, _, _ in plain_records(history):
        if sum(one.value == history[index].value for one in history) == 1:
            yield edited(history, index, outcome="fail", result=None)


def an_aborted_batch_is_read(history: History) -> Iterator[History]:
    aborted = append("x", FAR, kind="open"), ("mark", (FAR, 0, False), None)
    again = append("x", FAR + 2, life=1, kind="open"), ("mark", (FAR, 1, True), None)
    yield then(history, *aborted, read(FAR, FAR + 1, (FAR, "x")))
    yield then(history, *aborted, *again, read(FAR, FAR + 3, (FAR, "x"), (FAR + 2, "x")))


def an_open_batch_is_read(history: History) -> Iterator[History]:
    calls = append("x", FAR, kind="open"), read(FAR, FAR + 1, (FAR, "x"))
    yield then(history, *calls)
    yield then(history, *calls, ("mark", (FAR, 0, True), None))


PLANTERS = (
    Planter("lost", "lost-write", nobody_gets_a_record),
    Planter("lost", "lost-write", the_log_begins_too_late),
    Planter("skipped", "", one_read_passes_a_record),
    Planter("other-value", "", two_records_at_one_offset),
    Planter("doubled", "duplicate-delivery", a_numbered_batch_is_stored_twice),
    Planter("reordered", "writes-reordered", a_later_batch_is_stored_first),
    Planter("phantom", "phantom-element", a_record_is_made_up),
    Planter("G1a", "foreign-value", a_refused_batch_is_read),
    Planter("G1a", "foreign-value", an_aborted_batch_is_read),
    Planter("precommitted-read", "", an_open_batch_is_read),
)


@pytest.mark.costly
@pytest.mark.parametrize(
    "seeds", [range(40), pytest.param(range(40, sized(400, search=3_000)), marks=pytest.mark.slow)]
)
@pytest.mark.parametrize("policy", [None, *POLICIES])
def test_a_correct_history_is_never_accused(seeds: range, policy: Any) -> None:
    for seed in seeds:
        verdict = messages(correct_history(seed, policy))
        assert verdict.valid is True, (seed, verdict.reason)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(messages, correct_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} - {""} == set(MESSAGES.finds)
