"""The time without answers, as a cell states it. Every view that has one figure for an outage takes it from here."""

from collections.abc import Iterable
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, periods_of
from splitbrain.experiments.results.harms.cells.medians import TopicHarms, users_elsewhere
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Harm


class Unanswered(NamedTuple):
    """A cell's phrase `no answers`."""

    harm: Harm
    topic_harms: TopicHarms  # the topic of that phrase

    @property
    def length_ms(self) -> float:
        return self.harm.length_ms or 0

    @property
    def whom(self) -> str:
        """`in eu`, `to writes`; empty for all users."""
        everyone = self.topic_harms.example.run_cell.impact.users
        named = words.whom(self.harm.users, everyone)
        return words.or_elsewhere(named, users_elsewhere(self.harm), everyone).as_receivers


def longest_outage(design_cell: DesignCell) -> Unanswered | None:
    """The longest time without answers that a cell states; None if it states none. A refusal is an answer."""
    topic_harms = design_cell.on("outage")
    return Unanswered(topic_harms.harm, topic_harms) if topic_harms else None


def longest_outage_of_run(run: Run) -> Unanswered | None:
    """The time without answers under all steps of a single run, or that before them if it is longer."""
    return longest_outage_in(periods_of([run]))


def longest_outage_in(cells: Iterable[DesignCell]) -> Unanswered | None:
    """The longest time without answers that any of these cells states."""
    outages = [outage for outage in map(longest_outage, cells) if outage]
    return max(outages, key=lambda outage: outage.length_ms, default=None)
