"""Membership by gossip: each node's records of the others, and rumours that are added to other messages.

Each node has one record with two parts. Its health is ordered by (incarnation, health): "suspect" and "dead" beat
"alive" of the same incarnation, and only the node itself can raise its incarnation and be alive again. Its place in the
ring is ordered by `since`, which counts the changes of the ring: others can remove or replace a lost node, and it hears
of that when it comes back. A rumour is sent on about log n times and then dropped.

Source: Das, Gupta, Motivala, "SWIM: scalable weakly-consistent infection-style process group membership protocol",
2002, §4.1-4.2.
"""

from typing import ClassVar

from splitbrain.actors.events.members import Health, HealthChanged, Place, PlaceChanged
from splitbrain.actors.lives import first_number
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node
from splitbrain.actors.settings import Settings

ALIVE, SUSPECT, DEAD = 0, 1, 2
HEALTHS: tuple[Health, ...] = ("alive", "suspect", "dead")
OUT, JOINING, NORMAL, LEAVING, LEFT = range(5)
PLACES: tuple[Place, ...] = ("out", "joining", "normal", "leaving", "left")

RUMOURS_A_MESSAGE = 8
SPREAD = 3  # times log2 n: how often a rumour is passed on


class Rumour(Message, frozen=True):
    """A record of a node: its health, and its place in the ring."""

    node: NodeId
    incarnation: int = 0
    health: int = ALIVE
    place: int = NORMAL
    seat: int = -1  # the node whose tokens it has; -1: its own
    since: int = 0  # the change of the ring that gave it this place, counted over all nodes

    def beats(self, other: "Rumour") -> bool:
        """Whether this record has later news of the node's health."""
        return (self.incarnation, self.health) > (other.incarnation, other.health)

    def moved_after(self, other: "Rumour") -> bool:
        """Whether this record has later news of the node's place."""
        return (self.since, self.place) > (other.since, other.place)

    def moved_as(self, other: "Rumour") -> "Rumour":
        """This record's health with the place of another record."""
        return Rumour(self.node, self.incarnation, self.health, other.place, other.seat, other.since)


class Exchange(Message, frozen=True):
    """All records of the sender that differ from the initial ones, for nodes that missed rumours."""

    rumours: tuple[Rumour, ...]
    answer: bool  # whether the receiver must send its own records
    question: int = 0  # the asker's number; comes back with the answer


class Gossip(Actor):
    """Records of all nodes; a missing one means alive, in its initial place and in incarnation 0."""

    volatile: ClassVar = {
        "records": dict[NodeId, Rumour],
        "spread": dict[NodeId, int],
        "exchanged": bool,
        "question": int,
    }

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.others = tuple(peer for peer in node.peers if peer != node.id)
        self.rank = node.id - node.peers[0]  # of this server among its peers, from 0
        self.records: dict[NodeId, Rumour] = {}
        self.spread: dict[NodeId, int] = {}  # how often the record of a node was passed on; absent: no longer news
        self.spread_limit = SPREAD * len(node.peers).bit_length()
        self.question = first_number(node)  # number of this node's question for others' records
        self.exchanged = False  # whether it was answered

    def start(self) -> None:
        """After a restart, begin a new incarnation, so that old rumours of this node's death don't count."""
        known = self.node.load().facts.get("gossip")
        if known is not None:
            incarnation, place, seat = known
            since = self.record_of(self.node.id).since  # a layer above keeps it on disk
            self.records[self.node.id] = Rumour(self.node.id, incarnation, ALIVE, place, seat, since)
            self.describe_self()
        elif self.node.incarnation:
            self.describe_self()  # its disk is lost: the others send its former place

    def initial(self, node: NodeId) -> Rumour:
        """The record of a node before any news of it."""
        return Rumour(node)

    def record_of(self, node: NodeId) -> Rumour:
        return self.records.get(node) or self.initial(node)

    def is_up(self, node: NodeId) -> bool:
        """Whether a node counts as healthy: alive, and not under suspicion."""
        record = self.records.get(node)  # called many times a request; without a record a node is healthy
        return record is None or record.health == ALIVE

    def describe_self(
        self, *, place: int | None = None, seat: int | None = None, incarnation: int = 0, since: int | None = None
    ) -> None:
        """Spread a new record of this node, in a later incarnation than ever before.

        Args:
            since: the change that gave it this place, if others made it; None: a new one, if it moves.
        """
        mine = self.record_of(self.node.id)
        place = mine.place if place is None else place
        seat = mine.seat if seat is None else seat
        incarnation = max(incarnation, mine.incarnation + 1)
        if since is None:
            since = mine.since if (place, seat) == (mine.place, mine.seat) else self.next_change()
        self.node.save(gossip=(incarnation, place, seat))
        self.take_up(Rumour(self.node.id, incarnation, ALIVE, place, seat, since))
        if place != mine.place:
            self.node.emit(PlaceChanged(PLACES[place]))

    def next_change(self) -> int:
        """The number of a change of the ring that begins now: later than all that this node has heard of."""
        return 1 + max((record.since for record in self.records.values()), default=0)

    def hear(self, rumours: tuple[Rumour, ...]) -> None:
        """Take up newer records. Deny this node's own death (§4.2), but accept a new place in the ring."""
        for rumour in rumours:
            known = self.record_of(rumour.node)
            moved = rumour.moved_after(known) and self.may_move(rumour)
            if rumour.node == self.node.id:
                self.hear_of_self(rumour, known, moved=moved)
            elif rumour.beats(known):
                self.take_up(rumour if moved else rumour.moved_as(known))
            elif moved:
                self.take_up(known.moved_as(rumour))

    def hear_of_self(self, rumour: Rumour, mine: Rumour, *, moved: bool) -> None:
        """Take a place that others gave to this node, or that it had before it lost its disk."""
        if moved:
            place, seat, since = rumour.place, rumour.seat, rumour.since
            self.describe_self(place=place, seat=seat, since=since, incarnation=rumour.incarnation + 1)
        elif rumour.beats(mine):
            self.describe_self(incarnation=rumour.incarnation + 1)
        elif rumour.health != ALIVE:
            self.spread[rumour.node] = 0  # denied before, but the sender has not heard it: spread it again
            self.records.setdefault(rumour.node, mine)

    def may_move(self, rumour: Rumour) -> bool:
        """Whether to take up news of a place now; a layer above may have to wait for other news."""
        return True

    def take_up(self, rumour: Rumour) -> None:
        """Store a record and pass it on."""
        former = self.record_of(rumour.node)
        self.records[rumour.node] = rumour
        self.spread[rumour.node] = 0
        if rumour.health != former.health:
            self.node.emit(HealthChanged(rumour.node, HEALTHS[rumour.health], rumour.incarnation))
        self.record_changed(former, rumour)

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Called after a record has changed; layers above override it."""

    def exchange_with(self, peer: NodeId, *, answer: bool = True, question: int | None = None) -> None:
        """Send a node all records, whether or not they are news.

        Args:
            answer: whether to ask for the same.
            question: the peer's, if this answers it; None: this node's own.
        """
        known = tuple(self.records[node] for node in sorted(self.records))
        self.send_exchange(peer, Exchange(known, answer, self.question if question is None else question))

    def send_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        """Send the records; a layer above may add its own news."""
        self.node.send(peer, exchange)

    def on_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        self.hear(exchange.rumours)
        if exchange.answer:
            self.exchange_with(peer, answer=False, question=exchange.question)
        elif exchange.question == self.question:
            self.exchanged = True

    def rumours_for(self, peer: NodeId) -> tuple[Rumour, ...]:
        """The rumours to add to a message: the newest, and first any doubt about the receiver itself."""
        if not self.spread:
            about = self.records.get(peer)
            return (about,) if about is not None and about.health != ALIVE else ()
        fresh = sorted(self.spread, key=lambda node: (self.spread[node], node))[:RUMOURS_A_MESSAGE]
        for node in fresh:
            self.spread[node] += 1
            if self.spread[node] >= self.spread_limit:
                del self.spread[node]
        if peer not in fresh and peer in self.records and self.records[peer].health != ALIVE:
            fresh.insert(0, peer)  # or it could never deny it (Lifeguard's buddy system)
        return tuple(self.records[node] for node in fresh)

    handlers: ClassVar = {Exchange: on_exchange}
    events: ClassVar[tuple[type[Event], ...]] = (HealthChanged, PlaceChanged)
