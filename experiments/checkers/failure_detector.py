"""A failure detector is accurate and complete within a bound, all through a run.

`membership` asks what servers believe in the end; this checker also sees a wrong belief that was soon corrected.

Source of the two properties: Chandra and Toueg, "Unreliable failure detectors for reliable distributed systems", 1996.
"""

from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.checkers.checker import Checker
from splitbrain.experiments.checkers.membership import WITHIN_NS
from splitbrain.experiments.checkers.verdict import Verdict
from splitbrain.experiments.recording import FaultRecord, Recording, of_kinds

OUTAGES = ("crash", "pause", "restart")
"""Faults that silence the servers that they hit, and no others."""


class Belief(NamedTuple):
    """A server changes its mind about another."""

    time_ns: int
    observer: NodeId
    node: NodeId
    health: str


def failure_detector(recording: Recording, *, within_ns: int = WITHIN_NS) -> Verdict:
    """No server is suspected without a cause, and all others notice a crash within the bound.

    A crash or a pause is a cause to suspect the servers that it hits. One cut link is a cause for its two ends to
    suspect each other, and for nobody else: SWIM keeps to that only if its probes by helpers work. A cause lasts until
    no fault has been at work for the bound. Suspicions after any other fault, or after a cut link beside another fault,
    are not judged. A crash is judged for as long as it is the only fault.

    Returns: invalid with the first suspicion without a cause, or else the first crash that a server missed; unknown if
        there was neither a suspicion nor a crash to judge.
    """
    beliefs, name = [*_beliefs(recording)], recording.topology.name
    doubts = [(belief, _has_cause(belief, recording, within_ns)) for belief in beliefs if belief.health != "alive"]
    unfounded = [_in_words(doubt, recording.topology) for doubt, has_cause in doubts if has_cause is False]
    duties = [*_duties(recording, within_ns)]
    missed = [
        f"{name(duty.node)} crashed at {(duty.begin_ns - within_ns) / 1e9:.3f} s, and {name(duty.observer)} did not "
        f"take it for dead from {within_ns / 1e9:g} s later on"
        for duty in duties
        if not _is_kept(duty, beliefs)
    ]
    checked = len(duties) + sum(has_cause is not None for _, has_cause in doubts)
    if not checked:
        reason = "there was no suspicion and no crash to judge: let one fault at a time last for longer than the bound"
        return Verdict(valid="unknown", checked=0, reason=reason)
    return Verdict(
        valid=not unfounded and not missed,
        checked=checked,
        reason=next(iter(unfounded + missed), ""),
        evidence={"unfounded": len(unfounded), "missed": len(missed)},
    )


def _beliefs(recording: Recording) -> Iterator[Belief]:
    """In order of time. A server that restarts takes all others for alive."""
    servers = recording.topology.servers
    for seen in of_kinds(recording.events, HealthChanged, NodeStopped):
        if isinstance(seen.event, HealthChanged):
            yield Belief(seen.time_ns, seen.node, seen.event.node, seen.event.health)
        else:
            yield from (Belief(seen.time_ns, seen.node, node, "alive") for node in servers)


# accuracy


def _has_cause(doubt: Belief, recording: Recording, within_ns: int) -> bool | None:
    """Whether the faults before a suspicion explain it; None if they could explain any."""
    faults = _faults_since_calm(doubt.time_ns, recording, within_ns)
    if all(fault.fault in OUTAGES for fault in faults):
        return any(doubt.node in fault.nodes for fault in faults)
    link, *others = {_cut_link(fault, recording.topology) for fault in faults}
    return None if others or link is None else link == {doubt.observer, doubt.node}


def _faults_since_calm(time_ns: int, recording: Recording, within_ns: int) -> list[FaultRecord]:
    """The faults that have begun since the last stretch of the bound without any: rumours of them may go round."""
    found: list[FaultRecord] = []
    calm_ns = 0
    for fault in recording.faults:
        if min(fault.planned_ns, fault.injected_ns) <= time_ns:
            if fault.injected_ns > calm_ns:
                found.clear()
            found.append(fault)
            calm_ns = max(calm_ns, recording.fault_end_ns(fault) + within_ns)
    return found if time_ns <= calm_ns else []


def _cut_link(fault: FaultRecord, topology: Topology) -> frozenset[NodeId] | None:
    """The two ends, if a fault cuts one link and no more. A record has a partition's second side only in words."""
    if fault.fault != "partition" or len(fault.nodes) != 1:
        return None
    (one,) = fault.nodes
    others = (other for other in topology.servers if fault.detail.split()[2:] == [topology.name(other)])
    return next((frozenset((one, other)) for other in others), None)


def _in_words(doubt: Belief, topology: Topology) -> str:
    observer, node = topology.name(doubt.observer), topology.name(doubt.node)
    verb = f"took {node} for dead" if doubt.health == "dead" else f"suspected {node}"
    return f"{observer} {verb} at {doubt.time_ns / 1e9:.3f} s, though {node} ran and could reach it"


# completeness


class Duty(NamedTuple):
    """A server must take a crashed one for dead all through this time."""

    begin_ns: int
    end_ns: int
    observer: NodeId
    node: NodeId


def _duties(recording: Recording, within_ns: int) -> Iterator[Duty]:
    """From the bound after each crash until it is healed, or another fault is at work."""
    servers = recording.topology.servers
    for crash in (fault for fault in recording.faults if fault.fault == "crash"):
        others = (
            one for one in recording.faults if one is not crash and recording.fault_end_ns(one) >= crash.injected_ns
        )
        begin_ns = crash.injected_ns + within_ns
        end_ns = min([recording.fault_end_ns(crash), *(other.planned_ns for other in others)])
        for observer, node in product(servers, crash.nodes):
            if begin_ns < end_ns and observer not in crash.nodes and node in servers:
                yield Duty(begin_ns, end_ns, observer, node)


def _is_kept(duty: Duty, beliefs: list[Belief]) -> bool:
    own = [belief for belief in beliefs if (belief.observer, belief.node) == (duty.observer, duty.node)]
    before = ["alive", *(belief.health for belief in own if belief.time_ns <= duty.begin_ns)]
    meanwhile = (belief.health for belief in own if duty.begin_ns < belief.time_ns < duty.end_ns)
    return {before[-1], *meanwhile} == {"dead"}


FAILURE_DETECTOR = Checker(
    "failure-detector",
    failure_detector,
    lambda run: failure_detector(run, within_ns=run.within_ns["failure-detector"]),
    events=(HealthChanged,),
    within_ns=WITHIN_NS,
    properties=("the living are not taken for dead", "crashes are noticed"),
    bytes_an_operation=0,
)
