"""Full disk: logs can't grow; messages that need a write wait until there is space."""

from typing import ClassVar

from splitbrain.chaos.node_fault import NodeFault, then_restart_exited
from splitbrain.cluster.control import Control, Heal
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class DiskFull(NodeFault, kw_only=True, frozen=True):
    """Fill the disks of `nodes`. Appends to a log wait, but values that are overwritten in place are still saved.

    On a real server, a write that makes a file longer fails with `ENOSPC`. If the server then exits, it is restarted
    when the fault heals.

    The fault does not affect a database that writes into space that it has reserved. Nor does it affect `dynamo`
    without `sync_every`, which overwrites its keys in place; use `read_only` there.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False
    wording: ClassVar = BuiltInWording(
        begins="the disk of {nodes} is full",
        rewords=("no room", "without free disk space"),
    )

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(no_appends=True)

    def detail(self) -> str:
        return "no room"

    def _heal(self, lift: Heal, control: Control, nodes: tuple[int, ...]) -> Heal:
        return then_restart_exited(lift, control, nodes) if control.has_containers else lift
