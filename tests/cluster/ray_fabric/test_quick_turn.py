"""A host's compiled way of messages does what the readable one does."""

import time
from pathlib import Path
from typing import Any

import zmq
from support.fabrics.host_loops import begin_here, close_loops
from support.requirements import skip_without

from splitbrain.actors.protocols.raft.messages import Committed, LogChanged
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND
from splitbrain.benchmarks import load
from splitbrain.cluster.fabric import ActorSpec, DiskModel
from splitbrain.cluster.ray_fabric.hosts.host_loop import HostLoop, HostTurn
from splitbrain.cluster.ray_fabric.hosts.host_plan import Home, HostPlan
from splitbrain.cluster.ray_fabric.socket import LOOPBACK, new_keys

COMMITS = 50
LEADER, CLIENT = 0, 3
SETTINGS = RaftSettings(election_timeout_ns=(600 * SECOND, 900 * SECOND), parallel_write=True)
SETUP = load.setup(
    "quick",
    ((ActorSpec(load.FirstLeads, SETTINGS),) * 3) + (ActorSpec(load.Window, load.WindowSettings(window=1)),),
    servers=3,
    inside_region_rtt_ns=0,
    disk=DiskModel(fsync_ns=0, real=False),
)


def told(folder: Path, quick: Any) -> list[tuple[int, object]]:
    """What servers tell of their logs, each in order, while one client writes. Four hosts take turns in a thread."""
    context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
    loops: dict[str, HostLoop] = {}
    for node in range(4):
        home, name = Home(LOOPBACK, "", False), f"n{node + 1}"
        plan = HostPlan(name=name, number=node, life=0, folder=folder, keys=new_keys(), home=home, ip=LOOPBACK)
        loop = loops[name] = HostLoop(SETUP, plan, context)
        loop.starts, loop._quick = {node: 0}, quick and quick()
        loop._send = lambda host, letters: loops[host]._arrived.extend(letters)
        loop._sleep = lambda _: True
    events: list[tuple[int, object]] = []
    origin_ns = time.monotonic_ns()
    for loop in loops.values():
        loop.connect({}, {node: f"n{node + 1}" for node in range(4)}, loop.inbox.address)
        begin_here(loop, origin_ns)
        loop.forwarder.note = lambda entry: events.append((entry[1], entry[2]))
    while loops["n4"].nodes[CLIENT].actor.answers <= COMMITS:
        for loop in loops.values():
            loop._turn()
    for loop in loops.values():
        loop._end()
    close_loops(loops.values(), context)
    return [
        (node, event)
        for server in range(3)
        for node, event in events
        if node == server and isinstance(event, LogChanged | Committed)
    ]


@skip_without("compiled")
def test_a_host_does_the_same_with_compiled_handlers(tmp_path: Path) -> None:
    found = [told(tmp_path / name, quick) for name, quick in (("quick", HostTurn), ("readable", None))]
    of_leader = [[event for node, event in one if node == LEADER][: 2 * COMMITS] for one in found]
    assert len(of_leader[0]) == 2 * COMMITS
    assert of_leader[0] == of_leader[1]
    for follower in (1, 2):
        logs = [[event for node, event in one if node == follower and isinstance(event, LogChanged)] for one in found]
        assert logs[0][:COMMITS] == logs[1][:COMMITS]
