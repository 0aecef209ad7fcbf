"""The plain texts around the tables of harms, which the terminal, Markdown and the page lay out."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.parameters import NO_SETTINGS
from splitbrain.experiments.compare.setups import CODE
from splitbrain.experiments.compare.user_changes import Section
from splitbrain.experiments.overview.cell import VariantCell

MOST_SETTINGS = 2  # that differ; of more, only the first word of their paths is named
LONGEST_VALUES = 40  # of a setting that differs; longer ones are left out


class Line(NamedTuple):
    """A row of the table of users. A heading has no cells."""

    title: str
    cells: tuple[VariantCell, ...] = ()


def facts(comparison: Comparison, *, full: bool = False) -> list[str]:
    """What ran, and what differs."""
    if full:
        return [comparison.heading, *map(words.side_text, comparison.sides), *comparison.what_ran]
    if len(comparison.sides) > 2:  # their table has the settings
        return [comparison.heading]
    return ["; ".join(filter(None, (comparison.heading, _differences(comparison))))]


def _differences(comparison: Comparison) -> str:
    settings = [difference for difference in comparison.differs if difference.path not in NO_SETTINGS]
    if not settings:
        if files := _edited_files(comparison):
            return f"the sides differ in {words.listed(files)}"
        settings = list(comparison.differs)
    if not settings:
        return "nothing differs"
    if len(settings) > 1:
        paths = (each.path if len(settings) <= MOST_SETTINGS else each.path.partition(".")[0] for each in settings)
        return f"the sides differ in {words.listed(list(dict.fromkeys(paths)))}"
    path, values = settings[0].path, settings[0].values.values()
    texts = ", ".join(words.value_text(path, value) for value in values)
    is_plain = not any(isinstance(value, dict | list | tuple) for value in values)
    is_in_titles = all(
        words.value_text(path, value) in side.title for value, side in zip(values, comparison.sides, strict=True)
    )
    is_news = is_plain and len(texts) <= LONGEST_VALUES and not is_in_titles
    return f"the sides differ in {path}{f' ({texts})' * is_news}"


def _edited_files(comparison: Comparison) -> list[str]:
    """The user's files whose code differs between the sides."""
    if comparison.names is None:
        return []
    return [setting.title for setting in comparison.names.settings if setting.path.startswith(CODE)]


def lines_of(section: Section) -> Iterator[Line]:
    """A section of the table of users: its heading, then its rows."""
    yield Line(section.title)
    text = section.measure.text
    for row in section.rows:
        cells = (
            VariantCell(one.median_text(text), one.short_spread_text(text), change.mark if change else "")
            if one
            else VariantCell("-")
            for one, change in zip(row.spreads, row.changes, strict=True)
        )
        yield Line(row.title, tuple(cells))
