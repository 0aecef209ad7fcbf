"""Part of the checker `commands`: a server keeps the ring membership that the last command gave it."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.actors.events.members import DEAD_OWNER, PlaceChanged, RefusalWithdrawn, RemovalAccepted
from splitbrain.actors.events.replicas import Owned
from splitbrain.actors.message import Event, NodeId
from splitbrain.actors.operator import CommandDone, CommandRefused
from splitbrain.cluster.journal import CommandGiven, NodeStarted, NodeStopped
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording import Observed, Recording, of_kinds

LEAVING_SHARE = {"add_node": 0.0, "replace_node": 0.5, "remove_node": 1.0}
"""Step -> the share of its servers that leave. Its record lists them before those that join."""


class Order(NamedTuple):
    """The membership that a command requires of one server."""

    command: int
    is_member: bool
    text: str


def reversed_for_good(recording: Recording, until_ns: int) -> Iterator[Violation]:
    """The commands that were reported as done, but that a server had reversed for good by `until_ns`.

    A crash may lose the event by which a server returns to the required state. So a change counts only after the
    server's own last report, which it repeats after a crash; or, if only others have reported, after its last crash.
    """
    orders = _last_orders(recording)
    done: dict[NodeId, NodeId] = {}  # server -> who reported its command: itself, or else the first other one
    refused: set[NodeId] = set()
    moved: dict[NodeId, tuple[int, str]] = {}
    for observed in of_kinds(recording.events, CommandDone, CommandRefused, PlaceChanged, NodeStopped):
        node, order = observed.node, orders.get(observed.node)
        match observed.event:
            case CommandDone(number) | CommandRefused(number) if order is not None and order.command == number:
                (refused.discard if isinstance(observed.event, CommandDone) else refused.add)(node)
                done[node] = node
                moved.pop(node, None)
            case CommandDone(number):
                done = {named: node for named, candidate in orders.items() if candidate.command == number} | done
            case PlaceChanged(state) if node in done:
                moved[node] = (observed.time_ns, state)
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
    """The done commands that a server reversed much later, even if only for a while.

    "Much later" means that all servers ran without a fault for the bound in between, so each could know the command.
    """
    orders, done_ns = _last_orders(recording), dict[int, int]()
    refusals = (observed.event for observed in of_kinds(recording.events, CommandRefused))
    refused = {refusal.command for refusal in refusals if isinstance(refusal, CommandRefused) and refusal.is_final}
    for observed in of_kinds(recording.events, CommandDone, PlaceChanged):
        order, name = orders.get(observed.node), recording.topology.name(observed.node)
        match observed.event:
            case CommandDone(number) if number not in refused:
                done_ns.setdefault(number, observed.time_ns)
            case PlaceChanged(state) if order is not None and order.command in done_ns:
                is_against = state == ("left" if order.is_member else "normal")
                if (
                    is_against
                    and _longest_fault_free_ns(recording, done_ns[order.command], observed.time_ns) >= within_ns
                ):
                    text = (
                        f"{order.text} was reported as done, and all servers had had time to hear of it, but "
                        f"the place of {name} in the ring was '{state}' at {observed.time_ns / 1e9:.3g} s"
                    )
                    yield disobeyed(text, recording, observed.time_ns, observed.node)


def done_despite_refusal(recording: Recording, within_ns: int) -> Iterator[Violation]:
    """The commands that were done long after a server that they name had refused them."""
    # Only servers of a ring are judged: other systems may carry out a refused command later.
    moved = {observed.node for observed in of_kinds(recording.events, PlaceChanged)}
    named, given = _named(recording), dict[int, tuple[str, tuple[NodeId, ...]]]()
    refused: dict[int, tuple[int, NodeId]] = {}
    for observed in commands_then(recording, CommandDone, CommandRefused, RefusalWithdrawn):
        match observed.event:
            case CommandGiven() as event if not moved.isdisjoint(nodes := named.get((event.fault, event.detail), ())):
                given[event.command] = (command_text(event, observed.time_ns), nodes)
            case CommandRefused(number, is_final=True) if number in given and observed.node in given[number][1]:
                refused.setdefault(number, (observed.time_ns, observed.node))
            case RefusalWithdrawn(number) if number in refused:
                if _longest_fault_free_ns(recording, refused[number][0], observed.time_ns) < within_ns:
                    del refused[number]
            case CommandDone(number) if number in given:
                text, _ = given.pop(number)
                at_ns, refuser = refused.get(number, (observed.time_ns, observed.node))
                if number in refused and _longest_fault_free_ns(recording, at_ns, observed.time_ns) >= within_ns:
                    text = (
                        f"{text} was refused by {recording.topology.name(refuser)} at {at_ns / 1e9:.3g} s, and done by "
                        f"{recording.topology.name(observed.node)} at {observed.time_ns / 1e9:.3g} s, "
                        "though all servers had had time to hear of the refusal"
                    )
                    yield disobeyed(text, recording, observed.time_ns, refuser, observed.node)


def refused_as_dead(recording: Recording, until_ns: int) -> Iterator[Violation]:
    """The removals that a running server had accepted by `until_ns`, but that ended refused as if it were dead.

    In a recording without `RemovalAccepted`, all refusals stand.
    """
    orders = _last_orders(recording)
    accepted: dict[NodeId, int] = {}
    reasons: dict[NodeId, str] = {}  # of each server's own last refusal of its command
    done, refused = set[int](), set[int]()
    for observed in of_kinds(recording.events, RemovalAccepted, CommandDone, CommandRefused):
        own_command = orders[observed.node].command if observed.node in orders else None
        match observed.event:
            case RemovalAccepted(number) if number == own_command and observed.time_ns <= until_ns:
                accepted[observed.node] = observed.time_ns
            case CommandDone(number):
                done.add(number)
            case CommandRefused(number, reason):
                refused.add(number)
                reasons |= {observed.node: reason} if number == own_command else {}
    for node, at_ns in sorted(accepted.items()):
        name = recording.topology.name(node)
        if orders[node].command in refused - done and reasons.get(node) in (None, DEAD_OWNER.format(name)):
            text = (
                f"{orders[node].text} was refused and never done, "
                f"although {name} was running and had accepted it at {at_ns / 1e9:.3g} s"
            )
            yield disobeyed(text, recording, at_ns, node)


def empty_rings(recording: Recording, until_ns: int) -> Iterator[Violation]:
    """The servers whose ring has had no member since `until_ns`."""
    empty_ns: dict[NodeId, int] = {}
    for observed in of_kinds(recording.events, Owned):
        if isinstance(observed.event, Owned) and observed.event.members:
            empty_ns.pop(observed.node, None)
        else:
            empty_ns.setdefault(observed.node, observed.time_ns)
    for node, at_ns in sorted(empty_ns.items()):
        if at_ns <= until_ns:
            text = f"the ring of {recording.topology.name(node)} has had no member since {at_ns / 1e9:.3g} s"
            yield disobeyed(text, recording, at_ns, node)


def disobeyed(text: str, recording: Recording, time_ns: int, *nodes: NodeId) -> Violation:
    """The violation for a command whose reported outcome these servers contradicted."""
    names = tuple(map(recording.topology.name, dict.fromkeys(nodes)))
    return Violation(property="operators are obeyed", text=text, nodes=names, time_ns=time_ns)


def commands_then(recording: Recording, *outcomes: type[Event]) -> Iterator[Observed]:
    """Each `CommandGiven`, and then these events. In real time a server may answer before the command is recorded."""
    yield from of_kinds(recording.events, CommandGiven)
    yield from of_kinds(recording.events, *outcomes)


def command_text(given: CommandGiven, at_ns: int) -> str:
    """A command in words."""
    return f"{given.fault} at {at_ns / 1e9:.3g} s ({'taking back: ' if given.takes_back >= 0 else ''}{given.detail})"


def _longest_fault_free_ns(recording: Recording, from_ns: int, until_ns: int) -> int:
    """The longest span between these times with all servers up and no fault other than membership changes."""
    faults = (fault for fault in recording.faults if fault.fault not in LEAVING_SHARE)
    outages = [(fault.injected_ns, recording.fault_end_ns(fault)) for fault in faults]
    stopped_ns: dict[NodeId, int] = {}
    for observed in of_kinds(recording.events, NodeStopped, NodeStarted):
        if isinstance(observed.event, NodeStopped):
            stopped_ns.setdefault(observed.node, observed.time_ns)
        elif observed.node in stopped_ns:
            outages.append((stopped_ns.pop(observed.node), observed.time_ns))
    outages += [(at_ns, until_ns) for at_ns in (*stopped_ns.values(), until_ns)]
    longest_ns = 0
    for start_ns, end_ns in sorted(outages):
        longest_ns = max(longest_ns, min(start_ns, until_ns) - from_ns)
        from_ns = max(from_ns, end_ns)
    return longest_ns


def _named(recording: Recording) -> dict[tuple[str, str], tuple[NodeId, ...]]:
    """The servers that each membership change names, by (step, detail)."""
    return {(fault.fault, fault.detail): fault.nodes for fault in recording.faults if fault.fault in LEAVING_SHARE}


def _last_orders(recording: Recording) -> dict[NodeId, Order]:
    """By server, the order of the last command that names it, unless a later command overlaps that command."""
    named = _named(recording)
    orders: dict[NodeId, Order] = {}
    for observed in of_kinds(recording.events, CommandGiven):
        if not isinstance(given := observed.event, CommandGiven):
            continue
        if (nodes := named.get((given.fault, given.detail))) is None:
            return {}  # it may have named any server
        called_off = {orders[node].command for node in nodes if node in orders}
        orders = {node: order for node, order in orders.items() if order.command not in called_off}
        for index, node in enumerate(nodes):
            leaves = index < len(nodes) * LEAVING_SHARE[given.fault]
            orders[node] = Order(
                given.command, leaves == (given.takes_back >= 0), command_text(given, observed.time_ns)
            )
    return orders
