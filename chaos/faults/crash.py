"""Crash: nodes stop at once and lose what they held in memory; when it heals they restart from their disks."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Crash(Fault, frozen=True):
    """Crash `nodes`, or all nodes on the hosts of the nodes in `host_of` (`cluster.density` nodes share a host).

    The nodes stop responding, so calls to them time out. An emulated node also loses its unsynced disk writes, except
    for a random number of records.
    """

    effects: ClassVar = ("restart",)
    stops: ClassVar = True
    takes_down: ClassVar = True
    is_plain_outage: ClassVar = True
    only_stops: ClassVar = True
    wording: ClassVar = BuiltInWording(title="{nodes} crashed", begins="{nodes} crash{es}", verb="crash")

    nodes: Target | None = None
    host_of: Target | None = None

    def problems(self) -> list[tuple[str, str]]:
        if (self.nodes is None) != (self.host_of is None):
            return []
        return [("host_of" if self.nodes is not None else "", "a crash takes exactly one of nodes, host_of")]

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        if self.host_of is not None:
            nodes = control.host_mates(resolve(self.host_of))
        else:
            assert self.nodes is not None, "checked by `problems`"
            nodes = resolve(self.nodes)
        return Injected(nodes, control.topology.names(nodes), control.crash(nodes))
