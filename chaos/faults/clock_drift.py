"""Clock drift: the clocks of nodes, and so their timers, run too fast or too slow."""

from typing import Annotated, ClassVar

from splitbrain.actors.settings import Most
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments

_MAX_PPM = 10_000_000


class ClockDrift(NodeFault, kw_only=True, frozen=True):
    """Make the clocks and timers of `nodes` run fast by `ppm` microseconds per second, or slow if it is negative.

    A quartz clock drifts by at most 100 ppm.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False
    drifts_clocks: ClassVar = True
    stretches_work: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="the clock of {nodes} begins to drift ({rest})")

    ppm: Annotated[int, Most(_MAX_PPM)]

    def problems(self) -> list[tuple[str, str]]:
        if -1_000_000 < self.ppm <= _MAX_PPM:
            return []
        return [("ppm", f"a clock must run forward, at most 11 times too fast; write from -999999 to {_MAX_PPM}")]

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(clock_ppm=self.ppm)

    def detail(self) -> str:
        return f"{self.ppm:+,} ppm"
