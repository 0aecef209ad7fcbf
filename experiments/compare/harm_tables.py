"""The tables of harms of a comparison, each with a column for each side."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from msgspec.structs import replace

from splitbrain.experiments.compare.comparison import Comparison, Side, SidesTable
from splitbrain.experiments.compare.scenarios import tables_by_design
from splitbrain.experiments.compare.sides import ComparableSide
from splitbrain.experiments.harms.runs import Run
from splitbrain.experiments.harms.table import table_by_fault
from splitbrain.experiments.store import StoredRun
from splitbrain.experiments.survival.harm_table import harm_table
from splitbrain.experiments.survival.table import Survival


def harm_tables(
    sides: Sequence[ComparableSide],
    parts: Sequence[Comparison],
    survival: Mapping[str, Survival],
    *,
    skipped: Collection[str] = (),
) -> Iterator[SidesTable]:
    """A table for each design under scenarios, or else for each part whose runs have harms.

    Args:
        survival: each side's table of scenarios, by its letter.
        skipped: points that need no table. Of several designs, one that has only such points gets none.
    """
    if not survival:
        runs = {run.origin.run: (run.plan, run.summary) for _, own in sides for run in own if run.summary}
        if len(sides) > 2 and not parts[0].point:  # the cells must count the runs that the table of designs does
            parts = [replace(parts[0], sides=tuple(_with_runs(side, own) for side, own in sides))]
        yield from filter(None, (_of_part(part, runs) for part in parts))
        return
    titles = {side.letter: side.title for side, _ in sides}
    for design, letters, table in tables_by_design(titles, survival):
        ids = {summary.run for _, summary in table.runs}
        points = tuple(part.point for part in parts if not ids.isdisjoint(part.sides[0].runs))
        if not (design and all(point in skipped for point in points)):
            yield SidesTable(design, letters, points, harm_table(table))


def _with_runs(side: Side, runs: Sequence[StoredRun]) -> Side:
    return replace(side, runs=tuple(run.origin.run for run in runs))


def _of_part(part: Comparison, runs: Mapping[str, Run]) -> SidesTable | None:
    columns = {side.title: [runs[run] for run in side.runs] for side in part.sides}
    if not all(any(summary.impact for _, summary in own) for own in columns.values()):
        return None
    letters = tuple(side.letter for side in part.sides)
    return SidesTable(part.point_title, letters, (part.point,), table_by_fault(columns))
