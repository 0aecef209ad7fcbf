"""The content of a key's sibling, a value or a tombstone, and its writer."""

from typing import NamedTuple

import msgspec

from splitbrain.actors.message import Message, Value
from splitbrain.actors.versions.vector import ActorId

NEVER = -1


class Content(Message, frozen=True):
    """One sibling. A tombstone stays until no replica can bring the deleted value back."""

    value: Value
    deleted_ns: int = NEVER  # wall clock of the coordinator that deleted it

    @property
    def is_tombstone(self) -> bool:
        return self.deleted_ns != NEVER


class Writer(NamedTuple):
    """The writer of an event: the coordinating replica, its client, and the replica's wall clock."""

    replica: ActorId
    client: ActorId
    now_ns: int


_encode = msgspec.msgpack.Encoder().encode


def rank(content: Content) -> tuple[bool, bytes]:
    """An order that is the same on every replica: a tombstone beats a value, then the larger encoding wins."""
    return content.is_tombstone, _encode(content)
