"""At any width, the blocks of any system have the same columns and rows, and what their cells say beside entries.

`test_periods.py` checks the entries against SQL.
"""

import json
import re

import pytest
from support.command import splitbrain, write
from support.laws.harm_files import draw_faulty_file, draw_further_file, draw_incident_file
from support.search import sized

from splitbrain.experiments.compare.designs.of_group import compare_designs
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.pipeline.designs import design_screen, harms_by_period
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.views.blocks.arranged import arranged_blocks
from splitbrain.experiments.views.blocks.lines import block_lines
from splitbrain.experiments.views.designs.blocks import shown_blocks

DRAWS = (draw_faulty_file, draw_incident_file, draw_further_file)
FILES = range(sized(9, search=90))
WIDTHS = (50, 80, None)
NUMBER = re.compile(r"(?<![\w.-])\d[\d,]*(?:\.\d+)?(?:%|/s| m?s\b)?")


def numbers(text):
    text = re.sub(r"in (\d+)/(\d+) runs", r"in \1 of \2 runs", text)
    return {number.rstrip(",") for number in NUMBER.findall(text)}


def drawn_table(number, folder):
    file = DRAWS[number % len(DRAWS)](number // len(DRAWS))
    variants = {f"disk{ms}": {"cluster.fsync": f"{ms}ms"} for ms in (1, 8, 60)}
    file |= {"repeat": 3 if number % 2 else 1, "variants": variants}
    splitbrain("run", write(folder, json.dumps(file)), "--jobs", 1, store=folder / "runs")
    return design_table(compare_designs(find_runs(folder / "runs", "@last-group")))


@pytest.mark.slow
@pytest.mark.parametrize("number", FILES)
def test_a_block_and_its_cells_have_the_same_facts(number, tmp_path):
    table = drawn_table(number, tmp_path)
    (harms,) = harms_by_period(table)
    rows, blocks = list(filter(None, (harms.table.usual, *harms.table.rows))), shown_blocks(harms)
    for width in WIDTHS:
        views = arranged_blocks(blocks, width)
        assert_layout_is_the_same(views)
        for row, block, view in zip(rows, blocks.each(), views, strict=True):
            assert view.title == row.title
            for design, cell in enumerate(row.cells):
                assert_facts_are_in_the_block(view, block.designs[design], design, cell)
            assert not width or max(line.cell_len for line in block_lines(view, width)) <= width
        assert_entries_without_another_form_are_shown(blocks, views)
    assert_failures_are_those_of_the_history(table, tmp_path / "runs")
    if harms.table.checks:
        assert_losses_and_checks_are_in_the_table(design_screen(table).table, harms.table.checks)


def assert_layout_is_the_same(views):
    """A further band leaves out the rows that have nothing in it, and stands only in the blocks that have others."""
    assert len({tuple(row.name for row in view.bands[0].rows) for view in views}) == 1
    columns = {}
    for view in (view for view in views if view.bands[0].groups):
        for index, band in enumerate(view.bands):
            of_band = [(group.title, column.head) for group in band.groups for column in group.columns]
            assert columns.setdefault(band.groups[0].title if index else "", of_band) == of_band
            assert not any(head.startswith("other") for head in band.heads)


def texts_of(view, design):
    texts = []
    for band in view.bands:
        for row in band.rows:
            if design in row.designs:
                texts += [row.words] if row.words else [entry.text for entry in row.entries]
    return texts


def assert_facts_are_in_the_block(view, name, design, cell):
    texts = texts_of(view, design)
    texts += [remark for remark in view.remarks if name in remark or "every design" in remark]
    shown = "; ".join(texts)
    for statement in cell.statements:
        assert statement.note in shown
        assert statement.has_column or statement.text in shown
        if statement.aspect in ("lost", "doubled"):
            assert numbers(statement.text) <= numbers(shown), (statement.text, shown)


def assert_entries_without_another_form_are_shown(blocks, views):
    columns = [column for group in blocks.stacked.groups if not group.narrower for column in group.columns]
    for index, view in enumerate(views):
        for design, row in enumerate(blocks.rows_of(index)):
            if not blocks.stacked.words[row]:
                assert {column.entries[row].text for column in columns} - {"0", "-"} <= {*texts_of(view, design)}


def assert_failures_are_those_of_the_history(table, store):
    """Of the worst scenario, if there are any."""
    column = next((column for column in table.columns if column.name == "failed"), None)
    if column is None:
        return
    plan = table.rows[0].runs[0].plan
    query = f"""
        SELECT variant, max(unanswered) AS unanswered FROM (
            SELECT variant, params, median(unanswered) AS unanswered FROM (
                SELECT variant, params, any_value(unsent) + count_if(NOT answered) AS unanswered
                FROM history JOIN runs USING (run)
                WHERE intended_ns >= {plan.warm_up_ns} AND intended_ns < {plan.duration_ns}
                GROUP BY variant, params, run
            ) GROUP BY ALL
        ) GROUP BY ALL"""
    in_history = splitbrain("sql", "--json", query, store=store).document["rows"]
    in_table = {row.title: number for row, number in zip(table.rows, column.numbers, strict=True)}
    assert in_table == {row["variant"]: row["unanswered"] for row in in_history}


def assert_losses_and_checks_are_in_the_table(table, at_the_end):
    for design, cell in enumerate(at_the_end.cells):
        shown = "; ".join(entry.text for entry in table.entries(design))
        for statement in cell.statements:
            if statement.aspect in ("lost", "doubled"):
                assert numbers(statement.text) <= numbers(shown), (statement.text, shown)
            if statement.aspect == "check":
                assert "fails" in shown
