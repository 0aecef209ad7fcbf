"""A part of the checker `commands`: a server keeps the place in the ring that the last command gave it."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.actors.events.members import PlaceChanged
from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import CommandDone, CommandRefused
from splitbrain.cluster.journal import CommandGiven, NodeStopped
from splitbrain.experiments.recording import Recording, of_kinds

LEAVING_SHARE = {"add_node": 0.0, "replace_node": 0.5, "remove_node": 1.0}
"""Step -> the share of its servers that leave. Its record lists them before those that join."""


class Order(NamedTuple):
    """What a command says of one server."""

    command: int
    is_member: bool
    text: str


def done_but_not_kept(recording: Recording, until_ns: int) -> Iterator[str]:
    """Descriptions of the commands that were reported as done, and that a server moved against for good by `until_ns`.

    A crash may swallow the event of a move back. So only a move after the server's own last report counts, since it
    reports the end again after a crash; or, if only others have reported, a move after its last crash.
    """
    orders = _last_orders(recording)
    done: dict[NodeId, NodeId] = {}  # server -> who reported its command: itself, or else the first other one
    refused: set[NodeId] = set()
    moved: dict[NodeId, tuple[int, str]] = {}
    for seen in of_kinds(recording.events, CommandDone, CommandRefused, PlaceChanged, NodeStopped):
        node, order = seen.node, orders.get(seen.node)
        match seen.event:
            case CommandDone(number) | CommandRefused(number) if order is not None and order.command == number:
                (refused.discard if isinstance(seen.event, CommandDone) else refused.add)(node)
                done[node] = node
                moved.pop(node, None)
            case CommandDone(number):
                done = {named: node for named, one in orders.items() if one.command == number} | done
            case PlaceChanged(place) if node in done:
                moved[node] = (seen.time_ns, place)
            case NodeStopped() if done.get(node) != node:
                moved.pop(node, None)
    for node, (at_ns, last) in sorted(moved.items()):
        if node not in refused and at_ns <= until_ns and (last in ("joining", "normal")) != orders[node].is_member:
            reporter, name = recording.topology.name(done[node]), recording.topology.name(node)
            yield (
                f"{orders[node].text} was reported as done by {reporter}, "
                f"but the place of {name} in the ring has been '{last}' since {at_ns / 1e9:.3g} s"
            )


def _last_orders(recording: Recording) -> dict[NodeId, Order]:
    """By server, what the last command that names it says; nothing if a later one names any of that one's servers."""
    named = {(one.fault, one.detail): one.nodes for one in recording.faults if one.fault in LEAVING_SHARE}
    orders: dict[NodeId, Order] = {}
    for seen in of_kinds(recording.events, CommandGiven):
        if not isinstance(given := seen.event, CommandGiven):
            continue
        if (nodes := named.get((given.fault, given.detail))) is None:
            return {}  # it may have named any server
        called_off = {orders[node].command for node in nodes if node in orders}
        orders = {node: order for node, order in orders.items() if order.command not in called_off}
        is_back = given.takes_back >= 0
        text = f"{given.fault} at {seen.time_ns / 1e9:.3g} s ({'taking back: ' if is_back else ''}{given.detail})"
        for index, node in enumerate(nodes):
            leaves = index < len(nodes) * LEAVING_SHARE[given.fault]
            orders[node] = Order(given.command, leaves == is_back, text)
    return orders
