"""Journals: what happened on a host, appended as MessagePack, readable at any moment of the run.

A journal file is a stream of MessagePack values: a header, then lists of entries, one list a flush. Before each list is
another header with the list's size and checksum, which earlier releases ignore. `journal_reader` reads it.
"""

import errno
import zlib
from collections.abc import Callable
from functools import partial
from pathlib import Path
from struct import Struct
from types import TracebackType
from typing import BinaryIO, Literal, NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.events.logs import MembersChanged, QuorumForced
from splitbrain.actors.events.members import PlaceChanged, RefusalWithdrawn, RemovalAccepted
from splitbrain.actors.events.replicas import Configured, Owned
from splitbrain.actors.final_reads import FinalReadSent, FinalReadsLeft
from splitbrain.actors.history import Abandoned, Invoke, Retried, Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.operator import CommandDone, CommandRefused, CommandSaved

FORMAT = 1
NOBODY: NodeId = -1  # the "node" of what the controller and the fabric record
FLUSH_AT = 128  # entries


class NodeStarted(Event, frozen=True):
    """The node began to run, after this many starts before."""

    incarnation: int
    host: str


class NodeStopped(Event, frozen=True):
    """The node crashed: its volatile state and its unsynced disk are gone."""

    killed_process: bool = False  # how: its host's process was killed, or it was dropped in the loop


class DiskFailed(Event, frozen=True):
    """The node's disk failed, and it stops: a node that can't know what is durable must not send."""

    reason: str


class NodePaused(Event, frozen=True):
    """The node handles nothing from now on."""


class NodeResumed(Event, frozen=True):
    """The node handles what has waited, and goes on."""


class FaultInjected(Event, frozen=True):
    """The controller injected a fault: its planned time, the nodes that it hit, and what it did, in words."""

    number: int  # counts the injections of a run
    fault: str
    planned_ns: int
    nodes: tuple[NodeId, ...]
    detail: str
    step: str = ""  # what the schedule calls the step, if anything


class FaultHealed(Event, frozen=True):
    """The controller ended a fault."""

    number: int


class FaultSkipped(Event, frozen=True):
    """The controller could not inject a fault, and why."""

    fault: str
    planned_ns: int
    reason: str
    error: bool = False  # it had no target, which the schedule doesn't allow


class CommandGiven(Event, frozen=True):
    """The controller sent the servers an operator's command. They report its outcome: see `actors/operator.py`."""

    command: int  # its number in the run
    fault: str  # the step that it belongs to
    detail: str
    takes_back: int = -1  # the command that it undoes once the step is over
    may_fail: bool = False  # the schedule allows that it is refused or doesn't end


class RunStopped(Event, frozen=True):
    """The controller saw a stop condition: everything is healed and the run ends early."""

    condition: str
    seen_ns: int  # when what made it true happened


class FaultTouched(Event, frozen=True):
    """How many messages a fault dropped, delayed, duplicated or corrupted on this host since its last such event.

    Emitted when the fault is healed; on Ray every second as well, so that a kill hides little.
    """

    number: int
    messages: int


class MessageRefused(Event, frozen=True):
    """The node received a message with a wrong checksum: it was corrupted on its way, and was not handled."""

    sender: NodeId
    kind: str  # the message's type


class Traffic(Event, frozen=True):
    """What a host's nodes sent since its last such event (or the run's start), and how late its loop was.

    Emitted at the end; on Ray every second as well, so that a kill hides little.
    """

    sent: int  # messages given to the link model
    dropped: int  # by partitions and loss, or because the receiver was down
    delivered: int
    bytes: int  # on the wire; 0 on the simulator
    malformed: int = 0  # frames that were no messages of this run
    lag_p99_ns: int = 0  # how late handlers ran, over the whole run; 0 until its end
    cpu_ns: int = 0  # processor time of the host's process, all its threads; 0 on the simulator


class MessageSent(Event, frozen=True):
    """The node gave this message to a link, at the level of recording that keeps messages."""

    target: NodeId
    kind: str  # the message's type
    bytes: int  # encoded, without the frame around it
    due_ns: tuple[int, ...]  # when it arrives, since the start: never (), once, or twice
    step: int = -1  # number of the handler run that asked for it; -1: unknown
    asked_ns: int = -1  # when the handler asked for it; from then to this event's time it waited for the disk
    process: int = -1  # the client process whose operation it belongs to, if the message names it


class ToldItself(Event, frozen=True):
    """The node sent itself a message, due at this event's time, at the level of recording that keeps messages."""

    kind: str
    step: int
    asked_ns: int  # from then to this event's time it waited for the disk


class Handled(Event, frozen=True):
    """The node's handler ran, at the level of recording that keeps messages."""

    step: int  # counts the handler runs of a host
    source: NodeId  # of the message; -1: a timer, a start, or a message that no node sent
    kind: str  # the message's type, `timer NAME` or `start`
    due_ns: int  # when the message was due, as its sender recorded it
    arrived_ns: int  # when the loop took it up
    served_ns: int  # when the node's CPU began with it
    cause: int  # of a timer: the step that set it last; -1: unknown, or no timer
    took_ns: int = 0  # on the real clock


class DiskSynced(Event, frozen=True):
    """A sync of the node's disk ended, at the level of recording that keeps messages."""

    began_ns: int


class OperationSeen(Event, frozen=True):
    """In this step a client process began its operation, or ended it, at the level of recording that keeps messages."""

    process: int
    step: int
    begins: bool


class Waited(Event, frozen=True):
    """A request has waited inside its service, at the level of recording that keeps messages."""

    process: int  # whose request it is
    serial: int
    what: str  # was waited for: `time`, `lock`, `cpu`, ...
    where: str  # the function that waited
    waited_ns: int  # by the node's clock


class Deployed(Event, frozen=True):
    """The node has started as another version, or with other settings, than its file says; kept with the messages."""

    version: int  # 0: the default
    settings: tuple[tuple[str, int], ...]


class ServerLoad(Event, frozen=True):
    """What the node's modelled CPU did since the last of these."""

    busy_ns: int
    queue_max: int  # largest number of messages that waited for it, with the one in work


class InvariantBroken(Event, frozen=True):
    """An invariant of the node's code did not hold after a handler. Emitted once for each invariant.

    The simulator checks only where a run asks for it.
    """

    invariant: str
    after: str = ""  # what the handler was given, in words


class Steered(Event, frozen=True):
    """How far a host could follow the script of a steered run; emitted at its end."""

    host: str
    turns: int  # of this host, in the script
    kept: int  # turns that happened, in their order
    messages: int  # handed to nodes
    alike: int  # messages with exactly the content that the script has
    missed: tuple[tuple[int, str], ...]  # the first turns that did not happen: time and words


class HostClock(Event, frozen=True):
    """This host's offset to the driver's clock, known to within a bound (0 on one machine)."""

    host: str
    offset_ns: int
    bound_ns: int


class FinalPhaseEntered(Event, frozen=True):
    """A step of the final phase begins: all faults are healed, the wait begins, or the final reads do."""

    step: Literal["heal", "wait", "read"]
    traffic: Traffic | None = None  # of the run before the wait, if hosts don't report theirs from time to time


FABRIC_EVENTS: tuple[type[Event], ...] = (
    NodeStarted,
    NodeStopped,
    DiskFailed,
    NodePaused,
    NodeResumed,
    FaultInjected,
    FaultHealed,
    FaultSkipped,
    FaultTouched,
    RunStopped,
    MessageRefused,
    Traffic,
    MessageSent,
    ToldItself,
    Handled,
    DiskSynced,
    OperationSeen,
    Waited,
    Deployed,
    ServerLoad,
    InvariantBroken,
    HostClock,
    Steered,
    CommandGiven,
    FinalPhaseEntered,
    FinalReadSent,  # of clients, whose classes need not list these two
    FinalReadsLeft,
)


WITNESSED: tuple[type[Event], ...] = (MessageSent, ToldItself, Handled, DiskSynced, OperationSeen, Waited, Deployed)
"""The events of the journal of messages."""

RecordLevel = Literal["history", "events", "messages", "inputs"]
""""history": operations, faults, roles and members; "events": all that nodes emit too; "messages": these too; "inputs":
on Ray also what each node was given, so that `replay` can repeat a real run."""

OF_RINGS = (PlaceChanged, Configured, Owned, RemovalAccepted, RefusalWithdrawn)
OF_COMMANDS = (CommandSaved, CommandDone, CommandRefused, MembersChanged, QuorumForced, *OF_RINGS)
"""The events that show whether an operator's commands were carried out. They are rare, so every level keeps them."""

KEPT: dict[str, frozenset[type[Event]] | None] = {
    "history": frozenset((Invoke, Return, Abandoned, Retried, RoleChanged, RoleInGroup, *OF_COMMANDS, *FABRIC_EVENTS)),
    "events": None,
    "messages": None,  # and a journal of messages beside it
    "inputs": None,  # these too, and on Ray the flight recorder's; the simulator repeats a run from its plan
}
"""Level of recording -> the events that it keeps; None keeps all."""

WITH_MESSAGES = frozenset(("messages", "inputs"))
"""Levels at which messages are journalled."""


class Entry(NamedTuple):
    """One line of a journal; times are ns since the start of the run once read, raw in the file."""

    time_ns: int
    node: NodeId
    item: Event


_entry = partial(tuple.__new__, Entry)
"""`Entry._make` without a call of Python for each entry."""

Written: TypeAlias = tuple[int, NodeId, Event]
"""The same as a plain tuple, where there are too many to name their fields."""

Follow: TypeAlias = Callable[[list[Written]], None]
"""Is given the entries that a journal keeps, as they are flushed."""


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """The first value of a journal file, and the value before each list."""

    format: int = FORMAT
    host: str
    origin_ns: int  # this host's monotonic clock at the start of the run
    next: bytes | None = None  # see NEXT; empty in the first header; None: an earlier release wrote it


NEXT = Struct(">II")
"""The last bytes of a header before a list: the list's size, and the CRC-32 of the rest of the header and the list."""


def write_whole(file: BinaryIO, data: bytes) -> None:
    """Write all of it, or raise OSError: a disk that fills up takes a part, and nothing may be written after that."""
    written = file.write(data)
    if written < len(data):
        raise OSError(errno.ENOSPC, f"no space left on the disk of {file.name}")


class Journal:
    """An append-only journal of one host. Without a path it keeps its entries in memory only, their times as they are.

    It flushes by itself every `flush_at` entries; a host that must write before it sends flushes each turn.
    What its level of recording does not keep is passed to `copy_to`, but not written.
    """

    def __init__(
        self, path: Path | None, *, host: str, origin_ns: int, flush_at: int = FLUSH_AT, record: str = "events"
    ) -> None:
        self._kept = KEPT[record]
        self.entries: list[Entry] = []
        self.holds_entries = path is None
        self.copy_to: Callable[[bytes], None] | None = None  # gets all that is flushed, whatever is kept
        self.mirror: Callable[[bytes], None] | None = None  # gets what is appended to the file
        self.follow: Follow | None = None  # gets what was kept, so that nobody reads it again
        self.pending: list[tuple[int, NodeId, Event]] = []  # always the same list: fast loops append to it directly
        self._path = path
        self._file: BinaryIO | None = None
        self._encoder = msgspec.msgpack.Encoder(order="deterministic")
        self._flush_at = flush_at
        self._header = msgspec.msgpack.encode(Header(host="", origin_ns=origin_ns, next=bytes(NEXT.size)))[: -NEXT.size]
        self._header_crc = zlib.crc32(self._header)
        if path is not None:
            self._file = path.open("ab", buffering=0)
            write_whole(self._file, self._encoder.encode(Header(host=host, origin_ns=origin_ns, next=b"")))

    def write(self, time_ns: int, node: NodeId, item: Event) -> None:
        """Record one event; `time_ns` is the host's raw clock."""
        self.pending.append((time_ns, node, item))
        if len(self.pending) >= self._flush_at:  # as `flush_if_full` does, without a call for each event
            self.flush()

    def flush_if_full(self) -> None:
        """Flush if `flush_at` entries are pending."""
        if len(self.pending) >= self._flush_at:
            self.flush()

    def flush(self) -> bytes:
        """Hand what is pending to the operating system: it survives this process.

        Returns: all entries, encoded, whatever the level of recording keeps; b"" if there were none.
        """
        if not self.pending:
            return b""
        kept = flushed = self.pending.copy()
        self.pending.clear()  # first: if an error stops the rest, nothing is written twice
        if self._kept is not None:
            kept = [entry for entry in flushed if type(entry[2]) in self._kept]
        data = b""
        if self.holds_entries:
            self.entries.extend(map(_entry, kept))
        if self._file is not None or self.copy_to is not None:
            data = self._encoder.encode(flushed)
        if self._file is not None:
            self._append(self._file, data if kept is flushed else self._encoder.encode(kept))
        if self.copy_to is not None:
            self.copy_to(data)
        if self.follow is not None:
            self.follow(kept)
        return data

    def _append(self, file: BinaryIO, entries: bytes) -> None:
        data = self._header + NEXT.pack(len(entries), zlib.crc32(entries, self._header_crc)) + entries
        write_whole(file, data)
        if self.mirror is not None:
            self.mirror(data)

    def close(self) -> None:
        self.flush()
        if self._file is not None:
            self._file.close()

    def __enter__(self) -> "Journal":
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        self.close()
