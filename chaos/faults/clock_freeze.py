"""Clock freeze: the wall clock of nodes stops, and is correct again after the heal."""

from typing import ClassVar

from splitbrain.chaos.node_fault import NodeFault
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class ClockFreeze(NodeFault, kw_only=True, frozen=True):
    """Stop the wall clock of `nodes`. The monotonic clock and timers are unaffected."""

    effects: ClassVar = ()
    cuts: ClassVar = False
    delays_work: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="the wall clock of {nodes} stops")

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(clock_stands=True)

    def detail(self) -> str:
        return "wall clock stands still"
