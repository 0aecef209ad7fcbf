"""Requests that a server has not answered yet: clients' commands, reads, and operators' commands."""

import msgspec

from splitbrain.actors.client import Command
from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import CommandDone, CommandRefused
from splitbrain.actors.protocols.raft.messages import OperatorsCommand


class Waiting(msgspec.Struct, frozen=True, gc=False):
    """A client with a command in this leader's log that is not committed yet."""

    client: NodeId
    process: int
    serial: int
    size_bytes: int = 0  # of its entry, if uncommitted bytes are limited


class Reading(msgspec.Struct, frozen=True):
    """An open read: its sender, and the conditions for an answer."""

    asker: NodeId  # a client, or the follower that sent ReadIndex
    number: int  # the follower's number of the read; 0 for a client
    command: Command | None  # a client's command; None for a follower
    index: int = 0  # the log must be applied up to this index
    round: int = 0  # and a quorum must have answered this round of heartbeats
    asked_ns: int = 0  # when the follower sent ReadIndex, by its own clock


class Order(msgspec.Struct, frozen=True):
    """An operator's command that this server received, and its outcome."""

    request: OperatorsCommand | None  # None: it has ended
    term: int  # the term in which this server received it
    end: CommandDone | CommandRefused | None = None  # if this server has reported it
