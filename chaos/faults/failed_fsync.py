"""Failed fsync: a disk reports that a write is not durable; its node stops, since it can't know what is lost."""

from typing import ClassVar

from splitbrain.chaos.node_fault import NodeFault, then_restart_exited
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class FailedFsync(NodeFault, kw_only=True, frozen=True):
    """Make the next fsync of `nodes` fail, which stops them. At the heal, they restart with their durable data.

    A real server gets an error instead, and is restarted only if it exits.

    Source: Rebello and others, "Can applications recover from fsync failures?", 2020: retrying is wrong.
    """

    effects: ClassVar = ()
    stops: ClassVar = True
    takes_down: ClassVar = True
    wording: ClassVar = BuiltInWording(begins="the next fsync of {nodes} will fail")

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(fsync_fails=True)

    def detail(self) -> str:
        return "fsync fails"

    def _heal(self, lift: Heal, control: Control, nodes: tuple[int, ...]) -> Heal:
        if not control.has_containers:
            return super()._heal(lift, control, nodes)
        return then_restart_exited(lift, control, nodes)
