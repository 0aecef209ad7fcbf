"""The role of each server over time, and when it was down or paused: one lane for each server."""

from itertools import pairwise
from typing import Any, NamedTuple

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import DiskFailed, NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.experiments.measure.recording import Observed, Recording

LANES = 40  # the maximum number of servers that are drawn
FEW = 12  # up to this many servers, all are drawn
SAMPLES = 3  # with more servers, this many unchanged ones are drawn too


class Absence(NamedTuple):
    """An interval in which a server does no work."""

    node: NodeId
    state: str  # down or paused
    start_ns: int
    end_ns: int


def lanes(run: Recording) -> dict[str, Any]:
    """One lane per server. In a large cluster, only those with the most changes, plus a few unchanged ones.

    Returns: "lanes": [{"name", "region", "spans": [[from ns, to ns, what, term or None]], "pauses": [[from, to]]}], in
        which `what` is leader, candidate, follower, up or down; "left_out": how many servers have none.
    """
    events_by_node = _events_by_node(run)
    busiest = sorted(events_by_node, key=lambda node: len(events_by_node[node]), reverse=True)[:LANES]
    if len(events_by_node) > FEW:
        changed = sum(len(events_by_node[node]) > 1 for node in busiest)  # the first start is not a change
        busiest = busiest[: changed + SAMPLES]
    drawn = []
    for node in sorted(busiest):
        events, place = events_by_node[node], {"name": run.topology.name(node), "region": run.topology.regions[node]}
        drawn.append({**place, "spans": _spans(events, run.end_ns), "pauses": _pauses(events, run.end_ns)})
    return {"lanes": drawn, "left_out": len(events_by_node) - len(busiest)}


def absences(run: Recording) -> list[Absence]:
    """Each interval in which a server was down or paused."""
    found = []
    for node, events in _events_by_node(run).items():
        spans, pauses = _spans(events, run.end_ns), _pauses(events, run.end_ns)
        found += [Absence(node, "down", start, end) for start, end, state, _ in spans if state == "down"]
        found += [Absence(node, "paused", start, end) for start, end in pauses]
    return found


def _events_by_node(run: Recording) -> dict[NodeId, list[Observed]]:
    events_by_node: dict[NodeId, list[Observed]] = {node: [] for node in run.topology.servers}
    for observed in run.events:
        if observed.node in events_by_node and isinstance(
            observed.event, RoleChanged | NodeStarted | NodeStopped | NodePaused | NodeResumed | DiskFailed
        ):
            events_by_node[observed.node].append(observed)
    return events_by_node


def _spans(events: list[Observed], end_ns: int) -> list[list[Any]]:
    """[from, to, role or state, term] for each time in which these stayed the same on one node."""
    starts_ns: list[int] = []
    states: list[tuple[str, int | None]] = []
    for observed in events:
        if (state := _state_after(observed.event)) and (not states or state != states[-1]):
            starts_ns.append(observed.time_ns)
            states.append(state)
    spans = zip(pairwise([*starts_ns, end_ns]), states, strict=True)
    return [[start, end, *state] for (start, end), state in spans if end > start]


def _state_after(event: Any) -> tuple[str, int | None] | None:
    """The role or state of a node after an event, with its term; None if the event sets neither."""
    if isinstance(event, RoleChanged):
        return event.role, event.term
    if isinstance(event, NodeStopped | DiskFailed):
        return "down", None
    return ("up", None) if isinstance(event, NodeStarted) else None


def _pauses(events: list[Observed], end_ns: int) -> list[list[int]]:
    """[from, to] for each pause of one node."""
    pauses, paused_ns = [], None
    for observed in events:
        if paused_ns is None and isinstance(observed.event, NodePaused):
            paused_ns = observed.time_ns
        elif paused_ns is not None and isinstance(observed.event, NodeResumed | NodeStopped):
            pauses.append([paused_ns, observed.time_ns])
            paused_ns = None
    return pauses if paused_ns is None else [*pauses, [paused_ns, end_ns]]
