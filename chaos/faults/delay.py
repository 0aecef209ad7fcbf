"""Delay: messages on some links take longer."""

from typing import ClassVar

from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import random_time_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording
from splitbrain.cluster.models.distributions import Distribution, RandomDurationNs


class Delay(LinkFault, kw_only=True, frozen=True):
    """Add `time` to the latency of every message from or to `nodes`.

    With a distribution, each message draws its own time, and later messages may overtake it.
    """

    effects: ClassVar = ("delay",)
    loses_requests: ClassVar = False
    wording: ClassVar = BuiltInWording(
        title="slow links {ends}",
        begins="links of {nodes} begin to delay messages ({rest})",
        noun="message delay",
        link_mark="slow",
    )

    time_ns: RandomDurationNs

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        if isinstance(self.time_ns, Distribution):
            return LinkRule(sources=sources, targets=targets, drawn_delay=self.time_ns)
        return LinkRule(sources=sources, targets=targets, delay_ns=self.time_ns)

    def detail(self) -> str:
        return f"+{random_time_words(self.time_ns)}"
