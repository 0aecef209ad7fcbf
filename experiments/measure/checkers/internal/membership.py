"""Membership: within a bound all servers know which others run and which are dead."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import FaultRecord, Observed, of_kinds

WITHIN_NS = 30_000_000_000  # after the last fault began or ended


def membership(
    events: Iterable[Observed],
    faults: Sequence[FaultRecord],
    *,
    end_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
) -> Verdict:
    """At the end every running server knows which others run and which do not; a short suspicion does not count.

    Returns: invalid if a server is wrong although the last change (a fault's start or end, a crash, a start) is older
        than the bound; unknown if it is more recent, or if no server ever suspected another.
    """
    beliefs, running, changes, changed_ns = _final_beliefs(events, topology)
    if not changes:
        return Verdict(valid="unknown", checked=0, reason="no server was ever suspected or declared dead")
    changed_ns = max([changed_ns, *(moment for fault in faults for moment in _moments(fault))])
    wrong = [
        (topology.name(observer), topology.name(node), belief)
        for observer in sorted(running)
        for node in topology.servers
        if ((belief := beliefs[observer].get(node, "alive")) == "dead") == (node in running)
    ]
    waited_ns = end_ns - changed_ns
    late = waited_ns >= within_ns
    violations = first_in_reason(
        Violation(
            property="membership",
            text=f"{observer} wrongly considers {node} {belief}, {waited_ns / 1e9:.1f} s after the last change",
            nodes=(observer, node),
            time_ns=end_ns,
        )
        for observer, node, belief in wrong
    )
    return Verdict(
        valid=not wrong if late or not wrong else "unknown",
        checked=len(running) * topology.server_count,
        reason=violations[0].text if wrong else "",
        evidence={"changes": changes, "wrong": len(wrong)},
        violations=violations if late else (),
    )


def _final_beliefs(
    events: Iterable[Observed], topology: Topology
) -> tuple[dict[NodeId, dict[NodeId, str]], set[NodeId], int, int]:
    """Replay the events.

    Returns: each server's final beliefs about the others, the running servers, the number of changes of belief, and
        the time of the last crash or start.
    """
    beliefs: dict[NodeId, dict[NodeId, str]] = defaultdict(dict)
    running = set(topology.servers)
    changed_ns = changes = 0
    for observed in of_kinds(events, HealthChanged, NodeStopped, NodeStarted):
        event, node = observed.event, observed.node
        if node not in topology.servers:
            continue
        if isinstance(event, HealthChanged):
            beliefs[node][event.node] = event.health
            changes += 1
        elif isinstance(event, NodeStopped | NodeStarted):
            beliefs[node].clear()
            running.discard(node) if isinstance(event, NodeStopped) else running.add(node)
            changed_ns = observed.time_ns
    return beliefs, running, changes, changed_ns


def _moments(fault: FaultRecord) -> Iterable[int]:
    return (fault.injected_ns,) if fault.healed_ns is None else (fault.injected_ns, fault.healed_ns)


class Detections(NamedTuple):
    """How fast a run's servers detected its crashes."""

    doubts_ns: list[int]  # for each crash: the time until the first server suspected the crashed one
    deaths_ns: list[int]  # for each crash and surviving server: the time until it declared the crashed one dead
    false_deaths: int  # how often a server declared a running one dead


def detections(events: Iterable[Observed]) -> Detections:
    """Measure the detection times of all crashes, and count false declarations of death.

    A server that has restarted since a crash is left out of its detection, and so is a suspicion from before it.
    """
    crashed_ns: dict[NodeId, int] = {}
    started_ns: dict[NodeId, int] = {}
    suspicions: set[tuple[NodeId, NodeId]] = set()  # (observer, the node that it suspects or considers dead)
    unsuspected: set[NodeId] = set()  # crashed nodes that no server suspects yet
    detected_ns: dict[tuple[NodeId, NodeId, int], int] = {}  # by observer, crashed server and time of the crash
    doubts_ns, false_deaths = [], 0
    for observed in of_kinds(events, HealthChanged, NodeStopped, NodeStarted):
        event, node, at_ns = observed.event, observed.node, observed.time_ns
        if isinstance(event, NodeStopped):
            crashed_ns[node] = at_ns
            suspicions = {pair for pair in suspicions if pair[0] != node}
            unsuspected = (unsuspected | {node}) - {suspect for _, suspect in suspicions}
        elif isinstance(event, NodeStarted):
            crashed_ns.pop(node, None)
            unsuspected.discard(node)
            started_ns[node] = at_ns
        elif isinstance(event, HealthChanged) and event.health == "alive":
            suspicions.discard((node, event.node))
        elif isinstance(event, HealthChanged):
            suspicions.add((node, event.node))
            since_ns = crashed_ns.get(event.node)
            if event.node in unsuspected:
                unsuspected.remove(event.node)
                doubts_ns.append(at_ns - crashed_ns[event.node])
            false_deaths += event.health == "dead" and since_ns is None
            if event.health == "dead" and since_ns is not None and started_ns.get(node, 0) <= since_ns:
                detected_ns.setdefault((node, event.node, since_ns), at_ns - since_ns)
    return Detections(doubts_ns, list(detected_ns.values()), false_deaths)


MEMBERSHIP = Checker(
    "membership",
    membership,
    lambda run: membership(
        run.events,
        run.faults,
        end_ns=run.end_ns,
        topology=run.topology,
        within_ns=run.within_ns["membership"],
    ),
    events=(HealthChanged,),
    within_ns=WITHIN_NS,
    properties=("the living are not taken for dead",),
    bytes_an_operation=0,
    why_delay_fails="it gives the servers a limited time to agree on the members",
)
