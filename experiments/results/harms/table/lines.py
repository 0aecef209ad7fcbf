"""The table of harms for a terminal: in words (`layout.py`), or with strips (`strip_layout.py`) if it is long."""

from collections.abc import Sequence

from rich.text import Text

from splitbrain.experiments.results.harms.table.alike_places import without_harmless_places
from splitbrain.experiments.results.harms.table.harm_table import HarmTable
from splitbrain.experiments.results.harms.table.layout import GAP, LEAST_CELL, LEAST_TITLE, table_lines

MOST_WORDS = 40  # a table of scenarios stays in words up to so many lines
MOST_WORDS_OF_STEPS = 60  # that of an incident may be longer: its steps are read one by one, and scenarios are scanned
MOST_WITH_HARMLESS = 24  # in a table of more lines, the places without harm lose their rows


def fitted_lines(table: HarmTable, width: int, heads: Sequence[str] = ()) -> list[Text]:
    """All rows of a table: in words, unless those are long and a line for each failure is shorter."""
    in_words = table_lines(table, width, heads)
    is_short = len(in_words) <= (MOST_WORDS_OF_STEPS if table.is_by_step else MOST_WORDS)
    if len(in_words) > MOST_WITH_HARMLESS:
        in_words = table_lines(without_harmless_places(table), width, heads)
    if is_short or not table.rows or width < LEAST_TITLE + GAP + LEAST_CELL:
        return in_words
    from splitbrain.experiments.results.harms.table.strip_layout import lines_with_strips  # lazy: it imports numpy

    return min(in_words, list(lines_with_strips(table, width, heads or table.designs)), key=len)
