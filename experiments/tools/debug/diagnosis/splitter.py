"""Splits the time of each operation into portions.

Spans give the path of an operation. Where a span shows only that a request waited in a server, that server's events
give the reason: a worker, a connection, a lock, the processor. Where it shows only that a caller waited for an answer,
the request is followed forwards, to where it was lost or held up.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from operator import attrgetter
from typing import NamedTuple

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.intervals import Intervals
from splitbrain.experiments.tools.debug.diagnosis.message_log import (
    NEVER,
    REDIRECTS,
    STILL_NS,
    Change,
    MessageLog,
    end_ns,
)
from splitbrain.experiments.tools.debug.diagnosis.portions import (
    CLIENTS,
    OUTAGES,
    Name,
    Notes,
    Portion,
    Standstills,
    WaitSite,
)
from splitbrain.experiments.views.exporters.causes import Message, Step
from splitbrain.experiments.views.exporters.paths import Span

OF_PARTS = {"link": "network", "queue": "queue", "cpu": "handling", "disk": "disk write", "backlog": "free client"}
"""Kind of span -> what was waited for."""
ALIKE = 0.8  # share of a server's delayed messages that must have one kind of delay for it to count as the reason


class Wait(NamedTuple):
    """An interval of a request's time that is yet to be split."""

    name: Name
    begin_ns: int
    end_ns: int
    within: tuple[str, ...]  # see `Portion`

    def cut(self, begin_ns: int, end_ns: int) -> Wait:
        """This wait clipped to a period; the result may be empty."""
        begin_ns = min(max(begin_ns, self.begin_ns), self.end_ns)
        return Wait(self.name, begin_ns, max(begin_ns, min(end_ns, self.end_ns)), self.within)


class Splitter:
    """Splits the time of operations. The portions of a wait fill it without gap or overlap."""

    def __init__(
        self,
        topology: Topology,
        log: MessageLog,
        *,
        notes: Notes,
        standstills: Standstills,
        changes: Sequence[Change],
        calls: Mapping[Name, Sequence[Span]],
    ) -> None:
        """`calls`: by request, the calls that were made for it, in order of their start."""
        servers = [topology.service_of(node) for node in range(topology.server_count)]
        self._services = (*servers, *(CLIENTS for _ in topology.clients))  # indexed by node
        self._log = log
        self._notes = notes
        self._standstills = standstills
        of_node: dict[NodeId, list[Change]] = defaultdict(list)
        for change in changes:
            of_node[change.node].append(change)
        down = attrgetter("time_ns", "started_ns")
        self._changes = [Intervals(of_node[node], down) for node in range(len(self._services))]
        self._calls = calls

    def split(self, span: Span) -> tuple[Portion, ...]:
        """The portions of an operation's time."""
        return tuple(self._request(span, Wait(name_of(span), span.start_ns, span.end_ns, ())))

    def _request(self, span: Span, wait: Wait) -> Iterator[Portion]:
        """The portions of an operation or a call, clipped to the wait."""
        wait = self._at(span.node, wait)._replace(name=name_of(span))
        for child in span.children:
            part = wait.cut(child.start_ns, child.end_ns)
            if not child.on_path or part.begin_ns == part.end_ns:
                continue
            if child.kind == "call":
                yield from self._request(child, part)
            elif child.kind not in ("wait", "unknown"):
                for leaf in child.children or (child,):
                    what = OF_PARTS.get(leaf.kind, leaf.kind)
                    yield from self._portions(what, leaf.node, part.cut(leaf.start_ns, leaf.end_ns), target=leaf.target)
            elif child.node == span.node:
                yield from self._unanswered(span, part)
            else:
                last = self._log.step(child.node, child.end_ns, child.name.partition(": ")[2])
                yield from self._in_server(child.node, part, last)

    def _unanswered(self, span: Span, wait: Wait) -> Iterator[Portion]:
        """The portions of a caller's wait. At each moment it waits for the request that it sent last."""
        requests = self._log.sent(span.node, wait.name[0], span.start_ns, wait.end_ns)
        times_ns = [*(message.asked_ns for message in requests), wait.end_ns]
        yield from self._portions("no answer", span.node, wait.cut(0, times_ns[0]))
        for request, (begin_ns, until_ns) in zip(requests, pairwise(times_ns), strict=True):
            if until_ns > wait.begin_ns:
                yield from self._round_trip(request, wait.cut(begin_ns, until_ns))

    def _round_trip(self, request: Message, wait: Wait) -> Iterator[Portion]:
        server, taken_ns = request.target, end_ns(request)
        yield from self._in_transit(request, wait.cut(0, taken_ns))
        if taken_ns >= wait.end_ns:
            return
        replies = self._log.sent(server, request.process, taken_ns, NEVER)
        if not replies:
            yield from self._in_server(server, wait.cut(taken_ns, NEVER), None)
            return
        reply = replies[0]
        yield from self._in_server(server, wait.cut(taken_ns, reply.asked_ns), reply.sender)
        yield from self._in_transit(reply, wait.cut(reply.asked_ns, end_ns(reply)))
        rest = wait.cut(end_ns(reply), NEVER)
        if reply.kind in REDIRECTS:
            yield from self._without_leader(server, rest)
        else:
            yield from self._portions("no answer", server, rest)

    def _in_transit(self, message: Message, wait: Wait) -> Iterator[Portion]:
        """The portions of a message's time, from the handler that sent it to the one that received it."""
        source, target, step = message.source, message.target, message.handled
        yield from self._portions("disk write", source, wait.cut(0, message.left_ns))
        due_ns = message.left_ns if message.due_ns is None else max(message.due_ns, message.left_ns)
        yield from self._portions("network", source, wait.cut(message.left_ns, due_ns), target=target)
        if step is not None:
            served_ns = max(due_ns, step.served_ns)
            yield from self._portions("queue", target, wait.cut(due_ns, served_ns))
            yield from self._portions("handling", target, wait.cut(served_ns, NEVER))
        elif self._stop(target, message.left_ns, due_ns if message.due_ns is None else wait.end_ns) is not None:
            yield from self._portions("down", target, wait.cut(due_ns, NEVER))
        elif message.due_ns is None:
            yield from self._portions("lost", source, wait.cut(due_ns, NEVER), target=target)
        else:
            yield from self._portions("no answer", target, wait.cut(due_ns, NEVER))

    def _in_server(self, node: NodeId, wait: Wait, last: Step | None) -> Iterator[Portion]:
        """The portions of a request's wait in a server. `last` is the handler run that ended it, if any."""
        stop = self._stop(node, wait.begin_ns, wait.end_ns)
        up_ns = wait.end_ns if stop is None else max(wait.begin_ns, stop.time_ns)
        for note in self._notes.within(node, wait.name, wait.begin_ns, up_ns):
            part = wait.cut(note.begin_ns, note.end_ns)
            calls = [span for span in self._calls.get(wait.name, ()) if span.node == node]
            if note.what == "time" and (failed := _just_failed(calls, part.begin_ns)) is not None:
                yield from self._backoff(failed, part)
                continue
            calls = [span for span in calls if span.start_ns < part.end_ns and span.end_ns > part.begin_ns]
            if note.what and not (note.what == "a flow" and calls):  # its own flow is only waiting for its calls
                yield from self._portions(note.what, node, part, detail=note.detail)
                continue
            for call in calls:
                if call.end_ns > part.begin_ns:
                    yield from self._for_peers(node, part.cut(0, call.start_ns), None)
                    yield from self._request(call, part.cut(call.start_ns, call.end_ns))
                    part = part.cut(call.end_ns, NEVER)
            yield from self._for_peers(node, part, last)
        yield from self._portions("down", node, wait.cut(up_ns, NEVER))

    def _backoff(self, failed: Span, wait: Wait) -> Iterator[Portion]:
        """A sleep after a failed call is not slow code. It counts towards the outage that the call hit, if any."""
        met = list(self._request(failed, Wait(wait.name, failed.start_ns, failed.end_ns, wait.within)))
        if met and met[-1].place.what in OUTAGES:
            within = self._at(failed.node, wait).within
            yield met[-1]._replace(begin_ns=wait.begin_ns, end_ns=wait.end_ns, within=within)
        else:
            yield from self._portions("backoff", failed.node, wait)

    def _for_peers(self, node: NodeId, wait: Wait, last: Step | None) -> Iterator[Portion]:
        """Explain a wait that the server did not report, by the chain of messages that ended it and a stall before."""
        service = self._services[node]
        while last is not None and wait.begin_ns < wait.end_ns and (message := self._log.handled.get(last)) is not None:
            if self._services[message.source] != service:
                break
            yield from self._in_transit(message, wait.cut(message.asked_ns, NEVER))
            wait, last = wait.cut(0, message.asked_ns), message.sender
        yield from self._stalled(node, wait, since_ns=wait.begin_ns, otherwise="no answer")

    def _without_leader(self, server: NodeId, wait: Wait) -> Iterator[Portion]:
        """Attribute a wait after a redirect to whatever happened to the server that answered last."""
        answer = self._log.last_answer(self._services[server], wait.begin_ns)
        if answer is None:
            yield from self._portions("no leader", server, wait)
        elif self._stop(answer.source, answer.asked_ns, wait.end_ns) is not None:
            yield from self._portions("down", answer.source, wait)
        else:
            yield from self._stalled(answer.source, wait, since_ns=answer.asked_ns, otherwise="no leader")

    def _stalled(self, node: NodeId, wait: Wait, *, since_ns: int, otherwise: str) -> Iterator[Portion]:
        """Attribute a wait to whatever delays the server's messages, if nearly all delays are of one kind."""
        if wait.begin_ns == wait.end_ns:
            return
        period = Wait(wait.name, since_ns, wait.end_ns, wait.within)
        long_ns = max(STILL_NS, (period.end_ns - since_ns) // 2)
        held = []
        for message in self._log.late(node, since_ns, period.end_ns - long_ns)[:200]:  # a sample is enough
            parts = self._in_transit(message, period.cut(message.asked_ns, end_ns(message)))
            held += [portion for portion in parts if portion.end_ns - portion.begin_ns >= long_ns]
        for what, count in Counter(portion.place.what for portion in held).most_common(1):
            if count >= ALIKE * len(held):
                alike = [portion for portion in held if portion.place.what == what]
                ends = list(dict.fromkeys((portion.node, portion.target) for portion in alike))
                size_ns = wait.end_ns - wait.begin_ns
                times_ns = [wait.begin_ns + size_ns * index // len(ends) for index in range(len(ends) + 1)]
                for (source, target), times in zip(ends, pairwise(times_ns), strict=True):
                    yield from self._portions(what, source, wait.cut(*times), target=target)
                return
        yield from self._portions(otherwise, node, wait)

    def _portions(
        self, what: str, node: NodeId, wait: Wait, *, target: NodeId | None = None, detail: str = ""
    ) -> Iterator[Portion]:
        """The portions of a wait at one site. Periods in which the server was stalled become separate portions."""
        if wait.begin_ns == wait.end_ns:
            return
        service = self._services[node]
        if what in ("network", "lost"):
            assert target is not None
            site = WaitSite(what, service, self._services[target])
            yield Portion(site, node, wait.begin_ns, wait.end_ns, wait.within, target)
            return
        within = self._at(node, wait).within
        for begin_ns, until_ns, still in self._standstills.within(node, wait.begin_ns, wait.end_ns):
            site = WaitSite("standstill", service) if still else WaitSite(what, service, detail)
            yield Portion(site, node, begin_ns, until_ns, within, node)

    def _at(self, node: NodeId, wait: Wait) -> Wait:
        service = self._services[node]
        return wait if service == CLIENTS or service in wait.within else wait._replace(within=(*wait.within, service))

    def _stop(self, node: NodeId, from_ns: int, to_ns: int) -> Change | None:
        """The first stop of a server that kept it down at some moment of this period."""
        return next(iter(self._changes[node].overlapping(from_ns, to_ns)), None)


def _just_failed(calls: Iterable[Span], time_ns: int) -> Span | None:
    """The last of these calls to end by `time_ns`, if it failed."""
    last = max((call for call in calls if call.end_ns <= time_ns), key=lambda call: call.end_ns, default=None)
    return last if last is not None and last.operation is not None and last.operation.outcome != "ok" else None


def name_of(span: Span) -> Name:
    """The request id of an operation's or a call's span."""
    return parsed(span.id)


def parsed(span_id: str) -> Name:
    """Parse a span's id into a request id."""
    process, _, serial = span_id.partition(".")
    return int(process), int(serial)


def with_calls(spans: Iterable[Span]) -> Iterator[Span]:
    """These spans, and those of all calls inside them."""
    for span in spans:
        yield span
        yield from with_calls(child for child in span.children if child.kind == "call")
