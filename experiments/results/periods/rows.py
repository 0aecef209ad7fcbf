"""The types of the table of periods, which `table.py` makes."""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells.matching import Match
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.periods.intervals import BEFORE_FAULTS, Steps
from splitbrain.experiments.results.periods.run import RunPeriod


class Row(NamedTuple):
    """One period, or several that were joined."""

    steps: Steps  # of joined periods, those that all of them have
    periods: tuple[Sequence[RunPeriod], ...]  # for each design, of its runs that have it; they hold no requests
    has_other_steps: bool = False  # some of the joined periods have further ones

    @property
    def all_periods(self) -> list[RunPeriod]:
        return [period for periods in self.periods for period in periods]

    @property
    def is_healed(self) -> bool:
        return self.steps != BEFORE_FAULTS and not self.steps.in_force and not self.steps.begun

    @property
    def is_between_faults(self) -> bool:
        """Whether it is a healed period before the last. That is left out if all users got what they usually get."""
        return self.is_healed and not any(period.is_last for period in self.all_periods)


class PeriodTable(NamedTuple):
    designs: Mapping[str, Sequence[Run]]
    rows: tuple[Row, ...]  # in order of time; a step that no run injected has a row without periods
    matches: Mapping[str, Match]  # by the key of each step in `rows`, in order of time; they number all runs in turn
    unreadable: Collection[str]  # the ids of the runs whose requests are lost

    @property
    def runs(self) -> list[Run]:
        return [run for runs in self.designs.values() for run in runs]

    def run_indexes(self, column: int) -> range:
        """The numbers that `matches` give to the runs of one design."""
        counts = list(map(len, self.designs.values()))
        return range(sum(counts[:column]), sum(counts[: column + 1]))
