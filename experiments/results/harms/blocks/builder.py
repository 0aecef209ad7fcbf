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

DOUBTS = ("unknown", "untested")  # the aspects of statements which say that a harm may have gone unseen


def blocks_of(table: HarmTable) -> list[Block]:
    """The blocks in the order of the rows. The row `at the end` has none, since it is about whole runs."""
    rows = table.all_rows
    if not table.has_requests:
        of_cluster = table.without_users()
        rows = of_cluster.all_rows if of_cluster else ()
    return [block_of(row, table) for row in rows if row.title != CHECKS]


def block_of(row: HarmRow, table: HarmTable) -> Block:
    """The block of one row of a table. It has no columns if words such as `no harm` say all about every design."""
    if row.title in (START, CALM):  # these rows have no fault, so there is no usual state to compare them with
        cells = [BlockCell(cell.design_cell) for cell in row.cells]
        cells_for_losses = cells
    else:
        with_usual = zip(row.cells, table.usual.cells, strict=True)
        cells = [BlockCell(cell.design_cell, usual_cell.design_cell) for cell, usual_cell in with_usual]
        cells_for_losses = [BlockCell(cell.design_cell) for failure in table.rows for cell in failure.cells]
    groups = list(_usual_groups(cells)) if row.title == CALM else []
    groups += _harm_groups(cells, cells_for_losses)
    block = Block(row.heading, table.designs, tuple(groups), words=())
    for index, cell in enumerate(row.cells):
        block = _with_statements(block, index, cell)
    if all(block.words):
        return block._replace(groups=())
    return with_outcomes(block, row.cells)


def _usual_groups(cells: Sequence[BlockCell]) -> Iterator[Group]:
    designs = [usual_impact(cell.design_cell) if cell.design_cell else Impact() for cell in cells]
    yield from usual.latency_groups(designs)
    yield from usual.throughput_groups(designs)


def _harm_groups(cells: Sequence[BlockCell], cells_for_losses: Sequence[BlockCell]) -> Iterator[Group]:
    """The groups for the harms in `cells`, the gravest first. A harm that no design has gets none.

    Losses are the exception: each kind that occurs in `cells_for_losses` gets a group.
    """
    yield from cluster.check_groups(cells)
    yield from cluster.loss_groups(cells, cells_for_losses)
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
    """The block with those statements of a design's cell that no column shows. Call it for each design, in order.

    If no statement has a column, the cell's text replaces the design's entries, as `no harm` does. Otherwise the
    statements become remarks, except the outcomes of commands, which `with_outcomes` adds.
    """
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
