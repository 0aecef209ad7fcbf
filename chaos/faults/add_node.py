"""Add node: servers outside the cluster become members."""

from typing import ClassVar

from splitbrain.actors.operator import ChangeMembers
from splitbrain.actors.settings import Target
from splitbrain.chaos.cluster_fault import ClusterFault
from splitbrain.chaos.fault import Resolve
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class AddNode(ClusterFault, kw_only=True, frozen=True):
    """Add `nodes` to the cluster. If the step has an end, they are removed again at that time.

    The nodes must be spares: servers that are not members at the start. For example, four nodes with
    `system: {raft: {voters: 3}}` leave n4 as a spare.

    In `raft`, a new server first catches up as a learner, so an unreachable one never counts toward the quorum. With
    `join_as: voter`, and in `etcd`, it counts at once.
    """

    only_adds_servers: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="add {nodes}",
        begins="the operator asks {nodes} to join",
        ends="the operator asks {nodes} to leave again",
        noun="addition",
        title_has_detail=True,
        verb="add",
    )

    nodes: Target  # the servers that join the cluster

    def change(self, control: Control, resolve: Resolve) -> ChangeMembers:
        return ChangeMembers(resolve(self.nodes), ())

    def detail(self, control: Control, change: ChangeMembers) -> str:
        return f"{control.topology.names(change.coming)} joins"
