"""Read-only disk: no write reaches it; messages that need a write wait."""

from typing import ClassVar

from splitbrain.chaos.node_fault import NodeFault
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class ReadOnly(NodeFault, kw_only=True, frozen=True):
    """Make the disks of `nodes` accept no writes, as when a file system is remounted read-only after an error."""

    effects: ClassVar = ()
    cuts: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="the disk of {nodes} becomes read-only")

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(no_writes=True)

    def detail(self) -> str:
        return "read-only"
