"""Half-open: nodes receive messages and never answer; connections to them still succeed."""

from random import Random
from typing import ClassVar

from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import Fault, Injected, Resolve
from splitbrain.cluster.control import Control, LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class HalfOpen(Fault, frozen=True):
    """Drop every message that `nodes` send, to servers and clients; they still receive everything."""

    may_target_clients: ClassVar = True
    effects: ClassVar = ("loss",)
    mutes_nodes: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="{nodes} can't send",
        begins="all messages from {nodes} are lost; messages to {nodes} still arrive",
        noun="one-way cut",
        link_mark="cut",
        title_has_detail=True,
        rewords=("hear and are not heard", "can receive, but not send"),
    )

    nodes: Target

    def inject(self, control: Control, resolve: Resolve, rng: Random) -> Injected:
        nodes = resolve(self.nodes)
        everyone = tuple(range(len(control.topology.regions)))
        heal = control.lay((LinkRule(sources=nodes, targets=everyone, drop=True),))
        return Injected(nodes, f"{control.topology.names(nodes)} hear and are not heard", heal)
