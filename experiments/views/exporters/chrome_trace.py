"""A recorded run as Chrome trace JSON, which Perfetto (https://ui.perfetto.dev) and chrome://tracing open.

Each region is a process. Each node has a thread whose slices are handler runs, and a thread for its disk. Each message
is a flow from the sending handler to the receiving one. Each operation is an asynchronous slice in its client's
process, which contains its hops, their parts, and calls between services. Calls that no caller waited for have their
own slice in their service's process. Faults are slices in a separate process, with a mark at each end. The file is
written as a stream, so that a large run needs little memory.

Source: "Trace Event Format" (Chromium project).
"""

import json
from collections.abc import Iterable, Iterator
from typing import Any, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord
from splitbrain.experiments.views.exporters.causes import Message, Step
from splitbrain.experiments.views.exporters.paths import Span
from splitbrain.experiments.views.exporters.spans import TraceItem

FAULTS = 1  # pid of the process that shows faults; the pids of regions follow
DISKS = 1_000_000  # threads of disks are numbered from here
LEAST_NS = 1  # drawn length of a handler that took no time, since flows must end at slices
Fields: TypeAlias = dict[str, Any]


class Tracks:
    """Assigns each node its process and thread in the trace."""

    def __init__(self, topology: Topology) -> None:
        self._topology = topology
        self._regions = list(dict.fromkeys(topology.regions))

    def of(self, node: NodeId) -> Fields:
        """The process and thread for the events of a node."""
        return {"pid": FAULTS + 1 + self._regions.index(self._topology.regions[node]), "tid": node + 1}

    def of_disk(self, node: NodeId) -> Fields:
        """The process and thread for the syncs of a node's disk."""
        return {**self.of(node), "tid": DISKS + node + 1}

    def names(self) -> Iterator[Fields]:
        """The metadata events that name the processes and threads."""
        yield _named("process_name", "faults", {"pid": FAULTS, "tid": 0})
        for number, region in enumerate(self._regions):
            yield _named("process_name", region, {"pid": FAULTS + 1 + number, "tid": 0})
        for node in (*self._topology.servers, *self._topology.clients):
            yield _named("thread_name", self._topology.name(node), self.of(node))
            yield {"name": "thread_sort_index", "ph": "M", **self.of(node), "args": {"sort_index": 2 * node}}
        for node in self._topology.servers:
            yield _named("thread_name", f"{self._topology.name(node)} disk", self.of_disk(node))
            args = {"sort_index": 2 * node + 1}
            yield {"name": "thread_sort_index", "ph": "M", **self.of_disk(node), "args": args}


def events(
    happenings: Iterable[TraceItem], *, topology: Topology, faults: Iterable[FaultRecord], end_ns: int
) -> Iterator[Fields]:
    """The events of a trace, one after another.

    Args:
        end_ns: the end time for faults that were never healed.
    """
    tracks = Tracks(topology)
    yield from tracks.names()
    for fault in faults:
        yield from _fault(fault, topology, end_ns)
    operations = flows = 0
    for item in happenings:
        if item.step is not None:
            yield _slice(item.step, tracks)
            sender = item.step.message.sender if item.step.message is not None else None
            if sender is not None:
                flows += 1
                yield from _flow(flows, sender, item.step, tracks=tracks)
        elif item.sync is not None:
            node, start_ns, synced_ns = item.sync
            yield {"name": "sync", "cat": "disk", **_lasting(start_ns, synced_ns), **tracks.of_disk(node)}
        elif item.lost is not None:
            yield _lost(item.lost, topology, tracks)
        elif item.traced is not None:
            for span in top_level_spans(item.traced.span):
                operations += 1
                yield from _operation(operations, span, topology, tracks=tracks, whole=item.traced.whole)


def lines(events: Iterable[Fields]) -> Iterator[str]:
    """Yield the text of the file, with one event per line."""
    yield '{"displayTimeUnit":"ms","traceEvents":[\n'
    before = ""
    for event in events:
        yield before + json.dumps(event, separators=(",", ":"))
        before = ",\n"
    yield "\n]}\n"


def micros(time_ns: int) -> float:
    """Microseconds, which keep a nanosecond as three decimals (exact up to 50 days)."""
    return time_ns / 1000


def _slice(step: Step, tracks: Tracks) -> Fields:
    """The slice of a handler run: the modelled CPU time for its message, then the handler's real time."""
    args: Fields = {"step": step.number, "queued_us": micros(step.served_ns - step.arrived_ns)}
    if step.message is not None:
        args["bytes"] = step.message.bytes
    about = {"name": step.kind, "cat": "message" if step.message is not None else "timer"}
    return {**about, **_lasting(step.served_ns, step.end_ns), **tracks.of(step.node), "args": args}


def _lasting(start_ns: int, end_ns: int) -> Fields:
    """The type, start and length of a slice."""
    return {"ph": "X", "ts": micros(start_ns), "dur": micros(max(LEAST_NS, end_ns - start_ns))}


def _flow(number: int, sender: Step, after: Step, *, tracks: Tracks) -> Iterator[Fields]:
    """An arrow from the slice that sent a message to the slice that handled it."""
    about = {"name": after.kind, "cat": "message", "id": number}
    yield {**about, "ph": "s", "ts": micros(sender.served_ns), **tracks.of(sender.node)}
    yield {**about, "ph": "f", "bp": "e", "ts": micros(after.served_ns), **tracks.of(after.node)}


def _lost(message: Message, topology: Topology, tracks: Tracks) -> Fields:
    """A message that was not handled, marked where it was sent."""
    outcome = (
        "dropped by its link" if message.due_ns is None else "not handled: its receiver was down, or the run ended"
    )
    return {
        "name": f"{message.kind} to {topology.name(message.target)} lost",
        "cat": "lost",
        "ph": "i",
        "s": "t",
        "ts": micros(message.left_ns),
        **tracks.of(message.source),
        "args": {"fate": outcome, "bytes": message.bytes},
    }


def top_level_spans(span: Span) -> Iterator[Span]:
    """Yield an operation and its calls off the critical path. They overlap the path, so each needs its own slice."""
    if span.operation is not None:
        yield span
    waiting = list(span.children)
    while waiting:
        child = waiting.pop(0)
        if child.kind == "call" and not child.on_path:
            yield from top_level_spans(child)
        else:
            waiting += child.children


def _operation(number: int, span: Span, topology: Topology, *, tracks: Tracks, whole: bool) -> Iterator[Fields]:
    """An operation with the hops of its critical path and their parts, as nested asynchronous slices with one id."""
    operation = span.operation
    assert operation is not None
    about = {"cat": "operation", "id": f"op{number}", **tracks.of(operation.node)}
    args = {
        "process": operation.process,
        "outcome": operation.outcome,
        "value": repr(operation.value),
        "result": repr(operation.result),
        "error": operation.error,
        "server": None if operation.server is None else topology.name(operation.server),
        "whole": whole,
    }
    yield from _nested(span, about, topology, args=args)


def _nested(span: Span, about: Fields, topology: Topology, *, args: Fields) -> Iterator[Fields]:
    here = {"name": _title(span, topology), **about}
    yield {**here, "ph": "b", "ts": micros(span.start_ns), "args": args}
    for child in span.children:
        if child.on_path:
            yield from _nested(child, about, topology, args={"node": topology.name(child.node)})
    yield {**here, "ph": "e", "ts": micros(span.end_ns)}


def _title(span: Span, topology: Topology) -> str:
    if span.target is None:
        return span.name if span.kind == "operation" else f"{span.name} at {topology.name(span.node)}"
    return f"{span.name} {topology.name(span.node)} to {topology.name(span.target)}"


def _fault(fault: FaultRecord, topology: Topology, end_ns: int) -> Iterator[Fields]:
    """A fault from its injection to its heal, with a mark over all tracks at each."""
    about = {"cat": "fault", "pid": FAULTS, "tid": 0}
    name = f"{fault.fault} {fault.detail}".strip()
    args = {"nodes": topology.names(fault.nodes), "planned_s": fault.planned_ns / 1e9, "messages": fault.messages}
    healed_ns = fault.healed_ns if fault.healed_ns is not None else max(end_ns, fault.injected_ns)
    band = {**about, "id": f"fault{fault.number}", "name": name}
    yield {**band, "ph": "b", "ts": micros(fault.injected_ns), "args": args}
    yield {**band, "ph": "e", "ts": micros(healed_ns)}
    yield {**about, "name": f"{name} begins", "ph": "i", "s": "g", "ts": micros(fault.injected_ns)}
    if fault.healed_ns is not None:
        yield {**about, "name": f"{name} ends", "ph": "i", "s": "g", "ts": micros(healed_ns)}


def _named(kind: str, name: str, track: Fields) -> Fields:
    return {"name": kind, "ph": "M", **track, "args": {"name": name}}
