"""Members: an operator names the new members of the cluster; the leader works out the steps of the change."""

from typing import ClassVar

from splitbrain.actors.message import Message
from splitbrain.actors.protocols.raft.messages import Reconfigure
from splitbrain.actors.settings import Target
from splitbrain.chaos.operator_step import CachedResolve, OperatorStep
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Members(OperatorStep, kw_only=True, frozen=True):
    """Make `voters` the voting members, and `learners` replicas without a vote; all other servers leave."""

    asks: ClassVar = (Reconfigure,)
    # Its nodes are all that get the command, and only the detail has those that it names.
    wording: ClassVar = BuiltInWording(
        title="members ({detail})",
        begins="the operator asks for the configuration: {detail}",
        noun="membership change",
        title_has_detail=True,
        verb="members with the voters",
        target_key="voters",
    )

    voters: Target
    learners: Target | None = None
    joint: bool = False  # whether to use joint consensus even where one voter changes
    witnesses: Target | None = None  # the voters that store no payload
    leave: bool = True  # if false, the cluster stays in a joint configuration until a `leave_joint` step

    def message(self, meaning: CachedResolve) -> Message:
        learners = meaning(self.learners) if self.learners else ()
        witnesses = meaning(self.witnesses) if self.witnesses else ()
        return Reconfigure(meaning(self.voters), learners, witnesses, joint=self.joint, leave=self.leave)

    def detail(self, control: Control, meaning: CachedResolve) -> str:
        learners = f", learners {control.topology.names(meaning(self.learners))}" if self.learners else ""
        witnesses = f", witnesses {control.topology.names(meaning(self.witnesses))}" if self.witnesses else ""
        return f"voters {control.topology.names(meaning(self.voters))}{learners}{witnesses}"
