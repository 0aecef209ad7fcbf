"""Version vectors and causal contexts: sets of known events.

An event is a dot: the n-th of its actor. A vector stands for all dots (actor, 1..n); a context adds single dots beyond
a gap, so that a client can know its own write without the ones before it that it never saw.

Source: Parker and others, "Detection of mutual inconsistency in distributed systems", 1983 (version vectors); Almeida
and others, "Scalable and accurate causality tracking for eventually consistent stores", 2014 (dots beside a vector).
"""

from collections.abc import Iterable
from typing import TypeAlias

import msgspec

from splitbrain.actors.message import Message

ActorId: TypeAlias = int
Dot: TypeAlias = tuple[ActorId, int]
"""(actor, counter from 1)"""

Vector: TypeAlias = tuple[Dot, ...]
"""Sorted by actor, each at most once: all dots of an actor up to its counter. A plain tuple, since it is often sent."""

EMPTY: Vector = ()


def counter(vector: Vector, actor: ActorId) -> int:
    """The counter of this actor's last known dot; 0 for none."""
    for other, n in vector:
        if other == actor:
            return n
    return 0


def covers(vector: Vector, dot: Dot) -> bool:
    return counter(vector, dot[0]) >= dot[1]


def raised(vector: Vector, dot: Dot) -> Vector:
    """The vector with an actor's counter no lower than the dot's."""
    counters = dict(vector)
    if counters.get(dot[0], 0) < dot[1]:
        counters[dot[0]] = dot[1]
        return tuple(sorted(counters.items()))
    return vector


def joined(one: Vector, other: Vector) -> Vector:
    """The smallest vector that covers both."""
    if one == other or not other:
        return one
    counters = dict(one)
    for actor, n in other:
        if counters.get(actor, 0) < n:
            counters[actor] = n
    return tuple(sorted(counters.items()))


def descends(later: Vector, earlier: Vector) -> bool:
    """Whether `later` covers all events of `earlier`."""
    counters = dict(later)
    return all(counters.get(actor, 0) >= n for actor, n in earlier)


class Context(Message, frozen=True):
    """The events that a client has seen of a key: a vector, plus sorted dots that the vector does not cover."""

    vector: Vector = EMPTY
    dots: tuple[Dot, ...] = ()

    def covers(self, dot: Dot) -> bool:
        actor, n = dot  # the function `covers` is inlined, since each merge calls this for every pair of versions
        for other, known in self.vector:
            if other == actor:
                return known >= n or dot in self.dots
        return n <= 0 or dot in self.dots

    def among(self, events: Iterable[Dot]) -> set[Dot]:
        """The given events that this context covers."""
        counters, dots = dict(self.vector), self.dots
        return {dot for dot in events if counters.get(dot[0], 0) >= dot[1] or dot in dots}

    def plus(self, dot: Dot) -> Context:
        """This context with one more event."""
        if not self.dots and dot[1] == counter(self.vector, dot[0]) + 1:
            return Context(raised(self.vector, dot))  # the most frequent case by far, with a tenth of the work
        return self if self.covers(dot) else _compact(dict(self.vector), [*self.dots, dot])

    def join(self, other: Context) -> Context:
        """All events of both contexts."""
        if self == other:
            return self
        vector = joined(self.vector, other.vector)
        return _compact(dict(vector), [*self.dots, *other.dots]) if self.dots or other.dots else Context(vector)


def union(contexts: Iterable[Context], dots: Iterable[Dot]) -> Context:
    """All events of these contexts, and these single ones."""
    counters: dict[ActorId, int] = {}
    singles = list(dots)
    for context in contexts:
        singles += context.dots
        for actor, n in context.vector:
            if n > counters.get(actor, 0):
                counters[actor] = n
    return _compact(counters, singles)


def _compact(counters: dict[ActorId, int], dots: list[Dot]) -> Context:
    """Close gaps: a dot that follows its actor's counter raises it."""
    beyond_gap = []
    for actor, n in sorted(set(dots)):
        known = counters.get(actor, 0)
        if n == known + 1:
            counters[actor] = n
        elif n > known:
            beyond_gap.append((actor, n))
    return Context(tuple(sorted(counters.items())), tuple(beyond_gap))


NOTHING_SEEN = Context()


class UnreadableContext(ValueError):
    """A context token that no server of this system issued."""


_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(Context).decode


def token(context: Context) -> bytes:
    """The context as clients carry it: opaque bytes."""
    return _encode(context)


def from_token(data: bytes) -> Context:
    """The context that a client brings back; an empty token is a client that has seen nothing.

    Raises: UnreadableContext.
    """
    if not data:
        return NOTHING_SEEN
    try:
        return _decode(data)
    except msgspec.DecodeError as error:
        raise UnreadableContext(f"{data[:16].hex()}: {error}") from error
