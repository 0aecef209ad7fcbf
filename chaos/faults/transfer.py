"""Transfer: an operator asks the leader to hand leadership over."""

from typing import ClassVar

from splitbrain.actors.message import Message
from splitbrain.actors.protocols.raft.messages import TransferLeadership
from splitbrain.actors.settings import Target
from splitbrain.chaos.fault import NobodyToHit
from splitbrain.chaos.operator_step import CachedResolve, OperatorStep
from splitbrain.cluster.control import Control
from splitbrain.cluster.fault_description import BuiltInWording


class Transfer(OperatorStep, kw_only=True, frozen=True):
    """Make the leader transfer its leadership to the server `to`."""

    asks: ClassVar = (TransferLeadership,)
    # Its nodes are all that get the command, and only the detail has those that it names.
    wording: ClassVar = BuiltInWording(
        title="transfer {detail}",
        begins="the operator asks to transfer leadership {detail}",
        noun="leadership transfer",
        title_has_detail=True,
        verb="transfer to",
        target_key="to",
    )

    to: Target

    def message(self, meaning: CachedResolve) -> Message:
        """The transfer request. Raises NobodyToHit if the target selects more than one server."""
        servers = meaning(self.to)
        if len(servers) != 1:
            raise NobodyToHit(f"{', '.join(self.to)}: the lead is handed over to one server, not to {len(servers)}")
        return TransferLeadership(servers[0])

    def detail(self, control: Control, meaning: CachedResolve) -> str:
        return f"to {control.topology.names(meaning(self.to))}"
