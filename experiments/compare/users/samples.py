"""Chooses the cells of the table of users that are tested, and takes their values on two sides, one for each seed."""

from collections.abc import Sequence
from itertools import product
from statistics import fmean
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell, Crowd, UserGroup
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.measures import (
    BY_FUNCTION,
    DOWNTIME,
    FAILOVER,
    FINAL_OUTAGE,
    MEAN,
    MEASURES,
    OUTCOMES,
    Measure,
)
from splitbrain.experiments.compare.users.periods import Period


class Sample(NamedTuple):
    """A cell's value for each seed of the baseline (`a`) and of a side (`b`)."""

    cell: Cell
    values: Values  # in the unit of the cell's measure
    levels: Values  # the same on the scale that all measures share (`measures.py`)
    change: float  # of the mean, in levels; a loss is positive

    @property
    def measure(self) -> Measure:
        return self.cell.measure

    @property
    def covers_all_time(self) -> bool:
        """Whether it covers all the time in which its measure is judged."""
        return self.cell.period.is_whole_run or self.measure is MEAN


def samples_of(cells: Cells, matched: Matched) -> dict[Cell, Sample]:
    """A sample of each measure, for each of its crowds in each of its periods, if both sides have a value there."""
    by_seed = BySeed(matched)
    samples = {}
    for measure in MEASURES:
        for crowd, period in product(_crowds(cells, measure), _periods(cells, measure)):
            cell = Cell(measure, crowd, period)
            a, b = cells.finite_values(cell, matched.a), cells.finite_values(cell, matched.b)
            values = by_seed.reduce(a, b, method="differences").values
            if values.a and values.b:
                levels = values._replace(a=list(map(measure.level, values.a)), b=list(map(measure.level, values.b)))
                samples[cell] = Sample(cell, values, levels, change=fmean(levels.b) - fmean(levels.a))
    return samples


def _periods(cells: Cells, measure: Measure) -> Sequence[Period]:
    whole_run, *others = cells.periods
    if measure in (FAILOVER, FINAL_OUTAGE):  # these have one value in a run
        return [whole_run]
    if measure is MEAN:
        return [cells.calm_period] if cells.calm_period else []
    if measure is DOWNTIME:  # in other joined periods, the share served says the same
        return [whole_run, *(period for period in others if not period.is_joined)]
    if measure in OUTCOMES:
        return [period for period in cells.periods if period.is_joined]
    return cells.periods


def _crowds(cells: Cells, measure: Measure) -> list[Crowd]:
    """Each group by itself, and the wider crowds that it belongs to.

    The reads from eu also belong to the reads from everywhere. Unless the measure is judged for each function apart,
    they belong to all requests from eu too, and to all requests.
    """
    members: dict[UserGroup, list[UserGroup]] = {}
    for users in cells.smallest_groups(measure):
        functions = [users.function]
        if measure not in BY_FUNCTION and not users.is_delivery:
            functions.append(None)
        wider_groups = [
            UserGroup(region, users.workload, function) for region, function in product((users.region, None), functions)
        ]
        for wider in dict.fromkeys(wider_groups):
            members.setdefault(wider, []).append(users)
    return list(dict.fromkeys(map(tuple, members.values())))
