"""A block in Markdown."""

from collections.abc import Iterator

from splitbrain.experiments.views.blocks.arranged import Arranged, Band
from splitbrain.experiments.views.tables.markdown import bold, escaped, markdown_table


def block_markdown(view: Arranged) -> Iterator[str]:
    """The title, a table, and the remarks as a list. It begins with an empty line."""
    if view.words_of_all:
        yield from ("", f"{bold(view.title)}: {escaped(view.words_of_all)}")
    else:
        if view.title:
            yield from ("", bold(view.title))
        yield from ("", *_table(view.bands[0]))
    if view.remarks:
        yield from ("", *(f"- {escaped(remark)}" for remark in view.remarks))


def _table(band: Band) -> Iterator[str]:
    """Markdown has one line of heads, so each repeats the title of its group."""
    heads = []
    for group in band.groups:
        heads += [f"{group.title}: {column.head}" if column.head else group.title for column in group.columns]
    heads = heads or [""]  # words such as `no impact` need a column, even in a block without groups
    rows = [
        [row.name, row.words] if row.words else [row.name, *(entry.text for entry in row.entries)] for row in band.rows
    ]
    return markdown_table([band.corner, *heads], rows)
