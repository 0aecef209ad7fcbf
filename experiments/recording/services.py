"""The requests to each service, from clients and other services, and the recording as one service sees it."""

from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cached_property

import msgspec

from splitbrain.actors.history import CallBegan, CallEnded, Invoke, Operation, Retried, Return
from splitbrain.actors.message import NodeId
from splitbrain.actors.service_engine import Worked
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import ALONE, Topology
from splitbrain.experiments.recording.collected import Collected
from splitbrain.experiments.recording.long_history import LongHistory
from splitbrain.experiments.recording.open_calls import OpenCalls
from splitbrain.experiments.recording.recording import HeldEvents, Observed, Recording, Reread, of_kinds
from splitbrain.experiments.recording.service_counts import ServiceCounts

MODEL = "kv"
"""The model for a service that no client calls: reads, writes, compares and appends by key."""


def names(run: Recording) -> tuple[str, ...]:
    """The names of a run's services, even if there is only one; () for a single system, whose file names none."""
    return named_services(run.topology)


def named_services(topology: Topology) -> tuple[str, ...]:
    """Like `names`, from a topology."""
    named = tuple(topology.services)
    return () if named == (ALONE,) else named


class Moments:
    """(time, process) pairs in order of time. They are kept in arrays, because there may be millions."""

    def __init__(self) -> None:
        self._times_ns, self._processes = array("q"), array("q")

    def add(self, time_ns: int, process: int) -> None:
        """Note the next one."""
        self._times_ns.append(time_ns)
        self._processes.append(process)

    def __contains__(self, moment: tuple[int, int]) -> bool:
        time_ns, process = moment
        begin, end = bisect_left(self._times_ns, time_ns), bisect_right(self._times_ns, time_ns)
        return process in self._processes[begin:end]


class Called:
    """The calls that other services made to one service, and its counts."""

    def __init__(self, topology: Topology) -> None:
        self.collected = Collected(topology)  # the workload is the calling service, named by `caller`
        self.again = Moments()  # when each was sent once more
        self.counts = ServiceCounts()

    @cached_property
    def operations(self) -> Sequence[Operation]:
        """All calls, in order of invocation."""
        return self.collected.told([])


def caller(service: str, workloads: Collection[str]) -> str:
    """A service's name as a caller; it gets a prefix if a workload has the same name."""
    return f"service {service}" if service in workloads else service


def services_of_nodes(topology: Topology) -> dict[NodeId, str]:
    """Node -> the service that it belongs to, or that it asks as a client."""
    return {node: topology.service_of(node) for node in range(len(topology.regions))}


def calls(run: Recording) -> dict[str, Called]:
    """Service -> the calls that other services made to it."""
    topology = run.topology
    called = {name: Called(topology) for name in topology.services}
    callers = {name: caller(name, run.models) for name in topology.services}
    service_of = services_of_nodes(topology)
    opened = OpenCalls[Called]()
    for seen in of_kinds(run.events, CallBegan, CallEnded, Retried, NodeStopped, Worked):
        time_ns, node, event = seen.time_ns, seen.node, seen.event
        of_client = node in topology.clients
        counts = called[service_of[node]].counts
        if isinstance(event, CallBegan):
            opened.begin(node, event, called[event.service])
            name = callers[service_of[node]]
            asked = Invoke(event.process, name, event.function, event.key, event.value, time_ns - event.waited_ns)
            called[event.service].collected.take(time_ns, node, asked)
        elif isinstance(event, Retried):
            if (service := opened.note_of(event.process)) is not None:
                service.again.add(time_ns, event.process)
                counts = service.counts  # of the service that was called
            elif not of_client:
                continue
        else:
            for service, end in opened.ended_by(node, event):
                ended = Return(end.process, end.outcome, end.value, end.error)
                service.collected.take(time_ns, node, ended)
        if time_ns >= run.warm_up_ns:
            counts.take(event, of_client=of_client)
    return called


def by_service(run: Recording) -> dict[str, Recording]:
    """Service -> the recording as that service sees it; {} of a system alone.

    Only its servers count. The history holds all that was asked of it, by clients and by other services.
    """
    if not names(run):
        return {}
    called = calls(run)
    events = _events_by_service(run, called)
    return {name: _of_service(run, name, called[name], events[name]) for name in called}


def by_workload(run: Recording) -> dict[str, Recording]:
    """Workload -> the recording with only its operations. In a service's recording, calling services are workloads."""
    parts = {}
    for name in sorted(workloads_in(run.history) | {one.workload for one in run.abandoned}):
        parts[name] = msgspec.structs.replace(
            run,
            history=of_workloads(run.history, [name]),
            abandoned=[one for one in run.abandoned if one.workload == name],
            all_workloads=run.history,
        )
    return parts


def workloads_in(history: Sequence[Operation]) -> set[str]:
    """The names of the workloads in a history."""
    if isinstance(history, LongHistory):
        return {name for (name,) in history.ask("SELECT DISTINCT workload FROM history")}
    return {one.workload for one in history}


def of_workloads(history: Sequence[Operation], names: Collection[str]) -> Sequence[Operation]:
    """The operations of these workloads."""
    if isinstance(history, LongHistory):
        return history.only("list_contains(?, workload)", list(names))
    return [one for one in history if one.workload in names]


def asked_by(history: Sequence[Operation], nodes: Collection[NodeId]) -> Sequence[Operation]:
    """The operations of these client nodes."""
    if isinstance(history, LongHistory):
        return history.only("list_contains(?, node)", sorted(nodes))
    wanted = frozenset(nodes)
    return [one for one in history if one.node in wanted]


def _events_by_service(run: Recording, called: Mapping[str, Called]) -> dict[str, Sequence[Observed]]:
    """Service -> the events of its nodes. A repeated request counts for the service that was asked."""
    topology, events = run.topology, run.events
    service_of = services_of_nodes(topology)

    def concerned(seen: Observed) -> str | None:
        if isinstance(seen.event, Retried) and seen.node < topology.server_count:
            moment = seen.time_ns, seen.event.process
            return next((name for name, one in called.items() if moment in one.again), None)
        return service_of.get(seen.node)

    def is_of(name: str) -> Callable[[Observed], bool]:
        return lambda seen: concerned(seen) == name

    if isinstance(events, Reread):
        return {name: events.only(is_of(name)) for name in called}
    found = {name: HeldEvents() for name in called}
    for seen in events:
        if (name := concerned(seen)) is not None:
            found[name].append(seen)
    return dict(found)


def _of_service(run: Recording, service: str, called: Called, events: Sequence[Observed]) -> Recording:
    topology = run.topology
    nodes = frozenset(node for node, name in services_of_nodes(topology).items() if name == service)
    asked = asked_by(run.history, nodes)
    known = run.known_of.get(service)
    history = called.collected.told(asked)
    models = _models(run.models, workloads_in(asked), workloads_in(history))
    if known is not None and known.model is not None:
        models = dict.fromkeys(models, known.model)
    return msgspec.structs.replace(
        run,
        topology=topology.only(service),
        history=history,
        abandoned=[one for one in run.abandoned if one.node in nodes],
        events=events,
        models=models,
        deciders=None if known is None else known.deciders,
        system_events=None if known is None else known.system_events,
        reach=None,
        counts=called.counts,
        whole=run,
    )


def _models(models: Mapping[str, str], clients: Collection[str], all_callers: Collection[str]) -> dict[str, str]:
    """The model of each caller. Calling services get the model of the clients, if those all have the same."""
    of_clients = {workload: models.get(workload, MODEL) for workload in clients}
    shared = next(iter(of_clients.values())) if len(set(of_clients.values())) == 1 else MODEL
    return dict.fromkeys(sorted(all_callers), shared) | of_clients
