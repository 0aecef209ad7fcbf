"""Loss: messages on some links vanish, each with the same chance."""

from typing import ClassVar

from splitbrain.actors.settings import Share
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import share_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Loss(LinkFault, kw_only=True, frozen=True):
    """Lose a `share` of the messages from or to `nodes`.

    The network does not send them again, unless the cluster has `transport: tcp`. Real servers have their own TCP.
    """

    effects: ClassVar = ("loss",)
    is_intermittent: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="lossy links {ends}",
        begins="links of {nodes} begin to lose messages ({rest})",
        noun="message loss",
        link_mark="lossy",
    )

    share: Share

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, loss=self.share)

    def detail(self) -> str:
        return f"{share_words(self.share)} lost"
