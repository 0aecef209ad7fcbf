"""Kill: the processes of nodes end at once, but their machines stay up, so no write is lost."""

from functools import partial
from random import Random
from typing import ClassVar

from splitbrain.actors.node import Actor
from splitbrain.actors.settings import DurationNs, Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.chaos.heals import Heals
from splitbrain.chaos.planned_stop import drain, restart_draining, why_no_drain
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Kill(Fault, frozen=True):
    """End the processes of `nodes`, as `kill -9` does. At the heal, they restart with all their files.

    Their machines stay up, so open requests are reset and new ones are refused, whereas a `crash` is silent. An
    emulated node keeps its unsynced writes, and a program its working folder. A system that excludes `crash` from its
    fault model excludes `kill` too.
    """

    effects: ClassVar = ()  # "restart" would lose unsynced writes; see `restarts_with_all_writes`
    stops: ClassVar = True
    takes_down: ClassVar = True
    is_plain_outage: ClassVar = True
    only_stops: ClassVar = True
    wording: ClassVar = BuiltInWording(title="{nodes} killed", begins="{nodes} {is} killed", verb="kill")

    nodes: Target
    refuses: bool = True  # if false, emulated nodes and programs don't refuse requests, but are silent as after a crash
    grace_ns: DurationNs = 0  # if above 0, the stop is planned: each server first drains, for at most this long

    def lacks(self, system: type[Actor]) -> str | None:
        reason = why_no_drain(system) if self.grace_ns else None
        return reason and f"{reason}; leave grace out"

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        if not self.grace_ns:
            return Injected(nodes, control.topology.names(nodes), control.kill(nodes, refuses=self.refuses))
        heals = Heals()
        heals.begin(partial(restart_draining, control, nodes))
        moves = drain(control, nodes, self.grace_ns, lambda node: heals.begin(control.kill((node,))))
        return Injected(nodes, control.topology.names(nodes), heals.end, moves=moves)

    def process_exits(self, lasts_ns: int) -> int:
        return 0  # the host's process holds the unsynced writes, and so keeps running
