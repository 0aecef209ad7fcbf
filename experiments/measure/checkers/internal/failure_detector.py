"""A failure detector is accurate and complete within a bound, all through a run.

`membership` checks what servers believe at the end; this checker also sees a wrong belief that was soon corrected.

Source of the two properties: Chandra and Toueg, "Unreliable failure detectors for reliable distributed systems", 1996.
"""

from bisect import bisect_right
from collections import defaultdict, deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import product
from operator import attrgetter
from typing import NamedTuple

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.internal.membership import WITHIN_NS
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.measure.recording.fault_traits import FaultTraits
from splitbrain.experiments.measure.recording.intervals import Intervals

PARTITION = "partition"
"""The fault whose detail names both sides, so that a single cut link can be judged."""

DOWNTIME = "downtime"
"""The name of the synthetic fault record for a server's downtime, whether or not a scheduled fault caused it."""

_DOWNTIME_TRAITS = FaultTraits(is_plain_outage=True)


class Belief(NamedTuple):
    """A server's opinion of another's health, from one change to the next."""

    time_ns: int
    end_ns: int
    observer: NodeId
    node: NodeId
    health: str


class Episode(NamedTuple):
    """Faults that are at most the bound apart. Suspicions caused by any of them may spread until the episode ends."""

    end_ns: int  # the bound after the last heal
    faults: list[FaultRecord]


def failure_detector(recording: Recording, *, within_ns: int = WITHIN_NS) -> Verdict:
    """No server is suspected without a cause, and all others notice a crash within the bound.

    Corner cases:

    A crash or a pause is a cause to suspect the servers that it hits. One cut link is a cause for its two ends to
    suspect each other, and for nobody else: SWIM meets that only if its indirect probes work. A cause lasts until
    all servers have run without a fault for the bound; the suspicion must be over by then. Suspicions after any other
    fault, or after a cut link beside another fault, are not checked.

    A crash is checked for as long as it is the only fault, unless it follows a fault such as delay or loss within the
    bound. The bound must cover the effects that outlast a heal: delayed messages, and the longer intervals that phi
    accrual has learned from loss.

    Returns: invalid with the first suspicion without a cause, or else the first crash that a server missed; unknown if
        there was neither a suspicion nor a crash to check.
    """
    topology, beliefs = recording.topology, _beliefs(recording)
    faults = sorted([*recording.faults, *_downtimes(recording)], key=lambda fault: fault.earliest_ns)
    episodes = _episodes(faults, recording, within_ns)
    suspicions = sorted(
        belief for pair_beliefs in beliefs.values() for belief in pair_beliefs if belief.health != "alive"
    )
    judged = [
        _unfounded(suspicion, causes, topology)
        for suspicion, causes in _with_causes(suspicions, episodes, topology)
        if causes.explain(suspicion) is not None
    ]
    unfounded = [violation for violation in judged if violation is not None]
    deadlines = [*_required_detections(recording, episodes, within_ns)]
    missed = [
        _missed(deadline, topology, within_ns)
        for deadline in deadlines
        if not _is_detected(deadline, beliefs.get((deadline.observer, deadline.node), []))
    ]
    checked, violations = len(deadlines) + len(judged), first_in_reason(unfounded + missed)
    if not checked:
        reason = "there was no suspicion and no crash to check: let one fault at a time last for longer than the bound"
        return Verdict(valid="unknown", checked=0, reason=reason)
    return Verdict(
        valid=not unfounded and not missed,
        checked=checked,
        reason=violations[0].text if violations else "",
        evidence={"unfounded": len(unfounded), "missed": len(missed)},
        violations=violations,
    )


def _beliefs(recording: Recording) -> dict[tuple[NodeId, NodeId], list[Belief]]:
    """(observer, node) -> beliefs in order of time. A server's beliefs end when it stops; no belief means alive."""
    beliefs: dict[tuple[NodeId, NodeId], list[Belief]] = defaultdict(list)

    def end(pair_beliefs: list[Belief], time_ns: int) -> None:
        if pair_beliefs:
            pair_beliefs[-1] = pair_beliefs[-1]._replace(end_ns=min(pair_beliefs[-1].end_ns, time_ns))

    for observed in of_kinds(recording.events, HealthChanged, NodeStopped):
        if isinstance(observed.event, HealthChanged):
            pair_beliefs = beliefs[observed.node, observed.event.node]
            end(pair_beliefs, observed.time_ns)
            pair_beliefs.append(
                Belief(observed.time_ns, recording.end_ns, observed.node, observed.event.node, observed.event.health)
            )
        else:
            for node in recording.topology.servers:
                end(beliefs.get((observed.node, node), []), observed.time_ns)
    return beliefs


# causes


def _downtimes(recording: Recording) -> Iterator[FaultRecord]:
    """The spans in which servers were down. No fault record covers crash points, failed disks or slow starts."""
    stopped_ns: dict[NodeId, int] = {}

    def downtime(node: NodeId, end_ns: int | None) -> FaultRecord:
        at_ns = stopped_ns.pop(node)
        return FaultRecord(
            number=-1,
            fault=DOWNTIME,
            planned_ns=at_ns,
            injected_ns=at_ns,
            healed_ns=end_ns,
            nodes=(node,),
            detail="",
            declared=_DOWNTIME_TRAITS,
        )

    for observed in of_kinds(recording.events, NodeStopped, NodeStarted):
        if isinstance(observed.event, NodeStopped) and observed.node in recording.topology.servers:
            stopped_ns.setdefault(observed.node, observed.time_ns)
        elif observed.node in stopped_ns:
            yield downtime(observed.node, observed.time_ns)
    yield from (downtime(node, None) for node in list(stopped_ns))


def _episodes(faults: list[FaultRecord], recording: Recording, within_ns: int) -> list[Episode]:
    """Group faults, given in order of their start, into episodes."""
    episodes: list[Episode] = []
    for fault in faults:
        last = episodes.pop() if episodes and fault.earliest_ns <= episodes[-1].end_ns else Episode(0, [])
        last.faults.append(fault)
        episodes.append(Episode(max(last.end_ns, recording.fault_end_ns(fault) + within_ns), last.faults))
    return episodes


@dataclass
class _Causes:
    """The faults of an episode that have begun."""

    end_ns: int = 0  # of the episode
    only_outages: bool = True
    nodes: set[NodeId] = field(default_factory=set)
    links: set[frozenset[NodeId] | None] = field(default_factory=set)  # see `_cut_link`

    def add(self, fault: FaultRecord, topology: Topology) -> None:
        self.only_outages &= fault.traits.is_plain_outage
        self.nodes.update(fault.nodes)
        self.links.add(_cut_link(fault, topology))

    def explain(self, doubt: Belief) -> bool | None:
        """Whether these faults explain a suspicion; None if they could explain any suspicion."""
        if self.only_outages:
            return doubt.node in self.nodes
        if len(self.links) > 1 or None in self.links:
            return None
        return frozenset((doubt.observer, doubt.node)) in self.links


def _with_causes(
    suspicions: list[Belief], episodes: list[Episode], topology: Topology
) -> Iterator[tuple[Belief, _Causes]]:
    """Each suspicion, in order of time, with the causes present when it began.

    The causes object is reused, so it is valid only until the next item. Between episodes it is empty.
    """
    coming = deque(suspicions)
    for episode in episodes:
        causes, faults = _Causes(episode.end_ns), deque(episode.faults)
        while coming and coming[0].time_ns <= episode.end_ns:
            while faults and faults[0].earliest_ns <= coming[0].time_ns:
                causes.add(faults.popleft(), topology)
            yield coming.popleft(), causes
    yield from ((suspicion, _Causes()) for suspicion in coming)


# accuracy


def _unfounded(suspicion: Belief, causes: _Causes, topology: Topology) -> Violation | None:
    """The violation if a suspicion has no cause or outlasts its cause; else None."""
    has_cause = causes.explain(suspicion)
    if has_cause and suspicion.end_ns <= causes.end_ns:
        return None
    observer, node = topology.name(suspicion.observer), topology.name(suspicion.node)
    verb = f"considered {node} dead" if suspicion.health == "dead" else f"suspected {node}"
    still, time_ns = ("still ", causes.end_ns) if has_cause else ("", suspicion.time_ns)
    text = f"{observer} {still}{verb} at {time_ns / 1e9:.3f} s, though {node} was up and could reach it"
    return Violation(property="the living are not taken for dead", text=text, nodes=(observer, node), time_ns=time_ns)


def _cut_link(fault: FaultRecord, topology: Topology) -> frozenset[NodeId] | None:
    """The two ends, if a fault cuts exactly one link."""
    if (sides := fault.sides) is None or len(fault.nodes) != 1:
        return None
    (node,) = fault.nodes
    others = (other for other in topology.servers if sides.second == (topology.name(other),))
    return next((frozenset((node, other)) for other in others), None)


# completeness


class RequiredDetection(NamedTuple):
    """A time span throughout which `observer` must consider the crashed `node` dead."""

    begin_ns: int
    end_ns: int
    observer: NodeId
    node: NodeId


def _required_detections(recording: Recording, episodes: list[Episode], within_ns: int) -> Iterator[RequiredDetection]:
    """The spans from the bound after each crash until it is healed or another fault is active."""
    servers = recording.topology.servers
    for episode in episodes:
        active = Intervals(episode.faults, lambda record: (record.earliest_ns, _over_ns(record, recording, within_ns)))
        for crash in (fault for fault in episode.faults if fault.traits.keeps_down):
            begin_ns = crash.injected_ns + within_ns
            beside = active.overlapping(crash.injected_ns, recording.fault_end_ns(crash))
            others = (other for other in beside if not _is_part_of(other, crash))
            end_ns = min([recording.fault_end_ns(crash), *(other.earliest_ns for other in others)])
            for observer, node in product(servers, crash.nodes):
                if begin_ns < end_ns and observer not in crash.nodes and node in servers:
                    yield RequiredDetection(begin_ns, end_ns, observer, node)


def _missed(detection: RequiredDetection, topology: Topology, within_ns: int) -> Violation:
    observer, node = topology.name(detection.observer), topology.name(detection.node)
    text = (
        f"{node} crashed at {(detection.begin_ns - within_ns) / 1e9:.3f} s, and "
        f"{observer} still or again considered it alive {within_ns / 1e9:g} s or more later"
    )
    return Violation(property="crashes are noticed", text=text, nodes=(observer, node), time_ns=detection.begin_ns)


def _over_ns(fault: FaultRecord, recording: Recording, within_ns: int) -> int:
    """When the effects of a fault end: a delayed heartbeat may arrive after its sender died."""
    ends_at_once = fault.traits.is_plain_outage or fault.fault == PARTITION
    return recording.fault_end_ns(fault) + (0 if ends_at_once else within_ns)


def _is_part_of(other: FaultRecord, crash: FaultRecord) -> bool:
    return other is crash or (other.fault == DOWNTIME and other.nodes[0] in crash.nodes)


def _is_detected(detection: RequiredDetection, beliefs: list[Belief]) -> bool:
    """Whether the observer's beliefs about the crashed server say "dead" without a gap."""
    dead_until_ns = detection.begin_ns
    first, last = (
        bisect_right(beliefs, at_ns, key=attrgetter("time_ns")) for at_ns in (detection.begin_ns, detection.end_ns)
    )
    for belief in beliefs[max(0, first - 1) : last]:
        if belief.health == "dead" and belief.time_ns <= dead_until_ns:
            dead_until_ns = max(dead_until_ns, belief.end_ns)
    return dead_until_ns >= detection.end_ns


FAILURE_DETECTOR = Checker(
    "failure-detector",
    failure_detector,
    lambda run: failure_detector(run, within_ns=run.within_ns["failure-detector"]),
    events=(HealthChanged,),
    within_ns=WITHIN_NS,
    properties=("the living are not taken for dead", "crashes are noticed"),
    bytes_an_operation=0,
    why_delay_fails="a server whose messages are late is rightly suspected",
)
