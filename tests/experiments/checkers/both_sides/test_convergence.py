"""`convergence` from both sides."""

import pytest
from support.histories import objects
from support.histories.planting import NEW, Do, kinds_named, planted, read, write

from splitbrain.experiments.measure.checkers.history.convergence import convergence


def test_a_correct_history_is_valid() -> None:
    for seed in range(40):
        assert convergence(objects.converging(seed, (None, 0)[seed % 2]), within_ns=500).valid is True, seed


@pytest.mark.parametrize("change", [write(0, "k1", NEW), Do(0, "delete", "k1")], ids=["write", "delete"])
def test_its_one_kind_is_found_where_it_is_planted(change: Do) -> None:
    for seed in range(10):
        history = objects.converging(seed, None)
        assert kinds_named("convergence", lambda: convergence(history)) == {"divergence", "diverged"}  # noqa: B023
        apart = planted(history, [change, read(1, "k1", change.value), Do(2, "load", "k1", None, NEW + 1)])
        assert convergence(apart, within_ns=0).evidence["counts"] == {"diverged": 1}
        assert convergence(apart, within_ns=10**9).valid == "unknown"


@pytest.mark.parametrize(
    "done",
    [
        [write(0, "x", 1), read(1, "x", 1), read(1, "x", 1)],
        [read(1, "x", None), read(2, "x", None), write(0, "x", 1)],
        [write(0, "x", 1, "info"), read(1, "x", 1), read(2, "x", 1)],
    ],
    ids=["one reader", "no read after the write", "a write that may still happen"],
)
def test_with_nothing_to_judge_the_verdict_is_unknown(done: list[Do]) -> None:
    assert convergence(planted([], done), within_ns=0).valid == "unknown"
