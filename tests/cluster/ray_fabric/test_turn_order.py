"""The order within a host's turn, as its files show it at the moment when a frame leaves."""

import heapq
import shutil
import time
from itertools import product
from pathlib import Path
from random import Random
from typing import NamedTuple

import pytest
import zmq
from msgspec.structs import replace
from support.fabrics.host_loops import begin_here, close_loops

from splitbrain.actors.events.logs import LogChanged
from splitbrain.actors.message import Message
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.raft.messages import Appended, AppendEntries
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND, Settings
from splitbrain.benchmarks import load
from splitbrain.cluster.engine.due import DELIVER, SYNCED
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.journal_reader import read_journal
from splitbrain.cluster.ray_fabric.hosts.file_disk import FileDisk, images
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.hosts.recorded_loop import RecordedLoop
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, new_keys

COMMITS = 5
SETTINGS = RaftSettings(election_timeout_ns=(600 * SECOND, 900 * SECOND), parallel_write=True)
SERVERS = (ActorSpec(load.FirstWrites, SETTINGS), *[ActorSpec(load.FirstLeads, SETTINGS)] * 2)
SETUP = load.setup("order", SERVERS, servers=3, inside_region_rtt_ns=0)


class Sent(NamedTuple):
    """A message, and how many log entries its sender's files had as it left."""

    message: Message
    durable: int  # which no crash can lose
    journalled: int


class LosingAll(Random):
    """Lets a crash lose every record that it may."""

    def randint(self, least: int, most: int) -> int:
        return least


def durable_entries(folder: Path, node: int, kind: type[Actor] = Raft) -> int:
    copy = shutil.copytree(folder / "disk", folder / "copy", dirs_exist_ok=True)
    disk = FileDisk(copy, f"n{node}", sync=False)
    stored = images(disk.recover(LosingAll()), lambda _: kind)
    disk.close()
    return len(stored[node].logs.get("log", ())) if stored else 0


def journalled_entries(folder: Path, node: int) -> int:
    events = [entry.item for entry in read_journal(folder / "journal" / f"n{node}-0.msgpack", load.FirstWrites.events)]
    return sum(len(event.entries) for event in events if isinstance(event, LogChanged))


def host_of(node, setup, folder, *, context, send, kind=HostLoop):
    """The loop of one node. It passes its frames to `send`, and never sleeps."""
    home = Home(LOOPBACK, "", False)
    plan = HostPlan(name=f"n{node}", number=node, life=0, folder=folder, keys=new_keys(), home=home, ip=LOOPBACK)
    loop = kind(setup, plan, context)
    loop.starts, loop._send, loop._sleep = {node: 0}, send, lambda _: True
    loop.connect({}, {other: f"n{other}" for other in range(len(setup.actors))}, loop.inbox.address)
    return loop


def sent_during_commits(setup: Setup, folder: Path) -> list[Sent]:
    """Three hosts take turns in this thread, until the client in the leader has had some answers."""
    context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
    loops: dict[str, HostLoop] = {}
    sent = []

    def send(host, letters):
        for _, source, _, message in letters:
            sent.append(Sent(message, durable_entries(folder, source), journalled_entries(folder, source)))
        loops[host]._arrived.extend(letters)

    origin_ns = time.monotonic_ns()
    for node in range(3):
        loop = loops[f"n{node}"] = host_of(node, setup, folder, context=context, send=send)
        begin_here(loop, origin_ns)
    loops["n0"].nodes[0].set_timer("begin", SECOND // 10)
    while loops["n0"].nodes[0].actor.client.answers < COMMITS:
        for loop in loops.values():
            loop._turn()
    for loop in loops.values():
        loop._end()
    close_loops(loops.values(), context)
    return sent


@pytest.mark.costly
@pytest.mark.parametrize("is_real", [False, True])
def test_entries_leave_before_the_leader_writes_and_answers_after_a_follower_has(tmp_path: Path, is_real: bool) -> None:
    sent = sent_during_commits(replace(SETUP, disk=DiskModel(fsync_ns=0, real=is_real)), tmp_path)
    answers = [answer for answer in sent if isinstance(answer.message, Appended)]
    assert max(answer.message.match for answer in answers) >= COMMITS
    for answer in answers:
        assert answer.durable >= answer.message.match
        assert answer.journalled >= answer.message.match
    requests = [request for request in sent if isinstance(request.message, AppendEntries)]
    assert any(request.durable < request.message.previous.index + len(request.message.entries) for request in requests)


class Write(Message, frozen=True):
    """Asks for one more entry in the log, and for its length."""


class Read(Message, frozen=True):
    """Asks for the length of the log."""


class Length(Message, frozen=True):
    """Promises that so many entries are durable."""

    entries: int


class Appender(Actor):
    def start(self):
        self.entries = 0

    def on_write(self, sender, message):
        self.entries += 1
        self.node.append("log", [self.entries])
        self.on_read(sender, message)

    def on_read(self, sender, _):
        self.node.send(sender, Length(self.entries))

    logs = {"log": int}
    handlers = {Write: on_write, Read: on_read, Length: lambda *_: None}


SYNC_ENDS = "the sync in progress ends"
TURNS = [turn for length in (1, 2, 3) for turn in product((Write(), Read(), SYNC_ENDS), repeat=length)]
DISKS = {
    "among the due entries": DiskModel(fsync_ns=3600 * SECOND, real=False),  # `take_turn` brings each end forward
    "at the end of a turn": DiskModel(fsync_ns=0, real=False),
    "when the real disk is done": DiskModel(fsync_ns=0, real=True),
}


def take_turn(loop, steps):
    """Make some requests due in this order, with the end of a modelled sync among them, and let the loop take them."""
    syncs = [entry for entry in loop.heap if entry[2] == SYNCED]
    for step in steps:
        if step is not SYNC_ENDS:
            heapq.heappush(loop.heap, (0, loop.number(), DELIVER, 0, 1, step))
        elif syncs:
            loop.heap.remove(sync := syncs.pop())
            loop.heap.append((0, loop.number(), *sync[2:]))
            heapq.heapify(loop.heap)
    loop._turn()


@pytest.mark.parametrize("kind", [HostLoop, RecordedLoop])
@pytest.mark.parametrize("sync_ends", DISKS)
def test_no_response_leaves_before_its_entries_are_durable_wherever_a_sync_ends(tmp_path, sync_ends, kind):
    setup = load.setup("order", (ActorSpec(Appender, Settings()),) * 2, servers=2, inside_region_rtt_ns=0)
    context, sent = zmq.Context(), []

    def send(_, letters):
        durable = durable_entries(tmp_path, 0, Appender)
        sent.extend((message.entries, durable) for *_, message in letters)

    loop = host_of(0, replace(setup, disk=DISKS[sync_ends]), tmp_path, context=context, send=send, kind=kind)
    begin_here(loop, time.monotonic_ns())
    promised, entries = [], 0
    for turn in TURNS:
        take_turn(loop, [Write()])  # so that a sync is in progress
        take_turn(loop, turn)
        for request in (Write(), *turn):
            if request is not SYNC_ENDS:
                entries += request == Write()
                promised.append(entries)
        while len(sent) < len(promised):
            take_turn(loop, [SYNC_ENDS])
    loop._end()
    close_loops([loop], context)
    assert [entries for entries, _ in sent] == promised
    assert [(entries, durable) for entries, durable in sent if entries > durable] == []
