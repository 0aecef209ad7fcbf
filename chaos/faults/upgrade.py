"""Upgrade: nodes are restarted one by one in another version, and meanwhile both versions run side by side."""

from random import Random
from typing import ClassVar

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import MS, DurationNs, Target
from splitbrain.chaos.fault import Injected, Resolve
from splitbrain.chaos.rollout import Rollout, roll_out
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class Upgrade(Rollout, kw_only=True, frozen=True):
    """Restart `nodes` one by one in version `to`, as `rolling_restart` does.

    Naming an older version turns an up-to-date cluster into a mixed one. If the step has an end, they are then
    restarted one by one in their former version. The next restart waits while other faults keep the maximum number of
    servers down.
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    stays: ClassVar = True
    _outlasts_orders: ClassVar = True
    wording: ClassVar = BuiltInWording(verb="upgrade")

    nodes: Target
    to: int
    down_ns: DurationNs = 200 * MS
    pause_ns: DurationNs = 500 * MS

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.to >= 1 else [("to", "versions count from 1")]

    def lacks(self, system: type[Actor]) -> str | None:
        if self.to <= system.versions:
            return super().lacks(system)
        return "has a single version" if system.versions == 1 else f"has versions 1 to {system.versions}"

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        change, detail = NodeImpairments(version=self.to), f"to version {self.to}"
        nodes = self.servers_in_order(resolve, self.nodes)
        return roll_out(
            control, resolve, nodes, change, down_ns=self.down_ns, pause_ns=self.pause_ns, detail=detail, how=self
        )

    def process_exits(self, lasts_ns: int) -> int:
        return 2 * super().process_exits(lasts_ns)  # the heal restarts them again
