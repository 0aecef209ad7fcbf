"""Convergence: after the last fault and write all replicas of a key become equal, within a bound."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from splitbrain.actors.events.replicas import Configured, Held, Owned
from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import FaultRecord, Observed, derived_from, of_kinds
from splitbrain.experiments.measure.recording.long_history import LongHistory

WITHIN_NS = 10_000_000_000  # after the last disturbance; a run that ends sooner is unknown unless they agree


class Final(NamedTuple):
    """What all nodes store at the end: by key and node, a fingerprint and whether it is more than a tombstone."""

    holds: dict[str, dict[NodeId, Held]]
    changed_ns: int  # when the last change was
    replicas: int  # N, or all members of the ring if they are fewer; 0 if no node reported it


def final_state(events: Iterable[Observed]) -> Final:
    """Follow `Held` events; a node that stops holds nothing until it reports again what its disk kept."""
    known = derived_from(events)
    if final_state not in known:
        known[final_state] = _final_state(events)
    final: Final = known[final_state]
    return final


def _final_state(events: Iterable[Observed]) -> Final:
    holds: dict[str, dict[NodeId, Held]] = defaultdict(dict)
    changed_ns = replicas = 0
    members: int | None = None  # of the ring that was adopted last
    for observed in of_kinds(events, Held, NodeStopped, Configured, Owned):
        event = observed.event
        if isinstance(event, Held):
            former = holds[event.key].get(observed.node)
            if event.fingerprint:
                holds[event.key][observed.node] = event
            else:
                holds[event.key].pop(observed.node, None)
            if former is None or former.fingerprint != event.fingerprint:
                changed_ns = observed.time_ns
        elif isinstance(event, NodeStopped):
            for held in holds.values():
                held.pop(observed.node, None)
        elif isinstance(event, Configured):
            replicas = event.n
        elif isinstance(event, Owned):
            members = event.members
    replicas = replicas if members is None else min(replicas, members)
    return Final({key: held for key, held in holds.items() if held}, changed_ns, replicas)


def last_disturbance_ns(history: Sequence[Operation], faults: Sequence[FaultRecord]) -> int:
    """When the last write or fault ended."""
    if isinstance(history, LongHistory):
        written = history.only("function NOT IN ('get', 'read', 'scan')")
        ((last_ns,),) = written.ask("SELECT max(if(ended_ns > 0, ended_ns, invoke_ns)) FROM history")
        writes = iter([] if last_ns is None else [last_ns])
    else:
        writes = (
            operation.ended_ns or operation.invoke_ns
            for operation in history
            if operation.function not in ("get", "read", "scan")
        )
    heals = (fault.healed_ns or fault.injected_ns for fault in faults)
    return max((*writes, *heals), default=0)


def replicas_agree(
    events: Iterable[Observed],
    history: Sequence[Operation],
    faults: Sequence[FaultRecord],
    *,
    end_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
) -> Verdict:
    """At the end all copies of a key are the same, and there are N of them at least unless it is deleted.

    Where the ring has fewer members than N, all of them.

    Returns: invalid if that does not hold at the end, `within_ns` after the last end of a write or a fault or later;
        unknown if it does not hold and the run ended sooner, or no replica reported what it holds.
    """
    final = final_state(events)
    if not final.holds:
        return Verdict(valid="unknown", checked=0, reason="no replica reported what it holds")
    disturbed_ns = last_disturbance_ns(history, faults)
    wrong = {key: why for key, held in sorted(final.holds.items()) if (why := _wrong(held, final.replicas, topology))}
    checked = len(final.holds)
    evidence = {
        "keys": checked,
        "wrong": len(wrong),
        "converged_after_ms": None if wrong else max(0, final.changed_ns - disturbed_ns) / 1e6,
    }
    if not wrong:
        return Verdict(valid=True, checked=checked, method="fingerprints at the end", evidence=evidence)
    waited_ns = end_ns - disturbed_ns
    violations = first_in_reason(
        Violation(
            property="replicas converge",
            text=f"{key}: {why}, {waited_ns / 1e9:.1f} s after the last fault or write",
            keys=(key,),
            nodes=tuple(map(topology.name, sorted(final.holds[key]))),
            time_ns=end_ns,
        )
        for key, why in wrong.items()
    )
    return Verdict(
        valid=False if waited_ns >= within_ns else "unknown",
        checked=checked,
        reason=violations[0].text,
        evidence=evidence,
        violations=violations if waited_ns >= within_ns else (),
    )


def _wrong(held: dict[NodeId, Held], replicas: int, topology: Topology) -> str:
    """What is wrong with a key's replicas, in words; empty if nothing is."""
    sides: dict[int, list[NodeId]] = defaultdict(list)
    for node, event in sorted(held.items()):
        sides[event.fingerprint].append(node)
    if len(sides) > 1:
        return "replicas differ: " + " versus ".join(topology.names(nodes) for nodes in sides.values())
    live = any(event.siblings for event in held.values())
    servers = min(replicas, topology.server_count)
    return f"only {topology.names(held)} of its {servers} replicas store it" if live and len(held) < servers else ""


REPLICAS_AGREE = Checker(
    "replicas-agree",
    replicas_agree,
    lambda run: replicas_agree(
        run.events,
        run.history,
        run.faults,
        end_ns=run.end_ns,
        topology=run.topology,
        within_ns=run.within_ns["replicas-agree"],
    ),
    events=(Held,),
    within_ns=WITHIN_NS,
    bounds_convergence=True,
    finds=("divergence",),
    properties=("replicas converge",),
    bytes_an_operation=0,
    why_delay_fails="it gives the replicas a limited time to agree",
)
