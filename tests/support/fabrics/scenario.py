"""Small clusters on the simulator, for tests of actors, clusters and chaos."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.actors.client import Client, ClientSettings
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.node import Actor
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import MS, SECOND, Settings
from splitbrain.actors.workload import Workload
from splitbrain.cluster.control import Control
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.journal import Entry, Journal
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.sim.digest import NoDigest
from splitbrain.cluster.sim.fast_loop import FastLoop
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import Recording, record
from splitbrain.experiments.measure.workloads.append import Append

REGION = "us-east-1"


class Script(Director):
    """A director that pulls levers at given times: [(time ns, what to do with the control)]."""

    def __init__(self, lines: Iterable[tuple[int, Callable[[Control], Any]]] = ()) -> None:
        self.lines = sorted(lines, key=lambda line: line[0])
        self.seen: list[tuple[NodeId, Event]] = []

    def begin(self, control: Control, record: Callable[[Event], None]) -> None:
        self.control = control

    def due_ns(self) -> int | None:
        return self.lines[0][0] if self.lines else None

    def advance(self, now_ns: int) -> None:
        while self.lines and self.lines[0][0] <= now_ns:
            self.lines.pop(0)[1](self.control)

    def observe(self, node: NodeId, event: Event, time_ns: int) -> None:
        self.seen.append((node, event))

    def finish(self, now_ns: int) -> None:
        self.lines.clear()


class CheckedSimLoop(SimLoop):
    """A simulator that asserts each actor's invariants after each of its handlers."""

    def start(self, node_id: NodeId, *args: Any, **options: Any) -> None:
        super().start(node_id, *args, **options)
        node = self.nodes.get(node_id)
        if node is not None and type(node.actor).check is not Actor.check:
            check = node.actor.check
            check()
            node.look = lambda *_: check()


class CheckedLoop(CheckedSimLoop, FastLoop):
    """The same on the fast loop, which users' runs have."""


class Run(NamedTuple):
    """A simulated run that is over."""

    loop: SimLoop
    entries: list[Entry]
    recording: Recording

    @property
    def digest(self) -> str:
        assert not isinstance(self.loop.digest, NoDigest), "simulate it with_digest"
        return self.loop.hexdigest()

    def actor(self, node: NodeId) -> Any:
        return self.loop.nodes[node].actor


def simulate(
    setup: Setup, director: Director | None = None, *, loop_kind: type[SimLoop] = CheckedLoop, with_digest: bool = False
) -> Run:
    """Run a setup on the simulator as its fabric does, and keep hold of what the nodes ended with."""
    director = director or Script()
    journal = Journal(None, host="sim", origin_ns=0)
    loop = loop_kind(setup, journal, director, watched=False)
    if not with_digest:
        loop.skip_digest()
    director.begin(SimControl(loop), loop.record)
    loop.schedule_director()
    for node in range(len(setup.topology.regions)):
        loop.start(node)
    loop.run_until(setup.duration_ns, lambda _: None)
    director.finish(loop.now_ns)
    loop.run_until(loop.now_ns + setup.drain_ns, lambda _: None)
    journal.flush()
    recording = record(setup.topology, setup.duration_ns, 0, journal.entries)
    return Run(loop, journal.entries, recording)


simulate_plainly = partial(simulate, loop_kind=CheckedSimLoop)
"""For tests of the engine: the readable loop runs the code that hosts on Ray share with it."""


def small_setup(
    servers: Sequence[ActorSpec],
    clients: Sequence[ActorSpec] = (),
    *,
    seed: int = 1,
    duration_ns: int = SECOND,
    drain_ns: int = 0,
    fsync_ns: int = MS,
    regions: Sequence[str] = (),
    rtt_ns: int = 2 * MS,
    name: str = "test",
) -> Setup:
    """Servers, then clients, all in one region unless the regions are given."""
    placed = tuple(regions) or (REGION,) * (len(servers) + len(clients))
    return Setup(
        name=name,
        seed=seed,
        topology=Topology(placed, len(servers)),
        latency="aws-2025",
        inside_region_rtt_ns=rtt_ns,
        disk=DiskModel(fsync_ns=fsync_ns, real=False),
        actors=(*servers, *clients),
        duration_ns=duration_ns,
        drain_ns=drain_ns,
    )


def client_pool(workload: Workload, *, stop_after_ns: int, name: str = "append") -> ActorSpec:
    """All client processes of a workload in one node."""
    return ActorSpec(
        Client,
        ClientSettings(
            name=name,
            workload=workload,
            processes=tuple(range(workload.clients)),
            first_fresh=workload.clients,
            pool=0,
            pools=1,
            stop_after_ns=stop_after_ns,
        ),
    )


RAFT = RaftSettings(election_timeout_ns=(150 * MS, 300 * MS), pre_vote=False, check_quorum=False)  # the paper's


def raft_setup(
    kind: type[Actor],
    settings: Settings = RAFT,
    *,
    servers: int = 5,
    seed: int = 1,
    duration_ns: int = 6 * SECOND,
    fsync_ns: int = MS,
    workload: Workload | None = None,
    rtt_ns: int = 2 * MS,
) -> Setup:
    """A Raft, or a mutant of it, with clients that append to lists."""
    asked = workload or Append(clients=4, keys=2, timeout_ns=SECOND)
    return small_setup(
        [ActorSpec(kind, settings)] * servers,
        [client_pool(asked, stop_after_ns=duration_ns)],
        seed=seed,
        duration_ns=duration_ns,
        drain_ns=2 * SECOND,
        fsync_ns=fsync_ns,
        rtt_ns=rtt_ns,
    )


def journal_path(folder: Path) -> Path:
    """Where the simulator's journal lies in a run folder."""
    return folder / "journal" / "sim.msgpack"
