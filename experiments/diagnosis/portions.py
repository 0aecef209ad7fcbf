"""Splits the time of each operation into portions, each with a place and what was waited for there.

Spans give the path of an operation. Where a span shows only that a request waited in a server, that server's events
give the reason: a worker, a connection, a lock, the processor.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeAlias

from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import Entry, Waited
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.exporters.spans import Span, Traced

CLIENTS = "clients"
NO_ANSWER = ("wait: timer retry", "wait: timer pause", "wait: timer deadline")
"""Waits of a caller before it retries or gives up."""
OF_PARTS = {"link": "network", "queue": "queue", "cpu": "handling", "disk": "disk write", "backlog": "free client"}
"""Kind of span -> what was waited for."""

Name: TypeAlias = tuple[int, int]
"""A request: its process, and its serial there."""


class Place(NamedTuple):
    """Where time went, and for what."""

    what: str  # what was waited for: `network`, `disk write`, `worker`, `lock`, `cpu`, ...
    service: str
    detail: str = ""  # the function that waited; for a network or connection, the service at the other end


class Portion(NamedTuple):
    """A stretch of an operation's time."""

    place: Place
    node: NodeId
    begin_ns: int
    end_ns: int
    within: tuple[str, ...]  # the services that were at work on it, the caller first


class Spent(NamedTuple):
    """An operation of a client, with a breakdown of its time."""

    operation: Operation
    begin_ns: int
    end_ns: int
    portions: tuple[Portion, ...]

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
        """The notes of a request at a node that fall into this time, cut to it, without gaps."""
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
    """When servers did nothing though messages waited for them, as in a garbage collection."""

    def __init__(self, found: Mapping[NodeId, Sequence[tuple[int, int]]]) -> None:
        self._found = found

    def within(self, node: NodeId, begin_ns: int, end_ns: int) -> Iterator[tuple[int, int, bool]]:
        """The time in pieces, each with whether the node stood still."""
        known = self._found.get(node, ())
        for stopped_ns, went_on_ns in known[max(0, bisect_right(known, (begin_ns, 0)) - 1) :]:
            if stopped_ns >= end_ns:
                break
            if went_on_ns <= begin_ns:
                continue
            if stopped_ns > begin_ns:
                yield begin_ns, stopped_ns, False
                begin_ns = stopped_ns
            yield begin_ns, min(went_on_ns, end_ns), True
            begin_ns = min(went_on_ns, end_ns)
        if begin_ns < end_ns:
            yield begin_ns, end_ns, False


class Splitter:
    """Splits the time of operations."""

    def __init__(self, topology: Topology, notes: Notes, standstills: Standstills) -> None:
        servers = [topology.service_of(node) for node in range(topology.server_count)]
        self._services = (*servers, *(CLIENTS for _ in topology.clients))  # of each node
        self._notes = notes
        self._standstills = standstills

    def split(self, traced: Traced) -> Spent:
        """The breakdown of an operation's time."""
        span = traced.span
        return Spent(traced.operation, span.start_ns, span.end_ns, tuple(self._split(span, _name(span), ())))

    def _split(self, span: Span, name: Name, within: tuple[str, ...]) -> Iterator[Portion]:
        for child in span.children:
            if not child.on_path:
                continue
            if child.kind == "call":
                caller = self._service(child.node)
                yield from self._split(child, _name(child), within if caller in within else (*within, caller))
            elif child.children:
                yield from self._split(child, name, within)
            elif child.end_ns > child.start_ns:
                yield from self._leaf(child, name, within)

    def _leaf(self, span: Span, name: Name, within: tuple[str, ...]) -> Iterator[Portion]:
        node, service = span.node, self._service(span.node)
        if span.kind == "link":
            assert span.target is not None
            other = self._service(span.target)
            here = within if other in (*within, CLIENTS) or service in (*within, CLIENTS) else (*within, service)
            yield Portion(Place("network", service, other), node, span.start_ns, span.end_ns, here)
            return
        here = within if service in (*within, CLIENTS) else (*within, service)
        for begin_ns, end_ns, still in self._standstills.within(node, span.start_ns, span.end_ns):
            if still:
                yield Portion(Place("standstill", service), node, begin_ns, end_ns, here)
            elif span.kind not in ("wait", "unknown"):
                place = Place(OF_PARTS.get(span.kind, span.kind), service)
                yield Portion(place, node, begin_ns, end_ns, here)
            else:
                unknown = ("no answer", "") if span.name in NO_ANSWER else ("other", span.name)
                for note in self._notes.within(node, name, begin_ns, end_ns):
                    what, detail = (note.what, note.detail) if note.what else unknown
                    yield Portion(Place(what, service, detail), node, note.begin_ns, note.end_ns, here)

    def _service(self, node: NodeId) -> str:
        return self._services[node]


def _name(span: Span) -> Name:
    process, _, serial = span.id.partition(".")
    return int(process), int(serial)
