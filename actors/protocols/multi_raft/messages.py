"""The messages between servers that hold groups."""

from typing import TypeAlias

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.multi_raft.neighbours import Load
from splitbrain.actors.protocols.multi_raft.ranges import Range
from splitbrain.actors.protocols.raft.messages import (
    Appended,
    AppendEntries,
    CommitIndex,
    DiskProbe,
    Eligible,
    FollowerStopping,
    Forwarded,
    GetCommitIndex,
    InstallSnapshot,
    LinkProbe,
    LinkProbed,
    LogStored,
    NotTaken,
    PreVote,
    PreVoted,
    ReadAt,
    ReadIndex,
    Rejected,
    Renew,
    Renewed,
    RequestVote,
    SnapshotTaken,
    TimeoutNow,
    Vote,
)
from splitbrain.actors.state.log import LogId


class Rest(Message, frozen=True):
    """Sent instead of a heartbeat: a request to sleep, if the follower's log ends at `index` and is all committed."""

    term: int
    index: int


class Resting(Message, frozen=True):
    """The reply to Rest: the follower sleeps, or it can't and needs a heartbeat."""

    term: int
    index: int
    rests: bool


class Room(Message, frozen=True):
    """A merge request from the leader of a small range to the leader of the range before it."""

    group: int
    asker: NodeId
    first: int  # the first hash of the sender's range
    keys: int


class HasRoom(Message, frozen=True):
    """The reply to Room: the ranges may merge."""


class Absorb(Message, frozen=True):
    """The leader of a closed group offers its data: a `Part` as JSON."""

    asker: NodeId
    first: int  # the first hash of the sender's range
    part: str


class Absorbed(Message, frozen=True):
    """The reply to Absorb: the group that now holds this range has taken over the data."""

    range: Range


class Removed(Message, frozen=True):
    """The receiver missed its removal: it is no member in the sender's committed log, which ends at `last`."""

    last: LogId


class Move(Message, frozen=True):
    """A request to move a group's replica from one server to another."""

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
    | LinkProbe
    | LinkProbed
    | DiskProbe
    | Eligible
    | ReadIndex
    | ReadAt
    | Forwarded
    | NotTaken
    | FollowerStopping
    | GetCommitIndex
    | Renew
    | Renewed
    | CommitIndex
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


class Stopping(Message, frozen=True):
    """A server has begun a planned stop: this incarnation is to get no further commands, replicas or leaderships."""

    incarnation: int


class ToGroups(Message, frozen=True):
    """A batch of one server's messages to another, by group. An empty batch is a server-level heartbeat."""

    incarnation: int  # the sender's; after a crash it leads none of its former groups
    load: Load
    messages: tuple[tuple[int, BetweenReplicas], ...] = ()
    news: tuple[Range, ...] = ()  # corrections for the receiver's directory
