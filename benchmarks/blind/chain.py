"""Chain replication, with a master that reconfigures the chain by epochs.

The first server is the master; it removes silent replicas, and adds returning ones behind the tail. The paper assumes
that failures are detected perfectly. Here the master may be wrong, so a query passes down the whole chain like an
update, and each replica drops what comes from another epoch.

Source: van Renesse and Schneider, "Chain replication for supporting high throughput and availability", 2004.
"""

from collections.abc import Mapping
from typing import Any, ClassVar

from splitbrain.actors.client import Command, Redirect, Reply, Request
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import MS, Settings
from splitbrain.actors.state.key_value import KeyValue

TICK_NS = 50 * MS
SILENCE_NS = 200 * MS  # after which the master removes a replica


class Config(Message, frozen=True):
    """The chain of an epoch, head first."""

    epoch: int
    chain: tuple[NodeId, ...]
    joined: tuple[int, ...]  # the epoch in which each member was added

    def joined_in(self, replica: NodeId) -> int | None:
        return self.joined[self.chain.index(replica)] if replica in self.chain else None


class Heartbeat(Message, frozen=True):
    """A replica's report to the master."""

    epoch: int
    joined: int | None
    caught_up: bool


class Update(Message, frozen=True):
    """An entry of the history."""

    client: NodeId
    command: Command


class Forward(Message, frozen=True):
    """The predecessor's history from index `start` to its end."""

    epoch: int
    start: int
    updates: tuple[Update, ...]


class Ack(Message, frozen=True):
    """The lengths of the successor's history, and of the part that the tail has."""

    epoch: int
    received: int
    committed: int


class Query(Message, frozen=True):
    """A read on its way to the tail."""

    epoch: int
    client: NodeId
    command: Command


class Chain(Actor):
    """The master or a replica."""

    logs: ClassVar = {"history": Update, "configs": Config}

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.master, *self.replicas = node.peers
        self.config = Config(0, tuple(self.replicas), (0,) * len(self.replicas))
        self.history: list[Update] = []
        self.caught_up = True  # whether the history has all that was committed before this replica joined
        self.committed = 0
        self.received = 0  # by the successor
        self.machine = KeyValue()
        self.heartbeats: dict[NodeId, Heartbeat] = {}
        self.heard_ns: dict[NodeId, int] = {}

    def start(self) -> None:
        stored = self.node.load()
        self.config = (stored.logs.get("configs") or [self.config])[-1]
        self.history = list(stored.logs.get("history", []))
        self.caught_up = stored.facts.get("caught_up", True)
        if self.node.id == self.master:
            self.heard_ns = dict.fromkeys(self.config.chain, self.node.monotonic_ns())
            self.node.set_timer("watch", TICK_NS)
        else:
            self.node.set_timer("tick", TICK_NS)
            self.pass_on(len(self.history))

    # the master

    def on_heartbeat(self, replica: NodeId, heartbeat: Heartbeat) -> None:
        self.heartbeats[replica] = heartbeat
        self.heard_ns[replica] = self.node.monotonic_ns()
        if heartbeat.epoch < self.config.epoch:
            self.node.send(replica, self.config)

    def has_caught_up(self, replica: NodeId) -> bool:
        heartbeat = self.heartbeats.get(replica)
        return heartbeat is not None and heartbeat.caught_up and heartbeat.joined == self.config.joined_in(replica)

    def on_watch(self) -> None:
        """Remove silent members, if a complete history remains; or else add one replica at a time."""
        self.node.set_timer("watch", TICK_NS)
        now_ns, config = self.node.monotonic_ns(), self.config
        alive = [replica for replica, heard_ns in self.heard_ns.items() if now_ns - heard_ns < SILENCE_NS]
        joined = dict(zip(config.chain, config.joined, strict=True))
        members = {replica: epoch for replica, epoch in joined.items() if replica in alive}
        spare = [replica for replica in alive if replica not in members]
        if len(members) < len(config.chain):
            if any(map(self.has_caught_up, members)):
                self.reconfigure(members)
        elif spare and all(map(self.has_caught_up, members)):
            self.reconfigure({**members, spare[0]: config.epoch + 1})

    def reconfigure(self, members: dict[NodeId, int]) -> None:
        self.store_config(Config(self.config.epoch + 1, tuple(members), tuple(members.values())))
        self.announce()

    def announce(self) -> None:
        for replica in self.replicas:
            self.node.send(replica, self.config)

    # a replica

    def neighbour(self, step: int) -> NodeId | None:
        """The successor (1) or the predecessor (-1), if there is one."""
        chain = self.config.chain
        if self.node.id not in chain:
            return None
        place = chain.index(self.node.id) + step
        return chain[place] if 0 <= place < len(chain) else None

    def store_config(self, config: Config) -> None:
        self.config = config
        self.node.append("configs", [config])

    def on_config(self, _: NodeId, config: Config) -> None:
        if config.epoch <= self.config.epoch:
            return
        if self.is_added_by(config):
            self.drop_uncommitted()
            self.set_caught_up(False)
        self.store_config(config)
        self.received = self.committed
        self.pass_on(self.received)

    def is_added_by(self, config: Config) -> bool:
        return config.joined_in(self.node.id) not in (None, self.config.joined_in(self.node.id))

    def drop_uncommitted(self) -> None:
        del self.history[self.committed :]
        self.node.cut("history", self.committed)

    def set_caught_up(self, caught_up: bool) -> None:
        self.caught_up = caught_up
        self.node.save(caught_up=caught_up)

    def on_tick(self) -> None:
        self.node.set_timer("tick", TICK_NS)
        self.node.send(self.master, Heartbeat(self.config.epoch, self.config.joined_in(self.node.id), self.caught_up))
        self.pass_on(self.received)

    def on_request(self, client: NodeId, request: Request) -> None:
        command, head = request.command, self.config.chain[0]
        if self.node.id != head:
            self.node.send(client, Redirect(command.process, command.serial, head))
        elif command.function == "read":
            self.on_query(head, Query(self.config.epoch, client, command))
        else:
            self.extend((Update(client, command),))

    def on_query(self, _: NodeId, query: Query) -> None:
        if query.epoch != self.config.epoch or not self.caught_up:
            return
        successor, command = self.neighbour(1), query.command
        if successor is None:
            self.node.send(query.client, Reply(command.process, command.serial, None, self.machine.peek(command.key)))
        else:
            self.node.send(successor, query)

    def accepts(self, sender: NodeId, message: Forward | Ack) -> bool:
        return message.epoch == self.config.epoch

    def on_forward(self, predecessor: NodeId, forward: Forward) -> None:
        if not self.accepts(predecessor, forward):
            return
        if forward.start <= len(self.history):
            self.extend(forward.updates[len(self.history) - forward.start :])
            if not self.caught_up:
                self.set_caught_up(True)
        self.node.send(predecessor, Ack(self.config.epoch, len(self.history), self.committed))

    def extend(self, updates: tuple[Update, ...]) -> None:
        if updates:
            self.history += updates
            self.node.append("history", updates)
            self.pass_on(len(self.history) - len(updates))

    def pass_on(self, start: int) -> None:
        """Send the history from `start` to the successor; the tail commits it instead."""
        successor = self.neighbour(1)
        if successor is not None:
            self.send_forward(successor, Forward(self.config.epoch, start, tuple(self.history[start:])))
        elif self.node.id in self.config.chain:
            self.commit(len(self.history), answer=True)

    def send_forward(self, successor: NodeId, forward: Forward) -> None:
        self.node.send(successor, forward)

    def on_ack(self, successor: NodeId, ack: Ack) -> None:
        if self.accepts(successor, ack):
            self.received = ack.received
            self.commit(ack.committed, answer=False)

    def commit(self, length: int, *, answer: bool) -> None:
        for update in self.history[self.committed : length]:
            self.committed += 1
            command = update.command
            error, value = self.machine.apply(command)
            if answer:
                self.node.send(update.client, Reply(command.process, command.serial, error, value))

    def check_with_peers(self, peers: Mapping[NodeId, Any]) -> None:
        for peer in peers.values():
            both = min(self.committed, peer.committed)
            assert self.history[:both] == peer.history[:both], "two replicas have committed different updates"

    handlers: ClassVar = {
        Request: on_request,
        Heartbeat: on_heartbeat,
        Config: on_config,
        Forward: on_forward,
        Ack: on_ack,
        Query: on_query,
    }
    timers: ClassVar = {"tick": on_tick, "watch": on_watch}
