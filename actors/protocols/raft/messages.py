"""Raft's messages between nodes, and its events for observers.

Source: Ongaro and Ousterhout, "In search of an understandable consensus algorithm" (extended version), 2014.

Fields with a default came with version 2 of the messages: a server of version 1 leaves them out and doesn't look at
them, and MessagePack arrays may end early. So both versions read each other.
"""

from typing import TypeAlias

from splitbrain.actors.client import Command
from splitbrain.actors.events.logs import Committed as Committed  # the compiled handlers find both here
from splitbrain.actors.events.logs import LogChanged as LogChanged
from splitbrain.actors.message import Event, Message, NodeId
from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.log import Entry, LogId
from splitbrain.actors.state.snapshot import Item


class PreVote(Message, frozen=True):
    """Asks whether this node would vote for the sender in this term, before the term begins (thesis §9.6)."""

    term: int  # the one that would follow
    last_log: LogId


class PreVoted(Message, frozen=True):
    """The answer: in the term asked for if granted, else in the voter's own."""

    term: int
    granted: bool


class RequestVote(Message, frozen=True):
    """A candidate asks for this node's vote (§5.2)."""

    term: int
    last_log: LogId
    transfer: bool = False  # the leader itself asked the sender to take over (thesis §3.10)


class Vote(Message, frozen=True):
    """The answer to a candidate, in the voter's term."""

    term: int
    granted: bool


class AppendEntries(Message, frozen=True):
    """A leader replicates the entries after `previous`, or none as a heartbeat (§5.3)."""

    term: int
    previous: LogId
    entries: tuple[Entry, ...]
    commit: int  # the leader's commit index
    round: int = 0  # of the leader's heartbeats; an answer shows that it still led when it sent this


class Appended(Message, frozen=True):
    """This follower's log is the leader's up to `match`."""

    term: int
    match: int
    round: int = 0


class Rejected(Message, frozen=True):
    """This follower lacks the entry at `previous`; its log may agree up to `hint` (§5.3, last paragraph)."""

    term: int
    previous: int
    hint: int
    round: int = 0
    lost: bool = False  # bit rot took entries that it had acknowledged: its match no longer holds


class InstallSnapshot(Message, frozen=True):
    """Some items of a snapshot, for a follower that lacks what was compacted (§7)."""

    term: int
    last: LogId
    configuration: Configuration
    offset: int
    items: tuple[Item, ...]
    total: int  # items in the whole snapshot
    round: int = 0


class SnapshotTaken(Message, frozen=True):
    """The number of items that this follower has of the snapshot that ends at `last`; send the following ones."""

    term: int
    last: LogId
    taken: int
    round: int = 0


class LogStored(Message, frozen=True):
    """A leader's message to itself, after the barrier: its disk has all entries of this term up to here.

    The term excludes messages on entries that were overwritten since: those have an earlier term.
    """

    term: int
    index: int


class TimeoutNow(Message, frozen=True):
    """The leader asks this follower to begin an election at once (thesis §3.10)."""

    term: int


class ReadIndex(Message, frozen=True):
    """A follower asks its leader which index it must have applied to answer a read (thesis §6.4)."""

    number: int  # the follower's own; no incarnation of it uses one twice


class ReadAt(Message, frozen=True):
    """The leader led after ReadIndex came, and had committed up to here."""

    number: int
    index: int


class Forwarded(Message, frozen=True):
    """A follower passes a client's command on to the leader, which answers the client itself."""

    client: NodeId
    command: Command


class NotTaken(Message, frozen=True):
    """The answer to Forwarded if the receiver no longer leads, or hands over; `leader` is the one to ask."""

    client: NodeId
    command: Command
    leader: NodeId | None


# from an operator, to any server; one that doesn't lead passes them on


class Reconfigure(Message, frozen=True):
    """Make these the members (thesis, chapter 4)."""

    voters: tuple[NodeId, ...]
    learners: tuple[NodeId, ...] = ()
    witnesses: tuple[NodeId, ...] = ()
    joint: bool = False  # by joint consensus even where one voter changes
    leave: bool = True  # False: stay joint until LeaveJoint comes
    command: int = -1  # its number in the run; see `actors/operator.py`


class LeaveJoint(Message, frozen=True):
    """Leave a joint configuration that doesn't do so by itself."""

    command: int = -1


class TransferLeadership(Message, frozen=True):
    """Hand the lead over to this voter (thesis §3.10)."""

    to: NodeId
    command: int = -1


class ForceQuorum(Message, frozen=True):
    """UNSAFE: from now on only these servers vote. For a cluster that lost its majority for good.

    Sent to each of them. Entries that no majority of them held may be lost, even if clients got the answer that
    they are committed; and if a lost server comes back with its old configuration, two leaders may commit.
    """

    nodes: tuple[NodeId, ...]
    command: int = -1


OperatorsCommand: TypeAlias = Reconfigure | ChangeMembers | LeaveJoint | TransferLeadership | ForceQuorum


class PassedOn(Message, frozen=True):
    """A server passes an operator's command on to its leader."""

    term: int  # that leader's; in a later one the command may have been refused
    request: OperatorsCommand


class CommandOpen(Message, frozen=True):
    """A server that hears no leader asks all others what became of an operator's command."""

    term: int  # in which it got the command
    request: OperatorsCommand


class CommandEnded(Message, frozen=True):
    """The leader reports to the others that an operator's command is done or refused."""

    command: int
    term: int = -1  # if given, only the copy that the receiver got in this term is refused


class ChangeRefused(Event, frozen=True):
    """The emitting leader did not begin a change of members, and why."""

    reason: str
