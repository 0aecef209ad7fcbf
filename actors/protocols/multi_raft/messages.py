"""The messages between servers that hold groups."""

from typing import TypeAlias

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.multi_raft.neighbours import Load
from splitbrain.actors.protocols.multi_raft.ranges import Range
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    AppendEntries,
    Forwarded,
    InstallSnapshot,
    LogStored,
    NotTaken,
    PreVote,
    PreVoted,
    ReadAt,
    ReadIndex,
    Rejected,
    RequestVote,
    SnapshotTaken,
    TimeoutNow,
    Vote,
)
from splitbrain.actors.state.log import LogId


class Rest(Message, frozen=True):
    """In place of a heartbeat: a leader asks a follower to sleep, if its log ends here and is all committed."""

    term: int
    index: int


class Resting(Message, frozen=True):
    """The answer to Rest: the follower sleeps, or it can't and needs a heartbeat."""

    term: int
    index: int
    rests: bool


class Room(Message, frozen=True):
    """The leader of a small range asks the leader of the range before it whether they may merge."""

    group: int
    asker: NodeId
    first: int  # of its places
    keys: int


class HasRoom(Message, frozen=True):
    """The answer to Room: the ranges may merge."""


class Absorb(Message, frozen=True):
    """The leader of a closed group offers its data: a `Part` as JSON."""

    asker: NodeId
    first: int  # of its places
    part: str


class Absorbed(Message, frozen=True):
    """The answer to Absorb: the data is taken over, by the group that has this range now."""

    range: Range


class Removed(Message, frozen=True):
    """The receiver missed its removal: it is no member by the sender's committed log, which ends at `last`."""

    last: LogId


class Move(Message, frozen=True):
    """A server asks for another one to take its place in a group."""

    leaving: NodeId
    coming: NodeId


BetweenReplicas: TypeAlias = (
    AppendEntries
    | Appended
    | Rejected
    | RequestVote
    | Vote
    | PreVote
    | PreVoted
    | InstallSnapshot
    | SnapshotTaken
    | LogStored
    | TimeoutNow
    | ReadIndex
    | ReadAt
    | Forwarded
    | NotTaken
    | Rest
    | Resting
    | Room
    | HasRoom
    | Absorb
    | Absorbed
    | Removed
    | Move
)
"""The messages between replicas; most are Raft's."""


class ToGroups(Message, frozen=True):
    """All of one server's messages to another at a time, by group. An empty one is a life sign."""

    incarnation: int  # the sender's; after a crash it leads none of its former groups
    load: Load
    messages: tuple[tuple[int, BetweenReplicas], ...] = ()
    news: tuple[Range, ...] = ()  # corrections for the receiver's directory
