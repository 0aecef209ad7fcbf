"""The loads that benchmarks share: a token ring, a gossip, and a Raft with a fixed number of writes in flight."""

from typing import ClassVar

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.protocols.gossip import Gossip, GossipSettings
from splitbrain.actors.protocols.raft.raft import Raft
from splitbrain.actors.protocols.raft.settings import RaftSettings
from splitbrain.actors.settings import SECOND, Settings
from splitbrain.cluster.director import Director
from splitbrain.cluster.fabric import ActorSpec, DiskModel, Setup
from splitbrain.cluster.topology import Topology

REPORT_EVERY = 64


class Token(Message, frozen=True):
    """A message that circles the ring for ever."""

    laps: int


class RingSettings(Settings, frozen=True):
    """How many tokens each node puts on the ring."""

    tokens: int = 1


class Ring(Actor):
    """Passes every token on to the next node."""

    settings_type = RingSettings

    def __init__(self, node: Node, settings: RingSettings) -> None:
        super().__init__(node, settings)
        self.next = (node.id + 1) % len(node.peers)
        self.tokens = settings.tokens

    def start(self) -> None:
        for _ in range(self.tokens):
            self.node.send(self.next, Token(0))

    def on_token(self, _: NodeId, token: Token) -> None:
        self.node.send(self.next, Token(token.laps + 1))

    handlers: ClassVar = {Token: on_token}


class WindowSettings(Settings, frozen=True):
    """How many commands are in flight at any time."""

    window: int = 8


class Answered(Event, frozen=True):
    """How many replies the client has received so far, and the latency of the last one."""

    answers: int
    took_ns: int


class Window(Actor):
    """A minimal client that keeps a fixed number of writes in flight to node 0, the leader.

    It emits `Answered` for every 64th reply, or for each reply if the window is 1.
    """

    settings_type = WindowSettings

    def __init__(self, node: Node, settings: WindowSettings) -> None:
        super().__init__(node, settings)
        self.window = settings.window
        self.serial = self.answers = 0
        self.asked_ns: dict[int, int] = {}
        self.leader: NodeId = 0

    def start(self) -> None:
        self.node.set_timer("begin", SECOND)

    def on_begin(self) -> None:
        for _ in range(self.window):
            self.write()

    def write(self) -> None:
        self.serial += 1
        if self.window == 1 or self.serial % REPORT_EVERY == 0:
            self.asked_ns[self.serial] = self.node.monotonic_ns()
        self.node.send(self.leader, Request(Command(self.serial % 1024, self.serial, "write", "k", self.serial)))

    def on_redirect(self, _: NodeId, redirect: Redirect) -> None:
        """Resend the write. On a busy machine the first election may end late, or with another leader."""
        if redirect.leader is not None:
            self.leader = redirect.leader
        self.node.send(self.leader, Request(Command(redirect.process, redirect.serial, "write", "k", redirect.serial)))

    def on_reply(self, _: NodeId, reply: Reply) -> None:
        self.answers += 1
        sent_ns = self.asked_ns.pop(reply.serial, None)
        if sent_ns is not None:
            self.node.emit(Answered(self.answers, self.node.monotonic_ns() - sent_ns))
        self.write()

    handlers: ClassVar = {Reply: on_reply, Redirect: on_redirect}
    timers: ClassVar = {"begin": on_begin}
    events: ClassVar = (Answered,)


class FirstLeads(Raft):
    """A Raft whose first node runs for leader at once, so that a benchmark knows the leader."""

    def start(self) -> None:
        super().start()
        self.allow_votes_at_once()

    def drawn_timeout_ns(self) -> int:
        is_first_draw = self.node.id == 0 and not self.timeout_ns
        return 1000 if is_first_draw else self.settings.election_timeout_ns[1]


class FirstWrites(FirstLeads):
    """The first server with a client inside, as in a program that embeds Raft. It has one write in flight."""

    def __init__(self, node: Node, settings: RaftSettings) -> None:
        super().__init__(node, settings)
        self.client = Window(node, WindowSettings(window=1))

    def start(self) -> None:
        super().start()
        self.client.start()

    def on_begin(self) -> None:
        self.client.on_begin()

    def on_redirect(self, server: NodeId, redirect: Redirect) -> None:
        self.client.on_redirect(server, redirect)

    def on_reply(self, server: NodeId, reply: Reply) -> None:
        self.client.on_reply(server, reply)

    handlers: ClassVar = {**Raft.handlers, Reply: on_reply, Redirect: on_redirect}
    timers: ClassVar = {**Raft.timers, "begin": on_begin}
    events: ClassVar = (*Raft.events, Answered)


class NoFaults(Director):
    """A director that injects no faults."""

    watches: tuple[type[Event], ...] = ()


def setup(name: str, actors: tuple[ActorSpec, ...], *, servers: int, **changes: object) -> Setup:
    """A setup of these actors on a LAN, the servers first."""
    fields: dict[str, object] = {
        "name": name,
        "seed": 1,
        "topology": Topology(("lan",) * len(actors), servers),
        "latency": "lan",
        "inside_region_rtt_ns": None,
        "disk": DiskModel(fsync_ns=0),
        "actors": actors,
        "duration_ns": 3600 * SECOND,
        "drain_ns": 0,
    }
    return Setup(**{**fields, **changes})  # type: ignore[arg-type]


def ring(nodes: int, tokens: int = 1) -> Setup:
    """A ring of nodes, each of which puts tokens on it."""
    return setup("ring", (ActorSpec(Ring, RingSettings(tokens=tokens)),) * nodes, servers=nodes)


def raft(nodes: int, window: int, **changes: object) -> Setup:
    """A Raft cluster with one client that keeps `window` writes in flight."""
    servers = (ActorSpec(FirstLeads, RaftSettings(election_timeout_ns=(SECOND, 2 * SECOND))),) * nodes
    return setup("raft", (*servers, ActorSpec(Window, WindowSettings(window=window))), servers=nodes, **changes)


def gossip(nodes: int) -> Setup:
    """A gossip cluster that spreads one rumour."""
    return setup("gossip", (ActorSpec(Gossip, GossipSettings()),) * nodes, servers=nodes)
