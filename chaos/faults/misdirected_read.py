"""Misdirected read: a disk returns the wrong item, and no checksum detects it."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class MisdirectedRead(Fault, frozen=True):
    """Crash `nodes`.

    When they restart, they read one random log entry twice: the second time instead of its neighbour.
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    takes_down: ClassVar = True
    wording: ClassVar = BuiltInWording(
        begins="{nodes} crash{es}, and will read one wrong log entry from the disk",
        rewords=("one read misdirected", "with one disk read from the wrong place"),
    )

    nodes: Target

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        restart = control.crash(nodes)
        control.damage(nodes, "misdirected")
        return Injected(nodes, f"{control.topology.names(nodes)} one read misdirected", restart)
