"""When links were silent, and when they only lost some messages, by what the faults did to them.

A link is *silent*, and counts as a cut, if it loses nearly all messages, is in the down period of a slow flap, or
delays messages for longer than anyone waits. A *trouble* is the record of what one fault did to some links.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby, product
from typing import NamedTuple

from splitbrain.actors.settings import MS
from splitbrain.chaos.faults import FAULTS
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.schedule import every_step, fault_of
from splitbrain.cluster.models.latency import Profile
from splitbrain.cluster.models.link_rule import LinkRule, LinkTrouble, troubles_of
from splitbrain.cluster.topology import Topology
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.define.plan.plan import ServicePlan
from splitbrain.experiments.measure.recording import FaultRecord, Recording
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.causes.conditions import STALL_NS, Cut, Nodes

SILENT_LOSS = 0.95  # a link that loses this share of its messages counts as cut
LEAST_FLAP_NS = 200 * MS  # a link that flaps faster counts as lossy, not as cut
FAST_FLAP_LOSS = 0.5  # the share that such a link loses, since it is down half of the time


class LossyLinks(NamedTuple):
    """Links that lose some of their messages."""

    span: Span
    sources: Nodes
    targets: Nodes
    share: float  # of the messages that are lost


def cuts_of(plan: Plan, recording: Recording) -> Iterator[tuple[Span, Cut]]:
    """The links that delivered hardly any message in time."""
    for span, trouble in _troubles(plan, recording):
        cut = _ends(trouble, recording.topology)
        sources, targets = cut
        if not sources or not targets:
            continue
        if trouble.loss >= SILENT_LOSS:
            yield span, cut
        elif trouble.flap_ns >= LEAST_FLAP_NS:
            yield from ((down, cut) for down in _down_periods(span, trouble.flap_ns))
        elif trouble.delay_ns >= STALL_NS:
            yield from _cuts_by_delay(plan, recording, span, trouble)


def lossy_links(plan: Plan, recording: Recording) -> Iterator[LossyLinks]:
    """The links that lost some messages, but too few to count as cut."""
    for span, trouble in _troubles(plan, recording):
        share = FAST_FLAP_LOSS if 0 < trouble.flap_ns < LEAST_FLAP_NS else trouble.loss
        if 0 < share < SILENT_LOSS:
            yield LossyLinks(span, *_ends(trouble, recording.topology), share)


def _ends(trouble: LinkTrouble, topology: Topology) -> Cut:
    """The sources and the targets of the troubled links, without the clients if faults spare them."""
    spared = topology.clients if topology.spares_clients else ()
    return frozenset(trouble.sources).difference(spared), frozenset(trouble.targets).difference(spared)


def _down_periods(span: Span, flap_ns: int) -> Iterator[Span]:
    """A flapping link is down in every second period, counted from the start of the run."""
    for begin_ns in range(span.begin_ns - span.begin_ns % flap_ns, span.end_ns, flap_ns):
        if (begin_ns // flap_ns) % 2 == 1:
            yield Span(max(span.begin_ns, begin_ns), min(span.end_ns, begin_ns + flap_ns))


def _cuts_by_delay(plan: Plan, recording: Recording, span: Span, trouble: LinkTrouble) -> Iterator[tuple[Span, Cut]]:
    """A delay silences a link if it outlasts its fault, or the timeouts at both ends.

    Say that a fault lasts from 3 s to 8 s, and the longer timeout is 2 s. A delay of 1.9 s only slows the link. One of
    2.5 s cuts it from 3 s to 8.5 s: messages sent after the heal queue behind the delayed ones until 10.5 s, so those
    sent before 8.5 s still time out.
    """
    timeouts_ns = _timeouts_ns(plan, recording)
    queued_ns = 0 if _may_overtake(plan) else trouble.queued_ns
    all_sources, all_targets = _ends(trouble, recording.topology)
    pairs = product(_by_timeout(all_sources, timeouts_ns), _by_timeout(all_targets, timeouts_ns))
    for (source_timeout_ns, sources), (target_timeout_ns, targets) in pairs:
        known_ns = [timeout_ns for timeout_ns in (source_timeout_ns, target_timeout_ns) if timeout_ns is not None]
        longer_timeout_ns = max(known_ns, default=recording.end_ns)
        patience_ns = min(span.length_ns, longer_timeout_ns)  # the least delay that is a cut
        if trouble.delay_ns >= patience_ns:
            after_heal_ns = max(0, queued_ns - patience_ns)
            yield Span(span.begin_ns, span.end_ns + after_heal_ns), (sources, targets)


def _may_overtake(plan: Plan) -> bool:
    """Whether a message may arrive before an earlier one on its link, so that none queues behind a delayed one.

    That is so if the latency profile draws each delay from a distribution; see `UnorderedLink`.
    """
    latency = plan.cluster.latency
    return isinstance(latency, Profile) and bool(latency.distribution or latency.one_way)


def _by_timeout(nodes: Nodes, timeouts_ns: Sequence[int | None]) -> list[tuple[int | None, Nodes]]:
    """Divides some nodes into sets with one timeout. Returns pairs of that timeout in ns and the set.

    Sets keep the cuts few: one for each pair of services, not for each pair of nodes. It is enough to join nodes that
    follow each other by id, since the servers of a service have consecutive ids and one timeout, as have the clients.
    """
    consecutive = groupby(sorted(nodes), key=lambda node: timeouts_ns[node])
    return [(timeout_ns, frozenset(alike)) for timeout_ns, alike in consecutive]


def _timeouts_ns(plan: Plan, recording: Recording) -> list[int | None]:
    """By node id, how long each node may wait for another; None if that is not known."""
    timeouts_ns: list[int | None] = []
    for part in plan.parts:
        timeouts_ns += [_server_timeout_ns(recording, part)] * part.servers
    client_timeout_ns = max((workload.timeout_ns for workload in workloads_of(plan)), default=None)
    return timeouts_ns + [client_timeout_ns] * len(recording.topology.clients)


def _server_timeout_ns(recording: Recording, part: ServicePlan) -> int | None:
    """How long a server of a service may wait for another node; None if that is not known."""
    known = recording.known_of.get(part.name)
    if known is None:
        return None
    # In a store with quorums, a request waits only for the coordinator's timeout. The store's longest duration may be
    # that of a task for which no request waits, such as the spreading of a ring change.
    coordinator_timeout_ns: int | None = part.system.settings.get("timeout_ns")
    if known.quorums and coordinator_timeout_ns:
        return coordinator_timeout_ns
    return known.longest_timeout_ns or None  # it is 0 if the system has no durations


def _troubles(plan: Plan, recording: Recording) -> Iterator[tuple[Span, LinkTrouble]]:
    """What each fault did to links, and when."""
    for fault in recording.faults:
        whole = Span(fault.injected_ns, recording.fault_end_ns(fault))
        for trouble in fault.troubles or troubles_of(_planned_rules(plan, fault), *whole):
            begin_ns = max(whole.begin_ns, trouble.begin_ns)  # on Ray, a rule takes a while to reach the hosts
            if begin_ns < trouble.end_ns:
                yield Span(begin_ns, trouble.end_ns), trouble


def _planned_rules(plan: Plan, fault: FaultRecord) -> list[LinkRule]:
    """The rules of a built-in fault, for when no heal has recorded them."""
    if not fault.links:
        return []
    if fault.traits.splits_network or fault.traits.mutes_nodes:
        return [LinkRule(sources=tuple(sources), targets=tuple(targets), drop=True) for sources, targets in fault.links]
    if not fault.key or fault.fault not in FAULTS:
        return []
    steps = [step for step in every_step(plan.chaos) if (step.fault, step.key) == (fault.fault, fault.key)]
    planned = fault_of(steps[0]) if len(steps) == 1 else None
    if isinstance(planned, LinkFault):
        return [planned.rule(sources, targets) for sources, targets in fault.links]
    return []
