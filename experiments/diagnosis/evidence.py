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
from splitbrain.experiments.diagnosis.message_log import Change, MessageLog, changes, find_standstills
from splitbrain.experiments.diagnosis.portions import CLIENTS, Name, Notes, Place, Portion, Spent, Standstills
from splitbrain.experiments.diagnosis.splitter import Splitter, name_of, parsed, with_calls
from splitbrain.experiments.exporters.causes import Message, Step, Sync
from splitbrain.experiments.exporters.entries import entries, operations
from splitbrain.experiments.exporters.spans import Span, Traced, happenings
from splitbrain.experiments.plan.actors import topology_of
from splitbrain.experiments.store import StoredRun

REPORTS = (Waited, Worked, CallBegan, Deployed, NodeStarted, NodeStopped, Abandoned, SlowQuery)
SMALL_BYTES = 255  # smaller messages take about equally long

Device: TypeAlias = tuple[str, NodeId, NodeId]
"""A link, a disk or a processor: what is waited for there, its node, and the link's other end or that node again."""


class Use(NamedTuple):
    """A message on a link or a processor, or a sync of a disk."""

    time_ns: int
    took_ns: int
    kind: tuple[str, int]  # the message's type and the order of magnitude of its size; of a sync, its batch


class Arrival(NamedTuple):
    """A request at a server; its copies don't count."""

    time_ns: int
    key: str | None


class Evidence(msgspec.Struct, frozen=True, kw_only=True):
    """What an operator would have. Times are ns since the run's start."""

    topology: Topology
    from_ns: int  # the end of the warm-up
    to_ns: int  # when clients stopped sending
    operations: Sequence[Spent]  # of clients, answered or not, in order of their start
    arrivals: Mapping[NodeId, Sequence[Arrival]]
    uses: Mapping[Device, Sequence[Use]]
    syncs_take_time: bool  # by the disks' model; else a healthy disk has no recorded syncs
    messages: Sequence[Message]
    changes: Sequence[Change]
    standstills: Mapping[NodeId, Sequence[tuple[int, int]]]
    slow_queries: Sequence[tuple[int, NodeId, SlowQuery]]

    @property
    def unanswered_ns(self) -> list[int]:
        """When the operations without an answer began."""
        return [one.begin_ns for one in self.operations if not one.answered]

    @property
    def requests(self) -> dict[str, list[int]]:
        """Service -> when requests were sent to it."""
        services = self.topology.services.items()
        return {
            name: sorted(one.time_ns for node in nodes for one in self.arrivals.get(node, ()))
            for name, nodes in services
        }


def gather(stored: StoredRun) -> Evidence:
    """Read a run. Raises BadRequest if it was recorded without its messages, StoreError if it can't be read."""
    topology, steps = topology_of(stored.plan), list[tuple[Step, Message | None]]()
    traced, lost, syncs = list[Traced](), list[Message](), list[Sync]()
    for happened in happenings(stored):
        if happened.step is not None:
            steps.append((happened.step, happened.step.message))  # a step forgets its message later
        elif happened.traced is not None:
            traced.append(happened.traced)
        elif happened.lost is not None:
            lost.append(happened.lost)
        elif happened.sync is not None:
            syncs.append(happened.sync)
    events, log, still = list(entries(stored, REPORTS)), MessageLog(topology, steps, lost), find_standstills(steps)
    stops = sorted(changes(events), key=attrgetter("time_ns"))
    splitter = Splitter(
        topology, log, notes=Notes(events), standstills=Standstills(still), changes=stops, calls=_calls(traced)
    )
    spent = [
        Spent(one.operation, span.start_ns, span.end_ns, splitter.split(span))
        for one in traced
        if (span := one.span).kind == "operation"
    ]
    end_ns = steps[-1][0].time_ns if steps else 0
    return Evidence(
        topology=topology,
        from_ns=stored.plan.warm_up_ns,
        to_ns=stored.plan.duration_ns,
        operations=sorted([*spent, *_untraced(stored, events, end_ns)], key=attrgetter("begin_ns")),
        arrivals=_arrivals(traced, log),
        uses={**_of_messages(log), **_of_disks(log, syncs)},
        syncs_take_time=stored.plan.cluster.fsync_ns > 0,
        messages=log.messages,
        changes=stops,
        standstills=still,
        slow_queries=[(one.time_ns, one.node, one.item) for one in events if isinstance(one.item, SlowQuery)],
    )


def _untraced(stored: StoredRun, events: Iterable[Entry], end_ns: int) -> Iterator[Spent]:
    """The operations that found no free client, and those that were still open at the end."""

    def spent(what: str, node: NodeId, times_ns: tuple[int, int], operation: Operation | None) -> Spent:
        return Spent(operation, *times_ns, (Portion(Place(what, CLIENTS), node, *times_ns, (), node),))

    for time_ns, node, item in events:
        if isinstance(item, Abandoned):
            yield spent("free client", node, (item.intended_ns, time_ns), None)
    for one in operations(stored):
        if one.ended_ns is None:
            yield spent("no answer", one.node, (one.intended_ns, max(end_ns, one.invoke_ns)), one)


def _calls(traced: Sequence[Traced]) -> dict[Name, list[Span]]:
    """The calls that were made for each request, in order of their start."""
    found: dict[Name, list[Span]] = defaultdict(list)
    for span in with_calls(one.span for one in traced):
        found[name_of(span)] += [child for child in span.children if child.kind == "call"]
    for one in traced:
        if one.parent:
            found[parsed(one.parent)].append(one.span)
    return {name: sorted(calls, key=attrgetter("start_ns")) for name, calls in found.items()}


def _arrivals(traced: Sequence[Traced], log: MessageLog) -> dict[NodeId, list[Arrival]]:
    found: dict[NodeId, list[Arrival]] = defaultdict(list)
    for span in with_calls(one.span for one in traced):
        assert span.operation is not None
        requests = log.sent(span.node, span.operation.process, span.operation.invoke_ns, span.end_ns)
        for server, time_ns in {one.target: one.asked_ns for one in reversed(requests)}.items():
            found[server].append(Arrival(time_ns, span.operation.key))
    return found


def _of_disks(log: MessageLog, syncs: Iterable[Sync]) -> dict[Device, list[Use]]:
    """A sync that follows another one writes what the handlers saved meanwhile, and may take longer for that alone."""
    found: dict[Device, list[Use]] = defaultdict(list)
    runs_ns: dict[NodeId, list[int]] = defaultdict(list)
    for step in log.handled:
        runs_ns[step.node].append(step.time_ns)
    for node, start_ns, end_ns in syncs:
        uses, batch = found["disk write", node, node], 0
        if uses and start_ns <= uses[-1].time_ns + uses[-1].took_ns:
            batch = bisect_right(runs_ns[node], start_ns) - bisect_left(runs_ns[node], uses[-1].time_ns)
        uses.append(Use(start_ns, end_ns - start_ns, ("", batch)))
    return found


def _of_messages(log: MessageLog) -> dict[Device, list[Use]]:
    found: dict[Device, list[Use]] = defaultdict(list)
    for one in log.messages:
        kind = one.kind, max(one.bytes, SMALL_BYTES).bit_length()
        if one.due_ns is not None:
            found["network", one.source, one.target].append(Use(one.left_ns, one.due_ns - one.left_ns, kind))
        if (step := one.handled) is not None:
            found["handling", step.node, step.node].append(Use(step.served_ns, step.time_ns - step.served_ns, kind))
    return found
