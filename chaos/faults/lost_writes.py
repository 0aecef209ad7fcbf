"""Lost writes: fsync reports success, but nothing is durable; then power fails."""

from typing import ClassVar

from splitbrain.chaos.node_fault import NodeFault
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class LostWrites(NodeFault, kw_only=True, frozen=True):
    """Make every fsync of `nodes` report success without syncing. At the heal, they lose those writes and restart.

    Source: LazyFS (Ramos and others, "When Amnesia Strikes", 2024).
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    loses_saved_data: ClassVar = True
    wording: ClassVar = BuiltInWording(
        begins="fsync on {nodes} begins to report success without writing",
        rewords=("fsync lies", "fsync succeeds without writing"),
    )

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(fsync_lies=True)

    def detail(self) -> str:
        return "fsync lies"
