"""The steps that a search may take within a fault model."""

from collections.abc import Iterable
from random import Random

from splitbrain.actors.message import NodeId
from splitbrain.cluster.order_steps import OrderStep
from splitbrain.cluster.sim.order import Sent
from splitbrain.experiments.tools.search.orders.fault_model import FaultModel, is_on
from splitbrain.experiments.tools.search.orders.run import LATEST_NS, OrderRun


class Moves:
    """Takes steps in one run, and skips those that the fault model excludes."""

    def __init__(self, run: OrderRun, model: FaultModel, rng: Random) -> None:
        self._run, self._model, self._nodes = run, model, run.loop.nodes
        most = len(model.crashing) if model.most_crashing is None else min(model.most_crashing, len(model.crashing))
        self._crashing = rng.sample(model.crashing, most)
        self.latest_ns = LATEST_NS if model.longest_ns is None else min(LATEST_NS, model.longest_ns)

    def restart(self, server: NodeId) -> None:
        if server in self._crashing and server in self._nodes:
            self._run.take(OrderStep("crash", server))
            self._run.take(OrderStep("start", server))

    def stall(self, server: NodeId) -> None:
        """Stall a server's disk. That is only a delay unless a crash may lose its unsynced writes."""
        if server in self._crashing and server not in self._model.keeping_writes:
            self._run.take(OrderStep("stall", server))

    def wait(self, time_ns: int) -> None:
        if 0 < time_ns <= self.latest_ns - self._run.loop.now_ns:
            self._run.take(OrderStep("wait", time_ns=time_ns))

    def timers(self, nodes: Iterable[NodeId]) -> list[tuple[int, NodeId, str]]:
        """The (deadline in ns, node, name) of each timer of these nodes that may fire next."""
        timers = []
        for number in nodes:
            if (node := self._nodes.get(number)) is not None and (deadlines := node.timer_deadlines):
                has_choice = self._run.any_timer or len(deadlines) == 1
                for name in deadlines if has_choice else (min(deadlines, key=deadlines.__getitem__),):
                    if deadlines[name] < self.latest_ns:
                        timers.append((deadlines[name], number, name))
        return timers

    def first_timer(self, nodes: Iterable[NodeId]) -> tuple[NodeId, str] | None:
        """The node and the name of the earliest of `timers`."""
        first, first_ns = None, self.latest_ns
        for number in nodes:
            if (node := self._nodes.get(number)) is not None:
                for name, due_ns in node.timer_deadlines.items():
                    if due_ns < first_ns:
                        first, first_ns = (number, name), due_ns
        return first

    def fire_last(self, server: NodeId) -> None:
        """Fire a server's last timer. If its others must come first, they are late, and so fire only once."""
        deadlines = self._nodes[server].timer_deadlines if server in self._nodes else {}
        if timers := [(due_ns, name) for name, due_ns in deadlines.items() if due_ns < self.latest_ns]:
            due_ns, name = max(timers)
            if not self._run.any_timer:
                self.wait(due_ns - self._run.loop.now_ns)
            self._run.take(OrderStep("timer", server, name=name))

    def may_repeat(self, sent: Sent) -> bool:
        """Whether a message between servers may arrive more than once."""
        return is_on(self._model.duplicates, sent.delivery)

    def drop(self, held: Iterable[Sent]) -> None:
        """Lose the pending ones of these messages inside a service, if a final phase would deliver them."""
        if self._run.subject.plan.final is None:
            return
        service_of = self._run.subject.topology.service_of
        for step in (sent.delivery for sent in held if sent.is_pending):
            if is_on(self._model.loses, step) and service_of(step.sender) == service_of(step.node):
                self._run.take(OrderStep("drop", step.node, step.sender, step.name, step.nth))
