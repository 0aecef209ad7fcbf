"""The order within a host's turn, as its files show it at the moment when a frame leaves."""

import shutil
import time
from pathlib import Path
from random import Random
from typing import NamedTuple

import pytest
import zmq
from msgspec.structs import replace
from support.fabrics.host_loops import begin_here, close_loops

from splitbrain.actors.events.logs import LogChanged
from splitbrain.actors.message import Message
from splitbrain.actors.protocols.raft.messages import Appended, AppendEntries
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.journal_reader import read_journal
from splitbrain.cluster.ray_fabric.hosts.file_disk import FileDisk, images
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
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


def durable_entries(folder: Path, node: int) -> int:
    copy = shutil.copytree(folder / "disk", folder / "copy", dirs_exist_ok=True)
    disk = FileDisk(copy, f"n{node}", sync=False)
    stored = images(disk.recover(LosingAll()), lambda _: Raft)
    disk.close()
    return len(stored[node].logs.get("log", ())) if stored else 0


def journalled_entries(folder: Path, node: int) -> int:
    events = [entry.item for entry in read_journal(folder / "journal" / f"n{node}-0.msgpack", load.FirstWrites.events)]
    return sum(len(event.entries) for event in events if isinstance(event, LogChanged))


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
        home, name = Home(LOOPBACK, "", False), f"n{node}"
        plan = HostPlan(name=name, number=node, life=0, folder=folder, keys=new_keys(), home=home, ip=LOOPBACK)
        loop = loops[name] = HostLoop(setup, plan, context)
        loop.starts, loop._send, loop._sleep = {node: 0}, send, lambda _: True
        loop.connect({}, {node: f"n{node}" for node in range(3)}, loop.inbox.address)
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
