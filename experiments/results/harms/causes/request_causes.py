"""The cause of each request's wait: a recorded fact that held meanwhile, such as "no leader" or "n1 is saturated".

If several held, the one counts that held for the largest part of the wait. So a request that is sent to a dead leader
lacks a leader if the election takes most of its timeout, and else it waits for a silent server.
Some causes have a weight below 1: 400 ms without a leader beat 700 ms of saturation, which count as 350 ms.

Most causes hold for all requests in some periods, and form a `_Timeline`. A few depend on the server to which an
operation went. Both sorts are offered to a `_BestCauses`, which keeps the best for each request.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache
from operator import itemgetter

import numpy as np
from numpy.typing import NDArray

from splitbrain.actors.history import Operation
from splitbrain.actors.state.configuration import Configuration
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metrics.leaderless import first_members
from splitbrain.experiments.measure.recording import Recording
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.requests import Group, Requests
from splitbrain.experiments.measure.users.spans import covered_ns
from splitbrain.experiments.measure.users.table import Table
from splitbrain.experiments.results.harms.causes.calls import called_services, needed_services, shown_name
from splitbrain.experiments.results.harms.causes.conditions import Condition, Nodes
from splitbrain.experiments.results.harms.causes.outages import outages_of
from splitbrain.experiments.results.harms.causes.saturation import saturation_of
from splitbrain.experiments.results.harms.causes.states import ServiceState, is_ever_impaired, states_of
from splitbrain.experiments.results.store.harms import Cause, Outage, OutageKind

# The time for which a cause held counts in full, except for these two.
SATURATION_WEIGHT = 0.5  # a saturated server still answers, so an outage explains more
LOST_MESSAGES_WEIGHT = 0.25  # the record does not show whose messages were lost, so other facts explain more
LEAST_OF_WAIT = 0.05  # what held for a smaller share of a wait only touched it, as a fault that began at its end
WAIT_TOLERANCE = 2  # in a very long run, a request stands for operations whose waits are within this factor of its own


class _Timeline:
    """Causes that held one after the other. With `errors`, they explain only the requests that failed with those."""

    def __init__(self, periods: Sequence[tuple[Span, Cause]], *, weight: float = 1, errors: Sequence[str] = ()) -> None:
        self._weight = weight
        self._errors = errors
        self._causes = np.array([*(cause for _, cause in periods), None], object)  # None is for after the last period
        self._spans = np.array([span for span, _ in periods])  # (periods, 2)

    def held_ns(self, requests: Requests) -> NDArray[np.float64]:
        """For how much of each request's wait any of the causes held, times their weight."""
        ended_ns = np.maximum(requests.ended_ns, requests.due_ns + 1)  # a request that failed at once has a cause too
        held_ns = covered_ns(self._spans, requests.due_ns, ended_ns)
        held_ns[held_ns < LEAST_OF_WAIT * (ended_ns - requests.due_ns)] = 0
        held_ns = (self._weight * held_ns).round(1)  # so that equal times are equal
        if self._errors:
            held_ns[~np.isin(requests.errors, self._errors)] = 0
        return held_ns

    def first_causes(self, requests: Requests) -> NDArray[np.object_]:
        """For each request, the first cause that held since it was due."""
        causes: NDArray[np.object_] = self._causes[self._spans[:, 1].searchsorted(requests.due_ns, "right")]
        return causes


class _BestCauses:
    """For each of one group's requests, the cause that held longest. Of two equal ones, the first offered stays."""

    def __init__(self, requests: Requests) -> None:
        self._requests = requests
        self._due_ns = requests.due_ns.data  # a memoryview is faster than an array for single items
        self._ended_ns = requests.ended_ns.data
        self._held_ns = np.zeros(len(requests.due_ns))
        self.causes = np.full(len(requests.due_ns), None, object)

    def offer(self, timeline: _Timeline) -> None:
        """Gives the timeline's cause to each request for which it held longer than the best so far."""
        held_ns = timeline.held_ns(self._requests)
        is_better = held_ns > self._held_ns
        self._held_ns[is_better] = held_ns[is_better]
        self.causes[is_better] = timeline.first_causes(self._requests)[is_better]

    def offer_for_operation(self, cause: Cause, *, due_ns: int, wait_ns: int, held_ns: int) -> None:
        """Offers the cause of one operation to the requests that may stand for it: due then, and about as long."""
        for index in range(bisect_left(self._due_ns, due_ns), bisect_right(self._due_ns, due_ns)):
            is_about_as_long = wait_ns / WAIT_TOLERANCE <= self._ended_ns[index] - due_ns <= WAIT_TOLERANCE * wait_ns
            if is_about_as_long and held_ns > self._held_ns[index]:
                self._held_ns[index] = held_ns
                self.causes[index] = cause


def causes_of(
    plan: Plan, recording: Recording, table: Table, requests: Mapping[Group, Requests]
) -> Mapping[Group, Sequence[Cause | None]]:
    """A cause or None for each of a group's requests, answered or not. A group without any may be left out."""
    best_by_group = {group: _BestCauses(group_requests) for group, group_requests in requests.items()}
    service_timelines = list(_service_timelines(plan, recording))
    needed_by = cache(lambda workload: needed_services(plan, recording, workload))
    cut_off_timelines = cache(lambda region, workload: list(_cut_off_timelines(plan, recording, region, workload)))
    for group, best in best_by_group.items():
        for service, timeline in service_timelines + cut_off_timelines(group.region, group.workload):
            if group.function == DELIVERY or service in needed_by(group.workload):
                best.offer(timeline)
    for group, timeline in _lost_message_timelines(plan, recording, requests):
        best_by_group[group].offer(timeline)
    for operation, held_ns, cause in _causes_of_operations(plan, recording):
        group = Group(recording.topology.regions[operation.node], operation.workload, operation.function)
        if group in best_by_group:
            due_ns = operation.intended_ns // table.step_ns * table.step_ns  # rounded down, as in the requests
            wait_ns = (operation.ended_ns or recording.end_ns) - operation.intended_ns
            best_by_group[group].offer_for_operation(cause, due_ns=due_ns, wait_ns=wait_ns, held_ns=held_ns)
    return {group: best.causes.tolist() for group, best in best_by_group.items()}


def _lost_message_timelines(
    plan: Plan, recording: Recording, requests: Mapping[Group, Requests]
) -> Iterator[tuple[Group, _Timeline]]:
    """For each group, when lossy links on the path of its requests explain their timeouts."""
    if not recording.faults:
        return
    # lazy: it takes a fault to lose messages
    from splitbrain.experiments.results.harms.causes.lost_messages import TIMEOUTS, lossy_spans, unrepaired_losses

    lossy_links = unrepaired_losses(plan, recording)
    if not lossy_links:
        return
    for group, group_requests in requests.items():
        nodes = _nodes_on_path(recording, group.region, needed_services(plan, recording, group.workload))
        spans = lossy_spans(recording, lossy_links, nodes, group_requests)
        periods = [(span, Cause(kind="lost_messages")) for span in spans]
        if periods:
            yield group, _Timeline(periods, weight=LOST_MESSAGES_WEIGHT, errors=TIMEOUTS)


def _nodes_on_path(recording: Recording, region: str, services: Iterable[str]) -> Nodes:
    """The clients of a region, and the servers of some services."""
    topology = recording.topology
    clients = frozenset(node for node in topology.clients if topology.regions[node] == region)
    return clients.union(*(topology.services.get(service, ()) for service in services))


def _causes_of_operations(plan: Plan, recording: Recording) -> Iterator[tuple[Operation, int, Cause]]:
    """Each operation whose server was silent or starting, with the ns for which that held, and the cause."""
    if not is_ever_impaired(plan, recording):
        return
    # lazy: it takes a fault to silence a server
    from splitbrain.experiments.results.harms.causes.silences import Silences
    from splitbrain.experiments.results.harms.causes.starts import failed_at_starts

    yield from Silences(plan, recording, states_of(plan, recording))
    for operation, server, held_ns in failed_at_starts(plan, recording):
        yield operation, held_ns, _starting_cause(recording, frozenset({server}))


def _starting_cause(recording: Recording, servers: Nodes) -> Cause:
    topology = recording.topology
    service = shown_name(recording, topology.service_of(min(servers)))
    return Cause(kind="starting", service=service, servers=tuple(map(topology.name, sorted(servers))))


def _start_periods(recording: Recording, service: str, states: Sequence[ServiceState]) -> list[tuple[Span, Cause]]:
    """When an outage of a service lasted because too few servers were up, while some were starting.

    While the service works, a start explains only the requests that went to that server: see `failed_at_starts`.
    """
    servers = frozenset(recording.topology.services[service])
    members = first_members(recording, service) or Configuration(tuple(servers))
    quorums = recording.quorum_system_of(service)
    periods = []
    for state in states:
        starting = state.condition.starting & servers
        are_enough_up = quorums.can_recover(members, servers - state.condition.down - starting)
        if starting and ("no_server" in state.lacks or ("no_leader" in state.lacks and not are_enough_up)):
            periods.append((state.span, _starting_cause(recording, starting)))
    return periods


def _service_timelines(plan: Plan, recording: Recording) -> Iterator[tuple[str, _Timeline]]:
    """The starts, the outages and the saturation of each service, with its name. The order decides ties."""
    states_by_service = states_of(plan, recording)
    outages = outages_of(plan, recording)
    for service, states in states_by_service.items():
        starts = _start_periods(recording, service, states)
        for periods in filter(None, (starts, _outage_periods(states, outages, shown_name(recording, service)))):
            yield service, _Timeline(periods)
    saturation = saturation_of(recording)
    # A saturated callee holds up its caller too, so it should win a tie. Files list a caller before its callee.
    for service in sorted(saturation, key=list(states_by_service).index, reverse=True):
        periods = []
        for span, servers in saturation[service]:
            names = tuple(map(recording.topology.name, servers))
            cause = Cause(kind="saturated", service=shown_name(recording, service), servers=names)
            periods.append((span, cause))
        yield service, _Timeline(periods, weight=SATURATION_WEIGHT)


def _outage_periods(
    states: Sequence[ServiceState], outages: Iterable[Outage], service: str
) -> list[tuple[Span, Cause]]:
    """The times of a service's outages in order, each with the gravest thing that the service lacked then.

    What it lacked outside its outages, as in a brief handover, is no cause: no view could say how long that took.
    """
    state_ends_ns = [state.span.end_ns for state in states]
    periods = []
    for outage in outages:
        if outage.service != service:
            continue
        begin_ns, end_ns = Span.from_ms(outage.spans_ms[0])
        first, last = bisect_right(state_ends_ns, begin_ns), bisect_left(state_ends_ns, end_ns)
        for state in states[first : last + 1]:
            if state.lacks and state.lacks[0] == outage.kind:
                periods.append((Span(max(begin_ns, state.span.begin_ns), state.span.end_ns), outage.cause))
    return sorted(periods, key=itemgetter(0))


def _cut_off_timelines(plan: Plan, recording: Recording, region: str, workload: str) -> Iterator[tuple[str, _Timeline]]:
    """When a service worked, but no chain of links led from a region's clients to a server that could answer."""
    topology = recording.topology
    clients = [node for node in topology.clients if topology.regions[node] == region]
    called_servers = [server for name in called_services(plan, workload) for server in topology.services[name]]
    if not clients or not called_servers:
        return

    @cache
    def in_reach(condition: Condition) -> Nodes:
        """The servers that the clients reach, directly or through other servers."""
        entries = frozenset().union(*(condition.reached_by(client, called_servers) for client in clients))
        return condition.connected_to(entries, topology.servers)

    for service, states in states_of(plan, recording).items():
        servers = frozenset(topology.services[service])
        known = recording.known_of.get(service)
        lack_of_reached_servers: OutageKind = "too_few_replicas" if known and known.quorums else "no_leader"
        periods = []
        for state in states:
            if not state.condition.cuts or state.lacks:
                continue
            reached = in_reach(state.condition)
            if reached.isdisjoint(state.answering or servers):
                kind = lack_of_reached_servers if reached & servers else "no_server"
                cause = Cause(kind=kind, service=shown_name(recording, service), is_cut_off=True)
                periods.append((state.span, cause))
        if periods:
            yield service, _Timeline(periods)
