"""Wrong event stores and read models: each is caught in storms in which nobody accuses the right code."""

import pytest
from support.stores.ledgers import UPGRADE, accounts, cut_off

from splitbrain.benchmarks.hunt import CATALOG
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.run.trial import try_document
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search

pytestmark = pytest.mark.costly

CAUGHT_BY = {
    ("store", "version-of-the-disk"): "streams of events",
    ("store", "snapshot-off-by-one"): "ledger",
    ("store", "snapshot-of-refusal"): "ledger",
    ("store", "hasty-about-past"): "ledger",
    ("balances", "position-first"): "ledger",
    ("balances", "position-late"): "ledger",
    ("balances", "upcast-backwards"): "ledger",
    ("balances", "replaced-too-early"): "invariants",
}


def test_every_mutant_is_on_trial() -> None:
    there = {("store", name) for name in MUTANTS["event-store"]} | {("balances", name) for name in MUTANTS["balances"]}
    assert set(CAUGHT_BY) == there


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("place", "mutant"), CAUGHT_BY)
def test_a_mutant_is_caught(place: str, mutant: str) -> None:
    wrong = {"mutant": mutant}
    document = cut_off(**wrong) if mutant == "hasty-about-past" else accounts(3, chaos=(UPGRADE,), **{place: wrong})
    trial = try_document(document, with_digest=False)
    assert CAUGHT_BY[place, mutant] in trial.violated


@pytest.mark.parametrize("servers", [1, 3])
@pytest.mark.sampled(every=2)
def test_the_right_code_is_never_accused(servers: int) -> None:
    for seed in range(4):
        trial = try_document(accounts(seed, servers=servers, chaos=(UPGRADE,)), with_digest=False)
        assert (trial.violated, trial.error) == (frozenset(), None), trial.reasons
        assert trial.operations > 400


def test_the_past_stays_as_it_was_told_whoever_leads() -> None:
    for seed in range(3):
        trial = try_document(cut_off(seed), with_digest=False)
        assert (trial.violated, trial.error) == (frozenset(), None), trial.reasons


def test_a_read_model_that_waits_for_events_holds_no_worker_of_the_store() -> None:
    document = accounts(store={"workers": 1, "queue": 0}, untidy=False, check=[{"liveness": {"within": "1s"}}])
    assert not try_document(document, with_digest=False).violated


@pytest.mark.slow
def test_a_hunt_never_accuses_the_right_code() -> None:
    progress = Progress(first=31)
    search(read_target(CATALOG / "hunt-event-store.yaml"), progress, Effort(runs=10), lambda _: None)
    assert (progress.done, progress.found, progress.lost) == (10, [], [])
