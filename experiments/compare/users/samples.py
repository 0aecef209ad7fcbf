"""Which cells of the table of users are tested."""

from collections.abc import Iterator, Sequence
from itertools import product

from splitbrain.experiments.compare.users.cells import CellKey, Cells, Crowd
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


def tested_places(cells: Cells) -> Iterator[CellKey]:
    """Each measure, for each of its crowds in each of its periods."""
    for measure in MEASURES:
        for crowd, period in product(_crowds(cells.finest(measure), measure), _periods(cells, measure)):
            yield CellKey(measure, crowd, period)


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


def _crowds(finest: Crowd, measure: Measure) -> list[Crowd]:
    """Each group; all regions of each function; and for some measures all functions, of each region and of all."""
    crowds: dict[object, Crowd] = {}
    for users in finest:
        functions = (users.function,) if measure in BY_FUNCTION or users.is_delivery else (users.function, None)
        for key in dict.fromkeys(product((users.region, None), [users.workload], functions)):
            crowds[key] = (*crowds.get(key, ()), users)
    return list(dict.fromkeys(crowds.values()))
