"""Corrupt: some messages arrive with a bit flipped; the receiver detects the bad checksum and drops them."""

from typing import ClassVar

from splitbrain.actors.settings import Share
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import share_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Corrupt(LinkFault, kw_only=True, frozen=True):
    """Flip a bit in a `share` of the messages from or to `nodes`.

    A corrupted message arrives like any other; its receiver notices the wrong checksum, counts it and drops it.
    """

    effects: ClassVar = ("loss",)
    wording: ClassVar = BuiltInWording(
        begins="links of {nodes} begin to corrupt messages ({rest})",
        noun="message corruption",
        link_mark="lossy",
        rewords=("spoiled", "of messages corrupted"),
    )

    share: Share

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, corrupt=self.share)

    def detail(self) -> str:
        return f"{share_words(self.share)} spoiled"
