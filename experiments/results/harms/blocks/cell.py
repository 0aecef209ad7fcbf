"""What the columns of a block read of one design."""

from collections.abc import Collection
from typing import NamedTuple

from splitbrain.experiments.results.harms.blocks.block import BLANK, ZERO, Entry
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell
from splitbrain.experiments.results.harms.cells.medians import TopicHarms
from splitbrain.experiments.results.harms.cells.phrases import Wording
from splitbrain.experiments.results.harms.cells.run_cell import RunCell
from splitbrain.experiments.results.store.harms import Topic
from splitbrain.experiments.results.store.timeline import UserGroup

UNKNOWN = Entry("unknown", style="unsure")
GOES_ON = Entry("goes on")
AS_USUAL = Entry("as usual")


class BlockCell(NamedTuple):
    """What a design suffered in one row of the table of harms, beside what it has without faults."""

    design_cell: DesignCell | None  # None if it did not run there
    usual: DesignCell | None = None  # None in the row without faults

    @property
    def run_cells(self) -> tuple[RunCell, ...]:
        return self.design_cell.run_cells if self.design_cell else ()

    @property
    def users(self) -> set[UserGroup]:
        return {group for run_cell in self.run_cells for group in run_cell.impact.users}

    @property
    def shows_nothing(self) -> bool:
        """Whether its runs say nothing about this failure, so that a 0 would be made up."""
        if self.design_cell is None or self.design_cell.shows_nothing:
            return True
        is_unmeasured = any(run_cell.summary.impact is None for run_cell in self.run_cells)
        return is_unmeasured and not self.design_cell.topics

    def on(self, topic: Topic) -> TopicHarms | None:
        """The cell's harms of a topic; None if it has none."""
        return self.design_cell.on(topic) if self.design_cell else None

    def wording(self, topic_harms: TopicHarms) -> Wording:
        assert self.design_cell is not None  # since it has a topic
        return self.design_cell.wording(topic_harms.example.run_cell)

    def in_runs(self, count: int) -> str:
        """The suffix of a remark on a harm that `count` runs have: ` in 2 of 5 runs`; empty if all have it."""
        return self.design_cell.in_runs(count) if self.design_cell else ""

    def of_runs(self, entry: Entry, count: int) -> Entry:
        """An entry that says so if only some runs have its harm: `27 in 2/5 runs`."""
        all_runs = len(self.run_cells)
        return entry.followed_by(f"in {count}/{all_runs} runs") if 0 < count < all_runs else entry

    def unharmed(self, topic: Topic, users: Collection[UserGroup] = ()) -> Entry:
        """The entry of some `users`, or by default all, for whom no harm of a topic began in this row.

        It is the first of these that applies:
            `-`         the runs say nothing about this row
            `unknown`   they can't tell whether there was such a harm
            `goes on`   such a harm began in an earlier row, and has not ended
            `as usual`  the design has such a harm without a fault too
            `0`         there was none
        """
        if self.design_cell is None or self.shows_nothing:
            return BLANK
        if any(topic_harms.harm.is_unknown and topic_harms.topic == topic for topic_harms in self.design_cell.topics):
            return UNKNOWN
        earlier = [harm for run_cell in self.run_cells for harm in run_cell.ongoing if harm.topic == topic]
        if any(not users or set(harm.users).intersection(users) for harm in earlier):
            return GOES_ON
        if self.usual and (self.usual.on(topic) or _has_usual_requests(self.design_cell, topic)):
            return AS_USUAL
        return ZERO


def _has_usual_requests(cell: DesignCell, topic: Topic) -> bool:
    """Whether some requests failed, were refused or were stale, but no more than without a fault."""
    for run_cell in cell.run_cells:
        if any(usual.slot == topic and usual.row in run_cell.rows for usual in run_cell.impact.as_usual):
            return True
    return False
