"""Replace node: a server from outside the cluster replaces a member."""

from typing import ClassVar

from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.settings import Target
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.chaos.fault import NobodyToHit, Resolve
from splitbrain.chaos.target_resolver import resolve_apart
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class ReplaceNode(ClusterFault, kw_only=True, frozen=True):
    """Replace `nodes` with the same number of other servers, `by`. The end of the step undoes the change."""

    # Among the nodes of its record, those that leave come first.
    wording: ClassVar = BuiltInWording(
        title="replace {first_half} by {second_half}",
        begins="the operator asks to have {detail}",
        noun="replacement",
        title_has_detail=True,
        verb="replace",
    )

    nodes: Target
    by: Target

    def change(self, control: Control, resolve: Resolve) -> ChangeMembers:
        """The replacement. Raises NobodyToHit unless `nodes` and `by` are disjoint and of equal size."""
        leaving, coming = resolve_apart(resolve, (self.nodes, self.by))
        if len(leaving) != len(coming) or set(leaving) & set(coming):
            names = control.topology.names
            raise NobodyToHit(f"{names(coming)} can't take the place of {names(leaving)}: one for each, and others")
        return ChangeMembers(coming, leaving)

    def detail(self, control: Control, change: ChangeMembers) -> str:
        return f"{control.topology.names(change.leaving)} replaced by {control.topology.names(change.coming)}"
