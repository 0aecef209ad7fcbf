"""Wipe: nodes crash, and their disks are replaced by empty ones before they restart."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Wipe(Fault, frozen=True):
    """Crash `nodes`, and erase their disks. At the heal, they restart empty."""

    effects: ClassVar = ()
    stops: ClassVar = True
    takes_down: ClassVar = True
    loses_saved_data: ClassVar = True
    is_plain_outage: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="{nodes} wiped",
        begins="{nodes} crash{es} and lose{s} all data on the disk",
        noun="disk wipe",
        verb="wipe",
    )

    nodes: Target

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        restart = control.crash(nodes)
        control.damage(nodes, "wiped")
        return Injected(nodes, f"{control.topology.names(nodes)} disk wiped", restart)
