"""Bandwidth: some links carry a limited number of bytes a second; the excess is queued."""

from typing import ClassVar

from splitbrain.actors.settings import BytesPerSecond, Size
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import rate_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Bandwidth(LinkFault, kw_only=True, frozen=True):
    """Limit each link from or to `nodes` to `rate`. Messages wait in a `buffer`, and are dropped if it is full.

    Messages that are queued when the fault heals keep their arrival times.
    """

    effects: ClassVar = ("delay",)
    wording: ClassVar = BuiltInWording(
        title="slow links {ends}",
        begins="the bandwidth of {nodes} is limited ({rest})",
        link_mark="slow",
    )

    rate: BytesPerSecond
    buffer: Size = 64 * 1024

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, bytes_s=self.rate, buffer_bytes=self.buffer)

    def detail(self) -> str:
        return f"{rate_words(self.rate)} a link"
