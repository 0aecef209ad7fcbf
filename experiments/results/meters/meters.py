"""A run's metrics for Prometheus, counted from its events. The same counts serve a scrape and a backfill."""

import math
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import is_answered
from splitbrain.actors.events.groups import InGroup, RoleInGroup
from splitbrain.actors.events.logs import Committed
from splitbrain.actors.final_reads import FinalReadSent
from splitbrain.actors.history import Abandoned, CallBegan, CallEnded, Invoke, Operation, Retried, Return
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.meters import CounterAdded, GaugeSet
from splitbrain.cluster.journal import (
    FaultHealed,
    FaultInjected,
    NodePaused,
    NodeResumed,
    NodeStarted,
    NodeStopped,
    ServerLoad,
    Traffic,
)
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording.long_history import ENDLESS_NS
from splitbrain.experiments.measure.recording.services import caller
from splitbrain.experiments.measure.users.constants import REFUSED
from splitbrain.experiments.results.meters.answers import Answers, Due
from splitbrain.experiments.results.meters.families import BOUNDS_NS, ENDED_FAMILY
from splitbrain.experiments.results.meters.group_meters import GroupMeters
from splitbrain.experiments.results.meters.service_meters import ServiceMeters, histogram

Labels: TypeAlias = tuple[tuple[str, str], ...]
ROLES = ("leader", "candidate", "follower")
LIVE_CLASSES = ("failed", "refused", "answered")  # only a whole history tells which answers were stale or slow


class Metric(NamedTuple):
    """One metric of a family at one moment: a single value, or a histogram's bucket counts and sum."""

    family: str
    labels: Labels
    values: tuple[float, ...]  # for a histogram: cumulative counts by BOUNDS_NS and +Inf, then the sum in s


class PrometheusCollector:
    """Collects the metrics of one run. Events must come in order of time; `metrics` returns the current values."""

    watches: tuple[type[Event], ...] = (
        Abandoned,
        CallBegan,
        CallEnded,
        Committed,
        CounterAdded,
        FaultHealed,
        FaultInjected,
        FinalReadSent,
        GaugeSet,
        InGroup,
        Invoke,
        NodePaused,
        NodeResumed,
        NodeStarted,
        NodeStopped,
        Retried,
        Return,
        RoleChanged,
        RoleInGroup,
        ServerLoad,
        Traffic,
    )

    def __init__(
        self, topology: Topology, about: dict[str, str], workloads: Collection[str] = (), *, until_ns: int = ENDLESS_NS
    ) -> None:
        """Args:
        about: labels that describe the run; its `run` becomes a label of every metric.
        workloads: the names of the clients' workloads.
        until_ns: when clients stop sending.
        """
        self._topology = topology
        self._about = about
        self._run = ("run", about["run"])
        self._services = ServiceMeters() if len(topology.services) > 1 else None
        self._callers = {name: caller(name, workloads) for name in topology.services}
        self._open: dict[int, Due] = {}  # by process
        self._final_readers: set[int] = set()  # the processes of final reads, which no metric counts
        self._answers = Answers(until_ns)
        self._ended: Counter[tuple[str, str, str]] = Counter()  # by region, function, outcome
        self._latencies: dict[tuple[str, str], list[int]] = defaultdict(lambda: [0] * (len(BOUNDS_NS) + 1))
        self._latency_ns: Counter[tuple[str, str]] = Counter()
        self._classes: dict[tuple[str, str, str], Counter[str]] = defaultdict(Counter)  # by region, workload, function
        self._unsent: Counter[str] = Counter()
        self._retries: Counter[str] = Counter()
        self._up: dict[NodeId, bool] = {}
        self._paused: dict[NodeId, bool] = {}
        self._roles: dict[NodeId, RoleChanged] = {}
        self._terms: dict[NodeId, int] = {}
        self._groups: dict[str, GroupMeters] = defaultdict(GroupMeters)  # by service
        self._committed: dict[NodeId, int] = {}
        self._elections: Counter[NodeId] = Counter()
        self._injected: Counter[str] = Counter()
        self._active: dict[int, FaultInjected] = {}
        self._messages: Counter[str] = Counter()
        self._bytes = 0
        self._busy_ns: Counter[NodeId] = Counter()
        self._queue_max: dict[NodeId, int] = {}
        self._counters: dict[tuple[NodeId, str], float] = defaultdict(float)
        self._gauges: dict[NodeId, dict[str, float]] = defaultdict(dict)

    def observe(self, node: NodeId, event: Event, time_ns: int) -> None:
        """Count one event. `time_ns`: since the run's start."""
        if self._services is not None and isinstance(event, CallBegan):
            self._services.called(node, event, self._callers[self._topology.service_of(node)], time_ns)
        elif self._services is not None and isinstance(event, CallEnded | NodeStopped):
            self._services.end_calls(node, event, time_ns)
        match event:
            case FinalReadSent():
                self._final_readers.add(event.process)
            case Invoke() if event.process not in self._final_readers:
                self._open[event.process] = Due(node, event.function, event.intended_ns, event.workload)
            case Return() if event.process not in self._final_readers:
                self._end(self._open.pop(event.process, Due(node, "", time_ns)), event, time_ns)
            case Retried() if node in self._topology.clients:
                self._retries[self._region(node)] += 1
            case Abandoned():
                self._unsent[self._region(node)] += 1
                self._classes[self._region(node), event.workload, ""]["failed"] += 1
            case FaultInjected():
                self._injected[event.fault] += 1
                self._active[event.number] = event
                self._answers.injected(event.number, time_ns)
            case FaultHealed():
                self._active.pop(event.number, None)
                self._answers.healed(event.number, time_ns)
            case Traffic():
                self._messages.update(sent=event.sent, dropped=event.dropped, delivered=event.delivered)
                self._bytes += event.bytes
            case _:
                self._observe_node(node, event)

    def operation(self, operation: Operation) -> None:
        """Count an operation of a recorded history, at its end."""
        if operation.process not in self._final_readers:
            due = Due(operation.node, operation.function, operation.intended_ns, operation.workload)
            self._end(due, operation, operation.return_ns)

    def _observe_node(self, node: NodeId, event: Event) -> None:
        match event:
            case NodeStarted():
                self._up[node], self._paused[node] = True, False
            case NodeStopped():
                self._up[node] = False
                self._roles.pop(node, None)
                self._gauges[node] = dict.fromkeys(self._gauges[node], math.nan)
                for groups in self._groups.values():
                    groups.stopped(node)
            case NodePaused():
                self._paused[node] = True
            case NodeResumed():
                self._paused[node] = False
            case RoleChanged():
                self._roles[node], self._terms[node] = event, event.term
                self._elections[node] += event.role == "leader"
            case InGroup():
                self._groups[self._topology.service_of(node)].observe(node, event)
                if isinstance(event.event, RoleChanged):
                    self._elections[node] += event.event.role == "leader"
            case Committed():
                self._committed[node] = event.index
            case ServerLoad():
                self._busy_ns[node] += event.busy_ns
                self._queue_max[node] = event.queue_max
            case CounterAdded():
                self._counters[node, event.name] += event.amount
            case GaugeSet():
                self._gauges[node][event.name] = event.value

    def _end(self, due: Due, result: Operation | Return, return_ns: int | None) -> None:
        """Count an operation that has ended. It has no function if its invoke was not observed."""
        region, function = self._region(due.node), due.function
        took_ns = self._answers.latency_ns(due, return_ns) if return_ns is not None and is_answered(result) else None
        self._ended[region, function, result.outcome] += 1
        if self._services is not None and function:
            self._services.count((self._topology.service_of(due.node), due.workload), result.outcome, took_ns)
        buckets = self._latencies[region, function]  # created even without an answer, so that the answered share is 0
        classes = self._classes[region, due.workload, function]
        if took_ns is None:
            classes["failed"] += 1
            return
        classes["refused" if (result.error or "").startswith(REFUSED) else "answered"] += 1
        buckets[bisect_left(BOUNDS_NS, took_ns)] += 1
        self._latency_ns[region, function] += took_ns

    # Reading the metrics

    def metrics(self, now_ns: int) -> Iterator[Metric]:
        """Yield all metrics, grouped by family."""
        yield Metric("splitbrain_run_info", tuple(self._about.items()), (1,))
        yield self._of("splitbrain_run_elapsed_seconds", now_ns / 1e9)
        for (region, function, outcome), count in self._ended.items():
            yield self._of("splitbrain_operations", count, region=region, op=function, outcome=outcome)
        for (region, function), counts in self._latencies.items():
            values = histogram(counts, self._latency_ns[region, function])
            labels = (self._run, ("region", region), ("op", function))
            yield Metric("splitbrain_operation_latency_seconds", labels, values)
        for (region, workload, function), classes in self._classes.items():
            users = {"region": region, "workload": workload, "op": function}
            for name in LIVE_CLASSES:
                yield self._of(ENDED_FAMILY, classes[name], **users, **{"class": name})
        for region, count in self._unsent.items():
            yield self._of("splitbrain_operations_unsent", count, region=region)
        for region, count in self._retries.items():
            yield self._of("splitbrain_retries", count, region=region)
        if self._services is not None:
            yield from self._of_services(self._services)
        yield from self._of_nodes()
        yield from sorted(self._of_groups(), key=lambda metric: metric.family)
        for fault, count in self._injected.items():
            yield self._of("splitbrain_faults_injected", count, fault=fault)
        active = Counter(event.fault for event in self._active.values())
        for fault in self._injected:
            yield self._of("splitbrain_faults_active", active[fault], fault=fault)
        for outcome, count in self._messages.items():
            yield self._of("splitbrain_messages", count, fate=outcome)
        if self._bytes:
            yield self._of("splitbrain_sent_bytes", self._bytes)

    def _of_services(self, meters: ServiceMeters) -> Iterator[Metric]:
        for (service, calling), outcome, count in meters.requests():
            yield self._of("splitbrain_requests", count, service=service, caller=calling, outcome=outcome)
        for (service, calling), values in meters.latencies():
            labels = (self._run, ("service", service), ("caller", calling))
            yield Metric("splitbrain_request_latency_seconds", labels, values)

    def _of_nodes(self) -> Iterator[Metric]:
        servers = [node for node in self._up if node in self._topology.servers]
        active_faults = Counter(node for event in self._active.values() for node in event.nodes)
        for node in servers:
            yield self._of_node("splitbrain_node_up", node, self._up[node])
        for node in servers:
            yield self._of_node("splitbrain_node_paused", node, self._paused.get(node, False))
        if self._terms:
            for node in servers:
                for role in ROLES:
                    has_role = node in self._roles and self._roles[node].role == role
                    yield self._of_node("splitbrain_node_role", node, has_role, role=role)
        for node, term in self._terms.items():
            yield self._of_node("splitbrain_node_term", node, term)
        for node, index in self._committed.items():
            yield self._of_node("splitbrain_node_commit_index", node, index)
        for node in servers:
            yield self._of_node("splitbrain_node_faults_active", node, active_faults[node])
        for node, busy_ns in self._busy_ns.items():
            yield self._of_node("splitbrain_node_cpu_busy_seconds", node, busy_ns / 1e9)
        for node, depth in self._queue_max.items():
            yield self._of_node("splitbrain_node_queue_depth_max", node, depth)
        for node, count in self._elections.items():
            yield self._of_node("splitbrain_elections", node, count)
        for (node, name), total in self._counters.items():
            yield self._of_node("splitbrain_own_counter", node, total, name=name)
        for node, gauges in self._gauges.items():
            yield from (self._of_node("splitbrain_own_gauge", node, value, name=name) for name, value in gauges.items())

    def _of_groups(self) -> Iterator[Metric]:
        for service, groups in self._groups.items():
            for family, value, labels in groups.gauges():
                yield self._of(family, value, service=service, **labels)
            for node in self._topology.services[service]:
                yield self._of_node("splitbrain_node_groups_led", node, len(groups.led[node]))

    def _of(self, family: str, value: float, **labels: str) -> Metric:
        return Metric(family, (self._run, *labels.items()), (float(value),))

    def _of_node(self, family: str, node: NodeId, value: float, **labels: str) -> Metric:
        return self._of(family, value, node=self._topology.name(node), region=self._region(node), **labels)

    def _region(self, node: NodeId) -> str:
        return self._topology.regions[node]
