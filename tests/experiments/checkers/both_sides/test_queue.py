"""`queue` accuses no history of a correct queue, and passes none with a planted anomaly."""

from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest
from support.histories.fifo_queues import INITIAL, certain_history, correct_history
from support.histories.planted_anomalies import History, Planter, assert_found, edited, followed

from splitbrain.experiments.measure.checkers.history.queues import QUEUE, queue

judge = partial(queue, initial=INITIAL)
PUT_X, PUT_Y, EMPTY = ("enqueue", "x", None), ("enqueue", "y", None), ("dequeue", None, None)
GET_X, GET_Y = ("dequeue", None, "x"), ("dequeue", None, "y")


def dequeued(history: History) -> Iterator[tuple[int, Any]]:
    """(index, element) of the dequeues whose element was put in once, and certainly."""
    for index, one in enumerate(history):
        puts = [other.outcome for other in history if other.function == "enqueue" and other.value == one.result]
        if one.function == "dequeue" and (one.result in INITIAL or puts == ["ok"]):
            yield index, one.result


def an_element_vanishes(history: History) -> Iterator[History]:
    for index, _ in dequeued(history):
        yield edited(history, index, outcome="fail", result=None)


def a_loss_has_no_excuse(history: History) -> Iterator[History]:
    yield followed(history, PUT_X, PUT_X, GET_X, EMPTY)
    yield followed(history, PUT_X, PUT_Y, GET_Y)
    yield followed(history, PUT_X, PUT_Y, (*EMPTY, "info"), EMPTY)


def an_element_comes_twice(history: History) -> Iterator[History]:
    for _, element in dequeued(history):
        yield followed(history, ("dequeue", None, element))
        yield followed(history, ("drain", None, (element,)))


def an_element_is_made_up(history: History) -> Iterator[History]:
    yield followed(history, GET_X)
    yield followed(history, (*PUT_X, "fail"), GET_X)


def an_element_comes_before_it_is_put(history: History) -> Iterator[History]:
    yield followed(history, GET_X, PUT_X)


def an_element_is_overtaken(history: History) -> Iterator[History]:
    yield followed(history, PUT_X, PUT_Y, GET_Y, GET_X)
    yield followed(history, PUT_X, PUT_Y, GET_Y, ("drain", None, ("x",)))
    for index, element in dequeued(history):
        yield followed(edited(history, index, outcome="fail", result=None), PUT_X, GET_X, ("dequeue", None, element))


PLANTERS = (
    Planter("lost", "lost-write", an_element_vanishes),
    Planter("lost", "lost-write", a_loss_has_no_excuse),
    Planter("duplicated", "duplicate-delivery", an_element_comes_twice),
    Planter("phantom", "phantom-element", an_element_is_made_up),
    Planter("premature", "", an_element_comes_before_it_is_put),
    Planter("out-of-order", "writes-reordered", an_element_is_overtaken),
)


@pytest.mark.parametrize("seeds", [range(200), pytest.param(range(200, 20_000), marks=pytest.mark.slow)])
def test_a_correct_history_is_never_accused(seeds: range) -> None:
    for seed in seeds:
        history = correct_history(seed)
        for verdict in (judge(history), judge(history[:-1])):
            assert verdict.valid is True, (seed, verdict.reason)


@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_found(planter: Planter) -> None:
    assert_found(judge, certain_history, planter)


def test_each_anomaly_that_it_names_has_a_planter() -> None:
    assert {one.anomaly for one in PLANTERS} - {""} == set(QUEUE.finds)


def test_without_a_dequeue_nothing_is_known() -> None:
    assert queue([one for one in correct_history(0) if one.function == "enqueue"]).valid == "unknown"
