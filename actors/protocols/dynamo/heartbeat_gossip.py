"""Failure detection by gossiped heartbeat counters and the phi-accrual estimate.

Each period a node raises its counter, and exchanges all counters that it knows with a random peer. A higher counter is
a sign of life, whoever brings it. So two nodes that can't reach each other stay up for each other while a third reaches
both. Only silence marks a node as down, not a refused connection, and only its own reply marks it as up again.

Source: Lakshman and Malik, "Cassandra: a decentralized structured storage system", 2010, §5.3; Cassandra's `Gossiper`
and `FailureDetector`.
"""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Protocol, TypeAlias

import msgspec

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.dynamo.membership_gossip import Rumour
from splitbrain.actors.state.phi import Arrivals

LONGEST = 2  # periods: the longest interval that enters the estimate, and the first guess
LOCAL_PAUSE = 5  # periods: after a longer pause of its own, a node marks no other as down for as long
RECONNECT_EVERY = 3  # periods: an attempt to connect to a node that is down takes 2 s, and a pause of 1 s follows
LAST_BEAT = 1 << 31  # of a node that has announced its stop

Beat: TypeAlias = tuple[int, int]
"""A node's starts so far, and its periods since the last."""

NodeBeat: TypeAlias = tuple[NodeId, Beat]
"""A counter as messages carry it. Nodes store it like that too, so that a message needs no new object for each node."""

_UNHEARD: NodeBeat = (-1, (0, 0))  # below every counter that a node sends


class Beats(Message, frozen=True):
    """One of the three messages of an exchange. The first has no counters, so that news need a link in both ways."""

    step: int  # 1, 2 or 3
    beats: tuple[NodeBeat, ...]
    rumours: tuple[Rumour, ...]


class Echo(Message, frozen=True):
    """A test of the direct link to a node, or its reply."""

    is_reply: bool = False


class Connections(Protocol):
    """What the fabrics' nodes offer in addition to `Node`."""

    def reconnect(self, to: NodeId) -> None:
        """With `transport: tcp`, drop the messages that are stuck on the way to a node, and so end their backoff."""


class HeartbeatGossip(msgspec.Struct):
    """The latest counter of each node, and the times at which they came."""

    every_ns: int = 0
    latest: dict[NodeId, NodeBeat] = {}
    arrivals: dict[NodeId, Arrivals] = {}
    checked_ns: int = 0
    lenient_until_ns: int = 0
    unconfirmed: set[NodeId] = set()  # the peers that have not replied since this node restarted

    @classmethod
    def begin(cls, peers: Sequence[NodeId], every_ns: int, now_ns: int, *, is_restart: bool) -> HeartbeatGossip:
        """At the start of a run the cluster has long been up, so the estimates have reached the period."""
        guess_ns = LONGEST * every_ns if is_restart else every_ns
        arrivals = {peer: Arrivals(now_ns, [guess_ns], LONGEST * every_ns, every_ns) for peer in peers}
        return cls(every_ns, {}, arrivals, now_ns, now_ns + every_ns, set(peers) if is_restart else set())

    def beat(self, me: NodeId, starts: int) -> None:
        _, periods = self._beat_of(me)
        self.latest[me] = me, (starts, periods + 1)

    def note_stop(self, peer: NodeId) -> None:
        """Only a counter from the peer's next start is a sign of life from now on."""
        starts, _ = self._beat_of(peer)
        self.latest[peer] = peer, (starts, LAST_BEAT)

    def _beat_of(self, node: NodeId) -> Beat:
        _, beat = self.latest.get(node, _UNHEARD)
        return beat

    def counters(self) -> tuple[NodeBeat, ...]:
        """All counters, in the order of their nodes."""
        return tuple(sorted(self.latest.values()))

    def merge(self, beats: tuple[NodeBeat, ...], now_ns: int) -> Iterator[NodeId]:
        """Adopt the higher counters of peers, and yield those peers."""
        for counter in beats:
            peer, beat = counter
            known = self.latest.get(peer, _UNHEARD)
            if known is not counter and beat > known[1] and peer in self.arrivals:  # the first test only saves time
                self.latest[peer] = counter
                self.arrivals[peer].heard(now_ns)
                yield peer

    def silent(self, threshold: float, now_ns: int) -> list[NodeId]:
        """The peers to mark as down; called once a period."""
        if now_ns - self.checked_ns > LOCAL_PAUSE * self.every_ns:
            self.lenient_until_ns = now_ns + LOCAL_PAUSE * self.every_ns
        self.checked_ns = now_ns
        if now_ns < self.lenient_until_ns:
            return []
        unconfirmed, self.unconfirmed = self.unconfirmed, set()
        # No mean is below the period, so phi can't pass the threshold in as many periods. That spares most estimates.
        recent_ns = now_ns - threshold * self.every_ns
        return [
            peer
            for peer, times in self.arrivals.items()
            if peer in unconfirmed or (times.last_ns < recent_ns and times.phi(now_ns) > threshold)
        ]


def partners(up: Sequence[NodeId], down: Sequence[NodeId], choices: Random) -> Iterator[NodeId]:
    """The peers for a period's exchanges: one that is up, and one that is down, the more often the more are down."""
    if up:
        yield choices.choice(up)
    if choices.random() * (len(up) + 1) < len(down):
        yield choices.choice(down)
