"""The evidence from a run: its operations with a breakdown of their time, and the events that its servers emitted.

Nothing here reads the plan's chaos or the records of faults: an operator has neither.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

import msgspec

from splitbrain.actors.events.queries import SlowQuery
from splitbrain.actors.history import CallBegan
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import Deployed, Entry, NodeStarted, NodeStopped, Waited
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.diagnosis.portions import Notes, Spent, Splitter, Standstills
from splitbrain.experiments.exporters.causes import REQUESTS, Step
from splitbrain.experiments.exporters.entries import entries
from splitbrain.experiments.exporters.spans import Traced, happenings
from splitbrain.experiments.plan.actors import topology_of
from splitbrain.experiments.store import StoredRun

STILL_NS = 20_000_000  # a shorter delay means that the server was busy, not stalled
TOLD = (Waited, Worked, CallBegan, Deployed, NodeStarted, NodeStopped, SlowQuery)


class Change(NamedTuple):
    """A restart of a server."""

    time_ns: int  # when it stopped
    node: NodeId
    deployed: Deployed | None  # its new version or settings, if they changed


class Evidence(msgspec.Struct, frozen=True, kw_only=True):
    """What an operator would have. Times are ns since the run's start."""

    topology: Topology
    from_ns: int  # the end of the warm-up
    to_ns: int  # when clients stopped asking
    operations: Sequence[Spent]  # of clients, in order of their start; unanswered ones are left out
    unanswered_ns: Sequence[int]  # when the unanswered ones began
    requests: Mapping[str, Sequence[int]]  # service -> the arrival times of its requests, copies included
    changes: Sequence[Change]
    slow_queries: Sequence[tuple[int, NodeId, SlowQuery]]


def gather(stored: StoredRun) -> Evidence:
    """Read a run. Raises BadRequest if it was recorded without its messages, StoreError if it can't be read."""
    topology, steps, traced = topology_of(stored.plan), list[Step](), list[Traced]()
    for happened in happenings(stored):
        if happened.step is not None:
            steps.append(happened.step)
        elif happened.traced is not None and happened.traced.span.kind == "operation":
            traced.append(happened.traced)
    events = list(entries(stored, TOLD))
    splitter = Splitter(topology, Notes(events), Standstills(standstills(steps)))
    answered = [one for one in traced if one.operation.return_ns is not None]
    return Evidence(
        topology=topology,
        from_ns=stored.plan.warm_up_ns,
        to_ns=stored.plan.duration_ns,
        operations=sorted(map(splitter.split, answered), key=lambda one: one.begin_ns),
        unanswered_ns=sorted(one.span.start_ns for one in traced if one.operation.return_ns is None),
        requests=_requests(steps, topology),
        changes=list(_changes(events)),
        slow_queries=[(one.time_ns, one.node, one.item) for one in events if isinstance(one.item, SlowQuery)],
    )


def _changes(events: Iterable[Entry]) -> Iterable[Change]:
    deployed = {(one.time_ns, one.node): one.item for one in events if isinstance(one.item, Deployed)}
    stopped_ns: dict[NodeId, int] = {}
    for time_ns, node, item in events:
        if isinstance(item, NodeStopped):
            stopped_ns[node] = time_ns
        elif isinstance(item, NodeStarted) and item.incarnation:
            yield Change(stopped_ns.get(node, time_ns), node, deployed.get((time_ns, node)))


def _requests(steps: Iterable[Step], topology: Topology) -> dict[str, list[int]]:
    found: dict[str, list[int]] = {service: [] for service in topology.services}
    for step in steps:
        if step.kind in REQUESTS:
            found[topology.service_of(step.node)].append(step.time_ns)
    return found


def standstills(steps: Iterable[Step]) -> dict[NodeId, list[tuple[int, int]]]:
    """When each node ran no handler though a message waited, and its processor was not at work on another one."""
    found: dict[NodeId, list[tuple[int, int]]] = defaultdict(list)
    ended_ns: dict[NodeId, int] = {}
    idle: dict[NodeId, tuple[int, int]] = {}  # the last time in which it ran nothing
    for step in steps:
        node, message = step.node, step.message
        if step.served_ns - ended_ns.get(node, step.served_ns) >= STILL_NS:
            idle[node] = ended_ns[node], step.served_ns
        ended_ns[node] = max(ended_ns.get(node, 0), step.end_ns)
        since_ns, until_ns = idle.get(node, (0, 0))
        if message is not None and message.due_ns is not None and until_ns - message.due_ns >= STILL_NS:
            since_ns = max(since_ns, message.due_ns)
            if found[node] and found[node][-1][1] == until_ns:
                since_ns = min(since_ns, found[node].pop()[0])
            found[node].append((since_ns, until_ns))
    return found
