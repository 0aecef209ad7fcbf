"""The moves between two states of a search, and the steps of an order that take them."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

from splitbrain.actors.message import NodeId
from splitbrain.actors.workload import Call
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.experiments.tools.search.explore.lone_node import Input
from splitbrain.experiments.tools.search.explore.start import Start, next_delivery
from splitbrain.experiments.tools.search.explore.transitions import Transition
from splitbrain.experiments.tools.search.explore.zone import Guard

Lost: TypeAlias = tuple[tuple[NodeId, int], ...]
"""(receiver, input) of the messages that are lost with their connections."""


class Move(NamedTuple):
    """One step. A `duplicate` delivers a message and leaves it in flight; a `repeat` one that the prefix delivered."""

    action: str
    node: NodeId
    given: int  # the node's input
    transition: Transition | None = None  # None for a drop or a reset
    guards: tuple[Guard, ...] = ()  # the times at which invariants have the outcome that they had
    lost: Lost = ()  # before the step

    @property
    def stalls(self) -> bool:
        return self.transition is not None and self.transition.stalls

    @property
    def steps(self) -> int:
        """How many steps of an order it takes."""
        return len(self.lost) + self.stalls + {"restart": 2, "reset": 0}.get(self.action, 1)


def steps_of(
    path: Sequence[Move], waits_ns: Sequence[int], *, start: Start, inputs: Sequence[Input]
) -> Iterator[OrderStep]:
    """The steps that take the moves of a path, each after its wait."""
    counts = start.counts.copy()
    flying: dict[tuple[NodeId, int], list[OrderStep]] = defaultdict(list)  # (receiver, input) -> their deliveries
    for step, sent in start.flying.items():
        flying[step.node, sent.given].append(step)
    for move, wait_ns in zip(path, waits_ns, strict=True):
        node, what, alike = move.node, inputs[move.given].what, flying[move.node, move.given]
        yield from (replace(flying[message].pop(), action="drop") for message in move.lost)
        if move.stalls:
            yield OrderStep("stall", node)
        if wait_ns:
            yield OrderStep("wait", time_ns=wait_ns)
        match move.action:
            case "deliver" | "drop":
                yield replace(alike.pop(0), action=move.action)
            case "duplicate":
                yield alike[0]
            case "repeat":
                yield start.arrived[node, move.given]
            case "request":
                call = what.call or Call("", "", None)
                yield OrderStep("request", what.server, node, call.function, key=call.key, value=call.value)
            case "timer":
                yield OrderStep("timer", node, name=what)
            case "sync":
                yield OrderStep("sync", node)
            case "restart":
                yield from (OrderStep("crash", node), OrderStep("start", node))
        if move.transition is None:
            continue
        for receiver, given in move.transition.sent:
            flying[receiver, given].append(next_delivery(counts, receiver, inputs[given]))
