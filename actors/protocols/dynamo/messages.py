"""The messages of a Dynamo-style store, and a replica's record of a key."""

from typing import TypeAlias

import msgspec

from splitbrain.actors.message import Message, NodeId, Value
from splitbrain.actors.versions import Clock

Copy: TypeAlias = tuple[str, Clock]
"""A key and a replica's clock of it."""

# clients


class Get(Message, frozen=True):
    """A client's request for all siblings of a key."""

    process: int
    serial: int
    key: str
    level: int | str | None = None  # None: the system's r


class Put(Message, frozen=True):
    """A client writes a key, and replaces the siblings that its context covers."""

    process: int
    serial: int
    key: str
    value: Value
    delete: bool
    context: bytes  # opaque; empty if the client has seen nothing
    level: int | str | None = None
    replaces: int = -1  # the first process of this process's client slot; -1: this process


class StampedPut(Put, frozen=True):
    """A put with its client's timestamp. Under `lww` it is idempotent, so any number of servers may coordinate it."""

    stamp_ns: int = 0


class Answer(Message, frozen=True):
    """The outcome of a get or a put: the siblings of a get, and the context for the next request."""

    process: int
    serial: int
    error: str | None
    siblings: tuple[Value, ...] = ()
    context: bytes = b""


class Scan(Message, frozen=True):
    """A client's request to count the live keys from `first` up to, not including, `last`."""

    process: int
    serial: int
    first: str
    last: str


class Forwarded(Message, frozen=True):
    """A put that reached a server that doesn't own the key."""

    client: NodeId
    put: Put


# replicas


class Poll(Message, frozen=True):
    """A request for an empty reply, which measures a replica for the sender's ranking."""

    incarnation: int  # the sender's
    sent_ns: int  # by the sender's monotonic clock


class Polled(Message, frozen=True):
    """The reply to Poll."""

    poll: Poll


class ReadReplica(Message, frozen=True):
    """A request for a replica's data on a key."""

    op: int
    key: str
    digest: bool


class ExpiringRead(ReadReplica, frozen=True):
    """A read that its receiver drops if the coordinator has given up on it."""

    expires_ns: int = 0  # by the coordinator's wall clock


class ReplicaRead(Message, frozen=True):
    """The reply to ReadReplica: the clock, or only its fingerprint."""

    op: int
    fingerprint: int
    clock: Clock | None


class WriteReplica(Message, frozen=True):
    """A clock to merge into the receiver's. If the receiver is a fallback node, `stands_for` is the owner."""

    op: int  # 0: no reply needed
    key: str
    clock: Clock
    stands_for: NodeId | None = None
    repair: bool = False  # whether this is a read repair


class ExpiringWrite(WriteReplica, frozen=True):
    """A copy that its receiver drops if the coordinator has given up on it."""

    expires_ns: int = 0  # by the coordinator's wall clock


class PassOn(Message, frozen=True):
    """A write for several replicas of the receiver's region: it saves its copy, and forwards the others."""

    write: WriteReplica | ExpiringWrite
    others: tuple[tuple[NodeId, NodeId | None], ...]  # (node, the owner for which it is a fallback)


class Passed(Message, frozen=True):
    """A write forwarded by another replica; the reply goes to its coordinator."""

    coordinator: NodeId
    write: WriteReplica | ExpiringWrite


class ReplicaWrote(Message, frozen=True):
    """The reply to WriteReplica: the clock is merged and durable."""

    op: int
    stands_for: NodeId | None = None


class CountKeys(Message, frozen=True):
    """A request for the number of live keys of these partitions in a range."""

    op: int
    partitions: tuple[int, ...]
    first: str
    last: str


class KeysCounted(Message, frozen=True):
    op: int
    count: int


# background work


class Handoff(Message, frozen=True):
    """Writes that another node kept for the receiver while it was down."""

    copies: tuple[Copy, ...]
    op: int = 0


class ExpiringHandoff(Handoff, frozen=True):
    """Hints that their receiver drops if they arrive after a write's timeout."""

    expires_ns: int = 0  # by the sender's wall clock


class HandedOff(Message, frozen=True):
    """The reply to Handoff: these keys, with these fingerprints, no longer need a hint."""

    keys: tuple[tuple[str, int], ...]
    op: int = 0  # the number of the batch


class Compare(Message, frozen=True):
    """The hashes of some tree nodes of a partition, one level below `level`."""

    partition: int
    level: int
    nodes: tuple[int, ...]  # the parents of these hashes, at `level`
    hashes: tuple[tuple[int, int], ...]


class CompareRoots(Message, frozen=True):
    """The roots of all partitions that both nodes own."""

    roots: tuple[tuple[int, int], ...]


class CompareKeys(Message, frozen=True):
    """All keys of these leaves with their fingerprints (leaf -1: of the whole partition)."""

    partition: int
    leaves: tuple[int, ...]
    keys: tuple[tuple[str, int], ...]


class Repair(Message, frozen=True):
    """Copies that differ on the receiver."""

    copies: tuple[Copy, ...]
    wanted: tuple[str, ...] = ()  # keys of copies that the receiver must send


class AskForgotten(Message, frozen=True):
    """A query whether the receiver has exactly the same tombstones for a key, and no value."""

    key: str
    fingerprint: int
    op: int = 0


class SameHeld(Message, frozen=True):
    """The reply to AskForgotten, sent only if the tombstones are the same."""

    key: str
    fingerprint: int
    op: int = 0  # the number of the query


class Forget(Message, frozen=True):
    """All replicas have exactly these tombstones, and no value: forget the key."""

    key: str
    fingerprint: int


class Fetch(Message, frozen=True):
    """A request for a partition's copies after this key, in key order."""

    partition: int
    after: str
    number: int = 0  # echoed in the reply


class Fetched(Message, frozen=True):
    """A batch of a partition; `last` if nothing follows."""

    partition: int
    copies: tuple[Copy, ...]
    last: bool
    number: int = 0  # the number of the request


class Moved(Message, frozen=True):
    """A report that the sender has fetched all partitions that it gains by a ring change."""

    change: int  # the fingerprint of the change, see `RingChanges.present_change`


class Record(msgspec.Struct, frozen=True):
    """A replica's record of a key."""

    clock: Clock
    epoch: int = 0  # of this replica's events for the key; 0: it has made none since it last held no data
