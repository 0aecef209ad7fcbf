"""Lays out a decision for a terminal, and in Markdown. The error budgets come first, so that the table is the end."""

from collections.abc import Iterator

from rich.text import Text

from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.views.decision import words
from splitbrain.experiments.views.tables.layout import Column, Row, column_lines, text_lines
from splitbrain.experiments.views.tables.markdown import bold, escaped, markdown_table, paragraphs

CELL_WIDTH = 16  # to which a cell may be wrapped before the table continues below


def decision_lines(decision: Decision, width: int) -> list[Text]:
    """It begins with an empty line."""
    lines = []
    for heading, texts in _spent_budgets(decision):
        lines += [Text(), *text_lines(heading, width, "bold")]
        lines += [line for text in texts for line in text_lines(f"- {text}", width)]
    table = words.decision_table(decision)
    lines += [Text(), *text_lines(words.decision_sentence(decision), width, "bold"), *_table_lines(table, width)]
    return lines + [line for note in table.notes for line in text_lines(note, width, "dim")]


def decision_markdown(decision: Decision) -> Iterator[str]:
    """It begins with an empty line."""
    for heading, texts in _spent_budgets(decision):
        yield from ("", escaped(heading), "", *(f"- {escaped(text)}" for text in texts))
    table = words.decision_table(decision)
    rows = [[row.name, *map(_markdown_cell, row.cells)] for row in table.rows]
    yield from (
        "",
        bold(words.decision_sentence(decision)),
        "",
        *markdown_table([table.corner or "design", *table.heads], rows),
    )
    yield from paragraphs(table.notes)


def _spent_budgets(decision: Decision) -> Iterator[tuple[str, list[str]]]:
    """For each objective a heading, and a line for each design that misses it."""
    for objective in decision.objectives:
        texts = []
        for design in decision.designs:
            result = design.results.get(objective)
            if result and result.holds is False and result.budget:
                texts.append(f"{words.worst_run_text(design, result)}: {words.worst_periods_text(result.budget)}")
        if texts:
            yield f'What used the error budget of "{expectation_words(objective)}":', texts


def _table_lines(table: words.DecisionTable, width: int) -> list[Text]:
    names = [[Text(row.name, "green" if row.is_accepted else "")] for row in table.rows]
    columns = [Column(Text(table.corner, "dim"), names, wraps_to=width // 2, indent=" ")]
    for index, head in enumerate(table.heads):
        cells = [_phrases(row.cells[index]) for row in table.rows]
        columns.append(Column(Text(head, "dim"), cells, wraps_to=CELL_WIDTH))
    return column_lines(columns, [Row()] * len(table.rows), width)


def _phrases(cell: words.Cell) -> list[Text]:
    return [Text(text, "red" if cell.is_missed else "") for text in cell.phrases]


def _markdown_cell(cell: words.Cell) -> str:
    text = " ".join(cell.phrases)
    return bold(text) if cell.is_missed else text
