"""Duplicate: messages on some links arrive twice; the copy is late, and later messages may overtake it."""

from typing import ClassVar

from splitbrain.actors.settings import Share
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import share_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Duplicate(LinkFault, kw_only=True, frozen=True):
    """Deliver a `share` of the messages from or to `nodes` a second time."""

    effects: ClassVar = ("duplicate",)
    delays_work: ClassVar = False
    loses_requests: ClassVar = False
    repeats_messages: ClassVar = True
    wording: ClassVar = BuiltInWording(
        begins="links of {nodes} begin to duplicate messages ({rest})",
        noun="message duplication",
        rewords=("twice", "of messages duplicated"),
    )

    share: Share

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, duplicate=self.share)

    def detail(self) -> str:
        return f"{share_words(self.share)} twice"
