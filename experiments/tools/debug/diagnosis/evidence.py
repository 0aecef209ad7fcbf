"""The evidence from a run: its operations with a breakdown of their time, and what its servers, disks and links did.

Nothing here reads the plan's chaos or the records of faults and pauses: an operator has neither.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import NamedTuple, TypeAlias

import msgspec

from splitbrain.actors.events.queries import SlowQuery
from splitbrain.actors.history import Abandoned, CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import Deployed, Entry, NodeStarted, NodeStopped, Waited
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.tools.debug.diagnosis.message_log import Change, MessageLog, changes, find_standstills
from splitbrain.experiments.tools.debug.diagnosis.portions import (
    CLIENTS,
    Breakdown,
    Name,
    Notes,
    Portion,
    Standstills,
    WaitSite,
)
from splitbrain.experiments.tools.debug.diagnosis.splitter import Splitter, name_of, parsed, with_calls
from splitbrain.experiments.views.exporters.causes import Message, Step, Sync
from splitbrain.experiments.views.exporters.entries import entries, operations
from splitbrain.experiments.views.exporters.paths import Span, Traced
from splitbrain.experiments.views.exporters.spans import trace_items

REPORTS = (Waited, Worked, CallBegan, Deployed, NodeStarted, NodeStopped, Abandoned, SlowQuery)
SMALL_BYTES = 255  # smaller messages take about equally long

Device: TypeAlias = tuple[str, NodeId, NodeId]
"""A link, a disk or a processor: (kind of wait, node, the link's other end or the same node again)."""


class Use(NamedTuple):
    """One use of a device: a message on a link or a processor, or a sync of a disk."""

    time_ns: int
    took_ns: int
    kind: tuple[str, int]  # a message's type and the magnitude of its size; for a sync, its batch size


class Arrival(NamedTuple):
    """A request to a server. Retries to the same server don't count."""

    time_ns: int
    key: str | None


class Evidence(msgspec.Struct, frozen=True, kw_only=True):
    """The data that an operator would have. Times are ns since the run's start."""

    topology: Topology
    from_ns: int  # the end of the warm-up
    to_ns: int  # when clients stopped sending
    operations: Sequence[Breakdown]  # the clients' operations, answered or not, in order of their start
    arrivals: Mapping[NodeId, Sequence[Arrival]]
    uses: Mapping[Device, Sequence[Use]]
    syncs_take_time: bool  # whether the disk model has a sync time; if not, a healthy disk records no syncs
    messages: Sequence[Message]
    changes: Sequence[Change]
    standstills: Mapping[NodeId, Sequence[tuple[int, int]]]
    slow_queries: Sequence[tuple[int, NodeId, SlowQuery]]

    @property
    def unanswered_ns(self) -> list[int]:
        """When the operations without an answer began."""
        return [operation.begin_ns for operation in self.operations if not operation.answered]

    @property
    def requests(self) -> dict[str, list[int]]:
        """Service -> when requests were sent to it."""
        services = self.topology.services.items()
        return {
            name: sorted(arrival.time_ns for node in nodes for arrival in self.arrivals.get(node, ()))
            for name, nodes in services
        }


def gather(stored: StoredRun) -> Evidence:
    """Read a run. Raises BadRequest if it was recorded without its messages, StoreError if it can't be read."""
    topology, steps = topology_of(stored.plan), list[tuple[Step, Message | None]]()
    traced, lost, syncs = list[Traced](), list[Message](), list[Sync]()
    for item in trace_items(stored):
        if item.step is not None:
            steps.append((item.step, item.step.message))  # `Causes.forget` clears `step.message` later
        elif item.traced is not None:
            traced.append(item.traced)
        elif item.lost is not None:
            lost.append(item.lost)
        elif item.sync is not None:
            syncs.append(item.sync)
    events, log, still = list(entries(stored, REPORTS)), MessageLog(topology, steps, lost), find_standstills(steps)
    stops = sorted(changes(events), key=attrgetter("time_ns"))
    splitter = Splitter(
        topology, log, notes=Notes(events), standstills=Standstills(still), changes=stops, calls=_calls(traced)
    )
    spent = [
        Breakdown(record.operation, span.start_ns, span.end_ns, splitter.split(span))
        for record in traced
        if (span := record.span).kind == "operation"
    ]
    end_ns = steps[-1][0].time_ns if steps else 0
    return Evidence(
        topology=topology,
        from_ns=stored.plan.warm_up_ns,
        to_ns=stored.plan.duration_ns,
        operations=sorted([*spent, *_untraced(stored, events, end_ns)], key=attrgetter("begin_ns")),
        arrivals=_arrivals(traced, log),
        uses={**_of_messages(log), **_of_disks(log, syncs)},
        syncs_take_time=stored.plan.cluster.fsync_ns != 0,
        messages=log.messages,
        changes=stops,
        standstills=still,
        slow_queries=[
            (record.time_ns, record.node, record.item) for record in events if isinstance(record.item, SlowQuery)
        ],
    )


def _untraced(stored: StoredRun, events: Iterable[Entry], end_ns: int) -> Iterator[Breakdown]:
    """The operations that found no free client, and those that were still open at the end."""

    def spent(what: str, node: NodeId, times_ns: tuple[int, int], operation: Operation | None) -> Breakdown:
        return Breakdown(operation, *times_ns, (Portion(WaitSite(what, CLIENTS), node, *times_ns, (), node),))

    for time_ns, node, item in events:
        if isinstance(item, Abandoned):
            yield spent("free client", node, (item.intended_ns, time_ns), None)
    for unfinished in operations(stored):
        if unfinished.ended_ns is None:
            yield spent(
                "no answer", unfinished.node, (unfinished.intended_ns, max(end_ns, unfinished.invoke_ns)), unfinished
            )


def _calls(traced: Sequence[Traced]) -> dict[Name, list[Span]]:
    """The calls that were made for each request, in order of their start."""
    by_request: dict[Name, list[Span]] = defaultdict(list)
    for span in with_calls(trace.span for trace in traced):
        by_request[name_of(span)] += [child for child in span.children if child.kind == "call"]
    for trace in traced:
        if trace.parent:
            by_request[parsed(trace.parent)].append(trace.span)
    return {name: sorted(calls, key=attrgetter("start_ns")) for name, calls in by_request.items()}


def _arrivals(traced: Sequence[Traced], log: MessageLog) -> dict[NodeId, list[Arrival]]:
    arrivals: dict[NodeId, list[Arrival]] = defaultdict(list)
    for span in with_calls(item.span for item in traced):
        assert span.operation is not None
        requests = log.sent(span.node, span.operation.process, span.operation.invoke_ns, span.end_ns)
        for server, time_ns in {item.target: item.asked_ns for item in reversed(requests)}.items():
            arrivals[server].append(Arrival(time_ns, span.operation.key))
    return arrivals


def _of_disks(log: MessageLog, syncs: Iterable[Sync]) -> dict[Device, list[Use]]:
    """The syncs of each disk, with their batch size: back-to-back syncs write more, and so may take longer."""
    by_device: dict[Device, list[Use]] = defaultdict(list)
    runs_ns: dict[NodeId, list[int]] = defaultdict(list)
    for step in log.handled:
        runs_ns[step.node].append(step.time_ns)
    for node, start_ns, end_ns in syncs:
        uses, batch = by_device["disk write", node, node], 0
        if uses and start_ns <= uses[-1].time_ns + uses[-1].took_ns:
            batch = bisect_right(runs_ns[node], start_ns) - bisect_left(runs_ns[node], uses[-1].time_ns)
        uses.append(Use(start_ns, end_ns - start_ns, ("", batch)))
    return by_device


def _of_messages(log: MessageLog) -> dict[Device, list[Use]]:
    by_device: dict[Device, list[Use]] = defaultdict(list)
    for message in log.messages:
        kind = message.kind, max(message.bytes, SMALL_BYTES).bit_length()
        if message.due_ns is not None:
            by_device["network", message.source, message.target].append(
                Use(message.left_ns, message.due_ns - message.left_ns, kind)
            )
        if (step := message.handled) is not None:
            by_device["handling", step.node, step.node].append(Use(step.served_ns, step.time_ns - step.served_ns, kind))
    return by_device
