"""Hybrid logical clocks: timestamps that respect causality, and stay close to physical time.

A stamp is a time and a counter. The time is the latest that the node has read on its wall clock or received from
others. While that time stands still, the counter increases. So if one event can have caused another, the later one has
the larger stamp, however wrong the wall clocks are.

    clock = HybridClock(self.node)
    stamp = clock.tick()  # of a write, or of a message that leaves
    clock.receive(stamp)  # where that arrives

Source: Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical physical clocks and consistent snapshots in globally
distributed databases", 2014. The paper also rejects stamps that are too far ahead; CockroachDB lets clocks differ by
500 ms.
"""

from typing import NamedTuple

import msgspec

from splitbrain.actors.clocks import TimeOfDay
from splitbrain.actors.flow import Failed
from splitbrain.actors.message import NodeId
from splitbrain.actors.settings import MS


class Stamp(NamedTuple):
    """The timestamp of an event. Stamps compare field by field, and no two events have the same one."""

    time_ns: int  # since 1970
    counter: int = 0  # increases while the time stands still
    node: NodeId = 0  # the node that issued it


class FarAhead(Failed):
    """A received stamp is too far ahead of the local wall clock: one of the two clocks is wrong."""


class HybridClock(msgspec.Struct):
    """A node's hybrid logical clock. It never goes back while the node runs.

    A crash resets it. A service that keeps stamps on disk passes the largest as `latest` at the next start.
    """

    node: TimeOfDay
    most_ahead_ns: int = 500 * MS  # how far a stamp may be ahead of the local wall clock
    latest: Stamp = Stamp(0)

    def tick(self) -> Stamp:
        """The stamp of a local event: a write, or a message that is sent."""
        return self._later_than(self.latest)

    def receive(self, stamp: tuple[int, int, NodeId]) -> Stamp:
        """The stamp of a message's arrival: later than the message's stamp, and than all earlier ones.

        Raises FarAhead, and leaves the clock as it was, if the stamp is more than `most_ahead_ns` ahead.
        """
        if self.is_far_ahead(stamp):
            raise FarAhead("stamp-far-ahead")
        return self._later_than(max(self.latest, Stamp(*stamp)))

    def is_far_ahead(self, stamp: tuple[int, int, NodeId]) -> bool:
        """Whether a stamp is more than `most_ahead_ns` ahead of the wall clock."""
        return stamp[0] - self.node.now_ns() > self.most_ahead_ns

    def _later_than(self, earlier: Stamp) -> Stamp:
        now_ns = self.node.now_ns()
        if now_ns > earlier.time_ns:
            self.latest = Stamp(now_ns, 0, self.node.id)
        else:
            self.latest = Stamp(earlier.time_ns, earlier.counter + 1, self.node.id)
        return self.latest
