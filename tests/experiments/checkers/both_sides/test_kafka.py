"""`kafka` accuses no history of a correct log, and passes none with a planted anomaly."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest
from msgspec.structs import replace
from support.histories.kafka_logs import FUNCTIONS, LAST_READER, RARE, correct_history, unfinished_history
from support.histories.planted_anomalies import History, Planter, assert_found, edited, followed
from support.search import sized

from splitbrain.actors.request_formats import Policy
from splitbrain.experiments.measure.checkers.messages.kafka import KAFKA, kafka

FAR = 10_000  # an offset after all others
POLL = (("poll",),)


def poll(key: str, *records: tuple[int, Any]) -> tuple[Any, ...]:
    return "poll", ((key, records),)


def polling(*steps: tuple[Any, ...], outcome: str = "ok") -> tuple[Any, ...]:
    return "txn", POLL * len(steps), steps, outcome


def sending(key: str, *records: tuple[int, Any], outcome: str = "ok") -> tuple[Any, ...]:
    request = tuple(("send", key, value) for _, value in records)
    return "send", request, tuple(("send", key, record) for record in records), outcome


def acknowledged(history: History) -> Iterator[tuple[str, int, Any]]:
    for one in history:
        for step in one.result if one.outcome == "ok" and one.function in ("send", "txn") else ():
            if step[0] == "send" and step[2][0] is not None:
                yield step[1], *step[2]


def triples(history: History) -> Iterator[tuple[Any, ...]]:
    """A partition and three records that follow each other in it, whether their sends were acknowledged or not."""
    for one in history:
        if one.process == LAST_READER and one.function == "poll" and len(one.result[0][1][0][1]) == 3:
            key, records = one.result[0][1][0]
            yield key, *records


def with_polls(history: History, change: Callable[[str, tuple[Any, ...]], tuple[Any, ...]]) -> History:
    """The history in which each poll shows other records."""

    def changed(step: tuple[Any, ...]) -> tuple[Any, ...]:
        return ("poll", tuple((key, change(key, records)) for key, records in step[1])) if step[0] == "poll" else step

    return [
        replace(one, result=tuple(map(changed, one.result))) if one.function in ("poll", "txn") and one.result else one
        for one in history
    ]


def nobody_gets_a_record(history: History) -> Iterator[History]:
    sent = set(acknowledged(history))
    for key, record, *_ in triples(history):
        if (key, *record) in sent:
            yield with_polls(history, lambda _, records, gone=record: tuple(one for one in records if one != gone))


def a_group_passes_a_record(history: History) -> Iterator[History]:
    """No poll has a gap, and no position is known. Polls of unknown outcome would make the verdict unknown."""
    certain = [one for one in history if one.function == "send"]
    calls = sending("c", (0, "x"), (1, "y"), (2, "z")), ("subscribe", ("c",), None)
    yield followed(certain, *calls, polling(poll("c", (0, "x"))), polling(poll("c", (2, "z"))))
    yield followed(certain, *calls, polling(poll("c", (1, "y"))))


def an_unknown_outcome_commits_in_part(history: History) -> Iterator[History]:
    sends = sending("c", (0, "x"), (1, "y"), outcome="info")
    yield followed([one for one in history if one.function == "send"], sends, polling(poll("c", (1, "y"))))


def a_poll_has_a_gap(history: History) -> Iterator[History]:
    for key, first, _, third in triples(history):
        for outcome in ("ok", "fail", "info"):
            yield followed(history, ("subscribe", (key,), None), polling(poll(key, first, third), outcome=outcome))


def between_polls(key: str, first: tuple[int, Any]) -> list[list[tuple[Any, ...]]]:
    """What a consumer may do between two polls without moving."""
    return [
        [],
        [("commit-offsets", ((key, first[0]),), None)],
        [("list-committed-offsets", (), ())],
        [("debug-topic-partitions", (key,), None)],
        [("assign", ("c", key), None)],
        [("assign", ("c",), None, "fail")],
        [("poll", POLL, None, "fail")],
        [("send", (("send", "c", "x"),), None, "info")],
    ]


def a_consumer_jumps(history: History) -> Iterator[History]:
    for key, first, second, third in triples(history):
        begin = ("assign", (key,), None), polling(poll(key, first))
        for between in (*between_polls(key, first), [polling(poll(key, second), outcome="fail")]):
            yield followed(history, *begin, *between, polling(poll(key, third)))
        yield followed(history, begin[0], polling(poll(key, first), poll(key, third)))
        yield followed(history, begin[1], polling(poll(key, third)))


def a_consumer_goes_back(history: History) -> Iterator[History]:
    for key, first, second, _ in triples(history):
        begin = ("assign", (key,), None), polling(poll(key, first, second))
        for between in (*between_polls(key, first), [("poll", POLL, None, "info")]):
            yield followed(history, *begin, *between, polling(poll(key, second)))
        yield followed(history, ("subscribe", (key,), None), polling(poll(key, second, first)))


def two_records_at_one_offset(history: History) -> Iterator[History]:
    yield followed(history, sending("a", (FAR, "x")), sending("a", (FAR, "y")))
    for key, (offset, _), *_ in triples(history):
        yield followed(history, sending(key, (offset, "x")))
        yield followed(history, sending(key, (None, "x")), polling(poll(key, (offset, "x")), outcome="fail"))


def one_record_at_two_offsets(history: History) -> Iterator[History]:
    yield followed(history, sending("a", (FAR, "x")), polling(poll("a", (FAR + 1, "x"))))
    for key, (_, value), *_ in triples(history):
        for outcome in ("ok", "fail", "info"):
            yield followed(history, polling(poll(key, (FAR, value)), outcome=outcome))


def sends_are_swapped(history: History) -> Iterator[History]:
    x, y = (FAR + 1, "x"), (FAR, "y")
    yield followed(history, sending("a", x, y))
    yield followed(history, sending("a", x), ("assign", ("b",), None), sending("a", y))
    for outcome in ("ok", "info"):
        yield followed(history, sending("a", (None, "x"), (None, "y"), outcome=outcome), polling(poll("a", y, x)))


def a_record_is_made_up(history: History) -> Iterator[History]:
    yield followed(history, polling(poll("a", (FAR, "x"))))
    for key, (_, value), *_ in triples(history):
        yield followed(history, polling(poll("b" if key == "a" else "a", (FAR, value))))


def a_failed_send_is_polled(history: History) -> Iterator[History]:
    polled = {value for _, *records in triples(history) for _, value in records}
    for index, one in enumerate(history):
        if one.function == "send" and one.outcome == "ok" and one.value[0][2] in polled:
            yield edited(history, index, outcome="fail", result=None)


def transactions_read_each_other(history: History) -> Iterator[History]:
    def transaction(process: int, own: tuple[int, str], other: tuple[int, str]) -> History:
        steps = ("send", "c", own), poll("c", other)
        return followed(history, ("txn", (("send", "c", own[1]), *POLL), steps), process=process)[-1:]

    yield history + transaction(FAR, (0, "x"), (1, "y")) + transaction(FAR + 1, (1, "y"), (0, "x"))


def a_send_overtakes_what_it_polled(history: History) -> Iterator[History]:
    first = followed(history, sending("c", (0, "x"), (2, "y")))
    call = "txn", (*POLL, ("send", "c", "z")), (poll("c", (0, "x")), ("send", "c", (1, "z")))
    yield first + followed(history, call, process=FAR + 1)[-1:]


def a_record_is_polled_before_it_is_sent(history: History) -> Iterator[History]:
    yield followed(followed(history, polling(poll("c", (0, "x")))), sending("c", (0, "x")), process=FAR + 1)


def a_transaction_polls_its_own_record(history: History) -> Iterator[History]:
    yield followed(history, ("txn", (("send", "c", "x"), *POLL), (("send", "c", (0, "x")), poll("c", (0, "x")))))


def a_commit_is_forgotten(history: History) -> Iterator[History]:
    yield followed(history, ("commit-offsets", (("a", 3),), None), ("list-committed-offsets", ("a",), ()))
    sends = [one for one in history if one.function == "send"]
    for wrong in (2, 4):
        yield followed(
            sends, ("commit-offsets", (("a", 3),), None), ("list-committed-offsets", ("a",), (("a", wrong),))
        )


def a_group_consumes_a_record_twice(history: History) -> Iterator[History]:
    for key, record, *_ in triples(history):
        yield followed(history, *[polling(("poll", key, (record,)))] * 2)


PLANTERS = (
    Planter("lost", "lost-write", nobody_gets_a_record),
    Planter("lost", "lost-write", a_group_passes_a_record),
    Planter("lost", "lost-write", an_unknown_outcome_commits_in_part),
    Planter("skipped", "", a_poll_has_a_gap),
    Planter("skipped", "", a_consumer_jumps),
    Planter("repeated", "non-monotonic-read", a_consumer_goes_back),
    Planter("other-value", "", two_records_at_one_offset),
    Planter("doubled", "duplicate-delivery", one_record_at_two_offsets),
    Planter("reordered", "writes-reordered", sends_are_swapped),
    Planter("phantom", "phantom-element", a_record_is_made_up),
    Planter("G1a", "G1a", a_failed_send_is_polled),
    Planter("G1c", "G1c", transactions_read_each_other),
    Planter("G1c", "G1c", a_send_overtakes_what_it_polled),
    Planter("G1c-realtime", "G1c", a_record_is_polled_before_it_is_sent),
    Planter("precommitted-read", "", a_transaction_polls_its_own_record),
    Planter("committed-offset", "", a_commit_is_forgotten),
    Planter("taken-twice", "duplicate-delivery", a_group_consumes_a_record_twice),
)


@pytest.mark.costly
@pytest.mark.parametrize(
    "seeds", [range(60), pytest.param(range(60, sized(500, search=5_000)), marks=pytest.mark.slow)]
)
def test_a_correct_history_is_never_accused(seeds: range) -> None:
    for seed in seeds:
        verdict, early = kafka(correct_history(seed)), kafka(unfinished_history(seed))
        assert verdict.valid is True, (seed, verdict.reason)
        assert early.valid is not False, (seed, early.reason)


def test_the_histories_have_every_operation_with_every_outcome() -> None:
    found = {(one.function, one.outcome) for seed in range(20) for one in correct_history(seed)}
    assert {function for function, _ in found} == {*FUNCTIONS, *RARE}
    assert found >= {(function, outcome) for function in FUNCTIONS for outcome in ("ok", "fail", "info")}


@pytest.mark.costly
@pytest.mark.parametrize("planter", PLANTERS, ids=str)
@pytest.mark.sampled(every=4)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(kafka, correct_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} - {""} == set(KAFKA.finds)


def test_a_poll_of_unknown_outcome_may_have_consumed_what_nobody_got() -> None:
    before = followed(correct_history(0)[:1], sending("c", (0, "x"), (1, "y")), ("poll", POLL, None, "info"))
    verdict = kafka(followed(before, ("subscribe", ("c",), None), polling(poll("c", (1, "y"))), process=FAR + 1))
    assert verdict.valid == "unknown"
    assert "no poll shows offset 0 of partition c" in verdict.reason


@pytest.mark.parametrize(
    ("policy", "polled", "valid"),
    [
        (Policy(), (0, 2), False),
        (Policy(), (1, 2), True),  # it may have been set to begin at the end
        (Policy(retention_ns=1), (0, 2), True),
        (None, (0, 2), "unknown"),
    ],
)
def test_a_log_client_misses_no_record_that_its_log_keeps(policy: Policy | None, polled: Any, valid: Any) -> None:
    records = (0, "x"), (1, "y"), (2, "z")
    polls = [polling(("poll", "c", (records[offset],))) for offset in polled]
    assert kafka(followed(correct_history(0)[:1], sending("c", *records), *polls), policy=policy).valid == valid
