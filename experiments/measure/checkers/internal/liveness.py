"""Liveness after faults: the healthy servers answer again within a bound, and their leader stays.

No protocol promises progress during faults, so a run must end with a recovery phase: no new fault begins, and those
that last leave enough servers to elect a leader and to commit. Those servers are the healthy core.

Source: the liveness mode of TigerBeetle's simulator; here it is judged from the recording alone.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Literal

from msgspec.structs import replace

from splitbrain.actors.election import FailedBack, RoleChanged
from splitbrain.actors.errors import RATE_LIMITED
from splitbrain.actors.history import CallBegan, Operation
from splitbrain.actors.message import NodeId
from splitbrain.actors.state.quorum_system import MAJORITIES, QuorumSystem
from splitbrain.cluster.journal import NodeStopped
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.internal.hindered_clients import hinders_clients
from splitbrain.experiments.measure.checkers.internal.hung_requests import Streak, Streaks, described, keys_of
from splitbrain.experiments.measure.checkers.internal.recovery_phase import WITHIN_NS, RecoveryPhase, recovery_phase_of
from splitbrain.experiments.measure.checkers.internal.waits import Waits
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.checkers.violation import MOST_ITEMS, Violation
from splitbrain.experiments.measure.recording import FaultRecord, Observed, Recording, of_kinds
from splitbrain.experiments.measure.recording.in_groups import may_have_groups
from splitbrain.experiments.measure.recording.leadership import beliefs
from splitbrain.experiments.measure.recording.partial import require
from splitbrain.experiments.text.node_ranges import listed_nodes
from splitbrain.experiments.text.plurals import counted

PAUSES = 2  # a pause between operations counts as waiting if it is no longer than the bound divided by this
NO_REQUESTS = "no requests"


def liveness(
    history: Sequence[Operation],
    faults: Sequence[FaultRecord],
    *,
    duration_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
    events: Iterable[Observed] = (),
    deciders: Sequence[NodeId] | None = None,
    quorums: QuorumSystem = MAJORITIES,
    in_groups: bool = False,
) -> Verdict:
    """Once all faults are over, requests get a response within the bound `within`, overall and for each key.

    Write `check: [liveness]`, or `{liveness: {within: 3s, of: db}}`. It checks the recovery phase, which lasts from the
    end of the last fault to the end of the workload, and must be at least as long as the bound. Without `of`, it checks
    each service that receives requests in that phase. The check fails if, for the length of the bound,

    - requests are pending, apart from pauses of at most half the bound, and none is answered; or
    - no request of one key, or of one function, is answered. One of them must have waited for the whole bound, or more
      must have failed in a row than the failures of other requests explain. So a key that is requested only once shows
      no hang. A transaction of several keys is checked by its function, and its abort is a response.

    A response is `ok`, or a definite no such as `refused: ...` or a failed compare. Timeouts, `no-leader`, `failed` and
    `busy` are not responses. If a service sheds the requests of only some keys, or a rate limit refuses all requests,
    the result is unknown. A request that a fault may have lost does not count while its client is still waiting for it.

    Without `within` the bound is 10 s, or if that is more, three times the longest wait of the services plus twice the
    longest time that a request took. Each duration in the settings of your own class counts as a wait, unless the class
    declares `longest_wait_ns`. A `within` must allow for the same: detecting a failure, an election, a client's
    timeout, and some round trips.

    Corner cases:

    A fault that lasts to the end excuses a wait, so the result is valid or unknown. The exception is a fault that hits
    no client, and spares the quorums of a system that declares its voters (`Actor.deciders`), as Raft and replicated
    services do. A wait is also excused if `routing.failover` keeps a workload's clients with the faulty servers.

    The result is also unknown where Raft guarantees nothing: for a leader that gets enough messages through to stay
    leader but too few to make progress, and for a learner that blocks all other servers.

    Args:
        in_groups: whether each key has a few servers of its own. Then it is judged only if no server is faulty: one
            server may be half of those that hold a key.

    Returns: invalid with the longest wait, or the keys; unknown if the recovery phase is too short, or has no requests.
    """
    phase = recovery_phase_of(
        faults,
        duration_ns=duration_ns,
        topology=topology,
        within_ns=within_ns,
        events=events,
        deciders=deciders,
        quorums=quorums,
    )
    if isinstance(phase, str):
        return Verdict(valid="unknown", checked=0, reason=phase)
    if phase.end_ns - phase.start_ns < within_ns:
        lasted = f"the period without faults lasted {(phase.end_ns - phase.start_ns) / 1e9:.2f} s"
        return Verdict(valid="unknown", checked=0, reason=f"{lasted}, less than {within_ns / 1e9:g} s")
    if in_groups and phase.ailing:
        ailing = listed_nodes(phase.ailing, topology)
        reason = f"a group may have lost its majority: faults lasted to the end on {ailing}"
        return Verdict(valid="unknown", checked=0, reason=reason)
    waits, streaks = Waits(phase, within_ns // PAUSES), Streaks(phase.start_ns, phase.end_ns, within_ns)
    for operation in _not_lost(history, faults, phase.start_ns + within_ns // PAUSES):
        waits.take(operation)
        streaks.take(operation)
    answers, (longest_ns, since_ns, pending) = waits.end()
    valid: bool | Literal["unknown"] = True if answers else "unknown"
    reason = "" if answers else "no request was answered, nor pending for as long as the bound"
    evidence: dict[str, Any] = {"calm_ms": (phase.end_ns - phase.start_ns) / 1e6, "longest_ms": longest_ns / 1e6}
    evidence |= {"answers": answers, "within_ms": within_ns / 1e6}
    keys: list[str] = []
    if longest_ns >= within_ns:
        errors = _errors_in(history, since_ns, since_ns + longest_ns)
        valid, reason = False, _stuck(since_ns, longest_ns, pending, phase, topology)
        reason += f" ({', '.join(f'{count} {error}' for error, count in errors.most_common(3))})" if errors else ""
        if (limping := limping_leader(events, faults, phase, since_ns)) is not None:
            valid, name = "unknown", topology.name(limping)
            reason = f"{name} loses many of its messages, but enough arrive for it to stay the leader"
        elif list(errors) == [RATE_LIMITED]:
            valid, reason = "unknown", f"{reason}; a rate limit may allow none for that long"
    elif hung := streaks.hung():
        valid, reason = _of_keys(hung, phase, topology)
        evidence["keys"] = sorted(keys_of(hung))
        unexplained = [streak for streak in hung if not streak.is_shed] or hung
        since_ns, keys = unexplained[0].since_ns, keys_of(unexplained)[:MOST_ITEMS]
    elif not answers and not any(_overlaps(operation, phase) for operation in history):
        reason = NO_REQUESTS
    method = "the longest wait for a response in the recovery phase"
    violations = (_stall(reason, keys, since_ns, phase, topology),) if valid is False else ()
    return Verdict(valid=valid, checked=answers, method=method, reason=reason, evidence=evidence, violations=violations)


def _stall(text: str, keys: Sequence[str], since_ns: int, phase: RecoveryPhase, topology: Topology) -> Violation:
    """The violation for requests (of these keys, or of all) that healthy servers left unanswered from `since_ns`."""
    healthy = tuple(topology.name(node) for node in topology.servers if node not in phase.ailing)
    return Violation(property="liveness", text=text, keys=tuple(keys), nodes=healthy, time_ns=since_ns)


def _not_lost(history: Iterable[Operation], faults: Iterable[FaultRecord], until_ns: int) -> Iterator[Operation]:
    """The operations, except those that a fault may have lost and whose clients still wait at `until_ns`."""
    losing = [fault for fault in faults if fault.traits.loses_requests and not fault.traits.is_momentary]
    healed_ns = [fault.healed_ns for fault in losing if fault.healed_ns is not None and fault.healed_ns < until_ns]
    lost_until_ns = max([*healed_ns, *(fault.injected_ns for fault in losing)], default=-1)
    for operation in history:
        if operation.invoke_ns > lost_until_ns or (operation.ended_ns is not None and operation.ended_ns <= until_ns):
            yield operation


def _overlaps(operation: Operation, phase: RecoveryPhase) -> bool:
    return operation.invoke_ns < phase.end_ns and (operation.ended_ns is None or operation.ended_ns > phase.start_ns)


def _errors_in(history: Iterable[Operation], since_ns: int, until_ns: int) -> Counter[str]:
    """How often each error ended a request between these times."""
    return Counter(
        operation.error for operation in history if operation.error and since_ns < (operation.ended_ns or 0) < until_ns
    )


def _of_keys(hung: list[Streak], phase: RecoveryPhase, topology: Topology) -> tuple[Literal[False, "unknown"], str]:
    """The verdict and its reason, where some requests hang while others are answered."""
    unexplained = [streak for streak in hung if not streak.is_shed]
    if not unexplained:
        return "unknown", f"{described(hung)}. But the service refused them as busy, which load may explain"
    if phase.ailing:
        ailing = listed_nodes(phase.ailing, topology)
        return "unknown", f"{described(unexplained)}. But faults lasted to the end on {ailing}"
    since = f"no fault began or ended after {phase.start_ns / 1e6:.1f} ms"
    return False, f"{described(unexplained)}; other requests were answered, and {since}"


def liveness_of(run: Recording) -> Verdict:
    """`liveness` of a run or of one of its services, with a bound that fits the run unless the file gives one."""
    whole = run.whole or run
    faults = [_with_last_restart(fault, whole) for fault in run.faults]
    excuses = [fault for fault in faults if _excuses(fault, run)]
    faults = [replace(fault, healed_ns=fault.injected_ns) if fault in excuses else fault for fault in faults]

    def within(within_ns: int) -> Verdict:
        return liveness(
            run.history,
            faults,
            duration_ns=run.asked_until_ns,
            topology=run.topology,
            within_ns=within_ns,
            events=run.events,
            deciders=run.deciders,
            quorums=_quorums_of(run),
            in_groups=may_have_groups(run),
        )

    verdict = within(run.within_ns.get("liveness", WITHIN_NS))
    if verdict.valid is False and "liveness" not in run.within_ns and (fitted_ns := _fitted_ns(run)) > WITHIN_NS:
        stalled, verdict = verdict.reason, within(fitted_ns)
        if verdict.valid == "unknown" and not verdict.evidence:  # the recovery phase is shorter than that bound
            remedy = f"the timeouts of this run allow {fitted_ns / 1e9:.1f} s; make it longer, or set `within`"
            verdict = replace(verdict, reason=f"{stalled}. But {remedy}")
    if verdict.valid is False and (
        lasting := [excuse.fault for excuse in excuses if not excuse.traits.only_adds_servers]
    ):
        reason = f"{verdict.reason}. But {lasting[0]} lasted to the end of the run: heal it earlier"
        return replace(verdict, valid="unknown", reason=reason, violations=())
    if verdict.valid is False and (tied := _faulty_tied_servers(run, faults)):
        servers = listed_nodes(tied, run.topology)
        reason = f"{verdict.reason}. But `routing.failover` may have kept clients with {servers}"
        return replace(verdict, valid="unknown", reason=f"{reason}: set it to anywhere", violations=())
    if (verdict.valid is True or verdict.reason == NO_REQUESTS) and len(whole.topology.services) > 1:
        require([CallBegan], run.unrecorded)  # the calls of other services may hang
    if verdict.reason == NO_REQUESTS and _shows_calls(whole):
        return replace(verdict, evidence=verdict.evidence | {"idle": True})
    return verdict


def _faulty_tied_servers(run: Recording, faults: Iterable[FaultRecord]) -> tuple[NodeId, ...]:
    """Servers that a workload's clients can't leave, and that are all faulty or removed in the end; () if none."""
    lost = set[NodeId]()
    for fault in faults:
        if not fault.traits.is_momentary and run.fault_end_ns(fault) >= run.asked_until_ns:
            lost.update(fault.nodes)
    lost &= set(run.topology.servers)
    groups = (group for facts in run.known_of.values() for group in facts.tied_servers)
    return next(filter(lost.issuperset, groups), ())


def _with_last_restart(fault: FaultRecord, run: Recording) -> FaultRecord:
    """A fault as it affects progress: an upgrade or a new setting is permanent, but ends with its last restart."""
    return replace(fault, healed_ns=run.delay_end_ns(fault)) if fault.traits.stays and fault.traits.stops else fault


def _fitted_ns(run: Recording) -> int:
    """A bound that allows for the time-outs of services and, by the slowest request, for clients and round trips."""
    ended = (operation for operation in run.history if operation.ended_ns is not None)
    request_ns = max(((operation.ended_ns or 0) - operation.invoke_ns for operation in ended), default=0)
    return 3 * max((facts.longest_timeout_ns for facts in run.known_of.values()), default=0) + 2 * request_ns


def _quorums_of(run: Recording) -> QuorumSystem:
    """The quorums of the service that is judged; majorities if several are judged together."""
    services = [run.topology.focus] if run.topology.focus else list(run.topology.services)
    return run.quorum_system_of(services[0]) if len(services) == 1 else MAJORITIES


def _excuses(fault: FaultRecord, run: Recording) -> bool:
    """Whether a fault lasts to the end and hits anything but the judged voters (for those see `recovery_phase_of`)."""
    if fault.traits.is_momentary or (fault.healed_ns is not None and fault.healed_ns < run.asked_until_ns):
        return False
    topology = run.topology
    if hinders_clients(fault, topology):
        return True
    servers = [node for node in fault.nodes if node < topology.server_count]
    services = [run.known_of.get(topology.service_of(node)) for node in servers]
    hits_judged_servers = bool(servers) and all(node in topology.servers for node in servers)
    return not hits_judged_servers or not all(facts is None or facts.has_voters for facts in services)


def _shows_calls(run: Recording) -> bool:
    """Whether a service without recorded requests really had none."""
    services = run.known_of.values()
    return any(CallBegan in facts.system_events for facts in services) or all(facts.shows_calls for facts in services)


def limping_leader(
    events: Iterable[Observed], faults: Iterable[FaultRecord], calm: RecoveryPhase, since_ns: int
) -> NodeId | None:
    """The server that leads from then on though many of its messages are lost: enough arrive to prevent an election.

    Its progress depends on chance and on the number of its messages; no protocol promises a bound for that.
    """
    unsteady = {
        node
        for fault in faults
        if fault.traits.is_intermittent and fault.injected_ns <= since_ns
        if fault.healed_ns is None or fault.healed_ns >= calm.end_ns
        for node in fault.nodes
    }
    if not unsteady:
        return None
    role_events = [
        observed for observed in of_kinds(events, RoleChanged, NodeStopped) if observed.time_ns < calm.end_ns
    ]
    latest = max(beliefs(role_events, calm.end_ns), key=lambda belief: belief.term, default=None)
    return latest.node if latest is not None and latest.start_ns <= since_ns and latest.node in unsteady else None


def _stuck(since_ns: int, longest_ns: int, pending: int, phase: RecoveryPhase, topology: Topology) -> str:
    healthy = [node for node in topology.servers if node not in phase.ailing]
    return (
        f"no operation was answered for {longest_ns / 1e6:.1f} ms, starting at {since_ns / 1e6:.1f} ms, though "
        f"{listed_nodes(healthy, topology)} {'was' if len(healthy) == 1 else 'were'} healthy since "
        f"{phase.start_ns / 1e6:.1f} ms, with {counted(pending, 'operation')} pending"
    )


def stable_leader(
    events: Iterable[Observed],
    faults: Sequence[FaultRecord],
    *,
    duration_ns: int,
    topology: Topology,
    within_ns: int = WITHIN_NS,
    deciders: Sequence[NodeId] | None = None,
    quorums: QuorumSystem = MAJORITIES,
) -> Verdict:
    """Once all faults have been over for the bound `within`, no returning server replaces the leader.

    This holds for Raft with pre-vote and CheckQuorum. The plain algorithm lets a server that comes back unseat its
    leader once, and one that receives no messages again and again (Ongaro's thesis, 2014, §9.6).

    Corner cases:

    A leader may hand over to a server with a higher priority. It is unknown for many Raft groups,
    which move leadership by themselves.

    Returns: invalid with the terms and the nodes; unknown if the recovery phase is shorter, or has no leader.
    """
    phase = recovery_phase_of(
        faults,
        duration_ns=duration_ns,
        topology=topology,
        within_ns=within_ns,
        events=events,
        deciders=deciders,
        quorums=quorums,
    )
    if isinstance(phase, str):
        return Verdict(valid="unknown", checked=0, reason=phase)
    settled_ns = phase.start_ns + within_ns
    role_events = [
        observed for observed in of_kinds(events, RoleChanged, NodeStopped) if observed.time_ns < phase.end_ns
    ]
    held = [belief for belief in beliefs(role_events, phase.end_ns) if belief.end_ns > settled_ns]
    elected = {belief.term: belief.node for belief in held if belief.start_ns >= settled_ns}
    # A leadership that ends by a crash is not among these changes.
    changes = {(observed.node, observed.time_ns) for observed in role_events if isinstance(observed.event, RoleChanged)}
    unseated = (
        observed for observed in held if observed.end_ns < phase.end_ns and (observed.node, observed.end_ns) in changes
    )
    last_term = max(elected, default=-1)
    failed_back = {seen.event.term for seen in of_kinds(events, FailedBack) if isinstance(seen.event, FailedBack)}
    unseated = (belief for belief in unseated if belief.term not in failed_back)
    replaced = [belief for belief in unseated if belief.node not in phase.ailing and belief.term < last_term]
    reason, violations = "", list[Violation]()
    if replaced:
        belief = replaced[0]
        term = min(term for term in elected if term > belief.term)
        reason = (
            f"{topology.name(belief.node)} led in term {belief.term}, healthy since {phase.start_ns / 1e6:.1f} ms, "
            f"and was replaced by {topology.name(elected[term])} in term {term} at {belief.end_ns / 1e6:.1f} ms"
        )
        nodes, terms = (topology.name(belief.node), topology.name(elected[term])), (belief.term, term)
        violations = [Violation(property="stable leader", text=reason, nodes=nodes, terms=terms, time_ns=belief.end_ns)]
    waited = "" if held else "the period without faults had no leader, or was too short"
    return Verdict(
        valid=False if replaced else True if held else "unknown",
        checked=len(held),
        method="elections in the recovery phase",
        reason=reason or waited,
        evidence={"replaced": len({belief.term for belief in replaced}), "elections": len(elected)},
        violations=tuple(violations),
    )


LIVENESS = Checker(
    "liveness",
    liveness,
    liveness_of,
    within_ns=WITHIN_NS,
    fits_bound=True,
    properties=("liveness", "availability"),
    bytes_an_operation=0,
    why_delay_fails="it gives the system a limited time to respond again",
)

STABLE_LEADER = Checker(
    "stable-leader",
    stable_leader,
    lambda run: (
        Verdict(valid="unknown", checked=0, reason="the servers balance the leadership of their groups themselves")
        if may_have_groups(run)
        else stable_leader(
            run.events,
            run.faults,
            duration_ns=run.asked_until_ns,
            topology=run.topology,
            within_ns=run.within_ns["stable-leader"],
            deciders=run.deciders,
            quorums=_quorums_of(run),
        )
    ),
    events=(RoleChanged, FailedBack),
    within_ns=WITHIN_NS,
    properties=("availability",),
    bytes_an_operation=0,
    why_delay_fails="a leader whose messages are late is rightly replaced",
)
