"""The columns of a block for commands, the worst run and the worst place, and a block in Markdown."""

import pytest
from support.stores.made_harms import grave
from support.stores.made_periods import cut, failed, scenarios_of

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.views.blocks.arranged import arranged
from splitbrain.experiments.views.blocks.block import BLANK, Block, Column, Entry, Group, Remark, single_column
from splitbrain.experiments.views.blocks.builder import blocks_of_rows, worst_place_blocks
from splitbrain.experiments.views.blocks.markdown import block_markdown

DONE, REFUSED = Statement("done after 2 s", "done"), Statement("refused: busy", "undone")


def failing(count):
    """A run in which so many requests fail, while others are answered."""
    return cut(failed(5, 5 + count * 0.08, who="eu read", every=2))


def losing(count):
    return cut().having(grave("lost", count=count))


def down(seconds):
    return cut(failed(5, 5 + seconds))


def worst_run_groups(*designs):
    table = scenarios_of({"cut": designs}, with_measures=True)
    return [group for group in blocks_of_rows(table.rows, table).stacked.groups if group.name == "worst_run"]


def texts(group):
    (column,) = group.columns
    return [entry.text for entry in column.entries]


def with_outcomes(*designs):
    """The stacked block of some designs. Each is a run, followed by the outcomes of its commands."""
    table = scenarios_of({"join": [run for run, *_ in designs]}, with_measures=True)
    (row,) = table.rows
    cells = []
    for cell, (_, *outcomes) in zip(row.cells, designs, strict=True):
        cells.append(cell._replace(statements=(*cell.statements, *outcomes)))
    return blocks_of_rows([row._replace(cells=tuple(cells))], table).stacked


def test_the_outcomes_of_commands_come_first_and_are_remarks_in_a_narrow_block():
    block = with_outcomes((down(2),), (down(2), REFUSED, DONE), (cut(), DONE))
    commands = block.groups[0]
    assert (commands.name, commands.title) == ("command", "command")
    assert texts(commands) == ["-", "refused: busy; done after 2 s", "done after 2 s"]
    assert commands.narrower.columns == ()
    assert commands.narrower.remarks == (Remark(1, "refused: busy; done after 2 s"), Remark(2, "done after 2 s"))
    assert block.remarks == ()


def test_a_block_gets_no_column_for_outcomes_that_its_words_already_say():
    block = with_outcomes((cut(),), (cut(), DONE))
    assert (block.groups, block.words) == ((), ("no impact", "no impact; done after 2 s"))


@pytest.mark.costly
@pytest.mark.parametrize(
    ("make", "sizes", "expected"),
    [
        (failing, (30, 50, 10), ["50 failed"]),  # half as much again as the median, and 5 more
        (failing, (30, 49, 10), []),
        (failing, (0, 2, 0), ["2 failed"]),
        (losing, (10, 15, 2), ["15 writes lost"]),
        (losing, (10, 14, 2), []),
        (down, (4, 6.4, 1), ["640 failed, total outage 6.4 s"]),  # half as much again, and 0.3 s more
        (down, (4, 6.2, 1), ["620 failed"]),
        (down, (4, 5.9, 1), []),
        (down, (8, 15, 1), ["1,500 failed, total outage > 15 s"]),
    ],
)
def test_the_worst_run_is_shown_only_if_it_is_far_worse_than_the_median(make, sizes, expected):
    assert [text for group in worst_run_groups(list(map(make, sizes))) for text in texts(group)] == expected


def test_the_worst_run_lists_the_gravest_harm_first_and_is_a_remark_in_a_narrow_block():
    usual, worst = down(2).having(grave("lost", count=4)), down(8).having(grave("lost", count=64))
    (group,) = worst_run_groups({}, [usual, worst, usual], [usual, usual])
    text = "64 writes lost, 800 failed, total outage 8 s"
    assert texts(group) == ["-", text, "-"]
    assert (group.narrower.columns, group.narrower.remarks) == ((), (Remark(1, f"in the worst run, {text}"),))


def at_places(*counts_by_place):
    """The block of a failure at ap, eu and us, each with the failed requests of each design."""
    by_design = zip(*counts_by_place, strict=True)
    designs = [dict(zip(("ap", "eu", "us"), map(failing, counts), strict=True)) for counts in by_design]
    table = scenarios_of({"kill": designs}, with_measures=True)
    return worst_place_blocks([table.rows], table).block(0)


def test_each_design_is_shown_at_its_own_worst_place():
    places, failures, _ = at_places((20, 70, 30), (90, 10, 30), (40, 70, 30)).groups
    assert (places.title, texts(places)) == ("worst at", ["eu", "ap or us", "any"])
    assert [entry.text for entry in failures.columns[0].entries] == ["90", "70", "30"]


def test_a_failure_that_harms_nowhere_has_no_worst_place():
    block = at_places((0, 0), (0, 0), (0, 0))
    assert (block.groups, block.words) == ((), ("no impact", "no impact"))


def test_markdown_repeats_a_title_in_each_head_and_pads_a_row_of_words():
    waits = Group("", "wait", (Column("eu", (Entry("1"), BLANK)), Column("us", (Entry("2"), BLANK))))
    counts = single_column("", "failed", [Entry("3"), BLANK])
    block = Block("kill", ("a", "b"), (waits, counts), ("", "no impact"), remarks=(Remark(0, "late"),), corner="w")
    assert list(block_markdown(arranged(block))) == [
        "",
        "**kill**",
        "",
        "| w | wait: eu | wait: us | failed |",
        "| --- | --- | --- | --- |",
        "| a | 1 | 2 | 3 |",
        "| b | no impact |  |  |",
        "",
        "- a: late",
    ]


def test_markdown_has_one_line_for_words_that_all_designs_share():
    assert list(block_markdown(arranged(Block("kill", ("a", "b"), (), ("no impact", "no impact"))))) == [
        "",
        "**kill**: no impact",
    ]


def test_markdown_leaves_out_an_empty_title_and_gives_words_a_column():
    lines = block_markdown(arranged(Block("", ("a", "b"), (), ("no impact", "not tested"))))
    assert list(lines) == ["", "|  |  |", "| --- | --- |", "| a | no impact |", "| b | not tested |"]
