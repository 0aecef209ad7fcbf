"""Jitter: messages on some links get a random extra delay."""

from typing import ClassVar

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import time_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Jitter(LinkFault, kw_only=True, frozen=True):
    """Delay every message from or to `nodes` by a random time up to `time`, but keep the messages in order."""

    effects: ClassVar = ("delay",)
    loses_requests: ClassVar = False
    wording: ClassVar = BuiltInWording(
        title="slow links {ends}",
        begins="links of {nodes} begin to delay messages by random times ({rest})",
        link_mark="slow",
    )

    time_ns: DurationNs

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, jitter_ns=self.time_ns)

    def detail(self) -> str:
        return f"+0..{time_words(self.time_ns)}"
