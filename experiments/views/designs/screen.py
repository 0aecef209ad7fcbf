"""All that a view shows of many designs: the blocks, the table of whole runs, and the notes below it."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from rich.text import Text

from splitbrain.experiments.compare.designs.rows import has_blocks, has_scenarios
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.views.blocks.arranged import Arranged, arranged, arranged_blocks
from splitbrain.experiments.views.blocks.block import FOR_SOME_NOTE, Block, Blocks
from splitbrain.experiments.views.blocks.lines import block_lines
from splitbrain.experiments.views.blocks.markdown import block_markdown
from splitbrain.experiments.views.designs.absent_harms import absent_harms_line
from splitbrain.experiments.views.designs.blocks import DesignHarms, shown_blocks
from splitbrain.experiments.views.designs.whole_runs import whole_runs, with_results_first
from splitbrain.experiments.views.tables.layout import wrapped
from splitbrain.experiments.views.tables.markdown import paragraphs

WHOLE_RUNS = "whole runs"
ALL_SCENARIOS = "all scenarios"
WORST_PLACES = "each failure's table shows each design at its worst target; `show` lists all targets"


class DesignScreen(NamedTuple):
    """What a view shows of many designs, from top to bottom."""

    blocks: Sequence[Blocks]  # of each table of periods or scenarios; none without faults, or with `--metric`
    table: Block  # the table of whole runs
    notes: Sequence[str]
    order_note: str = ""  # empty unless the user sorted the table
    sorted_by: tuple[str, ...] = ()  # the names of the columns

    @property
    def all_notes(self) -> Sequence[str]:
        return [self.order_note, *self.notes] if self.order_note else self.notes

    def arranged_blocks(self, width: int | None = None) -> list[Arranged]:
        return [view for blocks in self.blocks for view in arranged_blocks(blocks, width)]

    def block_lines(self, width: int) -> list[Text]:
        """The blocks for a terminal. Empty lines stand between them, except between those of one line."""
        lines: list[Text] = []
        views = self.arranged_blocks(width)
        first_with_marks = next((view for view in views if legend_of([view])), None)
        was_short = False
        for view in views:
            is_short = bool(view.words_of_all)  # such as `kill: no impact`
            if lines and not (is_short and was_short):
                lines.append(Text())
            lines += block_lines(view, width, legend_of([view]) if view is first_with_marks else ())
            was_short = is_short
        return lines

    def table_lines(self, width: int) -> list[Text]:
        notes = [Text(line, "dim") for note in self.all_notes for line in wrapped(note, width)]
        table = with_results_first(self.table, self.sorted_by) if self.sorted_by else self.table
        return [*block_lines(arranged(table, width), width), *notes] if table.groups else notes

    def block_markdown(self) -> Iterator[str]:
        views = self.arranged_blocks()
        for view in views:
            yield from block_markdown(view)
        yield from paragraphs(legend_of(views))

    def table_markdown(self) -> Iterator[str]:
        """It begins with an empty line."""
        if self.table.groups:  # runs without requests may have no value
            yield from block_markdown(arranged(self.table))
        yield from paragraphs(self.all_notes)


def legend_of(views: Sequence[Arranged]) -> list[str]:
    """What the marks in some blocks mean."""
    entries = (entry for view in views for band in view.bands for row in band.rows for entry in row.entries)
    return [FOR_SOME_NOTE] if any(entry.is_for_some for entry in entries) else []


class NotedBlocks(NamedTuple):
    """What a screen says of the periods or scenarios of its runs."""

    blocks: list[Blocks]
    notes: list[str]


def blocks_of(all_harms: Sequence[DesignHarms]) -> NotedBlocks:
    """The blocks of some tables of periods or scenarios, with their notes."""
    return NotedBlocks(list(filter(None, map(shown_blocks, all_harms))), _notes_on_blocks(all_harms))


def screen_with(table: DesignTable, of_periods: NotedBlocks) -> DesignScreen:
    """The screen of a table. It has no blocks without faults, or if the user chose the metrics."""
    blocks, notes = of_periods
    drawn = drawn_table(table)
    if table.is_requested:
        blocks, notes = [], [note for note in notes if note != WORST_PLACES]
    elif blocks and not has_blocks(table.rows):
        # The table has the numbers of the only period, but not what its block says in words.
        only = blocks[0].block(0)
        drawn = drawn._replace(remarks=only.remarks, doubts=only.doubts)
        blocks = []
    return DesignScreen(blocks, drawn, [*notes, *table.notes], table.order_note, tuple(table.sorted_by))


def drawn_table(table: DesignTable) -> Block:
    """The columns of the `table` of its screen. They take no request of a run, unlike the blocks."""
    table = table.with_tags()
    if not has_blocks(table.rows):
        return whole_runs(table)
    return whole_runs(table, ALL_SCENARIOS if has_scenarios(table.rows) else WHOLE_RUNS)


def _notes_on_blocks(all_harms: Sequence[DesignHarms]) -> list[str]:
    """The notes on the places that are left out or were not tried, on harms that nobody has, and on lag."""
    notes = []
    if any(harms.has_many_places for harms in all_harms):
        notes.append(WORST_PLACES)
    notes += dict.fromkeys(harms.table.sampled for harms in all_harms)
    notes.append(absent_harms_line(all_harms))
    notes += dict.fromkeys(harms.table.lag for harms in all_harms)
    return [note for note in notes if note]
