"""Reconstructs from role changes when each node believed that it was leader, separately for each group."""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain, groupby, product
from operator import attrgetter, itemgetter
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.recording import FaultRecord, Observed, of_kinds
from splitbrain.experiments.measure.recording.intervals import Intervals

ALL = 0
"""The group number of a service that has only one group."""

_LATE_NS = 1_000_000_000  # an election that a fault triggered may end this long after the fault is healed


class Belief(NamedTuple):
    """An interval in which a node believes it is leader: from its election to a role change, a crash, or the end."""

    node: NodeId
    term: int
    start_ns: int
    end_ns: int
    group: int = ALL


class Deposal(NamedTuple):
    """A change of leader that a fault caused."""

    leader: Belief
    successor: Belief
    fault: FaultRecord
    at_ns: int  # when the fault hit the leader
    is_disabled: bool  # whether the fault ruled out that it went on leading, and did not only impair it


class Change(NamedTuple):
    """A node's change of role in a group, or in all groups if it has stopped."""

    time_ns: int
    node: NodeId
    group: int
    now: RoleChanged | None


def changes(events: Iterable[Observed]) -> Iterator[Change]:
    """All changes of role, in order of time."""
    for time_ns, node, event in (
        (observed.time_ns, observed.node, observed.event)
        for observed in of_kinds(events, RoleChanged, RoleInGroup, NodeStopped)
    ):
        if isinstance(event, RoleInGroup):
            assert isinstance(event.event, RoleChanged)
            yield Change(time_ns, node, event.group, event.event)
        else:
            yield Change(time_ns, node, ALL, event if isinstance(event, RoleChanged) else None)


def beliefs(events: Iterable[Observed], end_ns: int) -> list[Belief]:
    """All intervals in which a node believed that it was leader, in order of their start."""
    open_: dict[tuple[NodeId, int], tuple[int, int]] = {}
    intervals = []
    for time_ns, node, group, now in changes(events):
        over = [key for key in open_ if key[0] == node] if now is None else [(node, group)]
        for key in over:
            if key in open_:
                term, start_ns = open_.pop(key)
                intervals.append(Belief(node, term, start_ns, time_ns, key[1]))
        if now is not None and now.role == "leader":
            open_[node, group] = (now.term, time_ns)
    intervals += [
        Belief(node, term, start_ns, max(start_ns, end_ns), group) for (node, group), (term, start_ns) in open_.items()
    ]
    return sorted(intervals, key=lambda belief: (belief.start_ns, belief.node, belief.group))


def by_group(held: Iterable[Belief]) -> list[list[Belief]]:
    """The beliefs of each group."""
    ordered = sorted(held, key=lambda belief: belief.group)
    return [list(group) for _, group in groupby(ordered, key=lambda belief: belief.group)]


def overlap_ns(held: Iterable[Belief]) -> int:
    """The total time in which two or more nodes believed that they led the same group, in the same term or not."""
    doubled = [step for group in by_group(held) for step in _with_two_leaders(group)]
    return sum(end_ns - start_ns for start_ns, end_ns in _joined(doubled))


def _with_two_leaders(held: Iterable[Belief]) -> Iterator[tuple[int, int]]:
    """The (start, end) of each interval in which two or more nodes believed that they were leader."""
    steps = sorted(step for belief in held for step in ((belief.start_ns, 1), (belief.end_ns, -1)))
    leaders = since_ns = 0
    for time_ns, change in steps:
        if leaders >= 2:
            yield since_ns, time_ns
        leaders, since_ns = leaders + change, time_ns


def _joined(spans: Iterable[tuple[int, int]]) -> Iterator[tuple[int, int]]:
    """The same intervals with overlaps removed."""
    until_ns = 0
    for start_ns, end_ns in sorted(spans):
        if end_ns > until_ns:
            yield max(start_ns, until_ns), end_ns
            until_ns = end_ns


def deposals(
    held: Sequence[Belief],
    faults: Iterable[FaultRecord],
    stops: Collection[tuple[NodeId, int]] = (),
    *,
    topology: Topology | None = None,
) -> list[Deposal]:
    """Each leader that a fault deposed, with the next leader of a later term in its group.

    The leader is the node with the latest term of those that believed that they led. Of several faults that hit it,
    the last that stopped, paused or cut it off counts, or else the last of all. A fault that it outlasted is left out.

    Args:
        stops: (node, time) of each crash. On Ray a process ends before the injection of its crash is recorded.
        topology: without it, a partition has two groups: the nodes that it hit, and the others.
    """
    groups = [Intervals(group, attrgetter("start_ns", "end_ns")) for group in by_group(held)]
    in_order = sorted(stops, key=itemgetter(1))
    causes: dict[Belief, tuple[tuple[bool, int], Deposal]] = {}  # ranked by (whether it disables the leader, when)
    for fault in (candidate for candidate in faults if candidate.traits.delays_work):
        for (stopped, at_ns), group in product(_hits(fault, in_order), groups):
            present = group.overlapping(at_ns, at_ns)
            leader = max(present, key=lambda belief: (belief.term, belief.start_ns), default=None)
            if leader is None or stopped not in (None, leader.node):
                continue
            successor = _successor(group.items, leader, at_ns)
            if successor is not None and (stopped is not None or _may_depose(fault, leader, successor)):
                is_disabled = stopped is not None or _disables(fault, leader, successor, topology)
                cause = (is_disabled, at_ns), Deposal(leader, successor, fault, at_ns, is_disabled)
                causes[leader] = max(cause, causes.get(leader, cause), key=itemgetter(0))
    return [deposal for _, deposal in causes.values()]


def after_cuts_ns(deposed: Iterable[Deposal], events: Iterable[Observed]) -> tuple[list[int], list[int]]:
    """Of leaders that a partition deposed: the times from the cut to their step-down, and from the heal to rejoining.

    A node rejoins when it follows, or leads, in its successor's term or a later one. That counts only if the successor
    was elected during the cut, and the node had not heard of it. A crash ends the wait for either, without a time.
    """
    by_node: dict[NodeId, list[Change]] = {}
    for change in changes(events):
        by_node.setdefault(change.node, []).append(change)
    step_downs_ns, rejoins_ns = [], []
    for leader, successor, fault, at_ns, is_disabled in deposed:
        if not (fault.traits.splits_network and is_disabled):
            continue
        roles = _roles_until_stop(by_node[leader.node], leader.group, at_ns)
        if (first := next((role for role in roles if role[1].role != "leader"), None)) is None:
            continue
        step_downs_ns.append(first[0] - at_ns)
        joined = (at for at, now in chain([first], roles) if now.term >= successor.term and now.role != "candidate")
        if fault.healed_ns is not None and successor.start_ns <= fault.healed_ns <= (joined_ns := next(joined, -1)):
            rejoins_ns.append(joined_ns - fault.healed_ns)
    return step_downs_ns, rejoins_ns


def _roles_until_stop(of_node: Sequence[Change], group: int, after_ns: int) -> Iterator[tuple[int, RoleChanged]]:
    """A node's roles in a group after a time, each with its time, up to the node's next crash."""
    for index in range(bisect_right(of_node, after_ns, key=attrgetter("time_ns")), len(of_node)):
        change = of_node[index]
        if change.now is None:
            return
        if change.group == group:
            yield change.time_ns, change.now


def _successor(held: Sequence[Belief], leader: Belief, at_ns: int) -> Belief | None:
    """The first belief of a later term that begins at or after `at_ns`. `held` is sorted by start."""
    first = bisect_left(held, at_ns, key=attrgetter("start_ns"))
    return next((held[index] for index in range(first, len(held)) if held[index].term > leader.term), None)


def _hits(fault: FaultRecord, stops: Sequence[tuple[NodeId, int]]) -> list[tuple[NodeId | None, int]]:
    """(node, time) of each crash by a fault, as in a rolling restart; without any, (None, when its injection began).

    Args:
        stops: in order of time.
    """
    if fault.traits.stops is False:
        return [(None, fault.began_ns)]
    until_ns = math.inf if fault.healed_ns is None else max(fault.injected_ns, fault.healed_ns)
    first = bisect_left(stops, fault.earliest_ns, key=itemgetter(1))
    caused = (
        stop for stop in stops[first : bisect_right(stops, until_ns, key=itemgetter(1))] if stop[0] in fault.nodes
    )
    return sorted(caused) or [(None, fault.began_ns)]


def _may_depose(fault: FaultRecord, leader: Belief, successor: Belief) -> bool:
    """Whether a fault hit the leader, and lasted until about the end of its term."""
    until_ns = math.inf if fault.healed_ns is None else fault.healed_ns
    if leader.node in fault.nodes:
        return min(leader.end_ns, successor.start_ns) <= until_ns + _LATE_NS
    return fault.traits.splits_network and successor.node in fault.nodes and successor.start_ns <= until_ns


def _disables(fault: FaultRecord, leader: Belief, successor: Belief, topology: Topology | None) -> bool:
    """Whether a fault silences the leader, separates it from its successor, or commands the change."""
    sides = fault.sides
    if topology and sides and sides.separates({topology.name(leader.node), topology.name(successor.node)}):
        return True
    if fault.traits.splits_network:
        return (leader.node in fault.nodes) != (successor.node in fault.nodes)
    return fault.traits.takes_down or fault.traits.is_command or fault.traits.mutes_nodes
