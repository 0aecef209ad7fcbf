"""Buggify: a named point in the code fails now and then; its author marked it as a failure to be tolerated."""

from typing import ClassVar

from splitbrain.actors.settings import Share
from splitbrain.chaos.node_fault import NodeFault
from splitbrain.chaos.words import share_words
from splitbrain.cluster.models.node_impairments import NodeImpairments


class Buggify(NodeFault, kw_only=True, frozen=True):
    """Make the failure `point` fail with probability `share` each time that `nodes` reach it.

    Source: FoundationDB. A protocol marks a failure point by calling `node.fails("name")`.
    """

    effects: ClassVar = ()
    cuts: ClassVar = False

    point: str
    share: Share

    def impairments(self) -> NodeImpairments:
        return NodeImpairments(points=((self.point, self.share),))

    def detail(self) -> str:
        return f"{self.point} fails {share_words(self.share)} of the time"
