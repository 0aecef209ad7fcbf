"""Chooses the cells of the table of users that are tested, and takes their values on two sides, one for each seed."""

from collections.abc import Sequence
from itertools import product
from math import inf
from statistics import fmean
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.estimate import Values
from splitbrain.experiments.compare.metrics.one_sided import Counts
from splitbrain.experiments.compare.metrics.seeds import BySeed
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.answered_latency import slowest_comparable_ms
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
    # Whether it covers all time, and no sample of its measure that does has a wider crowd.
    is_of_all_users: bool = False

    @property
    def measure(self) -> Measure:
        return self.cell.measure

    @property
    def covers_all_time(self) -> bool:
        """Whether it covers all the time in which its measure is judged."""
        return self.cell.period.is_whole_run or self.measure is MEAN

    def moves(self, *, at_least: float) -> list[float]:
        """The changes of the seeds that moved by so many levels; none unless the sides have the same seeds."""
        if not self.levels.paired:
            return []
        return [b - a for a, b in zip(self.levels.a, self.levels.b, strict=True) if abs(b - a) >= at_least]


def samples_of(cells: Cells, matched: Matched) -> dict[Cell, Sample]:
    """A sample of each measure, for each of its crowds in each of its periods, if both sides have a value there."""
    by_seed = BySeed(matched)
    samples = {}
    for measure in MEASURES:
        for crowd, period in product(_crowds(cells, measure), _periods(cells, measure)):
            cell = Cell(measure, crowd, period)
            a, b = (cells.judged_values(cell, runs, matched) for runs in (matched.a, matched.b))
            sample = _sample(cell, by_seed, a, b)
            if sample and sample.change and cells.counts_only_answers(cell, matched):
                sample = _without_further_answers(sample, cells, matched, by_seed)
            if sample:
                samples[cell] = sample

    of_all_time = [cell for cell, sample in samples.items() if sample.covers_all_time]
    for cell in of_all_time:
        if not any(other.measure is cell.measure and set(cell.crowd) < set(other.crowd) for other in of_all_time):
            samples[cell] = samples[cell]._replace(is_of_all_users=True)
    return samples


def _sample(cell: Cell, by_seed: BySeed, a: Counts, b: Counts) -> Sample | None:
    """The sample of these values of each run; None if a side has none."""
    values = by_seed.reduce(a, b, method="differences").values
    if not values.a or not values.b:
        return None
    levels = values._replace(a=list(map(cell.measure.level, values.a)), b=list(map(cell.measure.level, values.b)))
    return Sample(cell, values, levels, change=fmean(levels.b) - fmean(levels.a))


def _without_further_answers(sample: Sample, cells: Cells, matched: Matched, by_seed: BySeed) -> Sample | None:
    """A latency without the late answers that only the slower side gave; None if it is then not the slower one."""
    cell = sample.cell
    slower, faster = (matched.b, matched.a) if sample.change > 0 else (matched.a, matched.b)
    limit_ms = slowest_comparable_ms(cells.requests(cell, slower), faster=cells.requests(cell, faster))
    if limit_ms == inf:
        return sample
    slower_ms = cells.answered_latencies_ms(cell, slower, up_to_ms=limit_ms)
    faster_ms = cells.answered_latencies_ms(cell, faster)
    a_ms, b_ms = (faster_ms, slower_ms) if sample.change > 0 else (slower_ms, faster_ms)
    comparable = _sample(cell, by_seed, a_ms, b_ms)
    if comparable is None or comparable.change * sample.change <= 0:
        return None
    # Leaving answers out adds noise, so a change that mostly remains is tested as it was measured.
    return sample if 2 * abs(comparable.change) >= abs(sample.change) else comparable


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
