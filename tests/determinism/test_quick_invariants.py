"""Raft's compiled invariants let nothing pass that the readable ones would report."""

from collections.abc import Iterator
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
from msgspec.structs import replace
from support.fabrics.compiled_parts import needs_compiled

from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import Log
from splitbrain.cluster.engine.invariant_checker import InvariantChecker
from splitbrain.cluster.journal import Journal
from splitbrain.cluster.sim.checked_loop import CheckedLoop
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.spec.catalogue import CATALOG
from splitbrain.experiments.run.runner import controller_of, setup_of
from splitbrain.experiments.run.trial import plan_of_drawn
from splitbrain.experiments.tools.search.hunt.swarm import draw_document, swarm_of

pytestmark = needs_compiled

Peers = dict[int, Raft]
Change = tuple[Any, str, Any]  # an object, its field, and a wrong value

TOPOLOGY = Topology(("here",) * 7, 7)


def moments(seeds: range) -> Iterator[Peers]:
    """The running servers at many moments of a hunt's runs."""
    swarm = swarm_of(CATALOG / "hunt-raft.yaml")
    for seed in seeds:
        plan = plan_of_drawn(draw_document(swarm, seed))
        controller = controller_of(plan)
        loop = CheckedLoop(setup_of(plan, name="test"), Journal(None, host="sim", origin_ns=0), controller)
        controller.begin(SimControl(loop), loop.record)
        loop.schedule_director()
        for node in range(len(loop.setup.actors)):
            loop.start(node)
        for end_ns in range(200 * MS, 3000 * MS, 190 * MS):
            loop.run_until(end_ns, lambda _: None)
            yield {node.id: node.actor for node in loop.nodes.values() if isinstance(node.actor, Raft)}


def changes(raft: Raft, rng: Random) -> Iterator[Change]:
    """Ways to spoil a server's state."""
    numbers = [(raft, name) for name in ("term", "commit", "applied", "stored", "lives")]
    numbers += [(raft.log, name) for name in ("start", "start_term", "last_index")]
    numbers += [(follower, name) for follower in raft.progress.values() for name in ("match", "next", "losses")]
    for owner, name in numbers:
        yield owner, name, getattr(owner, name) + rng.choice((-2, -1, 1, 2))
    for name in ("voted_for", "leader"):
        yield raft, name, rng.choice((None, 0, 1, 2))
    members = Configuration(tuple(sorted(rng.sample(range(5), rng.randint(1, 3)))), forced=rng.choice((0, 0, 1 << 20)))
    yield raft, "configuration", members
    yield raft, "forced", members
    yield raft, "configurations", [*raft.configurations, (raft.log.last_index, members)]
    yield raft, "role", rng.choice(("follower", "candidate", "leader"))
    yield raft, "rotten", (raft.term, 1)
    yield raft, "snapshot", None
    yield raft, "waiting", {1: None}
    yield raft, "progress", dict(list(raft.progress.items())[1:])
    yield raft.log, "entries", [replace(entry, term=entry.term - 1) for entry in raft.log.entries]


def spoilt(peers: Peers, rng: Random) -> list[Change]:
    """A change of one server, and perhaps another that makes up for it, so that later invariants get their turn."""
    raft = rng.choice(list(peers.values()))
    owner, name, value = change = rng.choice(list(changes(raft, rng)))
    if name == "commit" and rng.random() < 0.8:
        return [change, (owner, "applied", value)]
    if name == "configurations" and rng.random() < 0.8:
        return [change, (owner, "configuration", value[-1][1])]
    return [change]


def reports(peers: Peers, steps: list[list[Change]], *, quick: bool) -> list[Any]:
    """What is reported if each of these steps is made, looked at, taken back, and looked at again."""
    found: list[Any] = []
    checker = InvariantChecker(TOPOLOGY, lambda *report: found.append(report), quick=quick)
    nodes: list[Any] = [SimpleNamespace(id=node, actor=raft, handlers={}, timers={}) for node, raft in peers.items()]
    for node in nodes:
        checker.attend(node, peers)
    for step in steps:
        for made in (step, [(owner, name, getattr(owner, name)) for owner, name, _ in step]):
            for change in made:
                setattr(*change)
            checker._reported.clear()
            for node in nodes:
                node.look()
            found.append("next")
    return found


@pytest.mark.long
def test_both_report_the_same_of_spoilt_states() -> None:
    rng, sentences = Random(1), set()
    for peers in filter(None, moments(range(40))):
        steps = [spoilt(peers, rng) for _ in range(25)]
        found = reports(peers, steps, quick=False)
        assert reports(peers, steps, quick=True) == found
        sentences |= {report[1].invariant for report in found if report != "next"}
    for words in ("can be elected", "overlap", "votes of a quorum", "only entries of its leader", "match of node"):
        assert any(words in sentence for sentence in sentences), words


def test_a_forced_quorum_hides_no_state_that_breaks_the_check() -> None:
    """A follower lacks a committed entry, and the last server takes more for written than its log holds."""
    *_, peers = moments(range(1))
    leader = next(raft for raft in peers.values() if raft.role == "leader")
    behind, last = [raft for raft in peers.values() if raft is not leader][:2]
    step: list[Change] = [
        (behind, "commit", 0),
        (behind, "log", Log()),
        (behind, "forced", behind.configuration),
        (last, "settings", replace(last.settings, parallel_write=True)),
        (last, "stored", last.log.last_index + 1),
    ]
    found = reports(peers, [step], quick=False)
    assert any(report[0] == leader.node.id for report in found)
    assert reports(peers, [step], quick=True) == found


def test_a_sound_server_is_checked_without_python() -> None:
    *_, peers = moments(range(1))
    for raft in peers.values():
        looked: list[None] = []
        check = Raft.quick_check(raft, peers, lambda raft=raft, looked=looked: looked.append(None) or raft.grows())
        check()
        check()
        assert len(looked) == 1


@pytest.mark.parametrize("name", ["check", "check_leader", "check_with_peers", "grows", "is_needed", "commit"])
def test_a_subclass_that_overrides_what_is_compiled_is_checked_in_python(name: str) -> None:
    kind: Any = type("Own", (type("Mixin", (), {name: None}), Raft), {})
    assert kind.quick_check(object.__new__(kind), {}, print) is print
