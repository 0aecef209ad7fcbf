"""A SimPy baseline that runs the same handlers in two ways: idiomatically, and with the least overhead."""

from typing import Any

import simpy

from splitbrain.actors.message import Message, NodeId
from splitbrain.benchmarks.heap_loop import TRIP_NS, BareNode, HeapLoop
from splitbrain.cluster.fabric import Setup


class SimpyNode(BareNode):
    """The node API over a SimPy environment. Without timers: the ring sets none."""

    loop: SimpyLoop

    def send(self, to: NodeId, message: Message) -> None:
        trip = self.loop.environment.timeout(TRIP_NS, (to, self.id, message))
        trip.callbacks.append(self.loop.arrived)


class SimpyLoop(HeapLoop):
    """Idiomatic SimPy: each node is a process that takes messages from its own `Store`."""

    node_kind = SimpyNode

    def __init__(self, setup: Setup) -> None:
        self.environment = simpy.Environment()
        self.delivered = 0
        self.inboxes = [simpy.Store(self.environment) for _ in setup.actors]
        super().__init__(setup)
        for node in range(len(setup.actors)):
            self.environment.process(self.serve(node))

    def arrived(self, trip: Any) -> None:
        """Put a message that has arrived into its receiver's store."""
        self.inboxes[trip.value[0]].put(trip.value)

    def serve(self, node: NodeId) -> Any:
        """A node's process."""
        actor, inbox = self.actors[node], self.inboxes[node]
        while True:
            _, sender, message = yield inbox.get()
            self.delivered += 1
            actor.handlers[type(message)](actor, sender, message)

    def run(self, messages: int) -> int:
        """Deliver this many messages; returns the exact number."""
        begun, step = self.delivered, self.environment.step
        while self.delivered - begun < messages:
            step()
        return self.delivered - begun


class CallbackLoop(SimpyLoop):
    """The leanest SimPy: no stores, and one event per message, whose callback runs the handler."""

    def serve(self, node: NodeId) -> Any:
        """End at once: the callbacks do all the work."""
        yield self.environment.timeout(0)

    def arrived(self, trip: Any) -> None:
        to, sender, message = trip.value
        self.delivered += 1
        self.actors[to].handlers[type(message)](self.actors[to], sender, message)
