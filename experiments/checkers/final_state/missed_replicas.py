"""The times in which a read of a store may miss the replicas that hold a write, if quorums need not overlap."""

from collections.abc import Iterator, Sequence, Set

from msgspec.structs import replace

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.events.replicas import Configured
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.recording.pending_work import Span

UNSEEN_SUSPICIONS_NS = 10_000_000_000
"""How long suspicions that are not recorded may outlast a fault; ten servers with default timings can need 7 s."""


def replicas_apart_in(run: Recording) -> list[Span]:
    """The spans in which a read may miss the replicas that hold a write: they are cut off, slow, or not caught up yet.

    Empty for a store whose read quorums meet its write quorums. A server that stays down has lost what it alone held.
    """
    if run.is_settled:
        return []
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


def judged_servers(run: Recording) -> Sequence[NodeId]:
    """The servers of the stores that are judged: the one in focus, or those that clients ask."""
    topology = run.topology
    return topology.servers if topology.focus else topology.fellows(topology.clients)


def of_judged_stores(run: Recording) -> Recording:
    """A run with only the judged stores' facts from the plan; with all, if clients ask a service that is no store."""
    judged = set(map(run.topology.service_of, judged_servers(run)))
    stores = {name: known for name, known in run.known_of.items() if name in judged and known.quorums}
    return replace(run, known_of=stores) if len(stores) == len(judged) else run


def _servers_without_overlap(run: Recording) -> set[NodeId]:
    """The servers of the stores that are judged, except those whose read quorums meet their write quorums.

    The replica in which they meet may be one that a crash has emptied.
    """
    topology = run.topology
    stopped = {topology.service_of(one.node) for one in of_kinds(run.events, NodeStopped)}
    overlaps = {  # as a user's own store may announce it
        topology.service_of(one.node): store.strict and store.r + store.w > store.n
        for one in of_kinds(run.events, Configured)
        if isinstance(store := one.event, Configured)
    }
    for service, known in run.known_of.items():
        if known.quorums:
            overlaps[service] = all(
                one.overlap and not (one.forgets and service in stopped) for one in known.quorums.values()
            )
    return {server for server in judged_servers(run) if not overlaps.get(topology.service_of(server))}


def _keeps_apart(fault: FaultRecord) -> bool:
    """Whether a fault loses or delays the work of running servers; one that only stops them counts by their stops."""
    traits = fault.traits
    return traits.keeps_restarting or (traits.delays_replication and not traits.stops and not traits.is_command)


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
