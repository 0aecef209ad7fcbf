"""Restart: nodes crash and start again at once, as under a supervisor."""

from collections.abc import Iterator
from random import Random
from typing import ClassVar

from splitbrain.actors.settings import MS, DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.fault_description import BuiltInWording


class Restart(Fault, frozen=True):
    """Crash `nodes`, and restart them after `down`. The fault then ends by itself."""

    effects: ClassVar = ("restart",)
    stops: ClassVar = True
    takes_down: ClassVar = True
    ends_with_its_moves: ClassVar = True
    is_plain_outage: ClassVar = True
    only_stops: ClassVar = True
    wording: ClassVar = BuiltInWording(title="{nodes} restarted", begins="{nodes} crash{es}", verb="restart")

    nodes: Target
    down_ns: DurationNs = 100 * MS

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        start = control.crash(nodes)
        return Injected(nodes, control.topology.names(nodes), start, moves=self.moves(start))

    def moves_ns(self, hit: int) -> int:
        return self.down_ns

    def moves(self, start: Heal) -> Iterator[int]:
        """Wait for the downtime, then restart."""
        yield self.down_ns
        start()
