"""Gossip: one rumour, pushed and pulled between random pairs of nodes until all know it.

Source: Demers et al., "Epidemic algorithms for replicated database maintenance", 1987, §1.3: in each round a node picks
another at random; with push it sends its rumour, with pull it requests one. Pull finishes faster than push once most
nodes know the rumour (the share of the others is squared each round, not divided by e), so push-pull takes about
log2(n) + ln(n) rounds at most. The first node starts the rumour; a client's write replaces it by a later one, a read
returns the node's rumour.
"""

from collections.abc import Mapping
from typing import ClassVar, Literal

from splitbrain.actors.client import Reply, Request
from splitbrain.actors.message import Event, Message, NodeId, Value
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, DurationNs, MutantName, Settings

NEWS: Value = "news"


class Push(Message, frozen=True):
    """The latest rumour that the sender knows."""

    version: tuple[int, NodeId]  # (counter, node); the larger node breaks ties
    value: Value
    is_answer: bool = False  # ends an exchange: replies to replies would multiply if messages are duplicated


class Pull(Message, frozen=True):
    """A request for a rumour later than this version."""

    version: tuple[int, NodeId]


class Heard(Event, frozen=True):
    """The emitting node has learned this rumour."""

    version: tuple[int, NodeId]


class GossipSettings(Settings, frozen=True):
    """The settings of gossip."""

    interval_ns: DurationNs = 100 * MS  # the time between two rounds of a node
    style: Literal["push", "pull", "push-pull"] = "push-pull"
    mutant: MutantName | None = None

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.interval_ns > 0 else [("interval_ns", "an interval must be above 0")]


NOTHING: tuple[int, NodeId] = (0, 0)


class Gossip(Actor):
    """One node. It saves its counter, but not its rumour, which it must learn again after a restart."""

    client_choice = "nearest"
    settings_type = GossipSettings
    volatile: ClassVar = {"version": tuple[int, NodeId], "value": Value, "begun": int}

    def __init__(self, node: Node, settings: GossipSettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.draws = node.random("rounds")
        self.version = NOTHING
        self.value: Value = None
        self.begun = 0  # the count of the last rumour that it started, in any incarnation

    def start(self) -> None:
        """Begin rounds at a random moment, so that nodes take turns."""
        first = self.node.id == self.node.peers[0]
        self.begun = self.node.load().facts.get("begun", int(first))
        if first and self.node.incarnation == 0:
            self.learn((1, self.node.id), NEWS)
        self.node.set_timer("round", self.draws.randrange(self.settings.interval_ns))

    def on_round(self) -> None:
        """Push this node's rumour to a random node, or pull that node's (§1.3)."""
        self.node.set_timer("round", self.settings.interval_ns)
        others = len(self.node.peers) - 1
        if not others:
            return
        drawn = self.draws.randrange(others)
        peer = self.node.peers[drawn + (drawn >= self.node.id - self.node.peers[0])]
        knows = self.version != NOTHING
        if self.settings.style != "pull" and knows:
            self.node.send(peer, Push(self.version, self.value))
        elif self.settings.style != "push":
            self.node.send(peer, Pull(self.version))

    def on_push(self, peer: NodeId, push: Push) -> None:
        """Adopt a later rumour; with push-pull, reply to an earlier one with this node's."""
        if push.version > self.version:
            self.learn(push.version, push.value)
        elif push.version < self.version and self.settings.style == "push-pull" and not push.is_answer:
            self.node.send(peer, Push(self.version, self.value, is_answer=True))

    def on_pull(self, peer: NodeId, pull: Pull) -> None:
        """Send this node's rumour, if it is later."""
        if pull.version < self.version:
            self.node.send(peer, Push(self.version, self.value, is_answer=True))

    def begin(self, value: Value) -> None:
        """Start a rumour that is later than all that this node knows or has ever started."""
        self.begun = max(self.begun, self.version[0]) + 1
        self.node.save(begun=self.begun)
        self.learn((self.begun, self.node.id), value)

    def learn(self, version: tuple[int, NodeId], value: Value) -> None:
        self.version, self.value = version, value
        self.node.emit(Heard(version))

    def on_request(self, client: NodeId, request: Request) -> None:
        """A read returns this node's rumour, for any key; every other function starts a later one."""
        command = request.command
        if command.function != "read":
            self.begin(command.value)
        self.node.send(client, Reply(command.process, command.serial, None, self.value))

    def check(self) -> None:
        """A node that knows no rumour has no value."""
        assert self.version != NOTHING or self.value is None

    def check_with_peers(self, peers: Mapping[NodeId, Gossip]) -> None:
        """Versions must be unique: of two rumours with one version, neither would replace the other."""
        same = (peer for peer in peers.values() if peer.version == self.version)
        assert all(peer.value == self.value for peer in same), "a version names one rumour"

    handlers: ClassVar = {Push: on_push, Pull: on_pull, Request: on_request}
    timers: ClassVar = {"round": on_round}
    events: ClassVar = (Heard,)
