"""Clocks with a known error bound: they return an interval that contains the true time.

A write is stamped with the interval's end, and is not acknowledged or visible until that moment has certainly passed.
So each write that begins later has a later stamp, on any node: stamps are in the order of real time. The cost is that
wait, of about twice the error.

    clock = IntervalClock(self.node, most_off_ns=7_000_000)
    stamp = clock.tick()
    ...  # save the write
    await clock.pass_by(stamp, self.sleep)

Source: Corbett and others, "Spanner: Google's globally-distributed database", 2012: TrueTime in section 3, commit wait
in section 4.1.2.
"""

from collections.abc import Awaitable, Callable
from typing import NamedTuple

from splitbrain.actors.clocks.hybrid import Stamp
from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Node

MIN_SLEEP_NS = 100_000  # the shortest sleep; else a frozen clock would be polled in a busy loop


class Interval(NamedTuple):
    """An interval that contains the true time, ends included."""

    earliest_ns: int  # since 1970
    latest_ns: int


class IntervalClock:
    """A wall clock that is assumed to be off by at most `most_off_ns`. With a larger error, its guarantees fail."""

    def __init__(self, node: Node, most_off_ns: int) -> None:
        self.node = node
        self.most_off_ns = most_off_ns
        self.latest = Stamp(0)

    @property
    def id(self) -> NodeId:
        return self.node.id

    def now(self) -> Interval:
        """The interval that contains the current time."""
        now_ns = self.node.now_ns()
        return Interval(now_ns - self.most_off_ns, now_ns + self.most_off_ns)

    def tick(self) -> Stamp:
        """The stamp of a local event. It is not in the past on any correct clock."""
        self.latest = Stamp(max(self.now().latest_ns, self.latest.time_ns + 1), 0, self.node.id)
        return self.latest

    async def pass_by(self, stamp: Stamp, sleep: Callable[[int], Awaitable[None]]) -> None:
        """Commit wait: return once a stamp is in the past on every correct clock.

        Args:
            sleep: `Service.sleep`.
        """
        while (left_ns := stamp.time_ns - self.now().earliest_ns) >= 0:
            await sleep(max(left_ns + 1, MIN_SLEEP_NS))
