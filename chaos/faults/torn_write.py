"""Torn write: power fails in the middle of a write."""

from typing import ClassVar

from splitbrain.chaos.node_fault import NodeFault
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class TornWrite(NodeFault, kw_only=True, frozen=True):
    """Stop `nodes` halfway through their next disk write. They restart with the half-written record on disk."""

    effects: ClassVar = ()
    stops: ClassVar = True
    takes_down: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="the next disk write of {nodes} will be torn")

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(tears_write=True)

    def detail(self) -> str:
        return "next write torn"
