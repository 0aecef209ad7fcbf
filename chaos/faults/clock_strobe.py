"""Clock strobe: the wall clock jumps forward and back again, many times a second."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar

from splitbrain.actors.settings import MS, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.heals import Heals
from splitbrain.chaos.words import time_words
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class ClockStrobe(Fault, frozen=True):
    """Shift the wall clock of `nodes` forward by `by` and back again, every `time`. Source: Jepsen's clock nemesis."""

    effects: ClassVar = ()
    cuts: ClassVar = False
    delays_work: ClassVar = False
    _outlasts_orders: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="the wall clock of {nodes} begins to jump back and forth ({rest})")

    nodes: Target
    by_ns: DurationNs
    time_ns: DurationNs = 100 * MS

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.time_ns > 0 else [("time_ns", "the time between two jumps must be above 0")]

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, heals = resolve(self.nodes), Heals()
        detail = f"{control.topology.names(nodes)} {time_words(self.by_ns)} off and on"
        return Injected(nodes, detail, heals.end, moves=self.moves(control, nodes, heals))

    def moves(self, control: Control, nodes: tuple[int, ...], cures: Heals) -> Iterator[int]:
        """Shift the clocks and reset them, in turn."""
        while True:
            reset = cures.begin(control.impair(nodes, NodeImpairments(clock_offset_ns=self.by_ns)))
            yield self.time_ns
            reset()
            yield self.time_ns
