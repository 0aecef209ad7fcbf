"""At any width, a block of any system has all its entries and what its cells say beside them.

`test_periods.py` checks the entries against SQL.
"""

import json
import re

import pytest
from support.command import splitbrain, write
from support.laws.harm_files import draw_faulty_file, draw_further_file, draw_incident_file

from splitbrain.experiments.compare.designs.of_group import compare_designs
from splitbrain.experiments.compare.designs.table import design_table
from splitbrain.experiments.pipeline.designs import design_screen, harms_by_period
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.views.blocks.arranged import arranged
from splitbrain.experiments.views.blocks.lines import block_lines
from splitbrain.experiments.views.designs.blocks import shown_blocks

DRAWS = (draw_faulty_file, draw_incident_file, draw_further_file)
FILES = [*range(6), *(pytest.param(number, marks=pytest.mark.long) for number in range(6, 90))]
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


@pytest.mark.parametrize("number", FILES)
def test_a_block_and_its_cells_have_the_same_facts(number, tmp_path):
    table = drawn_table(number, tmp_path)
    (harms,) = harms_by_period(table)
    rows = filter(None, (harms.table.usual, *harms.table.rows))
    for row, block in zip(rows, shown_blocks(harms), strict=True):
        assert block.title == row.title
        for design, cell in enumerate(row.cells):
            for width in WIDTHS:
                assert_facts_are_in_the_block(block, design, cell, width)
        assert max(line.cell_len for line in block_lines(block, 80)) <= 80
    assert_failures_are_those_of_the_history(table, tmp_path / "runs")
    if harms.table.checks:
        assert_losses_and_checks_are_in_the_table(design_screen(table).table, harms.table.checks)


def assert_facts_are_in_the_block(block, design, cell, width):
    view = arranged(block, width)
    texts = []
    for band in view.bands:
        for row in band.rows:
            if design in row.designs:
                texts += [row.words] if row.words else [entry.text for entry in row.entries]
    name = block.designs[design]
    texts += [remark for remark in view.remarks if name in remark or "every design" in remark]
    shown = "; ".join(texts)
    for statement in cell.statements:
        assert statement.note in shown
        assert statement.has_column or statement.text in shown
        if statement.aspect in ("lost", "doubled"):
            assert numbers(statement.text) <= numbers(shown), (statement.text, shown)
    if not block.words[design]:
        of_groups = (group for group in block.groups if not group.narrower)
        assert {column.entries[design].text for group in of_groups for column in group.columns} - {"0", "-"} <= {*texts}


def assert_failures_are_those_of_the_history(table, store):
    column = next((column for column in table.columns if column.name == "failed"), None)
    if column is None:
        return
    plan = table.rows[0].runs[0].plan
    query = f"""
        SELECT variant, median(unanswered) AS unanswered FROM (
            SELECT variant, any_value(unsent) + count_if(NOT answered) AS unanswered FROM history JOIN runs USING (run)
            WHERE intended_ns >= {plan.warm_up_ns} AND intended_ns < {plan.duration_ns} GROUP BY variant, run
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
