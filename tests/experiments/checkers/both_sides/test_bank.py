"""`bank` from both sides: a correct history is never accused, a planted anomaly never passed."""

from collections.abc import Callable
from typing import Any

import pytest
from support.histories.invariant_stores import TOTAL, bank_history
from support.histories.planted_anomalies import edited, followed

from splitbrain.experiments.measure.checkers.history.bank import BANK, bank

SEEDS = range(20)
PLANTERS: list[tuple[str, Callable[[dict[str, Any]], dict[str, Any]]]] = [
    ("wrong-total", lambda held: held | {"a": held["a"] + 0.01}),
    ("negative", lambda held: held | {"a": -1, "b": held["a"] + held["b"] + 1}),
    ("missing", lambda held: held | {"a": None}),
    ("missing", lambda held: {"a": sum(held.values())}),
    ("missing", lambda held: {}),
]


@pytest.mark.parametrize("initial", [None, TOTAL, (10, 10, 10, 10)])
def test_a_correct_history_is_valid(initial: Any) -> None:
    for seed in SEEDS:
        verdict = bank(bank_history(seed), initial=initial)
        assert verdict.valid is True, seed
        assert ("assumed" in verdict.evidence) is (initial is None)


@pytest.mark.costly
@pytest.mark.parametrize(("kind", "plant"), PLANTERS)
def test_a_planted_anomaly_is_named(kind: str, plant: Callable[[dict[str, Any]], dict[str, Any]]) -> None:
    for seed in SEEDS:
        history = bank_history(seed)
        reads: list[Any] = [
            pair for pair in enumerate(history) if (pair[1].function, pair[1].outcome) == ("read", "ok")
        ]
        for index, read in reads:
            planted = edited(history, index, result=tuple(plant(dict(read.result)).items()))
            for one in (planted, followed(planted, ("transfer", ("a", "b", 1), None, "info"))):
                assert set(bank(one).evidence["counts"]) == {kind}, (seed, index)


def test_each_anomaly_that_the_checker_names_has_a_planter() -> None:
    assert set(BANK.finds) <= {kind for kind, _ in PLANTERS}
