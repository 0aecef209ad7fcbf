"""The times in which a read of a store may miss the replicas that hold a write, if quorums need not overlap."""

from collections.abc import Iterator, Sequence, Set

from msgspec.structs import replace

from splitbrain.actors.events.members import HealthChanged
from splitbrain.actors.events.replicas import Configured
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import NodeStarted, NodeStopped
from splitbrain.experiments.measure.recording import FaultRecord, Recording, of_kinds
from splitbrain.experiments.measure.recording.pending_work import Span

UNSEEN_SUSPICIONS_NS = 10_000_000_000
"""How long suspicions that are not recorded may outlast a fault; ten servers with default timings can need 7 s."""


def replicas_apart_in(run: Recording) -> list[Span]:
    """The spans in which a read may miss the replicas that hold a write: they are cut off, slow, or not caught up yet.

    Empty for a store whose read and write quorums overlap. A server that stays down has lost what it alone held; but
    once R are down, their empty fallbacks can answer a read.
    """
    if run.is_settled:
        return []
    servers = servers_without_overlap(run)
    run = run.whole or run
    faults = [fault for fault in run.faults if _separates_replicas(fault) and not servers.isdisjoint(fault.nodes)]
    spans = [Span(fault.earliest_ns, run.fault_end_ns(fault)) for fault in faults]
    down_ns: dict[NodeId, int] = {}  # since when
    for observed in of_kinds(run.events, NodeStopped, NodeStarted):
        if observed.node in servers and isinstance(observed.event, NodeStopped):
            down_ns.setdefault(observed.node, observed.time_ns)
        elif observed.node in down_ns and observed.time_ns < run.asked_until_ns:
            spans.append(Span(down_ns.pop(observed.node), observed.time_ns))
    if _fallbacks_may_answer(run, servers, len(down_ns)):
        spans += [Span(since_ns, run.end_ns) for since_ns in down_ns.values()]
    if run.system_events is not None and HealthChanged not in run.system_events:
        return [Span(begin_ns, end_ns + UNSEEN_SUSPICIONS_NS) for begin_ns, end_ns in spans]
    if not spans:
        return []
    for node, span in _suspicions(run, servers):
        if span.begin_ns < (end_ns := min(span.end_ns, down_ns.get(node, span.end_ns))):
            spans.append(Span(span.begin_ns, end_ns))
    return spans


def _fallbacks_may_answer(run: Recording, servers: Set[NodeId], down: int) -> bool:
    """Whether a sloppy read quorum may consist only of servers that stand in for the `down` ones."""
    stores = (observed.event for observed in of_kinds(run.events, Configured) if observed.node in servers)
    spare = (len(servers) - store.n for store in stores if isinstance(store, Configured) and not store.strict)
    fallbacks = min(down, max(spare, default=0))
    return any(quorum.r <= fallbacks for facts in run.known_of.values() for quorum in facts.quorums.values())


def judged_servers(run: Recording) -> Sequence[NodeId]:
    """The servers of the stores that are judged: the service in focus, or else those that clients call."""
    topology = run.topology
    return topology.servers if topology.focus else topology.fellows(topology.clients)


def of_judged_stores(run: Recording) -> Recording:
    """The run with `known_of` limited to the judged stores; unchanged if clients call a service that is not a store."""
    judged = set(map(run.topology.service_of, judged_servers(run)))
    stores = {name: facts for name, facts in run.known_of.items() if name in judged and facts.quorums}
    return replace(run, known_of=stores) if len(stores) == len(judged) else run


def servers_without_overlap(run: Recording) -> set[NodeId]:
    """The servers of the judged stores, except stores whose read and write quorums overlap.

    An overlap does not count if a crash may have emptied the replica that the quorums share.
    """
    topology = run.topology
    stopped = {topology.service_of(observed.node) for observed in of_kinds(run.events, NodeStopped)}
    overlaps = {  # a user-defined store may report its quorums by this event
        topology.service_of(observed.node): store.strict and store.r + store.w > store.n
        for observed in of_kinds(run.events, Configured)
        if isinstance(store := observed.event, Configured)
    }
    for service, facts in run.known_of.items():
        if facts.quorums:
            overlaps[service] = all(
                quorum.overlap and not (quorum.forgets and service in stopped) for quorum in facts.quorums.values()
            )
    return {server for server in judged_servers(run) if not overlaps.get(topology.service_of(server))}


def _separates_replicas(fault: FaultRecord) -> bool:
    """Whether a fault loses or delays the work of running servers. Plain stops are counted from `NodeStopped`."""
    traits = fault.traits
    return traits.keeps_restarting or (traits.delays_replication and not traits.stops and not traits.is_command)


def _suspicions(run: Recording, servers: Set[NodeId]) -> Iterator[tuple[NodeId, Span]]:
    """The spans in which one of the servers suspects a node, and so sends it neither reads nor hints."""
    since_ns: dict[tuple[NodeId, NodeId], int] = {}  # by (observer, suspect)
    for observed in of_kinds(run.events, HealthChanged, NodeStopped):
        if not isinstance(event := observed.event, HealthChanged):
            ended = [pair for pair in since_ns if pair[0] == observed.node]
            yield from [(pair[1], Span(since_ns.pop(pair), observed.time_ns)) for pair in ended]
        elif event.health != "alive" and observed.node in servers:
            since_ns.setdefault((observed.node, event.node), observed.time_ns)
        elif (observed.node, event.node) in since_ns:
            yield event.node, Span(since_ns.pop((observed.node, event.node)), observed.time_ns)
    yield from ((node, Span(at_ns, run.end_ns)) for (_, node), at_ns in since_ns.items())
