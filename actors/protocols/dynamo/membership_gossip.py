"""Membership by gossip: each node's records of the others, and rumours that are piggybacked on other messages.

Each node has one record with two parts. Its health is ordered by (incarnation, health): "suspect" and "dead" override
"alive" of the same incarnation, and only the node itself can raise its incarnation and be alive again. Its membership
state (`place`: out, joining, normal, leaving, left) is ordered by `since`, which counts the changes of the ring: others
can remove or replace a lost node, and it learns of that when it comes back. A rumour is forwarded about log n times and
then dropped.

A node that was away requests all records. In a large cluster it asks the seeds, a few nodes that all know, and the
others only if no seed can tell. If each restarted node asked all, the records sent would grow with the nodes cubed.

Source: Das, Gupta, Motivala, "SWIM: scalable weakly-consistent infection-style process group membership protocol",
2002, §4.1-4.2.
"""

from functools import lru_cache
from typing import ClassVar

from splitbrain.actors.events.members import Health, HealthChanged, Place, PlaceChanged
from splitbrain.actors.incarnations import first_number
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.node import Actor, Node, TimerTable
from splitbrain.actors.settings import SECOND, Settings

ALIVE, SUSPECT, DEAD = 0, 1, 2
HEALTHS: tuple[Health, ...] = ("alive", "suspect", "dead")
OUT, JOINING, NORMAL, LEAVING, LEFT = range(5)
PLACES: tuple[Place, ...] = ("out", "joining", "normal", "leaving", "left")

RUMOURS_A_MESSAGE = 8
SPREAD = 3  # times log2 n: how often a rumour is passed on
SEEDS_SILENT_NS = 5 * SECOND  # after this long without a seed's reply, all peers are asked, as in Cassandra


class Rumour(Message, frozen=True):
    """A record of a node: its health, and its membership state (`place`)."""

    node: NodeId
    incarnation: int = 0
    health: int = ALIVE
    place: int = NORMAL
    seat: int = -1  # the node whose token ranges it holds; -1: its own
    since: int = 0  # the ring change that put it in this state, counted over all nodes

    def beats(self, other: Rumour) -> bool:
        """Whether this record's health is newer than the other's."""
        return (self.incarnation, self.health) > (other.incarnation, other.health)

    def moved_after(self, other: Rumour) -> bool:
        """Whether this record's membership state is newer than the other's."""
        return (self.since, self.place) > (other.since, other.place)

    def moved_as(self, other: Rumour) -> Rumour:
        """This record's health with the other's membership state."""
        return Rumour(self.node, self.incarnation, self.health, other.place, other.seat, other.since)


class Exchange(Message, frozen=True):
    """All records of the sender that differ from the initial ones, for nodes that missed rumours."""

    rumours: tuple[Rumour, ...]
    answer: bool  # whether the receiver must send its own records
    question: int = 0  # the request number, echoed in the reply


class AwayToo(Message, frozen=True):
    """The reply to a request for records from a node that waits for the seeds itself: its own may be outdated."""

    question: int


@lru_cache(maxsize=16)
def _shared_ids(first: NodeId, count: int) -> tuple[NodeId, ...]:
    """Consecutive ids. Cached, or each of a thousand nodes would allocate a thousand integers."""
    return tuple(range(first, first + count))


class Gossip(Actor):
    """The layer that keeps a record of each node. No record means alive, in incarnation 0 and the initial state."""

    volatile: ClassVar = {
        "records": dict[NodeId, Rumour],
        "spread": dict[NodeId, int],
        "exchanged": bool,
        "question": int,
        "_awaited_seeds": tuple[NodeId, ...],
    }
    _awaited_seeds: tuple[NodeId, ...] = ()  # those that may still answer; empty unless only seeds were asked so far
    stopping: frozenset[NodeId] = frozenset()  # the nodes that have announced a planned stop: see `drain`

    def __init__(self, node: Node, settings: Settings) -> None:
        super().__init__(node, settings)
        self.rank = node.id - node.peers[0]  # of this server among its peers, from 0
        peers = _shared_ids(node.peers[0], len(node.peers))
        self.others = peers[: self.rank] + peers[self.rank + 1 :]
        self.records: dict[NodeId, Rumour] = {}
        self.spread: dict[NodeId, int] = {}  # how often a node's record was forwarded; absent: no longer spread
        self.spread_limit = SPREAD * len(node.peers).bit_length()
        self.question = first_number(node)  # the number of this node's latest request for records
        self.exchanged = False  # whether that request was answered

    def start(self) -> None:
        """After a restart, begin a new incarnation, so that old rumours of this node's death don't count."""
        saved = self.node.load().facts.get("gossip")
        if saved is not None:
            incarnation, place, seat = saved
            since = self.record_of(self.node.id).since  # a layer above keeps it on disk
            self.records[self.node.id] = Rumour(self.node.id, incarnation, ALIVE, place, seat, since)
            self.describe_self()
        elif self.node.incarnation:
            self.describe_self()  # its disk is lost: the others will send its former state

    def initial(self, node: NodeId) -> Rumour:
        """The record of a node before any rumour about it."""
        return Rumour(node)

    def record_of(self, node: NodeId) -> Rumour:
        return self.records.get(node) or self.initial(node)

    def is_up(self, node: NodeId) -> bool:
        """Whether a node counts as healthy: alive, not under suspicion, and not stopping."""
        record = self.records.get(node)  # called many times a request; without a record a node is healthy
        return (record is None or record.health == ALIVE) and node not in self.stopping

    def describe_self(
        self, *, place: int | None = None, seat: int | None = None, incarnation: int = 0, since: int | None = None
    ) -> None:
        """Spread a new record of this node, with an incarnation higher than any before.

        Args:
            since: the ring change that put it in this state, if others made it; None: a new change, if the state or the
                token ranges differ.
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
        """The number for a ring change that begins now: higher than any that this node knows."""
        return 1 + max((record.since for record in self.records.values()), default=0)

    def hear(self, rumours: tuple[Rumour, ...]) -> None:
        """Merge newer records. Refute rumours of this node's death (§4.2), but accept a new membership state."""
        for rumour in rumours:
            current = self.record_of(rumour.node)
            moved = rumour.moved_after(current) and self.may_move(rumour)
            if rumour.node == self.node.id:
                self.hear_of_self(rumour, current, moved=moved)
            elif rumour.beats(current):
                self.take_up(rumour if moved else rumour.moved_as(current))
            elif moved:
                self.take_up(current.moved_as(rumour))

    def hear_of_self(self, rumour: Rumour, mine: Rumour, *, moved: bool) -> None:
        """Adopt a membership state that others assigned or that a lost disk erased; refute a suspicion."""
        if moved:
            place, seat, since = rumour.place, rumour.seat, rumour.since
            self.describe_self(place=place, seat=seat, since=since, incarnation=rumour.incarnation + 1)
        elif rumour.beats(mine):
            self.describe_self(incarnation=rumour.incarnation + 1)
        elif rumour.health != ALIVE:
            self.spread[rumour.node] = 0  # already refuted, but the sender doesn't know: spread it again
            self.records.setdefault(rumour.node, mine)

    def may_move(self, rumour: Rumour) -> bool:
        """Whether to apply a rumour's membership state now; a layer above may have to wait for another rumour."""
        return True

    def take_up(self, rumour: Rumour) -> None:
        """Store a record and start spreading it."""
        former = self.record_of(rumour.node)
        self.records[rumour.node] = rumour
        self.spread[rumour.node] = 0
        if rumour.health != former.health:
            self.node.emit(HealthChanged(rumour.node, HEALTHS[rumour.health], rumour.incarnation))
        self.record_changed(former, rumour)

    def record_changed(self, former: Rumour, rumour: Rumour) -> None:
        """Called after a record has changed; layers above override it."""

    def exchange_with(self, peer: NodeId, *, answer: bool = True, question: int | None = None) -> None:
        """Send a peer all records, whether or not they are recent.

        Args:
            answer: whether to request the peer's records in return.
            question: the peer's request number, if this is a reply; None: this node's.
        """
        records = tuple(self.records[node] for node in sorted(self.records))
        self.send_exchange(peer, Exchange(records, answer, self.question if question is None else question))

    def send_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        """Send the records; a layer above may attach more."""
        self.node.send(peer, exchange)

    def on_exchange(self, peer: NodeId, exchange: Exchange) -> None:
        self.hear(exchange.rumours)
        if exchange.answer and self._awaited_seeds:
            self.node.send(peer, AwayToo(exchange.question))
        elif exchange.answer:
            self.exchange_with(peer, answer=False, question=exchange.question)
        elif exchange.question == self.question:
            self.exchanged, self._awaited_seeds = True, ()

    def _request_records(self, seeds: tuple[NodeId, ...]) -> None:
        """Begin a new request for the current records: from the seeds, or from all peers if there are none."""
        self.question += 1
        self.exchanged, self._awaited_seeds = False, seeds
        for peer in seeds or self.others:
            self.exchange_with(peer)
        if seeds:
            self.node.set_timer("seeds_silent", SEEDS_SILENT_NS)

    def _widen_request(self) -> None:
        """If the request still waits for the seeds, send it to all peers."""
        if self._awaited_seeds:
            self._awaited_seeds = ()
            for peer in self.others:
                self.exchange_with(peer)

    def _request_again(self, peer: NodeId) -> None:
        """Repeat the request to a peer that is up. Two nodes that wait for seeds must not ask each other for ever."""
        if not self._awaited_seeds or peer in self._awaited_seeds:
            self.exchange_with(peer)

    def _on_away_too(self, peer: NodeId, reply: AwayToo) -> None:
        """If all seeds were away too, they may all have missed a change of the ring, and only others know of it."""
        if reply.question != self.question:
            return
        if remaining := tuple(seed for seed in self._awaited_seeds if seed != peer):
            self._awaited_seeds = remaining
        else:
            self._widen_request()

    def rumours_for(self, peer: NodeId) -> tuple[Rumour, ...]:
        """The rumours to piggyback on a message: the newest, and first any suspicion of the receiver itself."""
        if not self.spread:
            record = self.records.get(peer)
            return (record,) if record is not None and record.health != ALIVE else ()
        by_id = sorted(self.spread)  # breaks the ties of the next sort, which is stable
        fresh = sorted(by_id, key=self.spread.__getitem__)[:RUMOURS_A_MESSAGE]
        for node in fresh:
            self.spread[node] += 1
            if self.spread[node] >= self.spread_limit:
                del self.spread[node]
        if peer not in fresh and peer in self.records and self.records[peer].health != ALIVE:
            fresh.insert(0, peer)  # so that it can refute it (Lifeguard's buddy system)
        return tuple(self.records[node] for node in fresh)

    handlers: ClassVar = {Exchange: on_exchange, AwayToo: _on_away_too}
    timers: ClassVar[TimerTable] = {"seeds_silent": _widen_request}
    events: ClassVar[tuple[type[Event], ...]] = (HealthChanged, PlaceChanged)
