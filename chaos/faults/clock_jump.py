"""Clock jump: the wall clock is suddenly wrong, and correct again after the heal."""

from typing import ClassVar, Literal

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.chaos.words import time_words
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class ClockJump(NodeFault, kw_only=True, frozen=True):
    """Shift the wall clock of `nodes` forward or back by `by`. The monotonic clock and timers are unaffected.

    Only systems that read the time of day notice the jump. For example, `dynamo` with `conflicts: lww` does, but `raft`
    does not.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False
    delays_work: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="the wall clock of {nodes} jumps {rest}")

    by_ns: DurationNs
    direction: Literal["forward", "back"] = "forward"

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(clock_offset_ns=self.by_ns if self.direction == "forward" else -self.by_ns)

    def detail(self) -> str:
        return f"{time_words(self.by_ns)} {self.direction}"
