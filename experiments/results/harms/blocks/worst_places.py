"""Gives a failure one block for all the places at which it was tried, such as the leader and each region."""

from collections.abc import Sequence

from splitbrain.experiments.results.harms.blocks.block import Block, Column, Entry, Group
from splitbrain.experiments.results.harms.blocks.builder import block_of
from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.table.harm_table import HarmCell, HarmRow, HarmTable


def worst_place_block(rows: Sequence[HarmRow], table: HarmTable) -> Block:
    """Each design at its own worst place, which the first column names. `rows` are those of one failure."""
    cells = []
    places = []
    for design in range(len(table.designs)):
        worst = max((row.cells[design] for row in rows), key=_gravity)
        alike = [row for row in rows if row.cells[design].statements == worst.statements]
        at_own_place = [row for row in alike if _is_at_own_place(row, design)]
        names = [name for row in at_own_place or alike for name in row.place_names]
        cells.append(worst)
        places.append(Entry("any" if len(alike) == len(rows) else some(names, "or")))
    block = block_of(HarmRow(rows[0].titles, tuple(cells)), table)
    at = Group("place", "worst at", (Column("", tuple(places)),))
    return block._replace(groups=(at, *block.groups) if block.groups else ())


def _is_at_own_place(row: HarmRow, design: int) -> bool:
    """False if another place stands in, as for the leader of a design that has none."""
    design_cell = row.cells[design].design_cell
    plans = [plan for plan, _ in design_cell.runs] if design_cell else []
    return any(plan.scenario and plan.scenario.place in row.places for plan in plans)


def _gravity(cell: HarmCell) -> tuple[float, ...]:
    """Among equal cells, one that says more than `no harm` is the worse."""
    return (*cell.design_cell.gravity, not cell.is_fine) if cell.design_cell else ()
