"""Clock sync: nodes synchronise with a server whose time is wrong, so their clocks slowly slew to it."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar, Literal

from splitbrain.actors.settings import SECOND, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.heals import Heals
from splitbrain.chaos.words import time_words
from splitbrain.cluster.control import Control
from splitbrain.cluster.models.node_impairments import NodeImpairments

STEPS = 20


class ClockSync(Fault, frozen=True):
    """Move the wall clock of `nodes` in small steps, until it is off by `by` after the time `over`.

    The clock then stays off. An asymmetric network path to a time server causes such an error, of half the asymmetry.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False
    delays_work: ClassVar = False
    _outlasts_orders: ClassVar = True

    nodes: Target
    by_ns: DurationNs
    over_ns: DurationNs = SECOND
    direction: Literal["forward", "back"] = "forward"

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, heals = resolve(self.nodes), Heals()
        detail = f"{control.topology.names(nodes)} to {time_words(self.by_ns)} {self.direction}"
        return Injected(nodes, detail, heals.end, moves=self.moves(control, nodes, heals))

    def moves(self, control: Control, nodes: tuple[int, ...], cures: Heals) -> Iterator[int]:
        """Shift the clocks in small steps, which add up."""
        sign = 1 if self.direction == "forward" else -1
        for _ in range(STEPS):
            cures.begin(control.impair(nodes, NodeImpairments(clock_offset_ns=sign * self.by_ns // STEPS)))
            yield self.over_ns // STEPS
