"""Pause: nodes handle nothing, as in a long garbage collection; their messages wait and their timers fire late."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Pause(Fault, frozen=True):
    """Pause `nodes`.

    Messages that they have sent still arrive. At the heal, they handle the waiting messages in order.
    """

    may_target_clients: ClassVar = True
    effects: ClassVar = ("delay",)
    takes_down: ClassVar = True
    is_plain_outage: ClassVar = True
    stretches_work: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="{nodes} paused",
        begins="{nodes} {is} paused",
        ends="{nodes} resume{s}",
        verb="pause",
    )

    nodes: Target

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        return Injected(nodes, control.topology.names(nodes), control.pause(nodes))
