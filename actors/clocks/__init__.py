"""Clocks for nodes whose wall clocks are wrong. Each gives timestamps, and documents their guarantees.

Read `hybrid.py` first: it defines `Stamp`. Each clock is built from its node: `HybridClock(self.node)`.
"""

from typing import Protocol

from splitbrain.actors.message import NodeId


class TimeOfDay(Protocol):
    """The time source of stamps: a node, or its `SyncedClock`."""

    @property
    def id(self) -> NodeId: ...

    def now_ns(self) -> int:
        """The time since 1970 by this source, in ns."""
