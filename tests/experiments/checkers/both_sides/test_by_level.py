"""The checkers that are named after a level, from both sides, on lists, registers and ranges."""

import pytest
from support.histories.planted_transactions import MODELS, PREDICATES, correct, planters, with_anomaly
from support.histories.transactions import history_of

from splitbrain.experiments.measure.checkers import CHECKERS
from splitbrain.experiments.measure.checkers.transactions.by_level import NAMED
from splitbrain.experiments.measure.checkers.transactions.levels import certain, level_named


@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("level", NAMED)
def test_a_correct_history_is_valid(level: str, model: str) -> None:
    txns, initial = correct(list(NAMED).index(level), model)
    assert CHECKERS[level].function(history_of(txns), initial=initial).valid is True


@pytest.mark.costly
@pytest.mark.parametrize(
    "level", [one if one == "serializable" else pytest.param(one, marks=pytest.mark.slow) for one in NAMED]
)
@pytest.mark.parametrize("model", MODELS)
def test_an_anomaly_that_the_level_forbids_is_invalid(level: str, model: str) -> None:
    forbidden = [one for one in planters(model) if level_named(one.level) in certain([level])]
    assert forbidden
    for seed, planter in enumerate(one for one in forbidden if model != PREDICATES or "*" in one.texts):
        *_, (txns, initial) = with_anomaly(planter, model, seed)
        assert CHECKERS[level].function(history_of(txns), initial=initial).valid is False, planter
