"""A play: a run that a user continues from one of its steps. The moves become the steps of an order.

A move is a list that begins with its action. A message is its index in `Order.sent`, and a node is its id:

    deliver|drop|double|hold|release MESSAGE      timer NODE NAME      crash|start|stall|sync NODE
    cut|heal NODE NODE      request CLIENT SERVER FUNCTION KEY VALUE

`hold` and `double` only decide what is offered: an order holds all that it does not deliver, and may deliver twice.
"""

import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any, TypeAlias

import msgspec

from splitbrain.actors.message import NodeId, Value
from splitbrain.actors.settings import MS
from splitbrain.actors.unchanging import with_tuples
from splitbrain.cluster.engine.due import ORDER
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import Order
from splitbrain.cluster.sim.simulation import Phase
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.document import composed
from splitbrain.experiments.define.spec.order import NEXT_CALL
from splitbrain.experiments.define.spec.overrides import assigned
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.tools.debug.debugger.play_plan import functions_of
from splitbrain.experiments.tools.debug.debugger.run import CapturedRun, Progress
from splitbrain.experiments.tools.search.orders.run import LATEST_NS

MOST_MOVES = 200  # of one `settle`, since some systems never fall silent
MOST_STEPS = 50_000  # that one move may cause, by messages of nodes to themselves

Move: TypeAlias = list[Any]


class Play:
    """A run that waits for its next move."""

    def __init__(self, plan: Plan, origin: int, progress: Progress, *, first: int) -> None:
        """Run a plan of `play_plan` to the end of its order, and record from step `first`. Raises BadRequest."""
        self.origin = origin
        self.moves: list[Move] = []
        self.starts: list[int] = []  # for each move, the number of the last step before it
        self.held: set[int] = set()
        self.copies: Counter[int] = Counter()  # of each message, besides the one that the order has pending
        self.run = CapturedRun(plan, progress, first=first, needed=sys.maxsize)
        self.run.run_until(self._waits)
        if self.run.order is None or (last := self.run.capture.count) < origin:
            self.run.close()
            if self.run.order is None:
                raise BadRequest(f"the run ends with step {origin}; play from an earlier one")
            raise BadRequest(
                f"step {origin} comes after this run's own interleaving; play from step {last} or an earlier one"
            )
        self.order: Order = self.run.order
        self.has_final = plan.final is not None and (self.run.simulator.phase < Phase.DRAIN or self.run.has_ended)

    def _waits(self) -> bool:
        order, entry = self.run.loop.order, self.run.simulator.next_entry()
        return order is not None and not order.has_steps_left and entry is not None and entry[2] == ORDER

    # what is possible

    def pending(self) -> dict[int, int]:
        """The messages that are under way, each with its number of copies."""
        sends = enumerate(self.order.sent)
        return {index: count for index, sent in sends if (count := sent.is_pending + self.copies[index])}

    def timers(self) -> list[tuple[int, NodeId, str]]:
        """(deadline in ns, node, name) of each timer that can be fired, the earliest first."""
        nodes = self.run.loop.nodes.values()
        timers = ((due_ns, node.id, name) for node in nodes for name, due_ns in node.timer_deadlines.items())
        return sorted(timer for timer in timers if timer[0] < LATEST_NS)

    def syncing(self) -> list[NodeId]:
        """The servers whose sync was under way when the play began, and which no move has stalled."""
        stalled = {step.node for step in self.order.taken if step.action == "stall"}
        return [node.id for node in self.run.loop.nodes.values() if not node.at_once and node.id not in stalled]

    def _prompt_moves(self) -> Iterator[Move]:
        """The moves that need no time to pass, in the order in which a fast cluster would make them."""
        yield from (["sync", node] for node in self.syncing())
        for due_ns, node, name in self.timers():
            if (setter := self.run.capture.setter_of(node, name)) is not None and due_ns - setter.time_ns < MS:
                yield ["timer", node, name]
        for index in self.pending():
            if index not in self.held and self.order.is_possible(self.order.sent[index].delivery):
                yield ["deliver", index]

    # moves

    def act(self, action: Move) -> None:
        """Make a move, after the timers that must fire first. `next` and `settle` choose moves. Raises BadRequest."""
        if action == ["settle"]:
            most = len(self.moves) + MOST_MOVES
            while len(self.moves) < most and not self.run.has_ended and (move := next(self._prompt_moves(), None)):
                self.act(move)
        elif action == ["next"]:
            timer = next((["timer", node, name] for _, node, name in self.timers()), None)
            if (move := next(self._prompt_moves(), timer)) is None:
                raise BadRequest("nothing can be delivered and no timer is set; send a request, or release a message")
            self.act(move)
        else:
            step = self._step_of(action)
            while step is not None and (first := self.order.timer_before(step)) is not None:
                self.apply(["timer", first.node, first.name])
                if self.run.has_ended or not self.order.is_possible(step):
                    return
            self.apply(action)

    def apply(self, move: Move) -> None:
        """Make exactly this move. Raises BadRequest if it is not possible."""
        step, capture = self._step_of(move), self.run.capture
        self.moves.append(move)
        self.starts.append(capture.count)
        self._count_copies(move)
        if step is not None:
            self.order.add(step)
            self.run.run_until(lambda: self._waits() or capture.count > self.starts[-1] + MOST_STEPS)
            if not (self._waits() or self.run.has_ended):
                raise BadRequest(f"this move does not end: nodes have sent themselves {MOST_STEPS:,} messages")

    def _count_copies(self, move: Move) -> None:
        match move:
            case ["hold", index]:
                self.held.add(index)
            case ["release", index]:
                self.held.discard(index)
            case ["double", index]:
                self.copies[index] += 1
            case ["deliver" | "drop", index] if not self.order.sent[index].is_pending:
                self.copies[index] -= 1
            case ["cut", *ends]:
                for index in list(self.copies):
                    delivery = self.order.sent[index].delivery
                    if {delivery.sender, delivery.node} == set(ends):
                        del self.copies[index]

    def _step_of(self, move: Move) -> OrderStep | None:
        """The order's step for a move, if it has one. Raises BadRequest if the move is not possible."""
        topology, step = self.run.topology, None
        nodes = range(len(topology.regions))
        if self.run.has_ended:
            raise BadRequest("the run has ended; undo the last move")
        match move:
            case ["hold" | "release", int(index)] if index in self.pending():
                return None
            case ["double", int(index)] if index in self.pending() and self.run.loop.tcp is None:
                return None
            case ["deliver" | "drop" as action, int(index)] if index in self.pending():
                step = msgspec.structs.replace(self.order.sent[index].delivery, action=action)
            case ["timer", int(node), str(name)]:
                step = OrderStep("timer", node, name=name)
            case ["crash" | "start" | "stall" | "sync" as action, int(node)] if node in topology.servers:
                step = OrderStep(action, node)
            case ["cut" | "heal" as action, int(node), int(other)] if len({node, other} & {*nodes}) == 2:
                step = OrderStep(action, node, other)
            case ["request", int(client), int(server), str(), str(), str()] if client in topology.clients:
                step = self._request(client, server, move[3:])
        if step is None or not self.order.is_possible(step):
            raise BadRequest(f"move {len(self.moves) + 1} ({' '.join(map(str, move))}) is not possible in this run")
        return step

    def _request(self, client: NodeId, server: NodeId, call: Sequence[str]) -> OrderStep | None:
        function, key, text = call
        if function not in functions_of(self.run.loop.setup, client):
            return None
        if function == NEXT_CALL:
            return OrderStep("request", server, client)
        try:
            value = assigned("value", text).plain()["value"]
            msgspec.convert(value, Value)
        except InvalidFile, msgspec.ValidationError:
            raise BadRequest(f"{text!r} is not a value; write a number, a string, or a list such as [1, 2]") from None
        if function == "cas" and not (isinstance(value, list) and len(value) == 2):
            raise BadRequest("cas takes two values; write [expected, new]")
        return OrderStep("request", server, client, function, key=composed(key), value=with_tuples(value))
