"""A snapshot: the state after a log's first entries, in items that can be sent in chunks.

Source: Ongaro and Ousterhout 2014, §7; Ongaro's thesis, 2014, §5.1 and §6.3 (sessions are part of it).
"""

from typing import TypeAlias

import msgspec

from splitbrain.actors.message import Message, Value
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.fingerprint import fingerprint_of
from splitbrain.actors.state.log import LogId


class KeptValue(Message, frozen=True):
    """One key of the state machine."""

    key: str
    value: Value


class KeptSession(Message, frozen=True):
    """The last answer to a client process, and the last entry that used its session."""

    process: int
    serial: int
    error: str | None
    value: Value
    used: int


class KeptExpired(Message, frozen=True):
    """A range of client processes with expired sessions: they never get new ones.

    Clients number their processes one after another, so that a few items cover many of them.
    """

    process: int
    last: int = -1  # -1: only `process`


Item: TypeAlias = KeptValue | KeptSession | KeptExpired


class Snapshot(Message, frozen=True):
    """The state machine after the entry `last`, and the configuration in force there."""

    last: LogId
    configuration: Configuration
    items: tuple[Item, ...]

    def chunk(self, offset: int, most: int) -> tuple[Item, ...]:
        """At most `most` items from an offset on."""
        return self.items[offset : offset + most]


_encode = msgspec.msgpack.Encoder().encode


def checksum(items: tuple[Item, ...]) -> int:
    """A hash of a state: replicas that applied the same entries have the same one."""
    return fingerprint_of(_encode(items))


class Incoming(Message, frozen=True):
    """The chunks of a snapshot that a node has received so far."""

    last: LogId
    items: tuple[Item, ...] = ()
