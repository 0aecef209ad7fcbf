"""Wrong distributed transactions: each is caught by a judge that never accuses the right code in the same storms."""

from typing import Any, NamedTuple

import pytest
from support.stores.accounts import Place
from support.stores.distributed import bank, complaints, storm, weather

from splitbrain.actors.services.distributed.accounts import Accounts
from splitbrain.actors.services.distributed.saga import Saga
from splitbrain.actors.services.distributed.two_phase_commit import TwoPhaseCommit
from splitbrain.actors.services.rows import RowsService
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.tools.search.hunt.attempt import Effort
from splitbrain.experiments.tools.search.hunt.hunting import read_target
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.search import search

SEEDS = 25
BESIDE = 8  # seeds of the right code
HUNTED_RUNS = 8


class Trial(NamedTuple):
    """Who coordinates, between how many places, and how often a saga asks for a step."""

    coordinator: type[RowsService]
    places: int = 2
    tries: int = 3


COMMITS, SAGAS = Trial(TwoPhaseCommit), Trial(Saga)
SAGAS_OF_THREE, HASTY_SAGAS = Trial(Saga, places=3, tries=1), Trial(Saga, tries=1)

TRIALS = {
    ("accounts", "lock-released-early"): COMMITS,
    ("accounts", "promise-in-memory"): COMMITS,
    ("accounts", "undone-twice"): SAGAS,
    ("two-phase-commit", "decision-forgotten"): COMMITS,
    ("two-phase-commit", "silence-is-yes"): COMMITS,
    ("saga", "pivot-forgotten"): HASTY_SAGAS,
    ("saga", "unanswered-kept"): SAGAS_OF_THREE,
}


def accused(trial: Trial, seed: int, **wrong: Any) -> list[str]:
    """What is wrong after a storm in an untidy network."""
    kinds = {"coordinator": trial.coordinator, "accounts": Accounts} | wrong
    setup = bank(kinds["coordinator"], kinds["accounts"], places=trial.places, tries=trial.tries, seed=seed)
    run = storm(setup, weather(seed, 1 + trial.places), untidy=True)
    return complaints(run, places=trial.places, atomic=trial.coordinator is TwoPhaseCommit)


Step = tuple[str, str, Any]
"""(function, key, value)"""

PREPARE: Step = ("prepare", "7.1.1", ("bank", (("east/a", -10),)))
COMMIT: Step = ("commit", "7.1.1", None)
DO: Step = ("do", "7.1.0", ("east/a", -10))
UNDO: Step = ("undo", "7.1.0", ("east/a", -10))

STORIES: dict[str, tuple[tuple[Step, ...], int]] = {
    "end-forgotten": ((PREPARE, COMMIT, PREPARE, COMMIT), 90),
    "undone-then-done": ((UNDO, DO), 100),
}
"""Mutant of accounts -> messages that come in a rare order, and the money that must be left."""


def test_every_mutant_is_on_trial() -> None:
    kinds = ("accounts", "two-phase-commit", "saga")
    there = {(system, mutant) for system in kinds for mutant in MUTANTS[system]}
    assert {*TRIALS, *(("accounts", mutant) for mutant in STORIES)} == there


@pytest.mark.parametrize("mutant", STORIES)
def test_a_rare_order_of_messages_catches_it(mutant: str) -> None:
    story, money = STORIES[mutant]
    left = []
    for kind in (Accounts, MUTANTS["accounts"][mutant]):
        place = Place(kind)
        for step in story:
            place.ask(*step)
        left.append(place.money())
    assert left[0] == money != left[1]


@pytest.mark.costly
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(("system", "mutant"), TRIALS)
def test_a_mutant_is_caught(system: str, mutant: str) -> None:
    wrong = {"accounts" if system == "accounts" else "coordinator": MUTANTS[system][mutant]}
    assert any(accused(TRIALS[system, mutant], seed, **wrong) for seed in range(SEEDS))


@pytest.mark.costly
@pytest.mark.parametrize("trial", [COMMITS, SAGAS, SAGAS_OF_THREE, HASTY_SAGAS], ids=str)
@pytest.mark.sampled(every=4)
def test_the_right_code_is_never_accused(trial: Trial) -> None:
    for seed in range(BESIDE):
        assert accused(trial, seed) == [], f"seed {seed}"


@pytest.mark.slow
@pytest.mark.parametrize("file", ["hunt-two-phase-commit", "hunt-saga", "hunt-events"])
def test_a_hunt_never_accuses_the_right_code(file: str) -> None:
    progress = Progress(first=31)
    search(read_target(CATALOG / f"{file}.yaml"), progress, Effort(runs=HUNTED_RUNS), lambda _: None)
    assert progress.done == HUNTED_RUNS
    assert not progress.found
