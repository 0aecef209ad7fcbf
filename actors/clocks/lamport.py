"""Lamport's clock: a counter that respects causality, without physical time.

A node counts its events. Each message carries the count, and a receiver with a smaller count continues from the
message's. So if one event can have caused another, the later one has the larger stamp. The stamps of concurrent events
say nothing about their order.

It is a `HybridClock` whose wall clocks all stand still.

Source: Lamport, "Time, clocks, and the ordering of events in a distributed system", 1978: rules IR1 and IR2, and the
total order by counter and node.
"""

from typing import NamedTuple

import msgspec

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node


class Count(NamedTuple):
    """The Lamport stamp of an event. Stamps compare field by field, and no two events have the same one."""

    number: int
    node: NodeId


class LamportClock(msgspec.Struct):
    """A node's Lamport clock. A crash resets it: pass the largest stored stamp's `number` at the next start."""

    node: Node
    number: int = 0

    def tick(self) -> Count:
        """The stamp of a local event: a write, or a message that is sent."""
        self.number += 1
        return Count(self.number, self.node.id)

    def receive(self, stamp: tuple[int, NodeId]) -> Count:
        """The stamp of a message's arrival: later than the message's stamp, and than all earlier ones."""
        self.number = max(self.number, stamp[0])
        return self.tick()
