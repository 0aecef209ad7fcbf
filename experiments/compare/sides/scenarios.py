"""Compares sides that ran under the same scenarios: each place with the same place, and never two scenarios.

Each side has a table (`Survival`) with a row for each scenario and a column for each of its designs. A cell holds the
runs at each place, that is, at each node or region that the scenario's fault was aimed at.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from splitbrain.experiments.compare.sides.pairing import BASELINE, ComparableSide, Matched, match
from splitbrain.experiments.results.harms.runs import runs_with_summaries
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.survival.builder import survival_of, table_of
from splitbrain.experiments.results.survival.table import Outcome, Place, Survival


def tables_of_sides(sides: Sequence[ComparableSide]) -> dict[str, Survival]:
    """Each side's table by its letter; empty unless each side has one that shares a cell with the baseline's."""
    tables = {}
    for side, runs in sides:
        table = survival_of(runs_with_summaries(runs))
        if not table:
            return {}
        tables[side.letter] = table
    all_share_cells = {letter for letter, *_ in _shared_cells(tables)} == tables.keys() - {BASELINE}
    return tables if all_share_cells else {}


def shown_tables(sides: Sequence[ComparableSide], tables: Mapping[str, Survival]) -> tuple[Survival, ...]:
    """One table with a column for each side, if each is a single design. Otherwise the table of each side."""
    if _are_single_designs(tables.values()):
        return (table_of({side.title: tables[side.letter].runs for side, _ in sides}),)
    return tuple(tables.values())


def _are_single_designs(tables: Iterable[Survival]) -> bool:
    """Whether there are tables, and each has one design. Such designs are partners whatever they are called."""
    return {len(table.designs) for table in tables} == {1}


def tables_by_design(
    titles: Mapping[str, str], tables: Mapping[str, Survival]
) -> Iterator[tuple[str, tuple[str, ...], Survival]]:
    """For each design that several sides have: its name, their letters, and a table with a column for each of them.

    If each side is a single design, there is one such table, and its name is empty.
    """
    are_single = _are_single_designs(tables.values())
    designs = ("",) if are_single else tables[BASELINE].designs
    for design in designs:
        runs_by_letter = {}
        for letter, table in tables.items():
            for column, column_design in enumerate(table.designs):
                if are_single or column_design == design:
                    runs_by_letter[letter] = table.runs_of(column)
        if len(runs_by_letter) > 1:
            runs_by_title = {titles[letter]: runs for letter, runs in runs_by_letter.items()}
            yield design, tuple(runs_by_letter), table_of(runs_by_title)


def worst_places(sides: Sequence[ComparableSide], tables: Mapping[str, Survival]) -> dict[str, dict[str, Matched]]:
    """Point -> letter -> runs: the worst place of each side, in the cells where one of them has no partner.

    If a kill hurts one side most in eu-west-1, where the other has no server, that place would not be judged. So the
    point `kill at the worst target` compares it with the other side's worst place.
    """
    run_by_id = {run.origin.run: run for _, runs in sides for run in runs}

    def runs_at(place: Place) -> list[StoredRun]:
        return [run_by_id[summary.run] for _, summary in place.runs]

    points: dict[str, dict[str, Matched]] = {}
    for letter, name, baseline_cell, side_cell in _shared_cells(tables):
        baseline_worst, side_worst = baseline_cell.gravest, side_cell.gravest
        if not baseline_worst or not side_worst:
            continue
        shared_places = {place.name for place in baseline_cell.places} & {place.name for place in side_cell.places}
        if baseline_worst.name not in shared_places or side_worst.name not in shared_places:
            point = f"{name} at the worst target"
            points.setdefault(point, {})[letter] = match(runs_at(baseline_worst), runs_at(side_worst))
    return points


def runs_in_shared_cells(tables: Mapping[str, Survival]) -> set[str]:
    """The ids of the runs in the cells that are compared."""
    run_ids: set[str] = set()
    for _, _, baseline_cell, side_cell in _shared_cells(tables):
        for place in (*baseline_cell.places, *side_cell.places):
            run_ids.update(summary.run for _, summary in place.runs)
    return run_ids


def _shared_cells(tables: Mapping[str, Survival]) -> Iterator[tuple[str, str, Outcome, Outcome]]:
    """Each cell that a side shares with the baseline: the side's letter, its name, the baseline's and the side's."""
    for letter, table in tables.items():
        if letter == BASELINE:
            continue
        with_design = not _are_single_designs([tables[BASELINE], table])
        side_cells = _cells_by_name(table, with_design=with_design)
        for name, baseline_cell in _cells_by_name(tables[BASELINE], with_design=with_design).items():
            if name in side_cells:
                yield letter, name, baseline_cell, side_cells[name]


def _cells_by_name(table: Survival, *, with_design: bool) -> dict[str, Outcome]:
    """The cells that have runs, by names such as `kill` or, with the design, `raft kill`."""
    cells = {}
    for row in table.rows:
        for design, cell in zip(table.designs, row.cells, strict=True):
            if cell.places:
                name = f"{design} {row.name}" if with_design else row.name
                cells[name] = cell
    return cells
