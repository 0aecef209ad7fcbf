"""Slow CPU: nodes need longer for everything; their messages wait in line."""

from typing import ClassVar

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.chaos.words import time_words
from splitbrain.cluster.models.node_impairments import NodeImpairments


class SlowCpu(NodeFault, kw_only=True, frozen=True):
    """Let each message keep `nodes` busy for `time` before it is handled; timers wait behind it."""

    cuts: ClassVar = False
    loses_requests: ClassVar = False
    stretches_work: ClassVar = True

    time_ns: DurationNs

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(cpu_extra_ns=self.time_ns)

    def detail(self) -> str:
        return f"{time_words(self.time_ns)} a message"
