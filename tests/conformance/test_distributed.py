"""Transfers over several services, on every fabric: their coordinator crashes, and goes on with what is on its disk."""

import pytest
from support.fabrics.runs import RunOn
from support.stores.distributed import bank

from splitbrain.actors.events.distributed import Decided
from splitbrain.actors.services.distributed.saga import Saga
from splitbrain.actors.services.distributed.two_phase_commit import TwoPhaseCommit
from splitbrain.actors.services.rows import RowsService
from splitbrain.actors.settings import MS, SECOND
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults.crash import Crash
from splitbrain.experiments.measure.checkers.final_state.transfers import transfers_kept, transfers_whole
from splitbrain.experiments.measure.recording import of_kinds, record


@pytest.mark.parametrize("coordinator", [TwoPhaseCommit, Saga], ids=lambda kind: kind.__name__)
def test_transfers_survive_a_crash_of_their_coordinator(run_on: RunOn, coordinator: type[RowsService]) -> None:
    setup = bank(coordinator, customers=20, rate=40.0, timeout_ns=SECOND, duration_ns=4 * SECOND)
    steps = (Step("crash", Crash(nodes=("bank",)), 2 * SECOND, None, 600 * MS),)
    ended = run_on(setup, Controller(steps, seed=1, duration_ns=setup.duration_ns))
    run = record(setup.topology, setup.duration_ns, 0, ended.entries)
    assert sum(one.outcome == "ok" and one.function == "transfer" for one in run.history) > 5
    assert transfers_kept(run.history).valid is True
    if coordinator is TwoPhaseCommit:
        assert transfers_whole(run.history).valid is True
        assert any(one.event.committed for one in of_kinds(run.events, Decided))
