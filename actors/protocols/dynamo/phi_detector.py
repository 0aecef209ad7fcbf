"""Failure detection by all-to-all heartbeats and the phi-accrual estimate, as an alternative to SWIM's probes.

Each node judges the others' health by itself; heartbeats still carry rumours of membership states. Each node sends n
messages a period, where SWIM needs about two. With `heartbeat_gossip` it needs about three.
"""

from typing import ClassVar, Protocol, cast

import msgspec

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.heartbeat_gossip import (
    RECONNECT_EVERY,
    Beats,
    Connections,
    Echo,
    HeartbeatGossip,
    partners,
)
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD, HEALTHS, Rumour
from splitbrain.actors.protocols.dynamo.swim import Swim, SwimSettings
from splitbrain.actors.state.phi import Arrivals

ACCRUAL = ("phi", "gossip")  # the detectors with which each node decides for itself who is down

LONGEST = 5
"""The longest interval, in periods, that enters the estimate: a longer silence was an outage.

Cassandra's limit is 2, over connections without loss; here some get lost, and the estimate must learn how many.
"""


class Heartbeat(Message, frozen=True):
    """The sender is alive, in this incarnation."""

    incarnation: int
    rumours: tuple[Rumour, ...]


class _Choice(Protocol):
    """The settings that select and tune the detector."""

    detector: str
    phi_threshold: float


class PhiDetector(Swim):
    """The layer that runs SWIM, phi-accrual or no detector, as the settings select."""

    volatile: ClassVar = {**Swim.volatile, "arrivals": dict[NodeId, Arrivals], "_gossip": HeartbeatGossip}
    __slots__ = ("_gossip",)

    def __init__(self, node: Node, settings: SwimSettings) -> None:
        super().__init__(node, settings)
        self.arrivals: dict[NodeId, Arrivals] = {}
        self._gossip = HeartbeatGossip()

    def start_detector(self) -> None:
        detector = cast(_Choice, self.settings).detector
        if detector == "swim":
            super().start_detector()
        elif detector == "phi" and self.others:
            now = self.node.monotonic_ns()
            every_ns = self.settings.probe_every_ns
            self.arrivals = {peer: Arrivals(now, [every_ns], LONGEST * every_ns, every_ns) for peer in self.others}
            self.begin_periods("heartbeat")
        elif detector == "gossip" and self.others:
            now, is_restart = self.node.monotonic_ns(), self.node.incarnation > 0
            self._gossip = HeartbeatGossip.begin(self.others, self.settings.probe_every_ns, now, is_restart=is_restart)
            self._gossip.beat(self.node.id, self.node.incarnation)
            for peer in sorted(self._gossip.unconfirmed):
                self.node.send(peer, Echo())
            self.begin_periods("gossip")

    def hear(self, rumours: tuple[Rumour, ...]) -> None:
        """With phi-accrual, ignore the health in rumours: perhaps only the sender's link to that node is cut."""
        if cast(_Choice, self.settings).detector in ACCRUAL:
            rumours = tuple(map(self.as_seen_here, rumours))
        super().hear(rumours)

    def as_seen_here(self, rumour: Rumour) -> Rumour:
        """The rumour with its health replaced by this node's own estimate."""
        health = self.record_of(rumour.node).health
        return rumour if rumour.health == health else msgspec.structs.replace(rumour, health=health)

    def on_heartbeat_due(self) -> None:
        """Send heartbeats to all nodes, and check the silence of each."""
        self.node.set_timer("heartbeat", self.settings.probe_every_ns)
        self.exchange_now_and_then()
        mine = self.record_of(self.node.id)
        now, paused_ns = self.node.monotonic_ns(), self.stood_still_ns()
        for peer in self.others:
            self.arrivals[peer].excuse(paused_ns, now)
            self.node.send(peer, Heartbeat(mine.incarnation, self.rumours_for(peer)))
            if self.arrivals[peer].phi(now) >= cast(_Choice, self.settings).phi_threshold:
                self._mark(peer, DEAD)

    def _mark(self, peer: NodeId, health: int) -> None:
        """Change this node's estimate of a peer's health, without a rumour."""
        record = self.record_of(peer)
        if record.health != health:
            self.records[peer] = msgspec.structs.replace(record, health=health)
            self.node.emit(HealthChanged(peer, HEALTHS[health], record.incarnation))

    def on_heartbeat(self, peer: NodeId, heartbeat: Heartbeat) -> None:
        """Mark the sender as alive, without a rumour: each node decides for itself."""
        self.hear(heartbeat.rumours)
        if peer in self.arrivals:
            self.arrivals[peer].heard(self.node.monotonic_ns())
        record = self.record_of(peer)
        if record.health != ALIVE and heartbeat.incarnation >= record.incarnation:
            self.records[peer] = msgspec.structs.replace(record, health=ALIVE, incarnation=heartbeat.incarnation)
            self.node.emit(HealthChanged(peer, "alive", heartbeat.incarnation))

    # gossiped heartbeats

    def _on_gossip_due(self) -> None:
        self.node.set_timer("gossip", self.settings.probe_every_ns)
        self.exchange_now_and_then()
        self.stood_still_ns()  # the layers above catch up after a pause
        self._gossip.beat(self.node.id, self.node.incarnation)
        for peer in self._gossip.silent(cast(_Choice, self.settings).phi_threshold, self.node.monotonic_ns()):
            self._mark(peer, DEAD)
        down = {peer for peer in (*self.records, *self.stopping) if peer != self.node.id and not self.is_up(peer)}
        for peer in () if self.periods % RECONNECT_EVERY else sorted(down):
            cast(Connections, self.node).reconnect(peer)
        for peer in partners([peer for peer in self.others if peer not in down], sorted(down), self.choices):
            self.node.send(peer, Beats(1, (), self.rumours_for(peer)))

    def _on_beats(self, peer: NodeId, news: Beats) -> None:
        self.hear(news.rumours)
        for node in self._gossip.merge(news.beats, self.node.monotonic_ns()):
            if node in self.records and self.records[node].health != ALIVE:
                self.node.send(node, Echo())
        if news.step < 3:
            self.node.send(peer, Beats(news.step + 1, self._gossip.counters(), self.rumours_for(peer)))

    def _on_echo(self, peer: NodeId, echo: Echo) -> None:
        if not echo.is_reply:
            self.node.send(peer, Echo(is_reply=True))
            return
        self._gossip.unconfirmed.discard(peer)
        self._mark(peer, ALIVE)

    handlers: ClassVar = {**Swim.handlers, Heartbeat: on_heartbeat, Beats: _on_beats, Echo: _on_echo}
    timers: ClassVar = {**Swim.timers, "heartbeat": on_heartbeat_due, "gossip": _on_gossip_due}
