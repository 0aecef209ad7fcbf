"""The results of the tests on tables of users, as data: how each cell changed, and how well the seeds support that."""

from enum import IntEnum
from typing import Literal, NamedTuple

from splitbrain.experiments.compare.answer.minority import Minority
from splitbrain.experiments.compare.users.measures import LATENCY_PERCENTILES, MEASURES_BY_NAME, Measure
from splitbrain.experiments.measure.over_seeds import OverSeeds
from splitbrain.experiments.results.overview.cell import Mark


class Certainty(IntEnum):
    """How well the seeds support a change. One that is merely possible fails no gate."""

    POSSIBLE = 1
    PROBABLE = 2
    SURE = 3


class CellChange(NamedTuple):
    """How a cell of the table of users differs from the baseline's."""

    levels: float  # its size (see `measures.py`); a loss is positive
    certainty: Certainty
    chance: float  # that noise made it
    holds_throughout: bool  # whether it holds in most windows of its period

    @property
    def word(self) -> Literal["worse", "better"]:
        return "worse" if self.levels > 0 else "better"

    @property
    def is_confirmed(self) -> bool:
        """Whether it is at least probable."""
        return self.certainty > Certainty.POSSIBLE

    @property
    def mark(self) -> Mark:
        """What screens write beside the cell's value."""
        if self.certainty is Certainty.PROBABLE:
            return "probably worse" if self.levels > 0 else "probably better"
        return self.word if self.certainty is Certainty.SURE else ""


class Undecided(NamedTuple):
    """The measures of users that the noise leaves open, by their titles."""

    titles: tuple[str, ...] = ()
    may_be_worse: tuple[str, ...] = ()  # those that leave room for a loss that matters
    look_worse: tuple[str, ...] = ()  # those of them whose mean got worse


class UserRow(NamedTuple):
    """Users who fare alike."""

    title: str  # `reads from eu-west-1`
    share: float  # of their workload's requests
    spreads: tuple[OverSeeds | None, ...]  # for each side, the median and the range of its runs
    changes: tuple[CellChange | None, ...]  # for each side; None for the baseline, and for one without a change
    quoted: tuple[OverSeeds | None, ...] = ()  # what a sentence has in place of `spreads`, if the row has a change
    minorities: tuple[Minority | None, ...] = ()  # for each side, the quoted values of the few seeds that changed


class Section(NamedTuple):
    """One measure in one period, for all users."""

    measure_name: str  # a `Measure` holds a function, which the store's cache can't keep
    title: str  # `latency p50 during crash (2 to 6 s)`
    when: str  # the title of its period; empty for the whole run
    phase: str  # the most similar label of metrics: `during=crash`; WHOLE_RUN or STEADY of `periods.py`
    seconds: float
    is_joined: bool  # whether it has several windows
    is_main: bool  # whether it is of interest without a change
    rows: tuple[UserRow, ...]

    @property
    def measure(self) -> Measure:
        return MEASURES_BY_NAME[self.measure_name]

    def reported_spreads(self, row: UserRow) -> tuple[OverSeeds | None, ...]:
        """A row's values for tables and the JSON, in the unit of the measure.

        A percentile that changed is that of the answers, as in the sentence: requests without one can make it infinite.
        """
        return row.quoted if row.quoted and self.measure in LATENCY_PERCENTILES else row.spreads
