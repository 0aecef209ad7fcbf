"""Force quorum: an operator makes servers continue without a majority that is permanently lost. Unsafe."""

from typing import ClassVar

from splitbrain.actors.message import Message, NodeId
from splitbrain.actors.protocols.raft.messages import ForceQuorum as ForceQuorumMessage
from splitbrain.actors.settings import Target
from splitbrain.chaos.operator_step import CachedResolve, OperatorStep
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class ForceQuorum(OperatorStep, kw_only=True, frozen=True):
    """UNSAFE: make `nodes` the only voters. Data that only the others held is lost, even if it was acknowledged."""

    asks: ClassVar = (ForceQuorumMessage,)
    wording: ClassVar = BuiltInWording(
        title="force quorum at {nodes}",
        begins="the operator forces a quorum: {detail}",
        noun="forced quorum",
    )

    nodes: Target  # the servers that remain as the only voters

    def message(self, meaning: CachedResolve) -> Message:
        return ForceQuorumMessage(meaning(self.nodes))

    def detail(self, control: Control, meaning: CachedResolve) -> str:
        kept = meaning(self.nodes)
        lost = [node for node in control.topology.fellows(kept) if node not in kept]
        return f"{control.topology.names(kept)} go on; what only {control.topology.names(lost)} held is lost"

    def told(self, control: Control, meaning: CachedResolve) -> tuple[NodeId, ...]:
        """The servers that form the new quorum."""
        return meaning(self.nodes)
