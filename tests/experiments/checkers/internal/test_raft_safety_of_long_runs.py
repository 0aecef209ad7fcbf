"""A checker that lets go of what all logs share finds what one that holds everything finds."""

import random
from collections import Counter

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from support.raft.safety_in_full import raft_safety_in_full

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import Committed, Compacted, LogChanged, QuorumForced
from splitbrain.cluster.journal import NodeStarted
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.internal import raft_logs, raft_safety
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording import Observed

pytestmark = pytest.mark.costly

THREE = Topology(("us",) * 3, 3)
NODES = range(3)


@pytest.fixture(autouse=True, scope="module")
def small_blocks():
    """So that what is spilled is read again all the time."""
    patch = pytest.MonkeyPatch()
    patch.setattr(raft_logs, "BLOCK", 2)
    patch.setattr(raft_logs, "BLOCKS", 1)
    yield
    patch.undo()


def judged(events: list[Observed], *, recent: int) -> Verdict:
    """The verdict without violations, as the oracle's."""
    return replace(raft_safety.raft_safety(events, THREE, recent=recent), violations=())


nodes = st.sampled_from(NODES)
small = st.integers(0, 6)
terms = st.integers(1, 3)
entries = st.lists(st.tuples(terms, st.integers(0, 1), st.integers(1, 2)), max_size=4).map(tuple)
told = st.one_of(
    st.builds(LogChanged, small, entries),
    st.builds(LogChanged, small, entries),
    st.builds(Committed, terms, small),
    st.builds(Compacted, terms, small),
    st.builds(RoleChanged, st.sampled_from(["leader", "follower"]), terms),
    st.just(NodeStarted(1, "sim")),
    st.just(QuorumForced((0,), 1, 1)),
)


@settings(max_examples=200)
@given(st.lists(st.builds(Observed, st.just(0), nodes, told), max_size=30))
def test_whatever_nodes_tell_both_say_the_same(events):
    assert judged(events, recent=0) == raft_safety_in_full(events, THREE)


def story(seed: int, *, wrong: bool) -> list[Observed]:
    """Three nodes that agree, lag, crash, lose their disk and catch up; a wrong one now and then has other entries."""
    draw, told, whole, term = random.Random(seed), [], [], 1
    lengths, commits = dict.fromkeys(NODES, 0), dict.fromkeys(NODES, 0)

    def tell(node: int, event) -> None:
        told.append(Observed(len(told), node, event))

    tell(0, RoleChanged("leader", 1))
    for _ in range(120):
        node, what = draw.choice(NODES), draw.random()
        if what < 0.3:
            whole.append((term, 1, len(whole) + 1))
        elif what < 0.75 and lengths[node] < len(whole):
            until = draw.randint(lengths[node] + 1, len(whole))
            fresh = whole[lengths[node] : until]
            if wrong and draw.random() < 0.1:
                fresh = [*fresh[:-1], (draw.randint(1, term), 2, 9)]
            tell(node, LogChanged(lengths[node], tuple(fresh)))
            lengths[node] = until
        elif what < 0.95:
            held = sorted(lengths.values())[1]
            until = min(held, lengths[node])
            if until > commits[node]:
                tell(node, Committed(term, until))
                commits[node] = until
        elif what < 0.97:
            tell(node, NodeStarted(1, "sim"))
            tell(node, LogChanged(0, ()))
            lengths[node] = commits[node] = 0
        else:
            term += 1
            best = max(NODES, key=lengths.__getitem__)
            tell(best, RoleChanged("leader", term))
    return told


@pytest.mark.parametrize("wrong", [False, True])
def test_long_stories_are_judged_alike_and_not_all_alike(wrong):
    found = Counter()
    for seed in range(60):
        events = story(seed, wrong=wrong)
        verdict = judged(events, recent=2)
        assert verdict == raft_safety_in_full(events, THREE)
        found[verdict.valid] += 1
    assert found[True] > 5 or wrong
    assert found[False] > 5 or not wrong


def test_what_is_held_does_not_grow_with_what_is_committed():
    committed = raft_logs.Committed(recent=4)
    for number in range(1_000):
        committed.append(raft_logs.Record((1, 1, number), 0, None))
    assert len(committed._recent) <= 4 + raft_logs.BLOCK
    assert [committed[number].entry[2] for number in (0, 1, 500, 997, 999)] == [0, 1, 500, 997, 999]
