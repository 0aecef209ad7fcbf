"""`transport: tcp` keeps its promises on every fabric."""

import msgspec
import pytest
from support.fabrics.pace import LONGEST_NS
from support.fabrics.scenario import small_setup
from support.fabrics.witnesses import BEAT_NS, Beacon, Echoing, Heard, Said

from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.chaos.controller import Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.fabric import ActorSpec
from splitbrain.cluster.journal import FaultHealed, NodeStarted

N1, N2, N3 = range(3)
pytestmark = pytest.mark.slow


def step(at_ms, fault, for_ms, **settings):
    return Step(fault, msgspec.convert(settings, FAULTS[fault]), at_ms * MS, None, for_ms * MS, max_affected=3)


SCHEDULE = (
    step(300, "loss", 300, nodes=["n1"], share=0.3),
    step(300, "duplicate", 300, nodes=["n2"], share=0.5),
    step(900, "partition", 300, between=[["n1"], ["n2"]], direction="out"),
    step(1500, "partition", 1500, isolate=["n3"]),
    step(2000, "crash", 100, nodes=["n3"]),
)


@pytest.fixture(scope="module")
def ended(run_on):
    setup = small_setup([ActorSpec(Beacon, Settings())] * 3, duration_ns=LONGEST_NS, drain_ns=6 * SECOND)
    director = Echoing(SCHEDULE, event=Said, by=range(3), beat_ns=BEAT_NS, seed=setup.seed, duration_ns=7 * SECOND)
    return run_on(msgspec.structs.replace(setup, transport="tcp"), director)


@pytest.mark.parametrize(("source", "target"), [(N1, N2), (N2, N1)])
def test_all_messages_arrive_once_and_in_order(ended, source, target):
    numbers = [entry.item.number for entry in ended.of(Heard, target) if entry.item.sender == source]
    healed_ns = max(entry.time_ns for entry in ended.of(FaultHealed))
    assert numbers == list(range(1, len(numbers) + 1))
    assert len(numbers) >= sum(entry.time_ns < healed_ns for entry in ended.of(Said, source))


def test_a_restart_ends_the_connections_to_a_node(ended):
    restarted_ns = ended.of(NodeStarted, N3)[-1].time_ns
    numbers = [e.item.number for e in ended.of(Heard, N3) if e.item.sender == N1 and e.time_ns > restarted_ns]
    crashed_ns = ended.of(Said, N3)[[e.item.incarnation for e in ended.of(Said, N3)].index(1) - 1].time_ns
    assert numbers[0] > sum(entry.time_ns < crashed_ns for entry in ended.of(Said, N1))
    assert numbers == list(range(numbers[0], numbers[-1] + 1))
