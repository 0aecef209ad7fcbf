"""The time in which a service had no leader that could work, from its servers' events and the run's partitions."""

from collections.abc import Callable, Iterable, Iterator, Sequence, Set
from functools import partial
from itertools import pairwise
from operator import attrgetter

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.logs import MembersChanged
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.state.configuration import Configuration
from splitbrain.actors.state.quorum_system import MAJORITIES, QuorumSystem
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.experiments.measure.metrics.outages import Span, measured
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.in_groups import may_have_groups
from splitbrain.experiments.measure.recording.intervals import Intervals

KINDS = (RoleChanged, MembersChanged, NodeStarted, NodeStopped, NodePaused, NodeResumed)


class Roles:
    """Who believes that it leads a group of servers, and who would follow, as their events show it."""

    def __init__(
        self, servers: Sequence[NodeId], first_members: Configuration | None, quorums: QuorumSystem = MAJORITIES
    ) -> None:
        """Args:
        first_members: None if the group has no voters.
        """
        self._servers, self._first_members, self._quorums = servers, first_members, quorums
        self._members: dict[NodeId, Configuration] = {}
        self._terms: dict[NodeId, int] = {}
        self._leaders: set[NodeId] = set()

    def take(self, node: NodeId, event: Event) -> None:
        match event:
            case RoleChanged():
                self._terms[node] = event.term
                self._leaders.discard(node)
                if event.role == "leader":
                    self._leaders.add(node)
            case MembersChanged():
                self._members[node] = event.configuration
            case NodeStopped():
                self._leaders.discard(node)

    def leaders(self, down: Set[NodeId], are_apart: Callable[[NodeId, NodeId], bool]) -> set[NodeId]:
        """Those that a commit quorum would follow. Without voters: those that are not cut off in a minority."""

        def can_lead(leader: NodeId) -> bool:
            reached = {node for node in self._servers if node == leader or not are_apart(leader, node)}
            members = self._members.get(leader, self._first_members)
            if members is None:
                return 2 * len(reached) >= len(self._servers)
            following = {node for node in reached - down if self._terms.get(node, 0) <= self._terms[leader]}
            return self._quorums.commits(members, following)

        return set(filter(can_lead, self._leaders - down))


def first_members(run: Recording, service: str) -> Configuration | None:
    """The voters of a service at the start; None if it declares none."""
    known = (run.whole or run).known_of.get(service)
    return Configuration(known.deciders) if known and known.has_voters else None


def leaderless_ns(run: Recording) -> int | None:
    """The measured time without a leader, of the service with the most; None without roles, or with many groups."""
    span, events = measured(run), list(of_kinds(run.events, *KINDS))
    totals_ns = []
    for service, servers in run.topology.services.items():
        own = [observed for observed in events if observed.node in servers]
        has_roles = any(isinstance(observed.event, RoleChanged) for observed in own)
        if has_roles and not may_have_groups(run):
            roles = Roles(servers, first_members(run, service), run.quorum_system_of(service))
            totals_ns.append(sum(span.cut(*gap) for gap in _gaps(run, roles, own)))
    return max(totals_ns, default=None)


def _gaps(run: Recording, roles: Roles, events: Sequence[Observed]) -> Iterator[Span]:
    """The intervals without a leader."""
    cuts = [fault for fault in run.faults if fault.traits.splits_network or fault.traits.mutes_nodes]
    in_force = Intervals(cuts, lambda fault: (fault.injected_ns, run.fault_end_ns(fault) - 1))
    emitted = Intervals(events, attrgetter("time_ns", "time_ns"))
    moments_ns = {0, run.asked_until_ns, *(observed.time_ns for observed in events)}
    moments_ns.update(time_ns for fault in cuts for time_ns in (fault.injected_ns, run.fault_end_ns(fault)))
    down: set[NodeId] = set()  # stopped or paused
    for begin_ns, end_ns in pairwise(sorted(moments_ns)):
        for observed in emitted.overlapping(begin_ns, begin_ns):
            roles.take(observed.node, observed.event)
            if isinstance(observed.event, NodeStopped | NodePaused):
                down.add(observed.node)
            elif isinstance(observed.event, NodeStarted | NodeResumed):
                down.discard(observed.node)
        if not roles.leaders(down, partial(_are_apart, run, in_force.overlapping(begin_ns, begin_ns))):
            yield Span(begin_ns, end_ns)


def _are_apart(run: Recording, cuts: Iterable[FaultRecord], one: NodeId, other: NodeId) -> bool:
    return any(_separates(run, fault, {one, other}) for fault in cuts)


def _separates(run: Recording, fault: FaultRecord, pair: set[NodeId]) -> bool:
    """Whether a fault drops the messages between two servers, in either direction."""
    if sides := fault.sides:
        return sides.separates(set(map(run.topology.name, pair)))
    hit = len(pair.intersection(fault.nodes))
    return hit > 0 if fault.traits.mutes_nodes else hit == 1
