"""The table of scenarios for a terminal: in words, or with strips (`strip_layout.py`) if it is long."""

from collections.abc import Sequence

from rich.text import Text

from splitbrain.experiments.views.scenarios.alike_places import without_harmless_places
from splitbrain.experiments.views.tables.layout import GAP
from splitbrain.experiments.views.tables.lines import LEAST_CELL, LEAST_TITLE, table_lines
from splitbrain.experiments.views.tables.table import HarmTable

# Limits on the lines of the table in words.
MOST_LINES = 40  # a longer one gets strips
MOST_LINES_WITH_HARMLESS = 24  # in a longer one, the places without harm lose their rows


def fitted_lines(table: HarmTable, width: int, heads: Sequence[str] = ()) -> list[Text]:
    """All rows: in words, unless those are long and a line for each failure is shorter. It needs `strips`."""
    in_words = table_lines(table, width, heads)
    is_short = len(in_words) <= MOST_LINES
    if len(in_words) > MOST_LINES_WITH_HARMLESS:
        in_words = table_lines(without_harmless_places(table), width, heads)
    has_room_for_strips = width >= LEAST_TITLE + GAP + LEAST_CELL
    if is_short or not table.rows or not has_room_for_strips:
        return in_words
    from splitbrain.experiments.views.scenarios.strip_layout import lines_with_strips  # lazy: it imports numpy

    with_strips = list(lines_with_strips(table, width, heads or table.designs))
    return min(in_words, with_strips, key=len)
