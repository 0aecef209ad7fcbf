"""Leap second: the wall clock is set back by a second, or runs slower until it has lost one."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar, Literal

from splitbrain.actors.settings import SECOND, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.heals import Heals
from splitbrain.cluster.control import Control
from splitbrain.cluster.models.node_impairments import NodeImpairments

MILLION = 1_000_000


class LeapSecond(Fault, frozen=True):
    """Insert a leap second into the clocks of `nodes`, either as one step back or as a gradual smear.

    A smear slows both the wall clock and the monotonic clock. In production, a smear takes a day, at 11.6 ppm.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False
    delays_work: ClassVar = False
    drifts_clocks: ClassVar = True
    _outlasts_orders: ClassVar = True

    nodes: Target
    by: Literal["step", "smear"] = "step"
    over_ns: DurationNs = 10 * SECOND

    def problems(self) -> list[tuple[str, str]]:
        return (
            [] if self.over_ns > SECOND else [("over_ns", "a smear must take longer than the second that it inserts")]
        )

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes, heals = resolve(self.nodes), Heals()
        detail = f"{control.topology.names(nodes)} by {self.by}"
        return Injected(nodes, detail, heals.end, moves=self.moves(control, nodes, heals))

    def moves(self, control: Control, nodes: tuple[int, ...], cures: Heals) -> Iterator[int]:
        """Lose a second, at once or gradually; the heal corrects the clocks."""
        if self.by == "smear":
            end_smear = cures.begin(
                control.impair(nodes, NodeImpairments(clock_ppm=-(SECOND * MILLION // self.over_ns)))
            )
            yield self.over_ns
            end_smear()
        cures.begin(control.impair(nodes, NodeImpairments(clock_offset_ns=-SECOND)))
        yield 0
