"""The tables that `compare --full` adds, which the terminal and Markdown lay out."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import BASELINE
from splitbrain.experiments.compare.users.user_changes import Section
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.results.overview.cell import Row, VariantCell, spread_cell


class DetailTable(NamedTuple):
    corner: str  # the text above the titles of the rows
    heads: Sequence[str]
    rows: Sequence[Row]
    notes: Sequence[str] = ()


def users_table(part: Comparison) -> DetailTable:
    """The table of users, window by window."""
    rows = []
    for section in part.users:
        rows += [Row("", section.title, cells=()), *user_rows(section)]
    return DetailTable(part.point_title or "by users", [side.title for side in part.sides], rows)


def user_rows(section: Section) -> Iterator[Row]:
    """The rows of one section of that table."""
    for row in section.rows:
        cells = []
        for spread, change in zip(section.reported_spreads(row), row.changes, strict=True):
            cells.append(spread_cell(spread, section.measure.text, change.mark if change else ""))
        yield Row("", row.title, tuple(cells))


def metrics_table(part: Comparison, letter: str, *, by_name: bool) -> DetailTable:
    """A side's metrics against the baseline, grouped by their classification. `by_name`: by their identifiers."""
    rows, notes = [], []
    for word, members in words.by_word([metric for metric in part.shown if metric.of == letter]):
        rows.append(Row("", word, cells=()))
        for metric in members:
            title = metric.name if by_name else title_of(metric.name)
            changes = VariantCell(words.change(metric)), VariantCell(words.interval(metric))
            rows.append(Row(metric.name, title, (*words.cells(metric), *changes)))
            if remark := words.remark(metric):
                notes.append(f"{title}: {remark}")
    return DetailTable("metric", [part.title(BASELINE), part.title(letter), *words.CHANGE_HEADS], rows, notes)


def differences_table(comparison: Comparison, most: int) -> DetailTable:
    """The first of the settings, versions, machines and commits that differ."""
    letters = [side.letter for side in comparison.sides]
    rows = []
    for difference in comparison.differs[:most]:
        texts = (words.value_text(difference.path, difference.values[letter]) for letter in letters)
        rows.append(Row("", difference.path, tuple(map(VariantCell, texts))))
    more = len(comparison.differs) - len(rows)
    notes = [f"and {more} more: --json"] if more else []
    return DetailTable("what differs", list(map(comparison.title, letters)), rows, notes)
