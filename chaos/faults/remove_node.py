"""Remove node: servers leave the cluster, which goes on without them."""

from typing import ClassVar

from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.settings import Target
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.chaos.fault import Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class RemoveNode(ClusterFault, kw_only=True, frozen=True):
    """Remove `nodes` from the cluster. If the step has an end, they are added again at that time."""

    takes_down: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="remove {nodes}",
        begins="the operator asks {nodes} to leave",
        ends="the operator asks {nodes} to join again",
        noun="removal",
        title_has_detail=True,
        verb="remove",
    )

    nodes: Target  # the servers that leave the cluster

    def change(self, control: Control, resolve: Resolve) -> ChangeMembers:
        return ChangeMembers((), resolve(self.nodes))

    def detail(self, control: Control, change: ChangeMembers) -> str:
        return f"{control.topology.names(change.leaving)} leaves"
