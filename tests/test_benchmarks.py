"""The benchmarks' loads do what they are measured for; how fast is measured elsewhere."""

from collections import Counter
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from splitbrain.actors.protocols.multi_raft.multi_raft import MultiRaft
from splitbrain.actors.protocols.multi_raft.settings import MultiRaftSettings
from splitbrain.actors.protocols.raft.messages import AppendEntries
from splitbrain.benchmarks import appends, groups, load, overload, sim_scale
from splitbrain.benchmarks.heap_loop import UnevenLoop
from splitbrain.cluster.fabric import ActorSpec, Setup
from splitbrain.experiments.measure.checkers.foreign import Options, judge
from splitbrain.experiments.measure.formats import read_history


def test_a_window_of_writes_is_answered() -> None:
    loop = sim_scale.started(load.raft(3, window=4), sim_scale.Journal(None, host="t", origin_ns=0), load.NoFaults())
    loop.run_until(1_500_000_000, lambda _: None)
    assert loop.nodes[3].actor.serial > 100


@pytest.mark.costly
def test_writes_to_many_groups_are_answered() -> None:
    servers = (ActorSpec(MultiRaft, MultiRaftSettings(groups=10)),) * 3
    setup = load.setup("t", (*servers, ActorSpec(groups.Spread, load.WindowSettings(window=4))), servers=3)
    loop = sim_scale.started(setup, sim_scale.Journal(None, host="t", origin_ns=0), load.NoFaults())
    loop.run_until(1_500_000_000, lambda _: None)
    assert loop.nodes[3].actor.answers > 100


def test_the_lists_that_checkers_are_measured_with_are_strictly_serializable(tmp_path: Path) -> None:
    path = tmp_path / "history.jsonl"
    path.write_text("".join(appends.lines(2_000)))
    verdict = judge(read_history(path).history, "list-append", Options())
    assert (verdict.valid, verdict.checked) == (True, 2_000)


def counting(setup: Setup, counts: Counter[type]) -> Setup:
    """The setup with servers that count what they handle."""

    def counted(kind: type, handle: Any) -> Any:
        def handler(*args: Any) -> None:
            counts[kind] += 1
            handle(*args)

        return handler

    table = {kind: counted(kind, handle) for kind, handle in load.FirstLeads.handlers.items()}
    kind = type("Counting", (load.FirstLeads,), {"handlers": table})
    servers = tuple(replace(spec, kind=kind) if spec.kind is load.FirstLeads else spec for spec in setup.actors)
    return replace(setup, actors=servers)


@pytest.mark.costly
def test_the_bare_loop_that_a_raft_is_held_against_handles_the_same_mix_of_messages() -> None:
    """Else a ratio of messages a second would compare different work."""
    setup, in_sim, in_bare = load.raft(5, window=8), Counter[type](), Counter[type]()
    sim = sim_scale.started(counting(setup, in_sim), sim_scale.Journal(None, host="t", origin_ns=0), load.NoFaults())
    sim.run_until(1_200_000_000, lambda _: None)
    UnevenLoop(counting(setup, in_bare)).run(sim.delivered)
    shares = [found[AppendEntries] / found.total() for found in (in_sim, in_bare)]
    assert 0.9 < shares[0] / shares[1] < 1.1, shares


def test_an_overload_sends_as_much_by_bare_callbacks() -> None:
    sent = []
    for setup in (overload.client_setup(), overload.bare_setup()):
        loop = sim_scale.started(setup, sim_scale.Journal(None, host="t", origin_ns=0), load.NoFaults())
        loop.run_until(4_000_000_000, lambda _: None)
        sent.append(loop.sent)
    assert sent[0] > 4000
    assert 0.95 < sent[0] / sent[1] < 1.05, sent
