"""Each wrong store in several regions is caught in storms in which the right one is never accused."""

from typing import Any

import pytest
from support.stores.regions import region_store

from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.run.trial import try_document

SETTINGS: dict[tuple[str, str], dict[str, Any]] = {
    ("carts", "merge-doubles"): {"conflicts": "merge"},
    ("carts", "remove-forgets-adds"): {},
    ("carts", "events-counted-anew"): {},
    ("carts", "back-too-early"): {},
    ("typed-replica", "counts-anew"): {"type": "counter"},
    ("typed-replica", "copies-anywhere"): {"type": "counter"},
}
SEEDS = 6


def test_every_mutant_is_on_trial() -> None:
    assert set(SETTINGS) == {(system, mutant) for system in ("carts", "typed-replica") for mutant in MUTANTS[system]}


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("system", "mutant"), SETTINGS)
def test_it_is_caught_where_the_right_store_passes(system: str, mutant: str) -> None:
    settings = SETTINGS[system, mutant]
    removes = "0%" if mutant == "merge-doubles" else "25%"  # a merge has what was taken out of one version of a cart
    right = region_store(system, settings, removes=removes)
    wrong = region_store(system, settings | {"mutant": mutant}, removes=removes)
    for seed in range(1, SEEDS):
        assert not try_document(right, seed, with_digest=False).violated
        if try_document(wrong, seed, with_digest=False).violated:
            return
    pytest.fail("nobody noticed")
