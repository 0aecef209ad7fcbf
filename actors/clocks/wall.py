"""The plain wall clock: timestamps without guarantees, as a baseline for the other clocks of this package."""

import msgspec

from splitbrain.actors.clocks import TimeOfDay
from splitbrain.actors.clocks.hybrid import Stamp


class WallClock(msgspec.Struct):
    """The clock of one node."""

    node: TimeOfDay

    def tick(self) -> Stamp:
        """The stamp of a local event."""
        return Stamp(self.node.now_ns(), 0, self.node.id)
