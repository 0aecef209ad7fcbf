"""The columns of a block for commands, the worst run and the worst place, and a block in Markdown."""

import pytest
from support.stores.made_harms import grave
from support.stores.made_periods import cut, failed, scenarios_of

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.views.blocks.block import BLANK, Block, Column, Entry, Group, Remark, single_column
from splitbrain.experiments.views.blocks.builder import block_of, with_outcomes, worst_place_block
from splitbrain.experiments.views.blocks.markdown import block_markdown
from splitbrain.experiments.views.tables.table import NO_HARM, HarmCell

DONE, REFUSED = Statement("done after 2 s", "done"), Statement("refused: busy", "undone")
FAILED = Statement("9 failed", "failed")


def failing(count):
    """A run in which so many requests fail, while others are answered."""
    return cut(failed(5, 5 + count * 0.08, who="eu read", every=2))


def losing(count):
    return cut().having(grave("lost", count=count))


def down(seconds):
    return cut(failed(5, 5 + seconds))


def worst_run_groups(*designs):
    table = scenarios_of({"cut": designs}, with_measures=True)
    return [group for group in block_of(table.rows[0], table).groups if group.name == "worst_run"]


def texts(group):
    (column,) = group.columns
    return [entry.text for entry in column.entries]


def test_the_outcomes_of_commands_come_first_and_are_remarks_in_a_narrow_block():
    counts = single_column("failed", "failed", [Entry("9")] * 4)
    block = Block("join", tuple("abcd"), (counts,), words=("", "no harm; done after 2 s", "", ""))
    statements = [(FAILED,), (NO_HARM, DONE), (REFUSED, FAILED, DONE), (FAILED, DONE)]
    commands, *others = with_outcomes(block, [HarmCell(of_cell) for of_cell in statements]).groups
    assert others == [counts]
    assert (commands.name, commands.title) == ("command", "command")
    assert texts(commands) == ["-", "-", "refused: busy; done after 2 s", "done after 2 s"]
    assert commands.narrower.columns == ()
    assert commands.narrower.remarks == (Remark(2, "refused: busy; done after 2 s"), Remark(3, "done after 2 s"))


def test_a_block_gets_no_column_for_outcomes_that_its_words_already_say():
    block = Block("join", ("a", "b"), (), words=("", "no harm; done after 2 s"))
    assert with_outcomes(block, [HarmCell((FAILED,)), HarmCell((NO_HARM, DONE))]) == block


@pytest.mark.parametrize(
    ("make", "sizes", "expected"),
    [
        (failing, (30, 65, 10), ["65 failed"]),  # twice the median, and 5 more
        (failing, (30, 64, 10), []),
        (losing, (10, 15, 2), ["15 writes lost"]),  # half as much again
        (losing, (10, 14, 2), []),
        (down, (4, 6.1, 1), ["6.1 s without answers"]),
        (down, (4, 5.9, 1), []),
        (down, (8, 15, 1), ["> 15 s without answers"]),
    ],
)
def test_the_worst_run_is_shown_only_if_it_is_far_worse_than_the_median(make, sizes, expected):
    assert [text for group in worst_run_groups(list(map(make, sizes))) for text in texts(group)] == expected


def test_the_worst_run_lists_the_gravest_harm_first_and_is_a_remark_in_a_narrow_block():
    usual, worst = down(2).having(grave("lost", count=4)), down(8).having(grave("lost", count=64))
    (group,) = worst_run_groups({}, [usual, worst, usual], [usual, usual])
    text = "64 writes lost, 800 failed, 8 s without answers"
    assert texts(group) == ["-", text, "-"]
    assert (group.narrower.columns, group.narrower.remarks) == ((), (Remark(1, f"{text} in the worst run"),))


def at_places(*counts_by_place):
    """The block of a failure at ap, eu and us, each with the failed requests of each design."""
    by_design = zip(*counts_by_place, strict=True)
    designs = [dict(zip(("ap", "eu", "us"), map(failing, counts), strict=True)) for counts in by_design]
    table = scenarios_of({"kill": designs}, with_measures=True)
    return worst_place_block(table.rows, table)


def test_each_design_is_shown_at_its_own_worst_place():
    places, failures = at_places((20, 70, 30), (90, 10, 30), (40, 70, 30)).groups
    assert (places.title, texts(places)) == ("worst at", ["eu", "ap or us", "any"])
    assert [entry.text for entry in failures.columns[0].entries] == ["90", "70", "30"]


def test_a_failure_that_harms_nowhere_has_no_worst_place():
    block = at_places((0, 0), (0, 0), (0, 0))
    assert (block.groups, block.words) == ((), ("no harm", "no harm"))


def test_markdown_repeats_a_title_in_each_head_and_pads_a_row_of_words():
    waits = Group("", "wait", (Column("eu", (Entry("1"), BLANK)), Column("us", (Entry("2"), BLANK))))
    counts = single_column("", "failed", [Entry("3"), BLANK])
    block = Block("kill", ("a", "b"), (waits, counts), ("", "no harm"), remarks=(Remark(0, "late"),), corner="w")
    assert list(block_markdown(block)) == [
        "",
        "**kill**",
        "",
        "| w | wait: eu | wait: us | failed |",
        "| --- | --- | --- | --- |",
        "| a | 1 | 2 | 3 |",
        "| b | no harm |  |  |",
        "",
        "- a: late",
    ]


def test_markdown_has_one_line_for_words_that_all_designs_share():
    assert list(block_markdown(Block("kill", ("a", "b"), (), ("no harm", "no harm")))) == ["", "**kill**: no harm"]


def test_markdown_leaves_out_an_empty_title_and_gives_words_a_column():
    lines = block_markdown(Block("", ("a", "b"), (), ("no harm", "not tested")))
    assert list(lines) == ["", "|  |  |", "| --- | --- |", "| a | no harm |", "| b | not tested |"]
