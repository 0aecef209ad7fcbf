"""Finds the measures of users that the tests leave open. There are two reasons for that.

A measure *moved* if its mean changed notably, although no test found a change. And its confidence interval *leaves
room* if it includes a change that matters: a p50 between 2% lower and 9% higher leaves room for a loss of 5%.
"""

from collections.abc import Iterable, Iterator, Mapping

from splitbrain.experiments.compare.metrics.estimate import FEWEST, estimate
from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.least_changes import matters
from splitbrain.experiments.compare.users.measures import (
    ANSWERED,
    FAILED,
    FINAL_OUTAGE,
    MEAN,
    MEDIAN,
    NOTABLE,
    SERVED,
    THROUGHPUT,
)
from splitbrain.experiments.compare.users.samples import Sample
from splitbrain.experiments.compare.users.user_changes import CellChange, Undecided

# The measures whose intervals must leave no room. A p99 or a failover varies too much, and is open only if it moved.
BOUNDED_IN_OPEN_LOOP = (ANSWERED, MEDIAN)
BOUNDED_IN_CLOSED_LOOP = (SERVED, THROUGHPUT)


def undecided_measures(
    samples: Mapping[Cell, Sample], changes: Mapping[Cell, CellChange], cells: Cells, matched: Matched
) -> Undecided:
    """The measures that moved although the tests found no such change, and those whose interval leaves room for one."""
    moved = [sample for sample in _moved_without_change(samples, changes) if matters(sample, cells, matched)]
    room_for_loss = []
    room_for_gain = []
    for sample in samples.values():
        bounded = BOUNDED_IN_CLOSED_LOOP if cells.is_closed_loop(sample.cell.crowd[0]) else BOUNDED_IN_OPEN_LOOP
        if not sample.is_of_all_users or sample.measure not in bounded or min(sample.levels.counts) < FEWEST:
            continue
        interval = estimate(sample.levels, method="differences")
        if interval.high > sample.measure.least:
            room_for_loss.append(sample)
        if interval.low < -sample.measure.least:
            room_for_gain.append(sample)

    confirmed = {cell.measure for cell, change in changes.items() if change.is_confirmed}
    unbounded = [sample for sample in (*room_for_loss, *room_for_gain) if sample.measure not in confirmed]
    worsened = [sample for sample in moved if sample.change > 0]
    return Undecided(
        titles=_titles(moved + unbounded), may_be_worse=_titles(worsened + room_for_loss), look_worse=_titles(worsened)
    )


def _moved_without_change(samples: Mapping[Cell, Sample], changes: Mapping[Cell, CellChange]) -> Iterator[Sample]:
    """The whole runs whose mean moved for some users, in a measure and direction that no change has."""
    found = {(cell.measure, change.word) for cell, change in changes.items()}
    covered_by_others = (ANSWERED, FAILED, FINAL_OUTAGE)
    for sample in samples.values():
        if not sample.covers_all_time or sample.measure in covered_by_others:
            continue
        word = "worse" if sample.change > 0 else "better"
        # A mean latency matters from less than NOTABLE on, so `matters` alone decides on it.
        has_moved = sample.measure is MEAN or abs(sample.change) >= NOTABLE
        if has_moved and (sample.measure, word) not in found:
            yield sample


def _titles(samples: Iterable[Sample]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(sample.measure.title for sample in samples))
