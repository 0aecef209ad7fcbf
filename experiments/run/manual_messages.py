"""Turns a pending message that a caller holds, drops or delivers into the keys of that fault."""

from typing import Any

from splitbrain.cluster.engine.in_flight import type_of
from splitbrain.cluster.sim.control import SimControl
from splitbrain.cluster.sim.loop import SimLoop
from splitbrain.cluster.sim.pending import Pending
from splitbrain.experiments.text.bad_request import BadRequest


def message_keys(action: str, entry: Pending, loop: SimLoop) -> dict[str, Any]:
    """The keys by which the fault `action` names a message now. Raises BadRequest if it can't act on it."""
    if not isinstance(entry, Pending) or entry.kind != "message":
        given = entry.kind if isinstance(entry, Pending) else type(entry).__name__
        raise BadRequest(f"{action} takes a message, not a {given}; pass one entry of `pending()`")
    refusal = f"can't {action} {entry.name} from {entry.sender or 'a fault'} to {entry.node}"
    topology, in_flight = loop.setup.topology, SimControl(loop).in_flight
    ids = {topology.name(node): node for node in range(len(topology.regions))}
    name = type_of(entry.message)
    alike = []
    if entry.sender in ids and entry.node in ids:
        alike = in_flight.on_link(ids[entry.sender], ids[entry.node], name)
    for nth, due in enumerate(alike, 1):
        if due[1] == entry.number:
            if (reason := in_flight.why_not(action, due)) is not None:
                raise BadRequest(f"{refusal}: {reason}")
            return {"sender": entry.sender, "to": entry.node, "message": name, "nth": nth}
    raise BadRequest(f"{refusal}: {_why_not_in_flight(entry, loop.now_ns)}")


def _why_not_in_flight(entry: Pending, now_ns: int) -> str:
    if entry.sender in (None, entry.node):
        return "it crosses no link; pause the node to delay it"
    if entry.is_queued:
        return "it has arrived, and waits in the mailbox; hold it while it is in flight"
    if entry.number is None:
        return "it was still in its sender's buffer; use run_until to wait until it has a `number`"
    if entry.time_ns == now_ns - 1:
        return "it was scheduled for a nanosecond that had begun, and has arrived; hold it earlier"
    return "it is no longer in flight; `pending()` lists those that are"
