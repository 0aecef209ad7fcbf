"""The table of harms for a terminal: in words (`layout.py`), or with strips (`strip_layout.py`) if it is long."""

from collections.abc import Sequence

from rich.text import Text

from splitbrain.experiments.results.harms.table.alike_places import without_harmless_places
from splitbrain.experiments.results.harms.table.harm_table import HarmTable
from splitbrain.experiments.results.harms.table.layout import GAP, LEAST_CELL, LEAST_TITLE, table_lines

# Limits on the lines of the table in words.
MOST_LINES_OF_SCENARIOS = 40  # a longer one gets strips
MOST_LINES_OF_STEPS = 60  # likewise; it is higher since steps are read one by one, while scenarios are scanned
MOST_LINES_WITH_HARMLESS = 24  # in a longer one, the places without harm lose their rows


def fitted_lines(table: HarmTable, width: int, heads: Sequence[str] = ()) -> list[Text]:
    """All rows of a table: in words, unless those are long and a line for each failure is shorter."""
    in_words = table_lines(table, width, heads)
    is_short = len(in_words) <= (MOST_LINES_OF_STEPS if table.is_by_step else MOST_LINES_OF_SCENARIOS)
    if len(in_words) > MOST_LINES_WITH_HARMLESS:
        in_words = table_lines(without_harmless_places(table), width, heads)
    has_room_for_strips = width >= LEAST_TITLE + GAP + LEAST_CELL
    if is_short or not table.rows or not has_room_for_strips:
        return in_words
    from splitbrain.experiments.results.harms.table.strip_layout import lines_with_strips  # lazy: it imports numpy

    with_strips = list(lines_with_strips(table, width, heads or table.designs))
    return min(in_words, with_strips, key=len)
