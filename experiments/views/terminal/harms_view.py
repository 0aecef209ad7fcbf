"""The periods of some designs in words, as lines of a terminal."""

import os
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.overview.cell import Row as MetricRow
from splitbrain.experiments.results.overview.results import axes_of
from splitbrain.experiments.views.overview.heads import first_leaders, head
from splitbrain.experiments.views.periods.lines import period_lines
from splitbrain.experiments.views.tables.lines import MOST_NAMES
from splitbrain.experiments.views.tables.table import HarmCell, HarmRow, HarmTable, plain_rows
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending
from splitbrain.experiments.views.terminal.fitting import COLUMNS, print_lines

MOST_SIDE_BY_SIDE = 2  # designs
WIDEST = 120  # columns


def width_of(out: Console) -> int:
    """The columns that a screen uses. A file or a log may be read in any window."""
    return min(out.width, WIDEST if out.is_terminal else COLUMNS)


def whole_width(out: Console) -> int:
    """The columns for blocks and other wide tables: all of a terminal's, or as many as the user has set."""
    return out.width if out.is_terminal or "COLUMNS" in os.environ else min(out.width, COLUMNS)


def print_harms(out: Console, periods: PeriodsView, ending: Ending = NO_ENDING) -> None:
    """Print the periods, and the sentences on two designs or the table of more."""
    table = periods.lines(min(out.width, WIDEST), ending=ending)
    for lines in filter(None, (table, ending.lines(whole_width(out) if ending.is_table else width_of(out)))):
        print_lines(out, [*lines, ""])


def print_metrics_heading(out: Console) -> None:
    """Set the tables of metrics apart from the account of what users saw."""
    print_lines(out, [Text("Raw metrics and checks", "bold"), ""])


def with_short_names(variants: Mapping[str, Sequence[Run]]) -> tuple[Mapping[str, Sequence[Run]], str]:
    """Designs with long names go by their settings' values, such as `3/true`. Also returns those settings, if any."""
    is_long = len(variants) > MOST_SIDE_BY_SIDE and max(map(len, variants)) >= MOST_NAMES
    if axes := axes_of(variants) if is_long else {}:
        variants = dict(zip(map("/".join, zip(*axes.values(), strict=True)), variants.values(), strict=True))
    return variants, "/".join(setting or "variant" for setting in axes)


class PeriodsView(NamedTuple):
    """The periods of some designs, which a screen may try in several forms."""

    table: HarmTable
    naming: str  # see `with_short_names`

    def lines(self, width: int, metrics: Sequence[MetricRow] = (), *, ending: Ending = NO_ENDING) -> list[Text]:
        """The table, which ends with the rows of some metrics."""
        checks = self.table.checks and _without_notes(self.table.checks)
        more = plain_rows({row.title: [cell.text or "-" for cell in row.cells] for row in metrics})
        table = ending.with_numbers(self.table._replace(checks=checks, more=more))
        if not table.all_rows:
            return []
        naming = [Text(f"by {self.naming}:", "dim")] if self.naming else []
        return [*naming, *period_lines(table, width, _heads(table))]


def _heads(table: HarmTable) -> tuple[str, ...]:
    leaders = first_leaders(table.runs)
    if len(leaders) == 1:
        return tuple(f"first leader in {where}" for where in leaders if where)
    return tuple(map(head, table.designs, leaders))


def _without_notes(checks: HarmRow) -> HarmRow:
    """Why a check did not pass stands below the table, with its evidence."""
    cells = []
    for cell in checks.cells:
        statements = [
            statement if statement.aspect == "cause" else statement._replace(note="") for statement in cell.statements
        ]
        cells.append(HarmCell(tuple(statements)))
    return checks._replace(cells=tuple(cells))
