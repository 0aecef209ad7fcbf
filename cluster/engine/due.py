"""The entries of a loop's heap, ordered by due time, and their kinds."""

from typing import Any, TypeAlias

from splitbrain.actors.message import NodeId

DELIVER, TIMER, SYNCED, SERVED, DETOURS, CALL, STOP, FAIL, TURN = range(9)

Due: TypeAlias = tuple[int, int, int, NodeId, int, Any]
"""(time ns, sequence number, kind, node, sender, payload).

The payload is a message, a timer's name, a sync's (incarnation, mark), or, for SERVED, the node's incarnation. For a
TIMER the sender field holds the wake-up's time. For a TURN it holds the host's number, and the payload the next stage.
"""
