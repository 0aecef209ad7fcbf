"""Events of replicated logs: their entries, commits and members."""

from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.state.configuration import Configuration

EntryName = tuple[int, int, int]
"""Identifies an entry in events: (term, client process, serial); (term, -1, 0) for a new leader's no-op."""


class LogChanged(Event, frozen=True):
    """The emitting node's durable log is now its first `after` entries, followed by `entries`."""

    after: int
    entries: tuple[EntryName, ...]


class Committed(Event, frozen=True):
    """The emitting node knows in this term that the entries up to this index are committed."""

    term: int
    index: int


class Compacted(Event, frozen=True):
    """The emitting node's log begins after this committed entry; its snapshot covers the earlier ones."""

    term: int
    index: int
    installed: bool = False  # the snapshot came from a leader, because this node lacked compacted entries


class StateSummed(Event, frozen=True):
    """A checksum of the emitting node's state machine after this entry; it must be the same on every replica."""

    index: int
    checksum: int


class MembersChanged(Event, frozen=True):
    """The emitting node has switched to the configuration at this index of its log."""

    term: int
    index: int
    before: Configuration  # the former configuration
    configuration: Configuration


class LogRotten(Event, frozen=True):
    """The emitting node found a wrong checksum in the middle of its log: of `had` entries it can read `kept`.

    It may lack acknowledged entries, so it neither votes nor becomes a candidate until a leader has sent them again.
    """

    kept: int
    had: int


class QuorumForced(Event, frozen=True):
    """The emitting node carries out an operator's ForceQuorum: its log ends at `last_term` and `last_index`.

    Later entries that others had committed are lost. Emitted again at each start, until the log has the configuration.
    """

    nodes: tuple[NodeId, ...]
    last_term: int
    last_index: int
    began: int = -1  # the term that the emitting node started with it
