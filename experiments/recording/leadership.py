"""When nodes believed that they led, from their changes of role; each group of a service has leaders of its own."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.events.groups import RoleInGroup
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.experiments.recording import FaultRecord, Observed, of_kinds

ALL = 0
"""The group number of a service that has only one group."""


class Belief(NamedTuple):
    """A time in which a node believes that it leads: from its election to its next role change, crash, or the end."""

    node: NodeId
    term: int
    start_ns: int
    end_ns: int
    group: int = ALL


class Change(NamedTuple):
    """A node's change of role in a group, or in all groups if it has stopped."""

    time_ns: int
    node: NodeId
    group: int
    now: RoleChanged | None


def changes(events: Iterable[Observed]) -> Iterator[Change]:
    """All changes of role, in order of time."""
    for time_ns, node, event in (
        (seen.time_ns, seen.node, seen.event) for seen in of_kinds(events, RoleChanged, RoleInGroup, NodeStopped)
    ):
        if isinstance(event, RoleInGroup):
            assert isinstance(event.event, RoleChanged)
            yield Change(time_ns, node, event.group, event.event)
        else:
            yield Change(time_ns, node, ALL, event if isinstance(event, RoleChanged) else None)


def beliefs(events: Iterable[Observed], end_ns: int) -> list[Belief]:
    """All times in which a node believed that it led, in order of their start."""
    open_: dict[tuple[NodeId, int], tuple[int, int]] = {}
    found = []
    for time_ns, node, group, now in changes(events):
        over = [place for place in open_ if place[0] == node] if now is None else [(node, group)]
        for place in over:
            if place in open_:
                term, start_ns = open_.pop(place)
                found.append(Belief(node, term, start_ns, time_ns, place[1]))
        if now is not None and now.role == "leader":
            open_[node, group] = (now.term, time_ns)
    found += [
        Belief(node, term, start_ns, max(start_ns, end_ns), group) for (node, group), (term, start_ns) in open_.items()
    ]
    return sorted(found, key=lambda belief: (belief.start_ns, belief.node, belief.group))


def by_group(held: Iterable[Belief]) -> list[list[Belief]]:
    """The beliefs of each group."""
    ordered = sorted(held, key=lambda belief: belief.group)
    return [list(those) for _, those in groupby(ordered, key=lambda belief: belief.group)]


def overlap_ns(held: Iterable[Belief]) -> int:
    """The total time in which two or more nodes believed that they led the same group, in the same term or not."""
    doubled = [step for group in by_group(held) for step in _doubled(group)]
    return sum(end_ns - start_ns for start_ns, end_ns in _joined(doubled))


def _doubled(held: Iterable[Belief]) -> Iterator[tuple[int, int]]:
    """When two or more led, as (start, end)."""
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


def reelections_ns(
    held: Sequence[Belief], faults: Iterable[FaultRecord], stops: Collection[tuple[NodeId, int]] = ()
) -> list[int]:
    """For each fault that hit a leader: the time to the next election in a later term, by any node of its group.

    The leader is the node with the latest term of those that believed that they led at the injection. A fault that no
    election followed is left out: its cost shows in the recovery time.

    Args:
        stops: (node, time) of each crash. On Ray a process ends before the injection of its crash is recorded.
    """
    groups, waited = by_group(held), []
    for fault in faults:
        hit_ns = _hit_ns(fault, stops)
        for group in groups:
            present = [belief for belief in group if belief.start_ns <= hit_ns and _lasted_until(fault, belief, stops)]
            if not present:
                continue
            leader = max(present, key=lambda belief: (belief.term, belief.start_ns))
            if leader.node not in fault.nodes:
                continue
            at_ns = min(fault.injected_ns, leader.end_ns)
            later = [belief.start_ns for belief in group if belief.term > leader.term and belief.start_ns >= at_ns]
            if later:
                waited.append(min(later) - at_ns)
    return waited


def _hit_ns(fault: FaultRecord, stops: Collection[tuple[NodeId, int]]) -> int:
    """The time of a fault's last crash, or else of its injection: a successor may be elected between the two."""
    crashes = (at_ns for node, at_ns in stops if node in fault.nodes and fault.planned_ns <= at_ns <= fault.injected_ns)
    return max(crashes, default=fault.injected_ns)


def _lasted_until(fault: FaultRecord, belief: Belief, stops: Collection[tuple[NodeId, int]]) -> bool:
    """Whether a belief lasted until a fault was injected, or until a crash while that was under way."""
    until_ns = fault.earliest_ns if (belief.node, belief.end_ns) in stops else fault.injected_ns
    return until_ns <= belief.end_ns
