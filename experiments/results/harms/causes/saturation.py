"""When servers were saturated: their cores had hardly any idle time, or requests kept waiting for a worker."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import groupby
from operator import itemgetter

from splitbrain.actors.load import BUSY, SATURATED_NS, Saturated
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import ServerLoad
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.span import Span


def saturation_of(recording: Recording) -> dict[str, list[tuple[Span, tuple[NodeId, ...]]]]:
    """For each service that has any, the times in which the same servers were saturated, in order."""
    changes: dict[str, list[tuple[int, NodeId]]] = defaultdict(list)
    for node, spans in _spans_by_server(recording).items():
        for begin_ns, end_ns in spans:
            changes[recording.topology.service_of(node)] += [(begin_ns, node), (end_ns, node)]
    return {service: list(_periods(sorted(service_changes))) for service, service_changes in changes.items()}


def _periods(changes: list[tuple[int, NodeId]]) -> Iterator[tuple[Span, tuple[NodeId, ...]]]:
    """The times with the same saturated servers. At each change, its server begins or ceases to be saturated."""
    saturated: set[NodeId] = set()
    since_ns = 0
    for at_ns, together in groupby(changes, key=itemgetter(0)):
        if saturated:
            yield Span(since_ns, at_ns), tuple(sorted(saturated))
        saturated ^= {node for _, node in together}
        since_ns = at_ns


def _spans_by_server(recording: Recording) -> dict[NodeId, list[Span]]:
    """When each server was saturated. Busy spans that touch are joined, and short bursts are left out."""
    joined: dict[NodeId, list[Span]] = defaultdict(list)
    for node, (begin_ns, end_ns) in _busy_spans(recording):
        spans = joined[node]
        while spans and spans[-1].end_ns >= begin_ns:
            last = spans.pop()
            begin_ns, end_ns = min(begin_ns, last.begin_ns), max(end_ns, last.end_ns)
        if spans and spans[-1].length_ns < SATURATED_NS:  # a burst is dropped at once, so no later span can join it
            spans.pop()
        spans.append(Span(begin_ns, end_ns))
    for spans in joined.values():
        spans[:] = [span for span in spans if span.length_ns >= SATURATED_NS]
    return joined


def _busy_spans(recording: Recording) -> Iterator[tuple[NodeId, Span]]:
    """Each time in which an event shows that a server was busy.

    `ServerLoad` covers a second on Ray, and a whole phase on the simulator. A recording may lack `Saturated`.
    """
    reported_ns: dict[NodeId, int] = defaultdict(int)
    for observed in of_kinds(recording.events, Saturated, ServerLoad, Worked):
        now_ns, node = observed.time_ns, observed.node
        if node not in recording.topology.servers:
            continue
        match observed.event:
            case Saturated(for_ns=for_ns):
                yield node, Span(now_ns - for_ns, now_ns)
            case ServerLoad(busy_ns=busy_ns):
                if busy_ns >= BUSY * (now_ns - reported_ns[node]):
                    yield node, Span(reported_ns[node], now_ns)
                reported_ns[node] = now_ns
            case Worked(waited_ns=waited_ns, worked_ns=worked_ns) if waited_ns > 0:
                yield node, Span(now_ns - worked_ns - waited_ns, now_ns - worked_ns)
