"""`streams` accuses no history of a correct event store, and passes none with a planted anomaly."""

from collections.abc import Iterator
from typing import Any

import pytest
from support.histories.event_stores import Row, page, streams_history
from support.histories.planted_anomalies import History, Planter, assert_found, followed
from support.search import sized

from splitbrain.experiments.measure.checkers.history.streams import STREAMS, streams

LATE_NS = 10**6  # by the store's clock
FAR = 10_000  # a position after all others


def then(history: History, *calls: tuple[Any, ...]) -> History:
    return followed(history, *calls, key="a")


def rows_of(history: History) -> list[Row]:
    """All events of the stream a."""
    return list(zip(*history[-1].result, strict=True))


def append(version: int, *data: Any, expected: int | None = None, outcome: str = "ok", late_ns: int = 0) -> Any:
    """An append that brings the stream to a version."""
    value = expected, "", 1, ("put",) * len(data), data, None, ""
    return "append", value, (version, LATE_NS + late_ns, "", False) if outcome == "ok" else None, outcome


def read(since: int, *data: Any) -> tuple[Any, ...]:
    rows = (("a", version, LATE_NS, 1, "put", one) for version, one in enumerate(data, since + 1))
    return "read", (since, None), page(*rows)


def readers_differ(history: History) -> Iterator[History]:
    for _, version, *_ in rows_of(history):
        yield then(history, append(0, "x", outcome="info"), read(version - 1, "x"))


def a_reader_differs_from_the_writer(history: History) -> Iterator[History]:
    end = len(rows_of(history))
    yield then(history, append(end + 2, "x", "y"), read(end, "y", "x"))


def two_writers_get_one_version(history: History) -> Iterator[History]:
    end = len(rows_of(history))
    yield then(history, append(end + 1, "x"), append(end + 1, "y"))
    yield then(history, append(end + 1, "x"), append(end + 2, "y", "z", late_ns=1))


def a_condition_is_ignored(history: History) -> Iterator[History]:
    end = len(rows_of(history))
    yield then(history, append(end + 1, "x", expected=end - 1))


def a_page_has_a_gap(history: History) -> Iterator[History]:
    rows = rows_of(history)
    for index in range(len(rows) - 2):
        yield then(history, ("read", (index, None), page(rows[index], rows[index + 2])))
        yield then(history, ("follow", FAR, page(rows[-3], rows[-1])))
        yield then(history, ("follow", FAR, page(rows[-1], rows[-1])))


def an_event_is_made_up(history: History) -> Iterator[History]:
    end = len(rows_of(history))
    yield then(history, read(end, "x"))
    yield then(history, append(0, "x", outcome="fail"), read(end, "x"))
    yield then(history, (*append(0, "x")[:2], (end, 0, "too little", True)), read(end, "x"))


def an_event_is_stored_twice(history: History) -> Iterator[History]:
    end = len(rows_of(history))
    yield then(history, append(0, "x", outcome="info"), read(end, "x", "x"))


def the_past_lacks_an_event(history: History) -> Iterator[History]:
    end = len(rows_of(history))
    yield then(history, append(end + 1, "x"), ("read", (end, LATE_NS), page()))
    yield then(history, append(end + 1, "x"), ("load", (1, LATE_NS), (end, (end, "state", 0), page())))


PLANTERS = (
    Planter("two-events", "", readers_differ),
    Planter("two-events", "", a_reader_differs_from_the_writer),
    Planter("two-events", "lost-update", two_writers_get_one_version),
    Planter("unexpected", "lost-update", a_condition_is_ignored),
    Planter("gap", "lost-write", a_page_has_a_gap),
    Planter("phantom", "foreign-value", an_event_is_made_up),
    Planter("doubled", "", an_event_is_stored_twice),
    Planter("lost", "lost-write", the_past_lacks_an_event),
)


@pytest.mark.parametrize(
    "seeds", [range(100), pytest.param(range(100, sized(1_000, search=10_000)), marks=pytest.mark.slow)]
)
def test_a_correct_history_is_never_accused(seeds: range) -> None:
    for seed in seeds:
        verdict = streams(streams_history(seed))
        assert verdict.valid is True, (seed, verdict.reason)


@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(streams, streams_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} - {""} == set(STREAMS.finds)
