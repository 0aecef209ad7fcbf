"""Less memory: part of the machine's memory is taken, as by a neighbour or a leak."""

from typing import ClassVar

from splitbrain.actors.settings import Share
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.chaos.words import share_words
from splitbrain.cluster.models.node_impairments import NodeImpairments


class LessMemory(NodeFault, kw_only=True, frozen=True):
    """Take away a `share` of the memory of `nodes`.

    A system with a cache, such as `relational`, then reads more from its disk.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False

    share: Share  # the part of each server's memory that is taken away

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(memory_taken=self.share)

    def detail(self) -> str:
        return f"without {share_words(self.share)} of the memory"
