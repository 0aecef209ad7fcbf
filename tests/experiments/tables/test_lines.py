"""How a table is laid out in lines and in Markdown."""

import pytest

from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.views.tables.lines import table_lines
from splitbrain.experiments.views.tables.markdown import markdown_lines
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow, HarmTable, plain_rows


def lines(texts, width, heads=()):
    """The lines of a table with one row, with single spaces between their words."""
    table = HarmTable(tuple("abc"[: len(texts)]), plain_rows({"kill": texts}))
    return [" ".join(line.plain.split()) for line in table_lines(table, width, heads)]


def test_in_a_narrow_table_designs_that_read_the_same_share_a_line():
    assert lines(["down", "fine", "down"], 60) == ["kill", "a, c down", "b fine"]
    assert lines(["down", "down"], 60, heads=["a (3)", "b (5)"]) == ["a (3), b (5)", "kill", "every design down"]


@pytest.mark.parametrize(("count", "width", "start"), [(2, 71, "both:"), (3, 99, "each:")])
def test_a_shared_text_is_written_once_if_it_needs_several_lines(count, width, start):
    long = "outage for a very long time"
    assert lines([long] * count, width)[1:] == [f"kill {start} {long}"]
    assert lines(["down"] * count, width)[1:] == ["kill" + " down" * count]


def test_a_single_design_has_a_head_only_if_that_says_more_than_its_name():
    assert (lines(["down"], 80), lines(["down"], 80, ["a (3)"])) == (["kill down"], ["a (3)", "kill down"])


def test_markdown_numbers_each_note_once_and_puts_it_below():
    cells = [HarmCell(tuple(Statement("x", "fine", note) for note in notes)) for notes in ("qp", "q")]
    found = list(markdown_lines(HarmTable(("a", "b"), (HarmRow(("kill",), tuple(cells)),))))
    assert found[2:] == [r"| kill | x \[1\]; x \[2\] | x \[1\] |", "", r"\[1\] q", "", r"\[2\] p"]
