"""A fault's record has its links. For built-in faults, they say what the descriptions say."""

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st
from msgspec.structs import replace
from support.fabrics.stage import Levers, step

import splitbrain
from splitbrain.actors.settings import SECOND
from splitbrain.chaos.controller import Controller
from splitbrain.chaos.faults.loss import Loss
from splitbrain.chaos.faults.partition import Partition
from splitbrain.cluster.journal import NOBODY
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal.hindered_clients import hinders_clients
from splitbrain.experiments.measure.recording import record
from splitbrain.experiments.results.store.recorded import recording_of
from splitbrain.experiments.results.upgrade.recording import upgraded_fault

TOPOLOGY = Topology(("us", "us", "eu", "eu", "ap", "us", "eu"), 5)
NAMES = ("n1", "n2", "n3", "n4", "n5", "clients in us", "clients in eu")
TARGETS = st.lists(st.sampled_from(NAMES), min_size=1, max_size=2, unique=True).map(tuple)
DIRECTIONS = st.sampled_from(("both", "in", "out"))
FAULTS = st.one_of(
    st.builds(Partition, isolate=TARGETS, direction=DIRECTIONS, clients=st.booleans()),
    st.builds(Partition, between=st.tuples(TARGETS, TARGETS), direction=DIRECTIONS, clients=st.booleans()),
    st.builds(Partition, between=st.tuples(TARGETS, TARGETS, TARGETS | st.just(("rest",))), clients=st.booleans()),
    st.builds(Loss, nodes=TARGETS, peers=st.none() | TARGETS, direction=DIRECTIONS, share=st.just(0.5)),
    st.sampled_from((Partition(ring="majorities"), Partition(bridge=("n1",), clients=True))),
)
FIREWALL = """
from splitbrain.faults import Fault, Injected, LinkRule

class Firewall(Fault, frozen=True):
    effects = ("loss",)
    late: bool = False

    def inject(self, control, resolve, rng):
        def block():
            control.lay((LinkRule(sources=control.topology.clients, targets=(0,), drop=True),))
            yield 0

        moves = block()
        if not self.late:
            next(moves)
        return Injected((0,), "the leader blocks the clients", lambda: None, moves=moves)
"""


@given(FAULTS)
def test_links_give_the_sides_and_the_hindered_clients_that_the_description_names(fault):
    entries, controller = [], Controller((step(fault, at=0),), seed=1, duration_ns=SECOND)
    controller.begin(Levers(TOPOLOGY), lambda event: entries.append((0, NOBODY, event)))
    controller.advance(0)
    recording = record(TOPOLOGY, SECOND, 0, entries)
    assume(recording.faults)
    by_links = replace(recording.faults[0], detail="")
    by_words = upgraded_fault(replace(recording.faults[0], links=None, split=None), recording, [])
    assert by_links.sides == by_words.sides
    assert hinders_clients(by_links, TOPOLOGY) == hinders_clients(by_words, TOPOLOGY)


@pytest.mark.slow
@pytest.mark.parametrize("late", [False, True])
@pytest.mark.parametrize("fabric", ["sim", pytest.param("ray", marks=[pytest.mark.ray, pytest.mark.slow])])
def test_a_users_fault_that_blocks_clients_excuses_a_stall(fabric, late, tmp_path):
    (tmp_path / "firewall.py").write_text(FIREWALL)
    file = {
        "name": "firewall",
        "cluster": {"nodes": 3},
        "system": {"raft": {"first_leader": "n1", "election_timeout": "5s..6s"}},
        "workload": {"register": {"rate": "10/s", "timeout": "300ms"}},
        "duration": "3s",
        "chaos": [{"at": "500ms", "fault": f"{tmp_path}/firewall.py:Firewall", "with": {"late": late}}],
        "check": [{"liveness": {"within": "1s"}}],
    }
    (run,) = splitbrain.run(file, fabric=fabric, store=tmp_path / "runs").runs
    assert [fault.links for fault in recording_of(run.stored).faults] == [(((3,), (0,)),)]
    assert "But Firewall lasted to the end" in run.verdicts["liveness"].reason
