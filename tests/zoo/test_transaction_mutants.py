"""Wrong transactional stores: each is caught by a judge that never accuses the right code under the same load."""

from collections.abc import Callable
from typing import Any, NamedTuple

import pytest
from support.fabrics.scenario import Run
from support.stores.transactions import complaints, cut_off, run_store

from splitbrain.actors.services.transactions.client import TransactionWorkload
from splitbrain.actors.services.transactions.transactions import Transactions
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.workload import Retry
from splitbrain.chaos.zoo import MUTANTS
from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.workloads.flash_sale import FlashSale
from splitbrain.experiments.measure.workloads.transactions import ListAppend, Predicate

ZOO = MUTANTS["transactions"]
SEEDS = 5


def counted(metric: str) -> Callable[[Run], bool]:
    """Whether an anomaly happened in a run."""
    return lambda run: bool(METRICS[metric].measure(Sample(run.recording, run.recording.history)))


def given_up(run: Run) -> bool:
    """Whether a client got no answer, though the server was up all the time."""
    return any("timed-out" in (one.error or "") for one in run.recording.history)


class Trial(NamedTuple):
    """The conditions under which a mutant fails, and who sees it."""

    level: str = "serializable"
    judge: Callable[[Run], object] = complaints
    load: TransactionWorkload = Predicate(clients=8, keys=4, longest=5, roll_back=0.1, timeout_ns=200 * MS)
    crashes_ms: tuple[int, ...] = ()
    servers: int = 1


SALE = FlashSale(clients=8, stock=50, take="for-update", rate=300)

ASKING = ListAppend(
    clients=16, keys=16, longest=2, timeout_ns=SECOND, retry=Retry(attempts=40, after_ns=20 * MS, backoff=1.0)
)
GROUP = Trial("two-phase-locking", load=ASKING, crashes_ms=(600, 1100, 1600), servers=3)


TRIALS = {
    "read-lock-given-up": Trial("repeatable-read", counted("nonrepeatable_reads")),
    "snapshot-moves": Trial("snapshot", counted("nonrepeatable_reads")),
    "last-commit-wins": Trial("snapshot", counted("lost_updates")),
    "skew-allowed": Trial(),
    "reader-forgotten": Trial(),
    "range-not-watched": Trial(),
    "range-not-locked": Trial("two-phase-locking"),
    "uncommitted-read": Trial("read-committed", counted("dirty_reads")),
    "undo-lost": Trial("read-committed", counted("dirty_reads")),
    "logged-later": Trial(crashes_ms=(500,)),
    "deadlock-unseen": Trial("two-phase-locking", given_up),
    "shared-for-update": Trial("read-committed", counted("oversold"), SALE),
    "begins-too-soon": GROUP,
    "commits-forgotten": GROUP,
}


def accused(kind: type[Transactions], trial: Trial, seed: int) -> bool:
    """Whether the trial's judge finds fault with a run."""
    given: dict[str, Any] = {"crashes_ms": trial.crashes_ms, "servers": trial.servers, "idle_ns": SECOND}
    if trial.servers > 1:
        given |= {"down_ms": 400, "duration_ns": 2 * SECOND}
    run = run_store(trial.load, trial.level, kind=kind, seed=seed, **given)
    return bool(trial.judge(run))


def test_every_mutant_is_on_trial() -> None:
    assert {*TRIALS, *CUT_OFF} == ZOO.keys()


@pytest.mark.costly
@pytest.mark.parametrize("mutant", TRIALS)
@pytest.mark.sampled(every=8)
def test_a_mutant_is_caught_and_the_right_code_is_not(mutant: str) -> None:
    trial = TRIALS[mutant]
    assert any(accused(ZOO[mutant], trial, seed) for seed in range(SEEDS))
    assert not any(accused(Transactions, trial, seed) for seed in range(SEEDS))


CUT_OFF = {"told-at-once": 0.5, "reads-unconfirmed": 0.0}
"""Mutant -> the share of writes of those that still ask a leader who was replaced unawares."""


@pytest.mark.costly
@pytest.mark.parametrize("mutant", CUT_OFF)
@pytest.mark.sampled(every=2)
def test_a_leader_that_is_cut_off_is_caught_where_it_answers(mutant: str) -> None:
    writes = CUT_OFF[mutant]
    assert any(complaints(cut_off(ZOO[mutant], seed=seed, writes=writes)) for seed in range(SEEDS))
    assert not any(complaints(cut_off(seed=seed, writes=writes)) for seed in range(SEEDS))
