"""All replicas come to the same, whatever their type, and whatever happens to clocks, links and servers."""

from typing import Any

import pytest
from support.stores.regions import region_store

from splitbrain.actors.replicated_types import TYPES
from splitbrain.experiments.run.trial import try_document


def broken(kind: str, settings: dict[str, Any], seed: int) -> Any:
    return try_document(region_store(kind, settings), seed, with_digest=False).violated


@pytest.mark.costly
@pytest.mark.parametrize("name", TYPES)
@pytest.mark.sampled(every=3)
def test_replicas_of_every_type_agree_after_a_storm(name: str) -> None:
    for seed, sends in enumerate(("changes", "states"), 1):
        assert not broken("typed-replica", {"type": name, "sends": sends}, seed)


def test_several_servers_of_a_region_have_the_same() -> None:
    document = region_store("typed-replica", {"type": "counter"}, us=2, eu=2)
    assert not try_document(document, with_digest=False).violated


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(10, 18))
@pytest.mark.parametrize("settings", [{}, {"push_every": "100ms"}, {"waits_for": 1}])
@pytest.mark.sampled(every=4)
def test_carts_keep_what_was_added(seed: int, settings: dict[str, Any]) -> None:
    assert not broken("carts", settings, seed)
