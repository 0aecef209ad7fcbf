"""Maps a heap entry to the key by which a script names it; see `splitbrain.cluster.steering`."""

from typing import Any

from splitbrain.actors.message import NodeId
from splitbrain.cluster.engine.due import DELIVER, DETOURS, FAIL, SERVED, SYNCED, TCP, TIMER

KINDS = {
    DELIVER: "deliver", TIMER: "timer", SYNCED: "synced", SERVED: "served", FAIL: "fail", DETOURS: "detours",
    TCP: "tcp",
}  # fmt: skip


def key_of(kind: int, node: NodeId, sender: int, what: Any) -> tuple[str, NodeId, int, str, Any]:
    """The fields that identify a heap entry in a script: (kind, node, sender, name, payload)."""
    kind_name = KINDS[kind]
    if kind == DELIVER:
        return kind_name, node, sender, type(what).__name__, None
    if kind == TIMER:
        return kind_name, node, sender, what, None  # the sender field holds the time that it was set for
    if kind in (SYNCED, FAIL):
        return kind_name, node, -1, "", tuple(what[:2])  # leaves out the end offset that a real disk adds
    return kind_name, node, -1, "", what
