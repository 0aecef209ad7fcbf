"""Slow CPU: nodes take longer to handle each message, so messages queue up."""

from typing import ClassVar

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.chaos.words import time_words
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.node_impairments import NodeImpairments


class SlowCpu(NodeFault, kw_only=True, frozen=True):
    """Keep `nodes` busy for `time` before they handle each message; timers queue behind it."""

    effects: ClassVar = ("delay",)
    cuts: ClassVar = False
    loses_requests: ClassVar = False
    stretches_work: ClassVar = True
    _outlasts_orders: ClassVar = False
    wording: ClassVar = BuiltInWording(begins="the CPU of {nodes} becomes slow ({rest})")

    time_ns: DurationNs

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(cpu_extra_ns=self.time_ns)

    def detail(self) -> str:
        return f"{time_words(self.time_ns)} a message"
