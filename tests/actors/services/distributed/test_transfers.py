"""Transfers between places: all of one happens or nothing, whatever crashes, and whatever the network does."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support.fabrics.fake_node import FakeNode, tell
from support.stores.distributed import bank, complaints, rows_of, storm, weather

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.distributed import Promised
from splitbrain.actors.request import Command, Reply, TimedRequest
from splitbrain.actors.services.distributed.saga import Saga
from splitbrain.actors.services.distributed.two_phase_commit import TwoPhaseCommit
from splitbrain.actors.services.rows import RowsService
from splitbrain.actors.settings import MS, SECOND
from splitbrain.experiments.measure.metrics import METRICS, Sample
from splitbrain.experiments.measure.recording import of_kinds

BOTH = pytest.mark.parametrize("coordinator", [TwoPhaseCommit, Saga], ids=lambda kind: kind.__name__)


@pytest.mark.costly
@pytest.mark.parametrize(("servers", "places"), [(1, 2), (1, 3), (3, 2)])
@BOTH
@settings(max_examples=8)
@given(seed=st.integers(0, 1 << 30), untidy=st.booleans())
@pytest.mark.sampled(every=4)
def test_money_is_neither_lost_nor_made_whatever_fails(
    coordinator: type[RowsService], servers: int, places: int, seed: int, untidy: bool
) -> None:
    setup = bank(coordinator, servers=servers, places=places, seed=seed)
    run = storm(setup, weather(seed, 1 + places, servers), untidy=untidy)
    assert complaints(run, places=places, atomic=coordinator is TwoPhaseCommit) == []
    assert any(one.outcome == "ok" and one.function == "transfer" for one in run.recording.history)


@BOTH
def test_without_faults_all_is_answered_and_nothing_is_left(coordinator: type[RowsService]) -> None:
    run = storm(bank(coordinator, customers=20))
    assert complaints(run, atomic=coordinator is TwoPhaseCommit) == []
    assert {one.error for one in run.recording.history} <= {
        None,
        "refused: locked",
        "refused: taken back",
        "refused: too little money",
    }
    assert len(rows_of(run, "bank")) < 30, "one answer for each process"


def held_ms(servers: int) -> float:
    """The longest time for which an account was promised, if the server that coordinates is gone for a second."""
    setup = bank(TwoPhaseCommit, servers=servers, asks=1, customers=50)
    events = storm(setup).recording.events
    leaders = [one.node for one in of_kinds(events, RoleChanged) if one.event.role == "leader" and one.node < servers]
    first_ns = next(one.time_ns for one in of_kinds(events, Promised) if one.time_ns > 800 * MS)
    run = storm(setup, [(first_ns // MS + 1, leaders[0] if leaders else 0, "crash", 1000)])
    assert complaints(run) == []
    return float(METRICS["blocked_max_ms"].measure(Sample(run.recording, run.recording.history)) or 0)


@pytest.mark.slow
def test_participants_are_blocked_while_a_lone_coordinator_is_gone_and_not_with_a_group() -> None:
    assert held_ms(servers=1) >= 900
    assert held_ms(servers=3) <= 700


@pytest.mark.parametrize(
    ("value", "error"),
    [
        (None, "refused: no transfer"),
        ((("east/k1", "a lot"),), "refused: no transfer"),
        ((("mars/k1", -1), ("east/k1", 1)), "refused: no such place"),
    ],
)
@BOTH
def test_what_is_no_transfer_is_refused(coordinator: type[RowsService], value: Any, error: str) -> None:
    node = FakeNode(0, servers=1, clients=2)
    node.services = {"bank": (0,), "east": (1,)}
    service = coordinator(node, coordinator.settings_type())
    service.start()
    tell(service, 2, TimedRequest(Command(7, 1, "transfer", "", value), SECOND))
    assert [reply.error for _, reply in node.sent(Reply)] == [error]
