"""Finds the cells in which a side is better or worse than the baseline.

Each group is tested in each window, and also joined with other groups and over joined windows. The result of a joined
test holds for those of its cells that moved with it, so that a cell with few requests is judged too. The tests of
joined windows are few, and are corrected apart from the others, so that many faults cost them no power.
"""

from collections.abc import Iterator, Mapping
from itertools import product
from statistics import fmean

from splitbrain.experiments.compare.sides.pairing import Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.certainty import CellTests, TestedChange
from splitbrain.experiments.compare.users.measures import (
    FINAL_OUTAGE,
    INCLUDED_IN,
    LARGE,
    MEASURES,
    MEDIAN,
    NOTABLE,
    Measure,
)
from splitbrain.experiments.compare.users.samples import Sample, samples_of
from splitbrain.experiments.compare.users.undecided import undecided_measures
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty, Undecided

THROUGHOUT_SHARE = 0.8  # a joined change holds throughout if this share of its windows follow it
ENOUGH_SEEDS = 5  # chance moves so many the same way once in 32 times


def changes_of_side(
    cells: Cells, matched: Matched, *, pairs: int, is_table: bool
) -> tuple[dict[Cell, CellChange], Undecided]:
    """A side's changes, each of a single group, and what stays open. For `pairs` and `is_table` see `CellTests`."""
    samples = samples_of(cells, matched)
    tests = CellTests(samples, cells, matched, pairs=pairs, is_table=is_table)
    of_means = _changes_of_means(tests, samples, cells)
    candidates = dict(of_means)
    for cell, change in _changes_in_few_seeds(samples):
        if cell not in candidates or _weight(candidates[cell]) < _weight(change):
            candidates[cell] = change
    # Only a change of the mean can contradict another, so that a gain in a few seeds does not hide a loss in all.
    changes = {cell: change for cell, change in candidates.items() if not _is_contradicted(cell, change, of_means)}
    return changes, undecided_measures(samples, changes, cells, matched)


def _changes_of_means(tests: CellTests, samples: Mapping[Cell, Sample], cells: Cells) -> dict[Cell, CellChange]:
    """For each cell of a single group, the surest change that a test of the mean over the seeds found."""
    # A family has one measure, and either the joined periods (True) or the single windows.
    families: dict[tuple[Measure, bool], list[Sample]] = {key: [] for key in product(MEASURES, (True, False))}
    for cell, sample in samples.items():
        families[cell.measure, cell.period.is_joined].append(sample)

    changes: dict[Cell, CellChange] = {}
    for family in families.values():
        surest_first = sorted(tests.changes_in(family), key=lambda tested: (-tested.certainty, tested.chance))
        for tested in surest_first:
            for cell, change in _changes_of_groups(tested, samples, cells):
                if cell not in changes or changes[cell].certainty < change.certainty:
                    changes[cell] = change
    return changes


def _weight(change: CellChange) -> tuple[bool, Certainty]:
    """Of two changes of one cell, a confirmed loss counts, and otherwise the surer one."""
    return change.is_confirmed and change.word == "worse", change.certainty


def _changes_of_groups(
    tested: TestedChange, samples: Mapping[Cell, Sample], cells: Cells
) -> Iterator[tuple[Cell, CellChange]]:
    """The cells of single groups that moved with a tested change: in its period, and in the windows of that.

    A cell *follows* the change if it moved the same way, and at least half as far. Half a level is always enough. If
    all users lost 0.6 levels, a region that lost 0.3 gets the certainty of that test, and one that lost 0.2 does not.
    """
    measure, crowd, period = tested.sample.cell
    least = min(LARGE, abs(tested.sample.change)) / 2

    def follows(sample: Sample) -> bool:
        return sample.change * tested.sample.change > 0 and abs(sample.change) >= least

    windows = [window for window in cells.periods if period.contains(window)]
    for users in crowd:
        in_period = samples.get(Cell(measure, (users,), period))
        if not in_period or not follows(in_period):
            continue
        window_cells = [Cell(measure, (users,), window) for window in windows]
        in_windows = [samples[cell] for cell in window_cells if cell in samples]
        moved = [sample for sample in in_windows if follows(sample)]
        if measure is MEDIAN and len(in_windows) >= 2 and not moved:
            continue  # a median that moved in none of its windows only lies in the gap between them

        holds_throughout = len(moved) >= THROUGHOUT_SHARE * len(in_windows)
        yield in_period.cell, CellChange(in_period.change, tested.certainty, tested.chance, holds_throughout)
        # If a median did not move in the first window, the later ones tell when it did.
        median_moved_later = measure is MEDIAN and period.is_whole_run and in_windows[:1] != moved[:1]
        if holds_throughout or median_moved_later:
            for sample in moved:
                yield sample.cell, CellChange(sample.change, tested.certainty, tested.chance, holds_throughout=True)


def _changes_in_few_seeds(samples: Mapping[Cell, Sample]) -> Iterator[tuple[Cell, CellChange]]:
    """The groups behind each measure of all users that some seeds changed by a large step, and none the other way.

    A test of the mean would take that for noise. It is probable from ENOUGH_SEEDS on, however many seeds ran, and
    possible with fewer.
    """
    for sample in samples.values():
        if not sample.is_of_all_users or sample.measure is FINAL_OUTAGE:  # the latter's own test counts seeds
            continue
        moves = sample.moves(at_least=LARGE)
        if not moves or min(moves) < 0 < max(moves):
            continue
        certainty = Certainty.PROBABLE if len(moves) >= ENOUGH_SEEDS else Certainty.POSSIBLE
        for users in sample.cell.crowd:
            cell = sample.cell._replace(crowd=(users,))
            own_moves = samples[cell].moves(at_least=NOTABLE) if cell in samples else []
            if same_way := [move for move in own_moves if move * moves[0] > 0]:
                yield cell, CellChange(fmean(same_way), certainty, chance=0.5 ** len(moves), holds_throughout=False)


def _is_contradicted(cell: Cell, change: CellChange, changes: Mapping[Cell, CellChange]) -> bool:
    """Whether a measure that includes a cell's own moved the other way, for the same users at the same time.

    For example, a better p50 is no gain if the throughput of its closed loop fell. The other change must be confirmed,
    or at least as certain as this one.
    """
    including_measure = INCLUDED_IN.get(cell.measure)
    if including_measure is None:
        return False
    (users,) = cell.crowd
    including_groups = (users,) if users.is_delivery else (users, users._replace(function=None))
    least_certainty = min(change.certainty, Certainty.PROBABLE)
    for other_cell, other in changes.items():
        if other_cell.measure is not including_measure or other_cell.crowd[0] not in including_groups:
            continue
        covers_period = other_cell.period is cell.period or other_cell.period.is_whole_run
        if covers_period and other.word != change.word and other.certainty >= least_certainty:
            return True
    return False
