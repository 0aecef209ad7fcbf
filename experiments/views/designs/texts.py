"""The plain texts around the tables of harms, which the terminal, Markdown and the page lay out."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.compare import words
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.sides.pairing import Side
from splitbrain.experiments.compare.sides.parameters import NO_SETTINGS, Difference
from splitbrain.experiments.compare.sides.setups import CODE
from splitbrain.experiments.compare.users.user_changes import Section
from splitbrain.experiments.results.overview.cell import VariantCell
from splitbrain.experiments.text.lists import listed

MOST_SETTINGS = 2  # if more differ, only the first word of their paths is named: `cluster` for `cluster.fsync`
LONGEST_VALUES = 40  # characters of all sides' values of a setting; if they are longer, only its path is named


def facts(comparison: Comparison, *, full: bool = False) -> list[str]:
    """What ran, and what differs."""
    if full:
        return [comparison.heading, *map(words.side_text, comparison.sides), *comparison.what_ran]
    if len(comparison.sides) > 2:  # their table has the settings
        return [comparison.heading]
    differences = _differences(comparison)
    return [f"{comparison.heading}; {differences}" if comparison.heading else differences]


def _differences(comparison: Comparison) -> str:
    """A clause on what differs: the settings, or else the user's files, or else anything, such as the commit."""
    differences = list(filter(_is_worth_naming, comparison.differs))
    if not differences:
        if files := _edited_files(comparison):
            return f"the runs differ in {listed(files)}"
        differences = list(comparison.differs)
    if not differences:
        return "nothing differs"
    if len(differences) == 1:
        return f"the runs differ in {_path_with_values(differences[0], comparison.sides)}"
    paths = [difference.path for difference in differences]
    if len(paths) > MOST_SETTINGS:
        paths = [path.partition(".")[0] for path in paths]
    return f"the runs differ in {listed(list(dict.fromkeys(paths)))}"


def _is_worth_naming(difference: Difference) -> bool:
    """False for what only identifies runs, and for a library that one side's runs did not need."""
    is_not_installed = difference.kind == "environment" and None in difference.values.values()
    return difference.path not in NO_SETTINGS and not is_not_installed


def _path_with_values(difference: Difference, sides: Sequence[Side]) -> str:
    """A setting such as `system.raft.pre_vote (false, true)`, with its values if they are short and not yet shown."""
    values = difference.values.values()
    texts = [words.value_text(difference.path, value) for value in values]
    values_text = ", ".join(texts)
    is_nested = any(isinstance(value, dict | list | tuple) for value in values)
    is_in_titles = all(text in side.title for text, side in zip(texts, sides, strict=True))
    if is_nested or is_in_titles or len(values_text) > LONGEST_VALUES:
        return difference.path
    return f"{difference.path} ({values_text})"


def _edited_files(comparison: Comparison) -> list[str]:
    """The user's files whose code differs between the sides."""
    if comparison.names is None:
        return []
    return [setting.title for setting in comparison.names.settings if setting.path.startswith(CODE)]


def lines_of(section: Section) -> Iterator[tuple[str, list[VariantCell]]]:
    """The title and the cells of each row in a section of the table of users."""
    text = section.measure.text
    for row in section.rows:
        cells = []
        for spread, change in zip(section.reported_spreads(row), row.changes, strict=True):
            if spread:
                mark = change.mark if change else ""
                cells.append(VariantCell(spread.median_text(text), spread.short_spread_text(text), mark))
            else:
                cells.append(VariantCell("-"))
        yield row.title, cells
