"""`monotonic` from both sides: a correct history is never accused, a planted anomaly never passed."""

from collections.abc import Iterator
from typing import Any

import pytest
from support.histories.invariant_stores import growing_history
from support.histories.planted_anomalies import History, Planter, edited, followed, made

from splitbrain.experiments.measure.checkers.history.monotonic import MONOTONIC, monotonic

SEEDS = range(20)


def _after_a_read(history: History) -> Iterator[tuple[int, Any]]:
    """Each read that began after a read of its key had returned a number, and that number."""
    reads = [pair for pair in enumerate(history) if (pair[1].function, pair[1].outcome) == ("read", "ok")]
    for index, one in reads:
        ended = (other for _, other in reads if other.key == one.key and (other.return_ns or 0) < one.invoke_ns)
        yield from [(index, other.result) for other in ended if other.result is not None][-1:]


def a_read_goes_back(history: History) -> Iterator[History]:
    return (edited(history, index, result=value - 1) for index, value in _after_a_read(history))


def the_value_vanishes(history: History) -> Iterator[History]:
    return (edited(history, index, result=None) for index, _ in _after_a_read(history))


PLANTERS = [Planter("fell", "non-monotonic-read", plant) for plant in (a_read_goes_back, the_value_vanishes)]


def test_a_correct_history_is_valid() -> None:
    for seed in SEEDS:
        history, initial = growing_history(seed)
        assert (monotonic(history).valid, monotonic(history, initial=initial).valid) == (True, True), seed


@pytest.mark.costly
@pytest.mark.parametrize("planter", PLANTERS, ids=str)
def test_a_planted_anomaly_is_named(planter: Planter) -> None:
    planted = [one for seed in SEEDS for one in planter.plant(growing_history(seed)[0])]
    assert planted
    for history in planted:
        assert planter.kind in monotonic(history).evidence["counts"]
        assert planter.kind in monotonic(followed(history, ("write", None, None))).evidence["counts"]


def test_a_read_below_the_initial_value_has_fallen() -> None:
    assert monotonic([made(0, (0, 1), "read", None, 4)], initial=5).valid is False


def test_reads_within_the_bound_of_the_clocks_have_no_order() -> None:
    history = [made(0, (0, 10), "read", None, 2), made(1, (15, 20), "read", None, 1)]
    assert [monotonic(history, clock_bound_ns=bound_ns).valid for bound_ns in (2, 3)] == [False, True]


def test_each_anomaly_that_the_checker_names_has_a_planter() -> None:
    assert set(MONOTONIC.finds) <= {one.anomaly for one in PLANTERS}
