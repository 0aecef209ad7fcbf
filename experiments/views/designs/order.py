"""Sorts the table of designs. Its baseline, outcomes and best values are settled before, so they don't change.

A latency covers only the answered requests. So in such a column, rows are sorted first by their *tier*, which is later
for a design that answers clearly fewer requests (`fewer_answers.py`), and only then by their value.
"""

from collections.abc import Collection, Sequence
from functools import cached_property

from splitbrain.experiments.compare.designs.columns import columns_of
from splitbrain.experiments.compare.designs.fewer_answers import tiers_by_answers
from splitbrain.experiments.compare.designs.loss_columns import loss_columns
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.designs.values import REFUSED, DesignColumn
from splitbrain.experiments.compare.metrics.anomalies import anomaly_of_metric
from splitbrain.experiments.results.overview.readings import ANSWERED, LOST, THROUGHPUT
from splitbrain.experiments.text.lists import listed
from splitbrain.experiments.text.sort_keys import SortKey, sort_keys, sorted_indexes
from splitbrain.experiments.views.blocks.block import Block
from splitbrain.experiments.views.designs.criteria import Criterion, criteria_of, find_criterion
from splitbrain.experiments.views.designs.screen import drawn_table
from splitbrain.experiments.views.designs.whole_runs import OUTCOME

MOST_NAMED = 3  # designs in the note on the order
FEWER_ANSWERS = "a design that responds to clearly fewer requests ranks lower in latency"
OF_ANSWERS = (ANSWERED, REFUSED, THROUGHPUT)  # the columns that show who answers fewer


class Orders:
    """The orders of one table, for `--sort` and for clicks alike. None depends on how the table is sorted now."""

    def __init__(self, table: DesignTable, drawn: Block) -> None:
        self.table = table
        self.criteria = criteria_of(table, drawn)

    def criterion(self, key: SortKey) -> Criterion:
        """What a key sorts by. Raises BadRequest if its name is unknown."""
        if key.name not in self.criteria:
            self.criteria[key.name] = find_criterion(key.name, self.table, self.criteria)
        return self.criteria[key.name]

    def indexes(self, keys: Sequence[SortKey]) -> list[int]:
        """The indexes of the rows in the order of these keys. Equal rows are in the usual order."""
        rows = self.table.rows
        indexes = sorted(range(len(rows)), key=lambda index: rows[index].usual_index)
        for key in reversed(keys):  # each sort is stable, so the first key decides most
            criterion = self.criterion(key)
            tiers = self.tiers if criterion.favours_fewer_answers else ()
            indexes = sorted_indexes(indexes, criterion.values, is_descending=key.is_descending, tiers=tiers)
        return indexes

    def note(self, keys: Sequence[SortKey]) -> str:
        """A line that names the keys, and the rows that are not where their numbers would put them."""
        phrases = [self.criterion(key).title + (", descending" if key.is_descending else "") for key in keys]
        note = f"sorted by {', then by '.join(phrases)}"
        if self.has_tiers(keys):
            names = self.table.short_names.names
            demoted = dict.fromkeys(names[index] for index in self.indexes(keys) if self.tiers[index])
            note += f"; {FEWER_ANSWERS}: {listed(list(demoted), most=MOST_NAMED)}"
        return note

    def has_tiers(self, keys: Sequence[SortKey]) -> bool:
        """Whether some row ranks lower in this order because it answers fewer requests."""
        return any(self.criterion(key).favours_fewer_answers for key in keys) and any(self.tiers)

    @cached_property
    def tiers(self) -> list[int]:
        """The tier of each row."""
        return tiers_by_answers(self.table.rows)


def sorted_table(table: DesignTable, options: Sequence[str]) -> DesignTable:
    """The table in the order of the values of `--sort`. It shows what it is sorted by, and every loss.

    Two sides end in a sentence instead of this table, so only their JSON is sorted.

    Raises: BadRequest if a key is empty or unknown.
    """
    orders = Orders(table, drawn_table(table))
    keys = sort_keys(options, orders.criteria)
    sorted_by: dict[str, bool] = {}  # by the name of each key, whether it descends
    for key in keys:
        criterion = orders.criterion(key)
        sorted_by.setdefault(criterion.name, key.is_descending)
        if criterion.column:
            table = _with_column(table, criterion.column)
    if orders.has_tiers(keys):
        for column in columns_of(table.rows, ()):
            if column.name in OF_ANSWERS:
                table = _with_column(table, column)
    table = table._replace(
        columns=_without_repeated_losses([*_hidden_losses(table), *table.columns], kept=sorted_by),
        has_outcomes=table.has_outcomes or OUTCOME in sorted_by,
        sorted_by=sorted_by,
        order_note=orders.note(keys),
    )
    return table.with_rows(orders.indexes(keys))


def failures_by_row(table: DesignTable) -> list[list[str]]:
    """For each row the titles of its failed checks, losses and missed expectations."""
    columns = [*_hidden_losses(table), *table.columns]
    return [[column.title for column in columns if column.values[index].is_bad] for index in range(len(table.rows))]


def _with_column(table: DesignTable, column: DesignColumn) -> DesignTable:
    """The table with a column that it is sorted by, if it does not have that yet."""
    if any(other.name == column.name for other in table.columns):
        return table
    return table._replace(columns=(*table.columns, column))


def _without_repeated_losses(columns: Sequence[DesignColumn], *, kept: Collection[str]) -> tuple[DesignColumn, ...]:
    """The columns without any loss whose numbers a metric repeats, unless its name is in `kept`.

    The column `writes lost` and a metric may count the same anomaly. The metric stays, since the user named it.
    """
    counts = [column.numbers for column in columns if anomaly_of_metric(column.name)]
    shown = []
    for column in columns:
        is_loss = column.metric == LOST and not anomaly_of_metric(column.name)
        if not is_loss or column.name in kept or column.numbers not in counts:
            shown.append(column)
    return tuple(shown)


def _hidden_losses(table: DesignTable) -> list[DesignColumn]:
    """The columns of losses that occur, but are not shown because the user chose the metrics or sorted by an anomaly.

    A sorted table shows them again, so that no design ranks first with a loss that can't be seen.
    """
    if not table.is_requested and not any(map(anomaly_of_metric, table.sorted_by)):
        return []
    shown = {column.name for column in table.columns}
    hidden = [column for column in loss_columns(table.rows) if column.name not in shown]
    return [column for column in hidden if any(value.is_bad for value in column.values)]
