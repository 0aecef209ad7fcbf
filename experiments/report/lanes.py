"""The role of each server over time, and when it was down or paused: one lane for each server."""

from collections import Counter
from typing import Any

from splitbrain.actors.election import RoleChanged
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import DiskFailed, NodePaused, NodeResumed, NodeStarted, NodeStopped
from splitbrain.experiments.recording import Observed, Recording

LANES = 40  # servers that are drawn, at most
FEW = 12  # up to this many servers, all are drawn
SAMPLES = 3  # with more servers: how many without any change are drawn too


def lanes(run: Recording) -> dict[str, Any]:
    """One lane for each server, in order; of too many, those with the most changes, and a few others.

    Returns: "lanes": [{"name", "region", "spans": [[from ns, to ns, what, term or None]], "pauses": [[from, to]]}], in
        which `what` is leader, candidate, follower, up or down; "left_out": how many servers have none.
    """
    mine: dict[NodeId, list[Observed]] = {node: [] for node in run.topology.servers}
    for seen in run.events:
        if seen.node in mine and isinstance(
            seen.event, RoleChanged | NodeStarted | NodeStopped | NodePaused | NodeResumed | DiskFailed
        ):
            mine[seen.node].append(seen)
    busiest = [node for node, _ in Counter({node: len(seen) for node, seen in mine.items()}).most_common(LANES)]
    if len(mine) > FEW:
        changed = sum(len(mine[node]) > 1 for node in busiest)  # the first start is not a change
        busiest = busiest[: changed + SAMPLES]
    return {
        "lanes": [
            {"name": run.topology.name(node), "region": run.topology.regions[node], **_lane(mine[node], run.end_ns)}
            for node in sorted(busiest)
        ],
        "left_out": len(mine) - len(busiest),
    }


def _lane(seen: list[Observed], end_ns: int) -> dict[str, Any]:
    """The roles and states of one node, each with its time."""
    spans: list[list[Any]] = []
    pauses: list[list[int]] = []
    now: tuple[int, str, int | None] | None = None
    paused_ns: int | None = None
    for one in seen:
        event, time_ns = one.event, one.time_ns
        if isinstance(event, NodePaused):
            paused_ns = time_ns if paused_ns is None else paused_ns
        elif paused_ns is not None and isinstance(event, NodeResumed | NodeStopped):
            pauses.append([paused_ns, time_ns])
            paused_ns = None
        following = _following(event, now)
        if following is not None:
            if now is not None and time_ns > now[0]:
                spans.append([now[0], time_ns, now[1], now[2]])
            now = (time_ns, *following)
    if now is not None and end_ns > now[0]:
        spans.append([now[0], end_ns, now[1], now[2]])
    if paused_ns is not None:
        pauses.append([paused_ns, end_ns])
    return {"spans": spans, "pauses": pauses}


def _following(event: Any, now: tuple[int, str, int | None] | None) -> tuple[str, int | None] | None:
    """The role or state of a node after an event, with its term; None if the event changed neither."""
    if isinstance(event, RoleChanged):
        after: tuple[str, int | None] = (event.role, event.term)
    elif isinstance(event, NodeStopped | DiskFailed):
        after = ("down", None)
    elif isinstance(event, NodeStarted):
        after = ("up", None)
    else:
        return None
    return None if now is not None and now[1:] == after else after
