"""The blocks of many designs: one for each period or scenario."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from splitbrain.experiments.compare.designs.rows import DesignRow
from splitbrain.experiments.views.blocks.block import Block, Remark
from splitbrain.experiments.views.blocks.builder import block_of, worst_place_block
from splitbrain.experiments.views.overview.heads import first_leaders
from splitbrain.experiments.views.tables.table import HarmRow, HarmTable

MOST_BLOCKS = 12  # with more rows of scenarios than this, all the places of a failure share one block


class DesignHarms(NamedTuple):
    """The table of periods or scenarios of some rows of the table of designs."""

    rows: Sequence[DesignRow]
    corner: str  # above their names, which are the designs of `table`
    table: HarmTable

    @property
    def has_many_places(self) -> bool:
        """Whether a block for each failure at each place would be too many to read."""
        return len(self.table.rows) > MOST_BLOCKS and any(row.where for row in self.table.rows)


def shown_blocks(harms: DesignHarms) -> list[Block]:
    """A block for each row of the table, or if those are too many, one for each failure at its worst places."""
    if not harms.has_many_places:
        return _completed([block_of(row, harms.table) for row in _rows_with_blocks(harms.table)], harms)
    by_failure = groupby(_rows_with_blocks(harms.table), key=lambda row: (row.names, row.titles))
    return _completed([worst_place_block(list(rows), harms.table) for _, rows in by_failure], harms)


def _rows_with_blocks(table: HarmTable) -> list[HarmRow]:
    """The row `at the end` has none, since it is about whole runs."""
    rows = filter(None, (table.usual, *table.rows))
    return [row for row in rows if any(cell.statements for cell in row.cells)]


def _completed(blocks: Sequence[Block], harms: DesignHarms) -> list[Block]:
    """Blocks with what only the table of designs knows: the point, the corner, and where the first leaders were."""
    point = harms.rows[0].point
    variants = tuple(row.label for row in harms.rows)
    completed: list[Block] = []
    for block in blocks:
        title = f"{point}: {block.title}" if point else block.title
        remarks = block.remarks if completed else (*block.remarks, *_first_leaders(harms.rows))
        completed.append(block._replace(title=title, remarks=remarks, corner=harms.corner, variants=variants))
    return completed


def _first_leaders(rows: Sequence[DesignRow]) -> Iterator[Remark]:
    """Remarks such as `first leader in eu`, since a region's latency depends on whether it has the leader."""
    for index, regions in enumerate(first_leaders([row.case_runs for row in rows])):
        if regions:
            yield Remark(index, f"first leader in {regions}")
