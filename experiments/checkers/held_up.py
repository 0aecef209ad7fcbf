"""The times in which work may be held up, so that a last read then or soon after does not show the final state."""

from collections.abc import Iterable, Iterator, Set
from typing import NamedTuple, TypeAlias

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.errors import meaning_of
from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.events.replicas import Configured
from splitbrain.actors.history import CallBegan, CallEnded, Operation
from splitbrain.actors.message import NodeId
from splitbrain.chaos.faults import FAULTS
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.checkers.last_read import LastRead
from splitbrain.experiments.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.recording.open_calls import OpenCalls

SETTLE_NS = 1_000_000_000
"""The longest pause between two attempts of a service's call, unless `retry_pause` is longer."""

REGIONS_SETTLE_NS = 3_000_000_000
"""The time in which a region gets what it has missed, with the default `ask_every` and `timeout`."""

UNSEEN_CALLS_NS = 2_000_000_000
"""How long calls that are not recorded may go on after a fault, with the default `timeout` and the longest pause."""

UNSEEN_SUSPICIONS_NS = 10_000_000_000
"""How long suspicions that are not recorded may outlast a fault; ten servers with default timings can need 7 s."""

DELAY_NOTHING = ("clock_freeze", "clock_jump", "clock_strobe", "clock_sync", "duplicate", "leap_second")
ENDS_WORK = ("do", "undo", "commit", "take")  # the calls that a service repeats until they are answered

Call: TypeAlias = tuple[str, str, str]
"""(service, function, key)"""


class Span(NamedTuple):
    """A time in which work may be held up."""

    begin_ns: int
    end_ns: int


def is_held_up(read: Operation | LastRead, spans: Iterable[Span], settle_ns: int = SETTLE_NS) -> bool:
    """Whether a read overlaps one of the spans, or began less than `settle_ns` after it."""
    return any(begin_ns <= (read.return_ns or 0) and read.invoke_ns < end_ns + settle_ns for begin_ns, end_ns in spans)


def too_soon(what: str, settle_ns: int = SETTLE_NS) -> str:
    """The reason of an unknown verdict, for a finding that work which was held up may explain."""
    return (
        f"{what}. But the work may still have been under way, too soon to tell: end all faults earlier, or make the "
        f"run and the workload's settle time longer, so that the last reads come more than {settle_ns / 1e9:g} s after "
        "all writes, faults and retries"
    )


def held_up_in(run: Recording) -> list[Span]:
    """The spans of a run's faults, and of the calls between its services that got no answer at first."""
    run = run.whole or run
    if not any(of_kinds(run.events, CallBegan)):
        return [Span(begin_ns, end_ns + UNSEEN_CALLS_NS) for begin_ns, end_ns in faults_in(run)]
    return [*faults_in(run), *_repeated_calls(run)]


def faults_in(run: Recording) -> list[Span]:
    """The spans of the faults that can delay work."""
    run = run.whole or run
    return [Span(one.earliest_ns, _end_ns(one, run)) for one in run.faults if one.fault not in DELAY_NOTHING]


def replicas_apart_in(run: Recording) -> list[Span]:
    """The spans in which a read may miss the replicas that hold a write: they are cut off, slow, or not caught up yet.

    Empty for a store whose read quorums meet its write quorums. A server that stays down has lost what it alone held.
    """
    servers = _servers_without_overlap(run)
    run = run.whole or run
    faults = [one for one in run.faults if _keeps_apart(one) and not servers.isdisjoint(one.nodes)]
    spans = [Span(one.earliest_ns, run.fault_end_ns(one)) for one in faults]
    down_ns: dict[NodeId, int] = {}  # since when
    for one in of_kinds(run.events, NodeStopped, NodeStarted):
        if one.node in servers and isinstance(one.event, NodeStopped):
            down_ns.setdefault(one.node, one.time_ns)
        elif one.node in down_ns and one.time_ns < run.asked_until_ns:
            spans.append(Span(down_ns.pop(one.node), one.time_ns))
    if run.system_events is not None and HealthChanged not in run.system_events:
        return [Span(begin_ns, end_ns + UNSEEN_SUSPICIONS_NS) for begin_ns, end_ns in spans]
    for node, span in _suspicions(run, servers) if spans else ():
        if span.begin_ns < (end_ns := min(span.end_ns, down_ns.get(node, span.end_ns))):
            spans.append(Span(span.begin_ns, end_ns))
    return spans


def _servers_without_overlap(run: Recording) -> set[NodeId]:
    """The servers of the stores that are judged, except those whose read quorums meet their write quorums."""
    topology = run.topology
    servers = set(topology.servers if topology.focus else topology.fellows(topology.clients))
    for one in of_kinds(run.events, Configured):
        if isinstance(store := one.event, Configured) and store.strict and store.r + store.w > store.n:
            servers -= set(topology.peers(one.node))
    return servers


def _keeps_apart(fault: FaultRecord) -> bool:
    """Whether a fault loses or delays the work of running servers; one that only stops them counts by their stops."""
    kind = FAULTS.get(fault.fault)
    if kind is None or fault.fault == "restart_loop":  # its servers never stay down
        return True
    return not (kind.stops or kind.asks or fault.fault in (*DELAY_NOTHING, "clock_drift"))


def _suspicions(run: Recording, servers: Set[NodeId]) -> Iterator[tuple[NodeId, Span]]:
    """The times in which one of the servers takes a node for down, and sends it neither reads nor hints."""
    since_ns: dict[tuple[NodeId, NodeId], int] = {}  # by who suspects whom
    for one in of_kinds(run.events, HealthChanged, NodeStopped):
        if not isinstance(event := one.event, HealthChanged):
            ended = [pair for pair in since_ns if pair[0] == one.node]
            yield from [(pair[1], Span(since_ns.pop(pair), one.time_ns)) for pair in ended]
        elif event.health != "alive" and one.node in servers:
            since_ns.setdefault((one.node, event.node), one.time_ns)
        elif (one.node, event.node) in since_ns:
            yield event.node, Span(since_ns.pop((one.node, event.node)), one.time_ns)
    yield from ((node, Span(at_ns, run.end_ns)) for (_, node), at_ns in since_ns.items())


def _end_ns(fault: FaultRecord, run: Recording) -> int:
    """When a fault no longer delays work. A change that stays, such as an upgrade, ends with its last restart."""
    kind, end_ns = FAULTS.get(fault.fault), run.fault_end_ns(fault)
    if kind is None or not kind.stays:
        return end_ns
    starts = (one.time_ns for one in of_kinds(run.events, NodeStarted) if one.node in fault.nodes)
    return max([end_ns if end_ns < run.asked_until_ns else fault.injected_ns, *starts])


def _repeated_calls(run: Recording) -> Iterator[Span]:
    """Each attempt of a call that got no answer, and the attempt that then got one."""
    calls = OpenCalls[tuple[int, Call]]()  # with the time of each start
    unanswered: set[Call] = set()
    for one in of_kinds(run.events, CallBegan, CallEnded, NodeStopped, RoleChanged):
        if isinstance(event := one.event, CallBegan) and event.function in ENDS_WORK:
            calls.begin(one.node, event, (one.time_ns, (event.service, event.function, event.key)))
        elif isinstance(event, RoleChanged) and event.role != "leader":
            event = NodeStopped()  # a leader that steps down drops its calls, as in a crash
        for (began_ns, call), end in calls.ended_by(one.node, event):
            if (meaning := meaning_of(end.error)) is not None and not meaning.answered:
                unanswered.add(call)
            if call in unanswered:
                yield Span(began_ns, one.time_ns)
    yield from (Span(began_ns, run.end_ns) for began_ns, _ in calls.notes())
