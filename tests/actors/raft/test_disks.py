"""Disks that tear, fail and rot under a Raft: what is left is never taken for more than it is."""

from typing import Any

import msgspec
import pytest
from support.fabrics.fake_node import FakeNode, tell
from support.fabrics.oracles import lost_appends
from support.fabrics.scenario import RAFT, Run, raft_setup, simulate
from support.raft.alone import disk, entries, raft

from splitbrain.actors.events.logs import LogRotten
from splitbrain.actors.node import Stored
from splitbrain.actors.protocols.raft.messages import RequestVote, Vote
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.settings import MS, SECOND
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import LogId
from splitbrain.actors.state.snapshot import Snapshot
from splitbrain.chaos.controller import Controller, Step
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.journal import DiskFailed, NodeStarted, NodeStopped
from splitbrain.experiments.measure.workloads.append import Append

COMPACTING = msgspec.structs.replace(RAFT, snapshot_every=20, trailing=5, chunk=4)


def run(*lines: tuple[int, str, int], seed: int = 1, settings: Any = COMPACTING, nodes: str = "random") -> Run:
    """Three servers that compact often, under faults at (ms, fault, for ms); invariants are asserted all along."""
    workload = Append(clients=6, keys=3, timeout_ns=SECOND, rate=120.0)
    setup = raft_setup(Raft, settings, servers=3, seed=seed, duration_ns=6 * SECOND, workload=workload, fsync_ns=4 * MS)
    steps = tuple(
        Step(name, msgspec.convert({"nodes": [nodes]}, FAULTS[name]), at * MS, None, for_ms * MS)
        for at, name, for_ms in lines
    )
    return simulate(setup, Controller(steps, seed=seed, duration_ns=setup.duration_ns))


def of(ended: Run, kind: type) -> list[Any]:
    """What was seen of a kind, as (time, node, event)."""
    return [seen for seen in ended.recording.events if isinstance(seen.event, kind)]


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(6))
def test_a_torn_tail_is_cut_and_nothing_acknowledged_goes_with_it(seed):
    """Each server's next write is torn in turn: entries, votes, chunks and snapshots alike."""
    ended = run(*((at, "torn_write", 300) for at in range(1000, 5000, 500)), seed=seed)
    torn = [failed.event.reason for failed in of(ended, DiskFailed)]
    assert set(torn) == {"a write was torn"}
    assert len(torn) >= 5, "but for those that had nothing to write meanwhile"
    assert lost_appends(ended.recording.history) == []


@pytest.mark.parametrize("seed", range(3))
def test_a_failed_fsync_stops_the_server_and_is_never_tried_again(seed):
    """Rebello and others, 2020: pages of a failed fsync count as clean, so a second one says yes and writes nothing."""
    ended = run(*((at, "failed_fsync", 300) for at in range(1000, 5000, 800)), seed=seed)
    failures = of(ended, DiskFailed)
    assert len(failures) >= 3, "but for those that had nothing to write meanwhile"
    for failure in failures:
        after = [
            seen for seen in ended.recording.events if seen.node == failure.node and seen.time_ns >= failure.time_ns
        ]
        kinds = [type(seen.event) for seen in after[after.index(failure) :]]
        assert kinds[:3] == [DiskFailed, NodeStopped, NodeStarted], "nothing is heard of it until it starts again"
    assert lost_appends(ended.recording.history) == []


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(6))
def test_bit_rot_in_the_middle_is_reported_and_costs_nothing_while_a_majority_is_sound(seed):
    settings = msgspec.structs.replace(RAFT, snapshot_every=None)
    ended = run((2000, "bit_rot", 400), (3500, "bit_rot", 400), seed=seed, settings=settings)
    reported = of(ended, LogRotten)
    assert len(reported) == 2
    assert all(seen.event.kept < seen.event.had for seen in reported)
    assert lost_appends(ended.recording.history) == []
    assert len({ended.actor(node).commit for node in range(3)}) == 1, "a leader has brought back what was missing"


def test_a_log_that_rot_before_its_snapshots_end_goes_on_behind_it():
    """What trails behind a snapshot stands in it, too."""
    snapshot = Snapshot(LogId(2, 4), Configuration((0, 1, 2)), ())
    facts = {"term": 2, "voted_for": None, "base": (1, 2)}
    server, _ = raft(Stored(facts, {"log": list(entries(2))}, snapshot, {"log": 4}))
    server.check()
    assert (server.log.start, server.log.last_index, server.commit) == (4, 4, 4)
    assert server.rotten == (2, 6), "it had entries behind the snapshot, which it may have acknowledged"


def test_a_server_whose_log_has_rotten_tells_so_again_after_each_start():
    """It may have crashed before its first word of it left; whoever counts on its vote must know."""
    sound = disk(3, entries(1, 2, 3))
    remembered = Stored({**sound.facts, "rotten": (3, 5)}, sound.logs, None, {})
    for stored, told in ((remembered, [5]), (sound, [])):
        node = FakeNode(disk=stored)
        Raft(node, RAFT).start()
        assert [event.had for event in node.emitted(LogRotten)] == told


def test_a_rotten_log_gives_no_vote():
    """Alagappan and others, FAST 2018: what it lacks it may have acknowledged."""
    sound = disk(3, entries(1, 2, 3))
    rotten = Stored(sound.facts, sound.logs, None, {"log": 5})
    for stored, granted in ((sound, True), (rotten, False)):
        voter, node = raft(stored)
        tell(voter, 2, RequestVote(4, LogId(3, 3)))
        assert [message.granted for _, message in node.sent(Vote)] == [granted]
