"""Makes a block of each row of a table of harms."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.blocks import answers, cluster, failures, usual
from splitbrain.experiments.results.harms.blocks.block import BLANK, Block, Group, Remark
from splitbrain.experiments.results.harms.blocks.cell import BlockCell
from splitbrain.experiments.results.harms.blocks.commands import with_outcomes
from splitbrain.experiments.results.harms.blocks.during import during_groups
from splitbrain.experiments.results.harms.blocks.worst_run import worst_run_groups
from splitbrain.experiments.results.harms.cells.commands import OUTCOMES
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.table.harm_table import (
    CALM,
    CHECKS,
    START,
    HarmCell,
    HarmRow,
    HarmTable,
    usual_impact,
)
from splitbrain.experiments.results.store.harms import Impact

DOUBTS = ("unknown", "untested")  # the aspects of statements that must not pass for `no harm`


def blocks_of(table: HarmTable) -> list[Block]:
    """The blocks in the order of the rows. The row `at the end` has none, since it is about whole runs."""
    rows = table.all_rows
    if not table.has_requests:
        of_cluster = table.without_users()
        rows = of_cluster.all_rows if of_cluster else ()
    return [block_of(row, table) for row in rows if row.title != CHECKS]


def block_of(row: HarmRow, table: HarmTable) -> Block:
    """The block of one row of a table."""
    if row.title in (START, CALM):
        cells = [BlockCell(cell.design_cell) for cell in row.cells]
        all_cells = cells
    else:
        with_usual = zip(row.cells, table.usual.cells, strict=True)
        cells = [BlockCell(cell.design_cell, usual_cell.design_cell) for cell, usual_cell in with_usual]
        all_cells = [BlockCell(cell.design_cell) for failure in table.rows for cell in failure.cells]
    groups = [*(_usual_groups(cells) if row.title == CALM else ()), *_harm_groups(cells, all_cells)]
    block = Block(row.heading, table.designs, tuple(groups), words=())
    for index, cell in enumerate(row.cells):
        block = _with_statements(block, index, cell)
    return block._replace(groups=()) if all(block.words) else with_outcomes(block, row.cells)


def _usual_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    designs = [usual_impact(cell.design_cell) if cell.design_cell else Impact() for cell in cells]
    yield from usual.latency_groups(designs)
    yield from usual.throughput_groups(designs)


def _harm_groups(cells: Sequence[BlockCell], all_cells: Sequence[BlockCell]) -> Iterator[Group]:
    """The gravest first. A harm that no design has gets none."""
    yield from cluster.check_groups(cells)
    yield from cluster.loss_groups(cells, all_cells)
    yield from cluster.lost_later_groups(cells)
    yield from failures.failed_groups(cells)
    yield from failures.refused_groups(cells)
    yield from failures.outage_groups(cells)
    yield from answers.throughput_groups(cells)
    yield from answers.slowest_groups(cells)
    yield from answers.stale_groups(cells)
    yield from cluster.leader_groups(cells)
    yield from worst_run_groups(cells)
    yield from during_groups(cells)


def _with_statements(block: Block, design: int, cell: HarmCell) -> Block:
    """A block with what the next design's cell says beyond the columns: in place of its entries, or else below."""
    without_column = [statement for statement in cell.statements if not statement.has_column]
    footnotes = [Remark(design, statement.note) for statement in cell.statements if statement.note]
    has_numbers = len(without_column) < len(cell.statements)
    has_warning = any(entry.style for entry in block.entries(design))  # such as `not checked`
    if not has_numbers and not has_warning:
        return block._replace(words=(*block.words, cell.text or BLANK.text), remarks=(*block.remarks, *footnotes))

    doubts = [statement for statement in without_column if statement.aspect in DOUBTS]
    others = [statement for statement in without_column if statement.aspect not in (*DOUBTS, *OUTCOMES)]
    return block._replace(
        words=(*block.words, ""),
        remarks=(*block.remarks, *_remarks(design, others), *footnotes),
        doubts=(*block.doubts, *_remarks(design, doubts)),
    )


def _remarks(design: int, statements: Sequence[Statement]) -> list[Remark]:
    return [Remark(design, statement.text) for statement in statements]
