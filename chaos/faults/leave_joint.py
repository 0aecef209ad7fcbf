"""Leave joint: an operator ends a joint configuration that `members` with `leave: false` has begun."""

from typing import ClassVar

from splitbrain.actors.message import Message
from splitbrain.actors.protocols.raft.messages import LeaveJoint as LeaveJointMessage
from splitbrain.actors.settings import Target
from splitbrain.chaos.operator_step import CachedResolve, OperatorStep
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class LeaveJoint(OperatorStep, kw_only=True, frozen=True):
    """Let the cluster of `nodes` leave its joint configuration, so that only the new voters decide."""

    asks: ClassVar = (LeaveJointMessage,)
    wording: ClassVar = BuiltInWording(begins="the operator asks to leave the joint configuration")

    nodes: Target  # any servers of the cluster that leaves its joint configuration

    def message(self, meaning: CachedResolve) -> Message:
        return LeaveJointMessage()

    def detail(self, control: Control, meaning: CachedResolve) -> str:
        return "only the new voters decide"
