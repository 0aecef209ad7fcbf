"""The table of designs, as data: a row for each side, a column for each setting that differs and for each metric.

`run`, `sweep`, `compare`, Markdown, the page, the UI and data frames all show this one table.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple, TypeVar

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.columns import columns_of, failure_column_name
from splitbrain.experiments.compare.designs.notes import notes_of
from splitbrain.experiments.compare.designs.rows import DesignRow, rows_of
from splitbrain.experiments.compare.designs.setting_notes import setting_notes
from splitbrain.experiments.compare.designs.values import DesignColumn
from splitbrain.experiments.compare.sides.settings import LACKING, Setting
from splitbrain.experiments.compare.sides.titles import with_tag

T = TypeVar("T")

LEAST_SIDES = 3  # a comparison of fewer sides ends in a sentence, and not in this table
LONGEST_TITLE = 16  # characters; if a row's title is longer, all rows may be named by their values alone


class ShortNames(NamedTuple):
    corner: str  # above the names: `nodes/fsync`, or empty
    names: tuple[str, ...]  # of each row: `3/1ms`


class DesignTable(NamedTuple):
    """Sides beside their settings, metrics and outcomes."""

    rows: tuple[DesignRow, ...]  # in the order of their values, unless `sorted_by` has keys
    settings: tuple[Setting, ...]  # each has a value for each row
    columns: tuple[DesignColumn, ...]  # each has a value for each row
    notes: tuple[str, ...] = ()  # the lines below the table: a legend, and doubts
    has_outcomes: bool = False  # whether people see them; against a baseline that nobody chose, they say little
    is_requested: bool = False  # whether the user chose the metrics
    sorted_by: Mapping[str, bool] = {}  # by the name of each key, whether it descends
    order_note: str = ""  # a line that names those keys
    setting_notes: tuple[str, ...] = ()  # those of the notes that complete the rows' titles

    @property
    def short_names(self) -> ShortNames:
        return short_names_of([row.title for row in self.rows], self.settings)

    def with_tags(self) -> DesignTable:
        """The table for a screen, in which tags follow the titles. Data has none: scripts look rows up by title."""
        rows = (row._replace(title=with_tag(row.title, row.tag), tag="") for row in self.rows)
        return self._replace(rows=tuple(rows))

    def without_expectations(self, texts: Collection[str]) -> DesignTable:
        """The table without the columns that say which designs fail these."""
        names = set(map(failure_column_name, texts))
        return self._replace(columns=tuple(column for column in self.columns if column.name not in names))

    def with_rows(self, indexes: Sequence[int]) -> DesignTable:
        """The table with only these rows, in this order."""

        def chosen(values: Sequence[T]) -> tuple[T, ...]:
            return tuple(values[index] for index in indexes)

        return self._replace(
            rows=chosen(self.rows),
            settings=tuple(setting._replace(values=chosen(setting.values)) for setting in self.settings),
            columns=tuple(column._replace(values=chosen(column.values)) for column in self.columns),
        )

    def to_json(self) -> dict[str, Any]:
        """Plain values. A metric's value is in its own unit; that of a check is the share of runs that fail it."""
        columns = [{"name": column.name, "title": column.title, "better": column.better} for column in self.columns]
        return {
            "settings": [setting.path for setting in self.settings],
            "columns": columns,
            "rows": [self._row_to_json(index) for index in range(len(self.rows))],
            "notes": [self.order_note, *self.notes] if self.order_note else list(self.notes),
        }

    def _row_to_json(self, index: int) -> dict[str, Any]:
        row = self.rows[index]
        values = {column.name: column.values[index] for column in self.columns}
        return {
            "title": row.title,
            "letter": row.letter,
            "point": row.point,
            "seeds": sorted({run.plan.seed for run in row.runs}),
            "settings": {setting.path: setting.values[index] for setting in self.settings},
            "values": {name: value.exported_number for name, value in values.items()},
            "texts": {name: value.whole_text for name, value in values.items()},
            "best": [name for name, value in values.items() if value.is_best],
            "outcome": row.outcome,
        }


def short_names_of(titles: Sequence[str], settings: Sequence[Setting]) -> ShortNames:
    """The names that views give the rows of a table: their titles, or only the values in them.

    `nodes=3 fsync=100ms` becomes `3/100ms`, below the corner `nodes/fsync`. That happens if the titles consist of
    all settings and nothing else, and either there is only one setting or some title is long.
    """
    words_by_row = zip(*(setting.words for setting in settings), strict=True)
    is_by_settings = list(titles) == list(map(" ".join, words_by_row))
    if is_by_settings and (len(settings) == 1 or max(map(len, titles)) > LONGEST_TITLE):
        texts_by_row = zip(*(setting.texts for setting in settings), strict=True)
        corner = "/".join(setting.title for setting in settings)
        return ShortNames(corner, tuple(map(_joined_values, texts_by_row)))
    return ShortNames("", tuple(titles))


def _joined_values(texts: Sequence[str]) -> str:
    """`3/1ms`, without the last settings if they mean nothing for this row."""
    kept = list(texts)
    while len(kept) > 1 and kept[-1] == LACKING:
        kept.pop()
    return "/".join(kept)


def has_design_table(comparison: Comparison) -> bool:
    """Whether views have blocks and the table, in place of cells and sentences."""
    return len(comparison.sides) >= LEAST_SIDES


def design_table(comparison: Comparison, *, with_outcomes: bool = False) -> DesignTable:
    """The table of any number of sides. It has outcomes if the user chose its baseline, or `with_outcomes`."""
    names = comparison.names
    assert names is not None  # only the parts of a comparison have none
    rows = rows_of(comparison)

    # A setting has a value for each side, but the rows are in another order, and a side may have several.
    index_of_side = {side.letter: index for index, side in enumerate(comparison.sides)}
    settings = []
    for setting in names.settings:
        values = tuple(setting.values[index_of_side[row.letter]] for row in rows)
        settings.append(setting._replace(values=values))

    has_outcomes = with_outcomes or comparison.is_baseline_chosen
    on_settings = setting_notes([row.title for row in rows], settings, names.usual)
    return DesignTable(
        rows=tuple(rows),
        settings=tuple(settings),
        columns=tuple(columns_of(rows, comparison.requested)),
        notes=(*on_settings, *notes_of(comparison, rows, has_outcomes=has_outcomes)),
        has_outcomes=has_outcomes,
        is_requested=bool(comparison.requested),
        setting_notes=tuple(on_settings),
    )
