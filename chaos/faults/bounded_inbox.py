"""Bounded inbox: slow nodes queue only a few messages, and drop the rest."""

from typing import ClassVar

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.chaos.words import time_words
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class BoundedInbox(NodeFault, kw_only=True, frozen=True):
    """Limit the inbox of each of `nodes` to `messages`, and drop the excess. Each message takes `time` to handle."""

    effects: ClassVar = ("delay",)
    _outlasts_orders: ClassVar = False
    wording: ClassVar = BuiltInWording(
        begins="the inbox of {nodes} is limited ({rest})",
        rewords=("may wait", "messages may queue"),
    )

    messages: int
    time_ns: DurationNs

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.messages >= 1 else [("messages", "the inbox must hold at least 1 message")]

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(inbox=self.messages, cpu_extra_ns=self.time_ns)

    def detail(self) -> str:
        return f"{self.messages} may wait, {time_words(self.time_ns)} each"
