"""What the columns of a block read of one design."""

from collections.abc import Collection
from typing import NamedTuple

from splitbrain.experiments.results.harms.blocks.block import BLANK, ZERO, Entry
from splitbrain.experiments.results.harms.cells.design_cell import Result
from splitbrain.experiments.results.harms.cells.medians import Shown
from splitbrain.experiments.results.harms.cells.phrases import Wording
from splitbrain.experiments.results.store.harms import Topic
from splitbrain.experiments.results.store.timeline import UserGroup

UNKNOWN = Entry("unknown", style="unsure")
GOES_ON = Entry("goes on")
AS_USUAL = Entry("as usual")


class Cell(NamedTuple):
    """A design's result in one row of the table of harms."""

    result: Result | None  # None if it did not run there
    usual: Result | None = None  # its result without faults; None in that row itself

    @property
    def users(self) -> set[UserGroup]:
        seeds = self.result.seeds if self.result else ()
        return {group for seed in seeds for group in seed.impact.users}

    @property
    def shows_nothing(self) -> bool:
        """Whether its runs say nothing about this failure, so that a 0 would be made up."""
        if self.result is None or self.result.shows_nothing:
            return True
        return any(seed.summary.impact is None for seed in self.result.seeds) and not self.result.shown

    def on(self, topic: Topic) -> Shown | None:
        return self.result.on(topic) if self.result else None

    def wording(self, shown: Shown) -> Wording:
        assert self.result is not None  # since it has a topic
        return self.result.wording(shown.example.seed)

    def in_runs(self, count: int) -> str:
        """The suffix ` in 2 of 5 runs`, or none."""
        return self.result.in_runs(count) if self.result else ""

    def of_runs(self, entry: Entry, count: int) -> Entry:
        """An entry that says so if only some runs have its harm: `27 in 2/5 runs`."""
        seeds = len(self.result.seeds) if self.result else 0
        return entry.followed_by(f"in {count}/{seeds} runs") if 0 < count < seeds else entry

    def unharmed(self, topic: Topic, users: Collection[UserGroup] = ()) -> Entry:
        """The entry of some users, or all, for whom no harm of a topic began here. It is 0 only if they had none."""
        if self.result is None or self.shows_nothing:
            return BLANK
        if any(shown.harm.is_unknown and shown.topic == topic for shown in self.result.shown):
            return UNKNOWN
        earlier = [harm for seed in self.result.seeds for harm in seed.ongoing if harm.topic == topic]
        if any(not users or set(harm.users).intersection(users) for harm in earlier):
            return GOES_ON
        if self.usual and (self.usual.on(topic) or _has_usual_requests(self.result, topic)):
            return AS_USUAL
        return ZERO


def _has_usual_requests(result: Result, topic: Topic) -> bool:
    """Whether some requests failed, were refused or were stale, but no more than without a fault."""
    for seed in result.seeds:
        if any(usual.slot == topic and usual.row in seed.rows for usual in seed.impact.as_usual):
            return True
    return False
