"""Makes the block of a row of a table, whose cells must have their measures."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.results.harms.cells.words import some
from splitbrain.experiments.results.harms.severity import GRAVE
from splitbrain.experiments.results.periods.cell import Cell
from splitbrain.experiments.results.periods.measures import Measures
from splitbrain.experiments.views.blocks import answers, cluster, failures
from splitbrain.experiments.views.blocks.block import BLANK, Block, Entry, Group, Remark, single_column, text_column
from splitbrain.experiments.views.blocks.by_users import Design
from splitbrain.experiments.views.blocks.cluster import BlockCell
from splitbrain.experiments.views.periods.commands import OUTCOMES
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow, HarmTable

DOUBTS = ("unknown", "untested")  # the aspects of statements which say that a harm may have gone unseen


class _Designs(NamedTuple):
    """The designs of a row in each time that its columns cover, as in `Measures`."""

    failures: list[Design]
    answers: list[Design]
    after_heal: list[Design]


def block_of(row: HarmRow, table: HarmTable) -> Block:
    """The block of a row. It has no columns if words such as `no harm` say all about every design."""
    designs, cells = _designs_of(row), _block_cells(row, table)
    groups = [
        *_grave_groups(cells, row, table),
        *failures.failed_groups(designs.failures),
        *failures.outage_groups(designs.failures),
        *(answers.mean_rate_groups(designs.answers) if row.is_usual else answers.rate_groups(designs.answers)),
        *answers.p50_groups(designs.answers),
        *answers.slowest_groups(designs.failures),
        *answers.slow_time_groups(designs.answers),
        *answers.stale_groups(designs.answers),
        *answers.stale_time_groups(designs.answers),
        *_after_heal_groups(designs.after_heal),
        *cluster.leader_groups(designs.failures),
        *cluster.worst_run_groups(cells, designs.failures),
    ]
    is_any_harmed = any(map(_is_harmed, row.cells))
    has_entries = [is_any_harmed and (_is_harmed(cell) or _has_numbers(cell)) for cell in row.cells]
    return _block(row, table, groups, has_entries)


def worst_place_block(rows: Sequence[HarmRow], table: HarmTable) -> Block:
    """A block with each design at its own worst place. `rows` are those of one failure, one for each place.

    The first column, `worst at`, names all places with the same cell: `eu or us`, or `any` if no place differs.
    """
    if len(rows) == 1:
        return block_of(rows[0], table)
    worst_cells = []
    place_entries = []
    for design in range(len(table.designs)):
        worst = max((row.cells[design] for row in rows), key=lambda cell: cell.gravity)
        worst_rows = [row for row in rows if row.cells[design].statements == worst.statements]
        at_own_place = [row for row in worst_rows if _is_at_own_place(row, design)]
        names = [name for row in at_own_place or worst_rows for name in row.place_names]
        worst_cells.append(worst)
        place_entries.append(Entry("any" if len(worst_rows) == len(rows) else some(names, "or")))
    block = block_of(HarmRow(rows[0].titles, tuple(worst_cells)), table)
    if not block.groups:  # it has only words, such as `no harm`
        return block
    return block._replace(groups=(single_column("place", "worst at", place_entries), *block.groups))


def _is_at_own_place(row: HarmRow, design: int) -> bool:
    """Whether a design really ran at a row's place.

    One without a leader did not run at `the leader`, and its cell there repeats that of another place.
    """
    design_cell = row.cells[design].design_cell
    plans = [plan for plan, _ in design_cell.runs] if design_cell else []
    return any(plan.scenario and plan.scenario.place in row.places for plan in plans)


def _designs_of(row: HarmRow) -> _Designs:
    designs = _Designs([], [], [])
    for cell in row.cells:
        measures = cell.measures or Measures()
        designs.failures.append(Design(measures.failures, measures.cell))
        designs.answers.append(Design(measures.answers, measures.cell))
        designs.after_heal.append(Design(measures.after_heal, measures.cell.after_heal or Cell()))
    return designs


def _block_cells(row: HarmRow, table: HarmTable) -> list[BlockCell]:
    if row.is_usual or table.usual is None:
        return [BlockCell(cell.design_cell) for cell in row.cells]
    with_usual = zip(row.cells, table.usual.cells, strict=True)
    return [BlockCell(cell.design_cell, usual.design_cell) for cell, usual in with_usual]


def _grave_groups(cells: Sequence[BlockCell], row: HarmRow, table: HarmTable) -> Iterator[Group]:
    """The checks and losses of a scenario. A kind of loss under any failure gets a column under each."""
    yield from cluster.check_groups(cells)
    under_failures = [BlockCell(cell.design_cell) for failure in table.rows for cell in failure.cells]
    yield from cluster.loss_groups(cells, cells if row.is_usual else under_failures)


def _after_heal_groups(designs: Sequence[Design]) -> Iterator[Group]:
    """Under a scenario, the measures that were not yet as usual in some design."""
    groups = list(answers.rate_groups(designs))
    if any(design.cell.latencies for design in designs):
        groups += answers.p50_groups(designs)
    groups += answers.slow_time_groups(designs)
    if any(design.cell.unusual("stale") for design in designs):
        groups += [*answers.stale_groups(designs), *answers.stale_time_groups(designs)]
    return (group._replace(title=f"{group.title} after the heal") for group in groups)


def _is_harmed(cell: HarmCell) -> bool:
    """Whether a cell has something for a column: a failed check, a loss, a new leader, or unusual results of users."""
    if any(statement.aspect in (*GRAVE, "outage") and statement.has_column for statement in cell.statements):
        return True
    return cell.measures is not None and not cell.measures.cell.is_as_usual


def _has_numbers(cell: HarmCell) -> bool:
    """Whether the zeros of an unharmed design would mean that it survived."""
    is_tested = all(statement.aspect != "untested" for statement in cell.statements)
    return is_tested and cell.measures is not None and any(run.users for run in cell.measures.failures)


def _block(row: HarmRow, table: HarmTable, groups: Sequence[Group], has_entries: Sequence[bool]) -> Block:
    """A design without entries has its cell's text instead. Another has a remark for what no column shows."""
    words, remarks, doubts = [], [], []
    for design, cell in enumerate(row.cells):
        words.append("" if has_entries[design] else cell.text or BLANK.text)
        if has_entries[design]:
            others = [statement for statement in cell.statements if not statement.has_column]
            doubts += [Remark(design, other.text) for other in others if other.aspect in DOUBTS]
            remarks += [Remark(design, other.text) for other in others if other.aspect not in (*DOUBTS, *OUTCOMES)]
        remarks += [Remark(design, statement.note) for statement in cell.statements if statement.note]
    shown_groups = tuple(groups) if any(has_entries) else ()
    block = Block(row.title, table.designs, shown_groups, tuple(words), tuple(remarks), tuple(doubts))
    return with_outcomes(block, row.cells)


def with_outcomes(block: Block, cells: Sequence[HarmCell]) -> Block:
    """The block with a first column for the outcomes of an operator's commands, if it has any.

    A design that has words in place of entries gets none, since those words include its outcomes.
    """
    texts = []
    for cell, words in zip(cells, block.words, strict=True):
        outcomes = [statement.text for statement in cell.statements if statement.aspect in OUTCOMES]
        texts.append("" if words else "; ".join(outcomes))
    return block._replace(groups=(text_column("command", "command", texts), *block.groups)) if any(texts) else block
