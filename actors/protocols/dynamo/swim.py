"""SWIM: each period a node probes another, directly and through helpers; without an answer it suspects that node.

Source: Das, Gupta, Motivala, "SWIM", 2002: probing §3.1, suspicion §4.2, round-robin targets §4.3. Added, as in
memberlist: dead nodes are probed now and then, so that the sides of a healed partition find each other again, and a
probe carries the suspicion to the suspect, which can refute it.
"""

from typing import ClassVar

import msgspec

from splitbrain.actors.events.members import HealthChanged, PlaceChanged
from splitbrain.actors.incarnations import first_number
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Node
from splitbrain.actors.protocols.dynamo.membership_gossip import ALIVE, DEAD, SUSPECT, Gossip, Rumour
from splitbrain.actors.settings import MS, SECOND, DurationNs, Settings

PROBE_DEAD_EVERY = 4  # periods
EXCHANGE_EVERY = 8  # periods, and in the first one after a start


class Ping(Message, frozen=True):
    """A request for an `Ack`."""

    number: int
    rumours: tuple[Rumour, ...]


class Ack(Message, frozen=True):
    """The answer to the ping of this number: its target is alive."""

    number: int
    rumours: tuple[Rumour, ...]


class PingRequest(Message, frozen=True):
    """A request that a helper ping `target` and forward its `Ack` (§3.1)."""

    number: int
    target: NodeId
    rumours: tuple[Rumour, ...]


class SwimSettings(Settings, frozen=True):
    """The failure detector's periods and limits."""

    probe_every_ns: DurationNs = SECOND  # how often each server probes another: SWIM's protocol period
    probe_timeout_ns: DurationNs = 300 * MS  # how long a probe waits before indirect probes start
    indirect: int = 3  # how many other servers probe a server that does not respond
    suspicion_periods: int = 3  # a suspect is declared dead after this many periods times log2(servers)

    def problems(self) -> list[tuple[str, str]]:
        problems = []
        if self.probe_every_ns <= 0:
            problems.append(("probe_every_ns", "the time between two probes must be above 0"))
        if not 0 < self.probe_timeout_ns < self.probe_every_ns:
            problems.append(("probe_timeout_ns", "it must be above 0 and shorter than probe_every"))
        if self.indirect < 0:
            problems.append(("indirect", "it can't be below 0"))
        if self.suspicion_periods < 1:
            problems.append(("suspicion_periods", "it must be at least 1, or a suspect has no time to refute"))
        return problems


class Relay(msgspec.Struct, frozen=True):
    """A ping that this node sent on behalf of another node."""

    asker: NodeId
    number: int  # the requester's ping number
    since_ns: int = 0  # by this node's clock


class Swim(Gossip):
    """The layer that detects failures. `target` is the node probed in this period, until it answers."""

    settings_type: ClassVar[type[Settings]] = SwimSettings
    volatile: ClassVar = {
        **Gossip.volatile,
        "order": list[NodeId],
        "number": int,
        "probed": int,
        "target": NodeId | None,
        "periods": int,
        "relays": dict[int, Relay],
        "suspected_ns": dict[NodeId, int],
        "due_ns": int,
    }

    __slots__ = (
        "choices", "due_ns", "number", "order", "periods", "probed", "relays", "settings", "suspected_ns", "target",
    )  # fmt: skip

    def __init__(self, node: Node, settings: SwimSettings) -> None:
        super().__init__(node, settings)
        self.settings = settings
        self.order: list[NodeId] = []  # targets of the rest of this round
        self.number = first_number(node)  # of the last ping, for this node or another
        self.probed = 0  # number of this period's own ping
        self.target: NodeId | None = None
        self.periods = 0
        self.relays: dict[int, Relay] = {}
        self.suspected_ns: dict[NodeId, int] = {}  # since when, by this node's clock
        self.due_ns = 0  # when the next period was to begin; 0: there are no periods

    def start(self) -> None:
        """Start at a random offset within a period, so that not all nodes probe at once."""
        super().start()
        self.choices = self.node.random("swim")
        self.start_detector()

    def start_detector(self) -> None:
        if self.others:
            self.begin_periods("probe")

    def begin_periods(self, timer: str) -> None:
        """Set the timer of the first period, and its due time, so that a pause before it is detected too."""
        after_ns = self.choices.randrange(self.settings.probe_every_ns)
        self.due_ns = self.node.monotonic_ns() + after_ns
        self.node.set_timer(timer, after_ns)

    # probing (§3.1)

    def on_probe(self) -> None:
        """End the period, suspecting its target if it has not answered, and probe the next target."""
        self.node.set_timer("probe", self.settings.probe_every_ns)
        paused_ns = self.stood_still_ns()
        if paused_ns:
            self.suspected_ns = {node: since_ns + paused_ns for node, since_ns in self.suspected_ns.items()}
        elif self.target is not None:
            self.suspect(self.target)
        self.expire_suspects()
        self.forget_relays()
        self.exchange_now_and_then()
        self.target = self.next_target()
        if self.target is not None:
            self.number += 1
            self.probed = self.number
            self.ping(self.target, self.probed)
            self.node.set_timer("probe_timeout", self.settings.probe_timeout_ns)

    def stood_still_ns(self) -> int:
        """How long this node itself was paused, if that was a period or more; called once a period.

        Answers that came meanwhile still wait in its mailbox, so silence is no sign of death (Cassandra marks no node
        as down after such a pause either; Lifeguard calls it local health).
        """
        now, every_ns = self.node.monotonic_ns(), self.settings.probe_every_ns
        late_ns = now - self.due_ns if self.due_ns else 0
        self.due_ns = now + every_ns
        return late_ns if late_ns >= every_ns else 0

    def forget_relays(self) -> None:
        """Forget the relayed pings that are older than a period: their requesters no longer wait for answers."""
        since_ns = self.node.monotonic_ns() - self.settings.probe_every_ns
        self.relays = {number: relay for number, relay in self.relays.items() if relay.since_ns > since_ns}

    def exchange_now_and_then(self) -> None:
        """Exchange all records with a random node: every few periods, and each period until one has answered."""
        self.periods += 1
        if self.periods % EXCHANGE_EVERY == 1 or not self.exchanged:
            self.exchange_with(self.choices.choice(self.others))

    def next_target(self) -> NodeId | None:
        """The next node to probe: all in turn, in a new random order each round (§4.3). Sometimes ping a dead one."""
        if not self.periods % PROBE_DEAD_EVERY:
            dead = sorted(node for node, record in self.records.items() if record.health == DEAD)
            if dead:
                self.ping(self.choices.choice(dead), 0)  # only the rumours in its answer count
        for _ in range(2):
            while self.order:
                node = self.order.pop()
                if self.record_of(node).health != DEAD:
                    return node
            self.order = list(self.others)
            self.choices.shuffle(self.order)
        return None

    def ping(self, peer: NodeId, number: int) -> None:
        self.node.send(peer, Ping(number, self.rumours_for(peer)))

    def on_ping(self, peer: NodeId, ping: Ping) -> None:
        self.hear(ping.rumours)
        self.node.send(peer, Ack(ping.number, self.rumours_for(peer)))

    def on_probe_timeout(self) -> None:
        """Probe indirectly through helpers, since only the direct path may be broken."""
        if self.target is None:
            return
        alive = [node for node in self.others if node != self.target and self.record_of(node).health == ALIVE]
        for helper in self.choices.sample(alive, min(self.settings.indirect, len(alive))):
            self.node.send(helper, PingRequest(self.probed, self.target, self.rumours_for(helper)))

    def on_ping_request(self, asker: NodeId, request: PingRequest) -> None:
        """Ping on behalf of another node, under a new ping number."""
        self.hear(request.rumours)
        self.number += 1
        self.relays[self.number] = Relay(asker, request.number, self.node.monotonic_ns())
        self.ping(request.target, self.number)

    def on_ack(self, peer: NodeId, ack: Ack) -> None:
        """End this period's probe, or forward the ack to the node that requested the ping."""
        self.hear(ack.rumours)
        relay = self.relays.pop(ack.number, None)
        if relay is not None:
            self.node.send(relay.asker, Ack(relay.number, self.rumours_for(relay.asker)))
        elif ack.number == self.probed:
            self.target = None

    # suspicion (§4.2)

    def suspect(self, node: NodeId) -> None:
        """Spread the suspicion that a node is dead; it has some periods to refute it."""
        record = self.record_of(node)
        if record.health == ALIVE:
            self.take_up(msgspec.structs.replace(record, health=SUSPECT))

    def expire_suspects(self) -> None:
        """Mark suspects as dead that did not refute the suspicion in time."""
        limit_ns = self.settings.suspicion_periods * len(self.node.peers).bit_length() * self.settings.probe_every_ns
        now = self.node.monotonic_ns()
        for node, since_ns in list(self.suspected_ns.items()):
            if now - since_ns >= limit_ns:
                self.take_up(msgspec.structs.replace(self.record_of(node), health=DEAD))

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Note when a node became a suspect, whichever node suspected it first."""
        super().record_changed(former, rumour)
        if rumour.health == SUSPECT:
            self.suspected_ns.setdefault(rumour.node, self.node.monotonic_ns())
        else:
            self.suspected_ns.pop(rumour.node, None)

    handlers: ClassVar = {**Gossip.handlers, Ping: on_ping, Ack: on_ack, PingRequest: on_ping_request}
    timers: ClassVar = {**Gossip.timers, "probe": on_probe, "probe_timeout": on_probe_timeout}
    events: ClassVar[tuple[type[Event], ...]] = (HealthChanged, PlaceChanged)
