"""Events of replicas: their keys, their background work, and the store's guarantees."""

from typing import Literal, TypeAlias

from splitbrain.actors.message import Event, NodeId


class Held(Event, frozen=True):
    """The emitting replica's data for a key has changed; fingerprint 0 means that it has none any more."""

    key: str
    fingerprint: int
    siblings: int  # without tombstones
    entries: int  # of the clock
    clock_bytes: int  # encoded, without the values


class TooManySiblings(Event, frozen=True):
    """A key has too many siblings; `refused` if a write was refused for it."""

    key: str
    siblings: int
    refused: bool


class Hinted(Event, frozen=True):
    """The emitting node has stored a hint for an owner that is down, or has handed hints off."""

    owner: NodeId
    keys: int  # stored if positive, handed off if negative


Work: TypeAlias = Literal["read-repair", "anti-entropy", "transfer", "handoff"]


class Background(Event, frozen=True):
    """A message of background work was sent."""

    work: Work
    keys: int
    bytes: int  # encoded


class Collected(Event, frozen=True):
    """The emitting replica has garbage-collected the tombstone of a deleted key."""

    key: str


class Owned(Event, frozen=True):
    """The emitting node uses a ring in which it owns this many partitions."""

    members: int
    partitions: int


class Configured(Event, frozen=True):
    """The store's guarantees; emitted once, by the first node."""

    n: int
    r: int
    w: int
    strict: bool
    forgets: bool = False  # a replica loses its data in a crash


class Trips(Event, frozen=True):
    """The round trips of one operation from the emitting coordinator to its replicas, fastest first."""

    write: bool
    trips_ns: tuple[tuple[NodeId, int], ...]
