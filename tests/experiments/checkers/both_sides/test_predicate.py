"""`predicate` from both sides: a correct history is never accused, a planted anomaly never passed."""

import pytest
from support.histories.planted_transactions import (
    PREDICATES,
    Planter,
    assert_never_accused,
    assert_never_passed,
    planters,
)
from support.search import sized

from splitbrain.experiments.measure.checkers.transactions.predicate import PREDICATE, predicate

slow = pytest.mark.slow


@pytest.mark.costly
@pytest.mark.parametrize("seeds", [range(8), pytest.param(range(8, sized(200, search=1_000)), marks=slow)])
def test_a_correct_history_is_valid(seeds: range) -> None:
    for seed in seeds:
        assert_never_accused(predicate, PREDICATES, seed, ["strict-serializable"])


@pytest.mark.costly
@pytest.mark.parametrize("seeds", [range(2), pytest.param(range(2, 200), marks=slow)])
def test_a_history_of_snapshots_is_valid_at_the_levels_that_these_imply(seeds: range) -> None:
    for seed in seeds:
        levels = ["strong-snapshot-isolation", "causal", "strong-read-committed"]
        assert_never_accused(predicate, PREDICATES, seed, levels, snapshots=True)


@pytest.mark.sampled(every=13)
@pytest.mark.parametrize("seeds", [range(1), pytest.param(range(1, 40), marks=slow)])
@pytest.mark.parametrize("planter", planters(PREDICATES), ids=str)
def test_a_planted_anomaly_is_named(planter: Planter, seeds: range) -> None:
    for seed in seeds:
        assert_never_passed(predicate, PREDICATES, seed, planter)


def test_each_anomaly_that_the_checker_names_has_a_planter() -> None:
    assert set(PREDICATE.finds) <= {one.kind for one in planters(PREDICATES)}
