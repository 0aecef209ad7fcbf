"""`rw-register` from both sides: a correct history is never accused, a planted anomaly never passed."""

import pytest
from support.histories.planted_transactions import (
    REGISTERS,
    Planter,
    assert_never_accused,
    assert_never_passed,
    planters,
)

from splitbrain.experiments.measure.checkers.transactions.rw_register import RW_REGISTER, rw_register

slow = pytest.mark.slow


@pytest.mark.parametrize("seeds", [range(8), pytest.param(range(8, 1_000), marks=slow)])
def test_a_correct_history_is_valid(seeds: range) -> None:
    for seed in seeds:
        assert_never_accused(rw_register, REGISTERS, seed, ["strict-serializable"])


@pytest.mark.parametrize("seeds", [range(2), pytest.param(range(2, 200), marks=slow)])
def test_a_history_of_snapshots_is_valid_at_the_levels_that_these_imply(seeds: range) -> None:
    for seed in seeds:
        levels = ["strong-snapshot-isolation", "causal", "strong-read-committed"]
        assert_never_accused(rw_register, REGISTERS, seed, levels, snapshots=True)


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("seeds", [range(1), pytest.param(range(1, 40), marks=slow)])
@pytest.mark.parametrize("planter", planters(REGISTERS), ids=str)
def test_a_planted_anomaly_is_named(planter: Planter, seeds: range) -> None:
    for seed in seeds:
        assert_never_passed(rw_register, REGISTERS, seed, planter)


def test_each_anomaly_that_the_checker_names_has_a_planter() -> None:
    """`lost-write` needs the events of a final phase, so test_lost_writes.py plants it."""
    assert set(RW_REGISTER.finds) - {"lost-write"} <= {one.kind for one in planters(REGISTERS)}
