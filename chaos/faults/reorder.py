"""Reorder: some messages are late, and later ones overtake them."""

from typing import ClassVar

from splitbrain.actors.settings import DurationNs, Share
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import share_words, time_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Reorder(LinkFault, kw_only=True, frozen=True):
    """Delay a `share` of the messages from or to `nodes` by a random time up to `time`, so others can overtake."""

    effects: ClassVar = ("delay",)
    loses_requests: ClassVar = False
    wording: ClassVar = BuiltInWording(
        begins="links of {nodes} begin to reorder messages ({rest})",
        noun="message reordering",
        link_mark="slow",
        rewords=(", overtaken", ", so out of order"),
    )

    share: Share
    time_ns: DurationNs

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, reorder=self.share, reorder_ns=self.time_ns)

    def detail(self) -> str:
        return f"{share_words(self.share)} late by up to {time_words(self.time_ns)}, overtaken"
