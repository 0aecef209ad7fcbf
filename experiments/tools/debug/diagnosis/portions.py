"""The breakdown of an operation's time into portions, each with the site at which it was spent."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import Entry, Waited

CLIENTS = "clients"
OUTAGES = ("down", "lost", "standstill")  # the waits in which a request makes no progress

Name: TypeAlias = tuple[int, int]
"""The id of a request: its process, and its serial number in that process."""


class WaitSite(NamedTuple):
    """A wait site: the resource that was waited for, and the service that it belongs to."""

    what: str  # what was waited for: `network`, `disk write`, `worker`, `lock`, `cpu`, ...
    service: str
    detail: str = ""  # the function that waited; for a network or connection, the service at the other end


class Portion(NamedTuple):
    """An interval of an operation's time that was spent at one site."""

    place: WaitSite
    node: NodeId
    begin_ns: int
    end_ns: int
    within: tuple[str, ...]  # the chain of services that were handling it, outermost first
    target: NodeId = -1  # the other end of a link; elsewhere `node` again


class Breakdown(NamedTuple):
    """An operation of a client, with a breakdown of its time."""

    operation: Operation | None  # None if no client was free to send it
    begin_ns: int
    end_ns: int  # without an answer: when its client gave up
    portions: tuple[Portion, ...]

    @property
    def answered(self) -> bool:
        """Whether its client learned the outcome."""
        return self.operation is not None and self.operation.return_ns is not None

    @property
    def key(self) -> str | None:
        """The operation's key; None if no client was free to send it."""
        return None if self.operation is None else self.operation.key

    @property
    def took_ns(self) -> int:
        """Its latency."""
        return self.end_ns - self.begin_ns


class Note(NamedTuple):
    """A server's report of what a request waited for."""

    begin_ns: int
    end_ns: int
    what: str
    detail: str


class Notes:
    """The waits that servers reported, by node and request."""

    def __init__(self, entries: Iterable[Entry]) -> None:
        self._notes: dict[tuple[NodeId, Name], list[Note]] = defaultdict(list)
        for time_ns, node, event in entries:
            match event:
                case Waited():
                    note = Note(time_ns - event.waited_ns, time_ns, event.what, event.where)
                    self._notes[node, (event.process, event.serial)].append(note)
                case Worked() if event.waited_ns:
                    begin_ns = time_ns - event.worked_ns - event.waited_ns
                    note = Note(begin_ns, begin_ns + event.waited_ns, "worker", event.function)
                    self._notes[node, (event.process, event.serial)].append(note)
                case CallBegan() if event.waited_ns:
                    note = Note(time_ns - event.waited_ns, time_ns, "connection", event.service)
                    self._notes[node, (event.cause, event.cause_serial)].append(note)

    def within(self, node: NodeId, name: Name, begin_ns: int, end_ns: int) -> Iterator[Note]:
        """The request's waits at a node, clipped to this period. Gaps are filled with notes whose `what` is empty."""
        for note in sorted(self._notes.get((node, name), ())):
            if note.end_ns <= begin_ns or note.begin_ns >= end_ns:
                continue
            if note.begin_ns > begin_ns:
                yield Note(begin_ns, note.begin_ns, "", "")
                begin_ns = note.begin_ns
            yield note._replace(begin_ns=begin_ns, end_ns=min(note.end_ns, end_ns))
            begin_ns = min(note.end_ns, end_ns)
        if begin_ns < end_ns:
            yield Note(begin_ns, end_ns, "", "")


class Standstills:
    """The periods in which servers stalled although messages were waiting, as in a garbage collection pause."""

    def __init__(self, found: Mapping[NodeId, Sequence[tuple[int, int]]]) -> None:
        self._stalls = found

    def within(self, node: NodeId, begin_ns: int, end_ns: int) -> Iterator[tuple[int, int, bool]]:
        """Split a period into (begin, end, whether the node was stalled)."""
        stalls = self._stalls.get(node, ())
        for index in range(max(0, bisect_right(stalls, (begin_ns, 0)) - 1), len(stalls)):
            stopped_ns, resumed_ns = stalls[index]
            if stopped_ns >= end_ns:
                break
            if resumed_ns <= begin_ns:
                continue
            if stopped_ns > begin_ns:
                yield begin_ns, stopped_ns, False
                begin_ns = stopped_ns
            yield begin_ns, min(resumed_ns, end_ns), True
            begin_ns = min(resumed_ns, end_ns)
        if begin_ns < end_ns:
            yield begin_ns, end_ns, False
