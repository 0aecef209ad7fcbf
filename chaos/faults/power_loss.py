"""Power loss: the machines of nodes fall silent, and lose the writes that were not synced."""

from random import Random
from typing import ClassVar, Literal

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.power_cut import PowerCut


class PowerLoss(Fault, frozen=True):
    """Cut the power of `nodes`: they stop responding and lose their unsynced writes. At the heal, they restart.

    For an emulated node it is a `crash`, which keeps a random number of the unsynced records. A program keeps its
    working folder, because splitbrain does not observe its syncs. A system that excludes `crash` from its fault model
    excludes `power_loss` too.
    """

    effects: ClassVar = ("restart",)
    stops: ClassVar = True
    takes_down: ClassVar = True
    is_plain_outage: ClassVar = True
    wording: ClassVar = BuiltInWording(title="{nodes} lost power", begins="the power of {nodes} fails")

    nodes: Target
    lose: Literal["all", "part"] = "all"  # which unsynced writes a real server loses; part: random blocks of 4 KiB
    keep: tuple[str, ...] = ()  # patterns of the files in a real server's folder that lose nothing, such as logs/*

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        cut = PowerCut(rng.getrandbits(63) if self.lose == "part" else None, self.keep)
        return Injected(nodes, control.topology.names(nodes), control.lose_power(nodes, cut))
