"""The runs for each table of periods or scenarios of a comparison, which has a column for each side."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from splitbrain.experiments.compare.comparison import Comparison, SidesTable
from splitbrain.experiments.compare.sides.pairing import ComparableSide
from splitbrain.experiments.compare.sides.scenarios import tables_by_design
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.survival.table import Survival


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
        yield from _tables_of_parts(sides, parts)
        return
    titles = {side.letter: side.title for side, _ in sides}
    for design, letters, table in tables_by_design(titles, survival):
        run_ids = {summary.run for _, summary in table.runs}
        points = tuple(part.point for part in parts if run_ids.intersection(part.sides[0].runs))
        if design and all(point in skipped for point in points):
            continue
        columns = {title: table.runs_of(column) for column, title in enumerate(table.designs)}
        yield SidesTable(design, letters, points, columns, table)


def _tables_of_parts(sides: Sequence[ComparableSide], parts: Sequence[Comparison]) -> Iterator[SidesTable]:
    """A table for each part in which the harms of every side were measured."""
    run_by_id: dict[str, Run] = {}
    for _, runs in sides:
        run_by_id.update({run.origin.run: Run(run.plan, run.summary) for run in runs if run.summary})
    for part in parts:
        ids_by_letter = {side.letter: list(side.runs) for side in part.sides}
        if len(sides) > 2 and not part.point:
            # The table of designs counts the runs without a partner too, and the cells must agree with it.
            ids_by_letter = {side.letter: [run.origin.run for run in runs] for side, runs in sides}
        columns = {}
        for side in part.sides:
            columns[side.title] = [run_by_id[run_id] for run_id in ids_by_letter[side.letter]]
        if all(_has_measured_harms(column) for column in columns.values()):
            yield SidesTable(part.point_title, tuple(ids_by_letter), (part.point,), columns)


def _has_measured_harms(runs: Sequence[Run]) -> bool:
    return any(summary.impact for _, summary in runs)
