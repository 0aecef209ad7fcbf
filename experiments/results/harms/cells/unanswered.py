"""The time without answers, as a cell states it. Every view that has one figure for an outage takes it from here."""

from collections.abc import Iterable
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells import words
from splitbrain.experiments.results.harms.cells.design_cell import Result, periods_of
from splitbrain.experiments.results.harms.cells.medians import Shown, users_elsewhere
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Harm


class Unanswered(NamedTuple):
    """A cell's phrase `no answers`."""

    harm: Harm
    shown: Shown  # the topic of that phrase

    @property
    def length_ms(self) -> float:
        return self.harm.length_ms or 0

    @property
    def whom(self) -> str:
        """`in eu`, `to writes`; empty for all users."""
        everyone = self.shown.example.seed.impact.users
        named = words.whom(self.harm.users, everyone)
        return words.or_elsewhere(named, users_elsewhere(self.harm), everyone).as_receivers


def longest_outage(result: Result) -> Unanswered | None:
    """The longest time without answers that a cell states; None if it states none. A refusal is an answer."""
    shown = result.on("outage")
    return Unanswered(shown.harm, shown) if shown else None


def longest_outage_of_run(run: Run) -> Unanswered | None:
    """The time without answers under all steps of a single run, or that before them if it is longer."""
    return longest_outage_in(periods_of([run]))


def longest_outage_in(cells: Iterable[Result]) -> Unanswered | None:
    """The longest time without answers that any of these cells states."""
    outages = [outage for outage in map(longest_outage, cells) if outage]
    return max(outages, key=lambda outage: outage.length_ms, default=None)
