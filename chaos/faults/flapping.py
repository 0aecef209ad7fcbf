"""Flapping: some links go down and come up again, over and over."""

from typing import ClassVar

from splitbrain.actors.settings import DurationNs
from splitbrain.chaos.link_fault import LinkFault
from splitbrain.chaos.words import time_words
from splitbrain.cluster.control import LinkRule
from splitbrain.cluster.fault_description import BuiltInWording


class Flapping(LinkFault, kw_only=True, frozen=True):
    """Take the links from and to `nodes` down for `time`, up for `time`, and so on while it lasts.

    These intervals are counted from the start of the run, beginning with an interval in which the links are up. The
    links may therefore be up when the fault begins.
    """

    effects: ClassVar = ("loss",)
    is_intermittent: ClassVar = True
    wording: ClassVar = BuiltInWording(
        title="flapping links {ends}",
        begins="links of {nodes} begin to go {rest}",
        link_mark="lossy",
    )

    time_ns: DurationNs

    def problems(self) -> list[tuple[str, str]]:
        return [] if self.time_ns > 0 else [("time_ns", "the links must stay down for some time")]

    def rule(self, sources: tuple[int, ...], targets: tuple[int, ...]) -> LinkRule:
        return LinkRule(sources=sources, targets=targets, flap_ns=self.time_ns)

    def detail(self) -> str:
        return f"down and up every {time_words(self.time_ns)}"
