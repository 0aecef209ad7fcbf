"""A part of the checker `commands`: a server keeps the place in the ring that the last command gave it."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.actors.events.members import DEAD_OWNER, PlaceChanged, RefusalWithdrawn, RemovalAccepted
from splitbrain.actors.events.replicas import Owned
from splitbrain.actors.message import NodeId
from splitbrain.actors.operator import CommandDone, CommandRefused
from splitbrain.cluster.journal import CommandGiven, NodeStarted, NodeStopped
from splitbrain.experiments.checkers.violation import Violation
from splitbrain.experiments.recording import Recording, of_kinds

LEAVING_SHARE = {"add_node": 0.0, "replace_node": 0.5, "remove_node": 1.0}
"""Step -> the share of its servers that leave. Its record lists them before those that join."""


class Order(NamedTuple):
    """What a command says of one server."""

    command: int
    is_member: bool
    text: str


def reversed_for_good(recording: Recording, until_ns: int) -> Iterator[Violation]:
    """The commands that were reported as done, and that a server moved against for good by `until_ns`.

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
            text = (
                f"{orders[node].text} was reported as done by {reporter}, "
                f"but the place of {name} in the ring has been '{last}' since {at_ns / 1e9:.3g} s"
            )
            yield disobeyed(text, recording, at_ns, done[node], node)


def reversed_late(recording: Recording, within_ns: int) -> Iterator[Violation]:
    """The done commands that a server moved against long afterwards, even if it has moved back since.

    Long: in between all servers ran without a fault for the bound, so that each could have heard of the command.
    """
    orders, done_ns = _last_orders(recording), dict[int, int]()
    refusals = (seen.event for seen in of_kinds(recording.events, CommandRefused))
    refused = {refusal.command for refusal in refusals if isinstance(refusal, CommandRefused) and refusal.is_final}
    for seen in of_kinds(recording.events, CommandDone, PlaceChanged):
        order, name = orders.get(seen.node), recording.topology.name(seen.node)
        match seen.event:
            case CommandDone(number) if number not in refused:
                done_ns.setdefault(number, seen.time_ns)
            case PlaceChanged(place) if order is not None and order.command in done_ns:
                is_against = place == ("left" if order.is_member else "normal")
                if is_against and _longest_calm_ns(recording, done_ns[order.command], seen.time_ns) >= within_ns:
                    text = (
                        f"{order.text} was reported as done, and all servers had had time to hear of it, but "
                        f"the place of {name} in the ring was '{place}' at {seen.time_ns / 1e9:.3g} s"
                    )
                    yield disobeyed(text, recording, seen.time_ns, seen.node)


def done_despite_refusal(recording: Recording, within_ns: int) -> Iterator[Violation]:
    """The commands that a server which they name had refused, and that were done long afterwards."""
    moved = {seen.node for seen in of_kinds(recording.events, PlaceChanged)}  # other systems may revive a command
    named, given = _named(recording), dict[int, tuple[str, tuple[NodeId, ...]]]()
    refused: dict[int, tuple[int, NodeId]] = {}
    for seen in of_kinds(recording.events, CommandGiven, CommandDone, CommandRefused, RefusalWithdrawn):
        match seen.event:
            case CommandGiven() as one if not moved.isdisjoint(nodes := named.get((one.fault, one.detail), ())):
                given[one.command] = (command_text(one, seen.time_ns), nodes)
            case CommandRefused(number, is_final=True) if number in given and seen.node in given[number][1]:
                refused.setdefault(number, (seen.time_ns, seen.node))
            case RefusalWithdrawn(number) if number in refused:
                if _longest_calm_ns(recording, refused[number][0], seen.time_ns) < within_ns:
                    del refused[number]
            case CommandDone(number) if number in given:
                text, _ = given.pop(number)
                at_ns, refuser = refused.get(number, (seen.time_ns, seen.node))
                if number in refused and _longest_calm_ns(recording, at_ns, seen.time_ns) >= within_ns:
                    text = (
                        f"{text} was refused by {recording.topology.name(refuser)} at {at_ns / 1e9:.3g} s, and done by "
                        f"{recording.topology.name(seen.node)} at {seen.time_ns / 1e9:.3g} s, "
                        "though all servers had had time to hear of the refusal"
                    )
                    yield disobeyed(text, recording, seen.time_ns, refuser, seen.node)


def refused_as_dead(recording: Recording, until_ns: int) -> Iterator[Violation]:
    """The removals that a running server had accepted by `until_ns`, and that ended as if it were dead.

    Runs of earlier releases have no `RemovalAccepted`, so their refusals stand.
    """
    orders = _last_orders(recording)
    accepted: dict[NodeId, int] = {}
    reasons: dict[NodeId, str] = {}  # of each server's own last refusal of its command
    done, refused = set[int](), set[int]()
    for seen in of_kinds(recording.events, RemovalAccepted, CommandDone, CommandRefused):
        own = orders[seen.node].command if seen.node in orders else None
        match seen.event:
            case RemovalAccepted(number) if number == own and seen.time_ns <= until_ns:
                accepted[seen.node] = seen.time_ns
            case CommandDone(number):
                done.add(number)
            case CommandRefused(number, reason):
                refused.add(number)
                reasons |= {seen.node: reason} if number == own else {}
    for node, at_ns in sorted(accepted.items()):
        name = recording.topology.name(node)
        if orders[node].command in refused - done and reasons.get(node) in (None, DEAD_OWNER.format(name)):
            text = (
                f"{orders[node].text} was refused and never done, "
                f"although {name} was running and had accepted it at {at_ns / 1e9:.3g} s"
            )
            yield disobeyed(text, recording, at_ns, node)


def empty_rings(recording: Recording, until_ns: int) -> Iterator[Violation]:
    """The servers whose ring has had no member since `until_ns`; earlier releases never report that."""
    empty_ns: dict[NodeId, int] = {}
    for seen in of_kinds(recording.events, Owned):
        if isinstance(seen.event, Owned) and seen.event.members:
            empty_ns.pop(seen.node, None)
        else:
            empty_ns.setdefault(seen.node, seen.time_ns)
    for node, at_ns in sorted(empty_ns.items()):
        if at_ns <= until_ns:
            text = f"the ring of {recording.topology.name(node)} has had no member since {at_ns / 1e9:.3g} s"
            yield disobeyed(text, recording, at_ns, node)


def disobeyed(text: str, recording: Recording, time_ns: int, *nodes: NodeId) -> Violation:
    """An outcome of an operator's command that these servers did not keep to."""
    names = tuple(map(recording.topology.name, dict.fromkeys(nodes)))
    return Violation(property="operators are obeyed", text=text, nodes=names, time_ns=time_ns)


def command_text(given: CommandGiven, at_ns: int) -> str:
    """A command in words."""
    return f"{given.fault} at {at_ns / 1e9:.3g} s ({'taking back: ' if given.takes_back >= 0 else ''}{given.detail})"


def _longest_calm_ns(recording: Recording, from_ns: int, until_ns: int) -> int:
    """The longest time between these two in which all servers were up, with no fault but changes of members."""
    faults = (one for one in recording.faults if one.fault not in LEAVING_SHARE)
    troubles = [(one.injected_ns, recording.fault_end_ns(one)) for one in faults]
    stopped_ns: dict[NodeId, int] = {}
    for seen in of_kinds(recording.events, NodeStopped, NodeStarted):
        if isinstance(seen.event, NodeStopped):
            stopped_ns.setdefault(seen.node, seen.time_ns)
        elif seen.node in stopped_ns:
            troubles.append((stopped_ns.pop(seen.node), seen.time_ns))
    troubles += [(at_ns, until_ns) for at_ns in (*stopped_ns.values(), until_ns)]
    longest_ns = 0
    for start_ns, end_ns in sorted(troubles):
        longest_ns = max(longest_ns, min(start_ns, until_ns) - from_ns)
        from_ns = max(from_ns, end_ns)
    return longest_ns


def _named(recording: Recording) -> dict[tuple[str, str], tuple[NodeId, ...]]:
    """The servers that a change of members names, by its step and its words."""
    return {(one.fault, one.detail): one.nodes for one in recording.faults if one.fault in LEAVING_SHARE}


def _last_orders(recording: Recording) -> dict[NodeId, Order]:
    """By server, what the last command that names it says; nothing if a later one names any of that one's servers."""
    named = _named(recording)
    orders: dict[NodeId, Order] = {}
    for seen in of_kinds(recording.events, CommandGiven):
        if not isinstance(given := seen.event, CommandGiven):
            continue
        if (nodes := named.get((given.fault, given.detail))) is None:
            return {}  # it may have named any server
        called_off = {orders[node].command for node in nodes if node in orders}
        orders = {node: order for node, order in orders.items() if order.command not in called_off}
        for index, node in enumerate(nodes):
            leaves = index < len(nodes) * LEAVING_SHARE[given.fault]
            orders[node] = Order(given.command, leaves == (given.takes_back >= 0), command_text(given, seen.time_ns))
    return orders
