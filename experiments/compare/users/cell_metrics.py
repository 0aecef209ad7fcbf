"""The changed cells of the table of users in the form of metrics, for the key `cells` of the JSON."""

from collections.abc import Mapping, Sequence
from math import inf
from operator import itemgetter
from typing import Literal

from splitbrain.experiments.compare.comparison import MetricRow, Word
from splitbrain.experiments.compare.metrics.medians import with_medians
from splitbrain.experiments.compare.sides.pairing import BASELINE, Matched
from splitbrain.experiments.compare.users.cell_values import Cell
from splitbrain.experiments.compare.users.cells import Cells
from splitbrain.experiments.compare.users.measures import FAILOVER
from splitbrain.experiments.compare.users.user_changes import CellChange, Certainty
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.over_seeds import OverSeeds, over_seeds
from splitbrain.experiments.results.store import StoredRun


def cell_rows(
    cells: Cells, changes: Mapping[str, Mapping[Cell, CellChange]], matched: Mapping[str, Matched]
) -> list[MetricRow]:
    """A row for each change, the largest first. `changes` and `matched` are by the letter of the side."""
    sized_rows = []
    for letter, side_changes in changes.items():
        for cell, change in side_changes.items():
            if cell.measure is not FAILOVER:  # it is about the cluster, and not about users
                row = _cell_row(cells, letter, cell, change, pair=matched[letter].for_performance())
                sized_rows.append((abs(change.levels), row))
    return [row for _, row in sorted(sized_rows, key=itemgetter(0), reverse=True)]


def _cell_row(cells: Cells, letter: str, cell: Cell, change: CellChange, *, pair: Matched) -> MetricRow:
    """The row of one change. Its values are left empty at first, and `with_medians` fills them in."""
    a, b = (_spread(cells, cell, cells.sides[side], pair) for side in (BASELINE, letter))
    measure, (users,), period = cell
    metric = metric_definition(measure.metric)
    better: Literal["lower", "higher"] = "lower" if measure.level(1) > measure.level(0) else "higher"
    name = MetricName(measure.name).with_labels(region=users.region, workload=users.workload, op=users.function)
    word: Word
    if change.certainty is Certainty.SURE:
        word = change.word
    elif min(a.runs, b.runs) == 1:
        word = "no noise estimate"
    else:
        word = "too few runs to say"
    row = MetricRow(
        name=str(name),
        of=letter,
        unit=metric.unit,
        better=better,
        shown=False,
        a=None,
        b=None,
        ratio=None,
        low=None,
        high=None,
        pairs=min(a.known, b.known) if pair.paired else 0,
        runs_a=a.known,
        runs_b=b.known,
        seeds_a=a.known,
        seeds_b=b.known,
        method="differences",
        p_holm=change.chance,
        word=word,
        looks=change.word if change.certainty is Certainty.PROBABLE else None,
        least=metric.least,
        least_is=metric.least_is,
        window=period.title,
    )
    return with_medians(row, a, b)


def _spread(cells: Cells, cell: Cell, runs: Sequence[StoredRun], pair: Matched) -> OverSeeds:
    """A run that was left out of the test may still have an infinite latency, which JSON can't hold."""
    spread = over_seeds([None if value == inf else value for value in cells.judged_values(cell, runs, pair)])
    assert spread  # a cell without a value is not tested
    return spread
