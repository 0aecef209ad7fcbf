"""Compares sides that ran under the same scenarios: each place with the same place, and never two scenarios."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.finding import Finding
from splitbrain.experiments.compare.findings import direction_of_changes, findings_of
from splitbrain.experiments.compare.sides import ComparableSide, Matched, match
from splitbrain.experiments.survival.builder import survival_of, table_of
from splitbrain.experiments.survival.table import Outcome, Survival


def tables_of_sides(sides: Sequence[ComparableSide]) -> dict[str, Survival]:
    """Each side's table by its letter; none unless all have one, with a scenario and a design to compare."""
    found = {side.letter: survival_of((run.plan, run.summary) for run in runs if run.summary) for side, runs in sides}
    tables = {letter: table for letter, table in found.items() if table}
    is_shared = len(tables) == len(sides) and all(any(_partners(tables["a"], one)) for one in tables.values())
    return tables if is_shared else {}


def shown_tables(sides: Sequence[ComparableSide], tables: Mapping[str, Survival]) -> tuple[Survival, ...]:
    """One table with a column for each side, if each is a single design. Otherwise the table of each side."""
    if {len(table.designs) for table in tables.values()} == {1}:
        return (table_of({side.title: tables[side.letter].runs for side, _ in sides}),)
    return tuple(tables.values())


def tables_by_design(
    titles: Mapping[str, str], tables: Mapping[str, Survival]
) -> Iterator[tuple[str, tuple[str, ...], Survival]]:
    """Each design with the letters of the sides that have it, and their table. Single designs are one, named ""."""
    is_single = {len(table.designs) for table in tables.values()} == {1}
    for design in [""] if is_single else tables["a"].designs:
        runs = {
            letter: table.runs_of(column)
            for letter, table in tables.items()
            for column, own in enumerate(table.designs)
            if is_single or own == design
        }
        if len(runs) > 1:
            yield design, tuple(runs), table_of({titles[letter]: own for letter, own in runs.items()})


def cell_records(comparison: Comparison) -> Iterator[dict[str, Any]]:
    """The cells of all sides as plain values, each with the direction of its `change` at all places together."""
    of_runs: dict[str, list[Finding]] = {}
    for part in comparison.parts:
        for side in part.sides[1:]:
            changes = [one for one in findings_of(part, side.letter) if one.word != "changed" and not one.is_unearned]
            for run in side.runs:
                of_runs.setdefault(run, []).extend(changes)
    for side, table in zip(comparison.sides, comparison.survival, strict=False):
        is_joined = len(comparison.survival) == 1
        for cell in table.records():
            title = cell["design"] if is_joined else side.title
            runs = [run for place in cell["places"] for run in place["runs"] if title != comparison.title("a")]
            change = direction_of_changes([one for run in runs for one in of_runs.get(run, ())])
            yield {"side": title, **cell, "change": change}


def worst_places(sides: Sequence[ComparableSide], tables: Mapping[str, Survival]) -> dict[str, dict[str, Matched]]:
    """Point -> letter -> runs: the worst place of each side, in the cells where one of them has no partner."""
    stored = {run.origin.run: run for _, runs in sides for run in runs}
    points: dict[str, dict[str, Matched]] = {}
    for letter, table in tables.items():
        for name, a, b in _partners(tables["a"], table):
            shared = {place.name for place in a.places} & {place.name for place in b.places}
            if a.gravest and b.gravest and not {a.gravest.name, b.gravest.name} <= shared:
                runs = ([stored[summary.run] for _, summary in place.runs] for place in (a.gravest, b.gravest))
                points.setdefault(f"{name} at the worst place", {})[letter] = match(*runs)
    return points


def runs_in_shared_cells(tables: Mapping[str, Survival]) -> set[str]:
    """The ids of the runs in the cells that are compared."""
    pairs = (pair for letter, table in tables.items() if letter != "a" for _, *pair in _partners(tables["a"], table))
    return {run.run for pair in pairs for cell in pair for place in cell.places for _, run in place.runs}


def _partners(a: Survival, b: Survival) -> Iterator[tuple[str, Outcome, Outcome]]:
    """The cells that two tables share, each with a name. Single designs are partners whatever they are called."""
    is_single = len(a.designs) == len(b.designs) == 1
    left, right = (
        {
            row.name if is_single else f"{design} {row.name}": cell
            for row in table.rows
            for design, cell in zip(table.designs, row.cells, strict=True)
            if cell.places
        }
        for table in (a, b)
    )
    return ((name, cell, right[name]) for name, cell in left.items() if name in right)
