"""Tables in Markdown, all of which `markdown_table` writes."""

import re
from collections.abc import Iterable, Iterator, Sequence

from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.views.tables.lines import Footnotes
from splitbrain.experiments.views.tables.table import HarmTable

# What has a meaning in Markdown, and so needs a backslash: a special character, the `&` of an entity such as `&lt;`,
# and an underscore at either end of a word.
MEANING = re.compile(r"[\\`*\[\]<>|~$]|&(?=#?\w+;)|(?<!\w)_|_(?!\w)")


class Markdown(str):
    """A text that is in Markdown already, and so is not escaped again."""


def markdown_table(heads: Sequence[str], rows: Iterable[Sequence[str]], *, rule: str = "") -> Iterator[str]:
    """The lines of a table. A short row ends in empty cells. `rule` is the line below the heads, if it aligns any."""
    yield _row(heads)
    yield rule or _row(["---"] * len(heads))
    for cells in rows:
        yield _row([*cells, *[""] * (len(heads) - len(cells))])


def _row(cells: Iterable[str]) -> str:
    return f"| {' | '.join(map(escaped, cells))} |"


def markdown_lines(table: HarmTable, heads: Sequence[str] = ()) -> Iterator[str]:
    """All rows of the table, and then its summary and its notes as paragraphs.

    Args:
        heads: the titles of the columns, if they say more than the designs' names.
    """
    notes = Footnotes()
    rows = []
    for row in table.all_rows:
        rows.append([row.title, *("; ".join(map(notes.marked, cell.statements)) for cell in row.cells)])
    yield from markdown_table(["", *(heads or table.designs)], rows)
    yield from paragraphs((table.summary, *notes.texts))


def paragraphs(texts: Iterable[str]) -> Iterator[str]:
    """Each text that is not empty, after an empty line."""
    for text in texts:
        if text:
            yield ""
            yield escaped(text)


def escaped(text: str) -> str:
    """A text for a cell: names come from files, and may contain anything."""
    if isinstance(text, Markdown):
        return text
    return MEANING.sub(r"\\\g<0>", printable(" ".join(text.split())))


def bold(text: str) -> Markdown:
    return Markdown(f"**{escaped(text)}**")
