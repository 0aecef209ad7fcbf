"""The role of each server over time, and when it was down or paused: one lane for each server."""

from collections import Counter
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
    busiest = [
        node
        for node, _ in Counter({node: len(observed) for node, observed in events_by_node.items()}).most_common(LANES)
    ]
    if len(events_by_node) > FEW:
        changed = sum(len(events_by_node[node]) > 1 for node in busiest)  # the first start is not a change
        busiest = busiest[: changed + SAMPLES]
    return {
        "lanes": [
            {
                "name": run.topology.name(node),
                "region": run.topology.regions[node],
                **_lane(events_by_node[node], run.end_ns),
            }
            for node in sorted(busiest)
        ],
        "left_out": len(events_by_node) - len(busiest),
    }


def absences(run: Recording) -> list[Absence]:
    """Each interval in which a server was down or paused."""
    found = []
    for node, events in _events_by_node(run).items():
        lane = _lane(events, run.end_ns)
        found += [Absence(node, "down", start, end) for start, end, state, _ in lane["spans"] if state == "down"]
        found += [Absence(node, "paused", start, end) for start, end in lane["pauses"]]
    return found


def _events_by_node(run: Recording) -> dict[NodeId, list[Observed]]:
    events_by_node: dict[NodeId, list[Observed]] = {node: [] for node in run.topology.servers}
    for observed in run.events:
        if observed.node in events_by_node and isinstance(
            observed.event, RoleChanged | NodeStarted | NodeStopped | NodePaused | NodeResumed | DiskFailed
        ):
            events_by_node[observed.node].append(observed)
    return events_by_node


def _lane(events: list[Observed], end_ns: int) -> dict[str, Any]:
    """Turn one node's events into spans of roles and states, and pauses."""
    spans: list[list[Any]] = []
    pauses: list[list[int]] = []
    current: tuple[int, str, int | None] | None = None
    paused_ns: int | None = None
    for observed in events:
        event, time_ns = observed.event, observed.time_ns
        if isinstance(event, NodePaused):
            paused_ns = time_ns if paused_ns is None else paused_ns
        elif paused_ns is not None and isinstance(event, NodeResumed | NodeStopped):
            pauses.append([paused_ns, time_ns])
            paused_ns = None
        following = _state_after(event, current)
        if following is not None:
            if current is not None and time_ns > current[0]:
                spans.append([current[0], time_ns, current[1], current[2]])
            current = (time_ns, *following)
    if current is not None and end_ns > current[0]:
        spans.append([current[0], end_ns, current[1], current[2]])
    if paused_ns is not None:
        pauses.append([paused_ns, end_ns])
    return {"spans": spans, "pauses": pauses}


def _state_after(event: Any, current: tuple[int, str, int | None] | None) -> tuple[str, int | None] | None:
    """The role or state of a node after an event, with its term; None if the event changed neither."""
    if isinstance(event, RoleChanged):
        after: tuple[str, int | None] = (event.role, event.term)
    elif isinstance(event, NodeStopped | DiskFailed):
        after = ("down", None)
    elif isinstance(event, NodeStarted):
        after = ("up", None)
    else:
        return None
    return None if current is not None and current[1:] == after else after
