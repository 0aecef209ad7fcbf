"""Which nodes were down, starting, stalled or cut off from each other, at each time of a run."""

from collections.abc import Iterable, Iterator, Set
from itertools import groupby
from operator import attrgetter, itemgetter
from typing import NamedTuple, TypeAlias

from splitbrain.actors.message import NodeId
from splitbrain.actors.real.events import ProcessExited, ProcessRestarted
from splitbrain.actors.settings import SECOND
from splitbrain.actors.state.consistency import Level
from splitbrain.cluster.fault_description import TimedAction
from splitbrain.cluster.journal import NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.store.harms import OutageKind

Nodes: TypeAlias = frozenset[NodeId]
Cut: TypeAlias = tuple[Nodes, Nodes]  # no node of the one gets an answer from a node of the other

STALL_NS = SECOND  # a link or a disk that takes less is only slow
_DOWN = (NodeStopped, NodePaused, ProcessExited)
_UP = (NodeStarted, NodeResumed, ProcessRestarted)


class Condition(NamedTuple):
    """What keeps nodes from answering."""

    down: Nodes = frozenset()  # stopped or paused
    stalled: Nodes = frozenset()  # their disks finish no write
    cuts: frozenset[Cut] = frozenset()
    starting: Nodes = frozenset()  # they take no clients yet, but may answer their peers

    @property
    def silent(self) -> Nodes:
        """The nodes that answer nobody, whatever their links do."""
        return self.down | self.stalled

    def are_apart(self, node: NodeId, other: NodeId) -> bool:
        """Whether a cut lies between two nodes."""
        if node == other:
            return False
        return any((node in left and other in right) or (node in right and other in left) for left, right in self.cuts)

    def reached_by(self, node: NodeId, servers: Iterable[NodeId]) -> Nodes:
        """Those of some servers from which a node can get an answer."""
        beyond_cuts = []
        for left, right in self.cuts:
            if node in left:
                beyond_cuts.append(right)
            if node in right:
                beyond_cuts.append(left)
        answering = frozenset(servers) - self.silent
        return answering.difference(*beyond_cuts) | (answering & {node})  # no cut keeps a node from itself

    def connected_to(self, entries: Nodes, servers: Iterable[NodeId]) -> Nodes:
        """The nodes in `entries`, and those of `servers` that they reach, directly or through other such servers."""
        reached = newly_reached = entries
        unreached = set(servers)
        while newly_reached:
            unreached -= newly_reached
            newly_reached = frozenset().union(*(self.reached_by(node, unreached) for node in newly_reached))
            reached |= newly_reached
        return reached

    def includes(self, other: Condition) -> bool:
        """Whether all that is silent or cut in another condition is so in this one too."""
        return self.silent >= other.silent and self.cuts >= other.cuts


class Ability(NamedTuple):
    """What a service can do under one condition."""

    lacks: Set[OutageKind] = frozenset()
    answering: Nodes | None = None  # the servers that can answer, such as the leader; None: the record does not show
    short_keys: Set[tuple[int, Level]] = frozenset()  # if only some keys lack replicas: their partitions and levels
    stalled_leaders: Nodes = frozenset()  # if it lacks a leader only because their disks finish no write


class _Change(NamedTuple):
    """The beginning or the end of something that keeps nodes from answering."""

    at_ns: int
    subject: NodeId | Condition  # a node that is down, or a condition that a fault sets
    begins: bool


def conditions(plan: Plan, recording: Recording) -> dict[int, Condition]:
    """Each condition by the time in ns from which it held, in order. The first begins at 0."""
    by_time = {0: Condition()}
    down: set[NodeId] = set()
    active: list[Condition] = []
    for at_ns, simultaneous in groupby(_changes(plan, recording), key=attrgetter("at_ns")):
        for _, subject, begins in simultaneous:
            if isinstance(subject, Condition):
                if begins:
                    active.append(subject)
                else:
                    active.remove(subject)
            elif begins:
                down.add(subject)
            else:
                down.discard(subject)
        stalled = frozenset(node for condition in active for node in condition.stalled)
        cuts = frozenset(cut for condition in active for cut in condition.cuts)
        starting = frozenset(node for condition in active for node in condition.starting)
        by_time[max(0, at_ns)] = Condition(frozenset(down), stalled, cuts, starting)
    # Of equal conditions that follow each other, only the first is kept.
    return dict(next(equal) for _, equal in groupby(by_time.items(), key=itemgetter(1)))


def _changes(plan: Plan, recording: Recording) -> list[_Change]:
    """All changes in order of time."""
    changes = []
    for observed in of_kinds(recording.events, *_DOWN, *_UP):
        changes.append(_Change(observed.time_ns, observed.node, begins=isinstance(observed.event, _DOWN)))
    for span, condition in _conditions_of_faults(plan, recording):
        changes += [_Change(span.begin_ns, condition, begins=True), _Change(span.end_ns, condition, begins=False)]
    return sorted(changes, key=attrgetter("at_ns"))


def _conditions_of_faults(plan: Plan, recording: Recording) -> Iterator[tuple[Span, Condition]]:
    """Each cut, start of a server and stall of a disk, with its time."""
    if not recording.faults and not any(of_kinds(recording.events, *_DOWN)):
        return
    from splitbrain.experiments.results.harms.causes.links import cuts_of  # lazy: a calm run needs neither
    from splitbrain.experiments.results.harms.causes.starts import starts_of

    for span, cut in cuts_of(plan, recording):
        yield span, Condition(cuts=frozenset({cut}))
    for server, span in starts_of(plan, recording):
        yield span, Condition(starting=frozenset({server}))
    for fault in recording.faults:
        yield from _stalls(recording, fault)


def _stalls(recording: Recording, fault: FaultRecord) -> Iterator[tuple[Span, Condition]]:
    """The disks that a fault kept from finishing any write."""
    end_ns = max(fault.injected_ns, recording.fault_end_ns(fault))
    actions = fault.actions or ()
    for timed in fault.disk_actions or [TimedAction(action, fault.injected_ns, end_ns) for action in actions]:
        begin_ns = max(fault.injected_ns, timed.begin_ns)  # on Ray, an impairment takes a while to reach the hosts
        action, span = timed.action, Span(begin_ns, max(begin_ns, timed.end_ns))
        if action.kind == "block_writes":
            yield span, Condition(stalled=frozenset(action.nodes))
        elif action.kind == "slow_syncs" and action.time_ns >= STALL_NS:
            stalled = frozenset(node for node in action.nodes if action.time_ns >= _patience_ns(recording, node, span))
            # A heal does not shorten the sync that is under way.
            yield Span(span.begin_ns, max(span.end_ns, span.begin_ns + action.time_ns)), Condition(stalled=stalled)


def _patience_ns(recording: Recording, node: NodeId, fault: Span) -> int:
    """The least length of a sync that is a stall: that of its fault, or its service's longest timeout if less."""
    known = recording.known_of.get(recording.topology.service_of(node))
    if known and known.longest_timeout_ns:
        return min(fault.length_ns, known.longest_timeout_ns)
    return fault.length_ns
