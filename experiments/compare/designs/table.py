"""The table of designs, as data: a row for each side, a column for each setting that differs and for each metric.

`run`, `sweep`, `compare`, Markdown, the page, the UI and data frames all show this one table.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeVar

from splitbrain.experiments.compare.answer.doubts import ONE_SEED, doubt_of
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.columns import columns_of, passed_checks
from splitbrain.experiments.compare.designs.rows import DesignRow, rows_of
from splitbrain.experiments.compare.designs.setting_notes import setting_notes
from splitbrain.experiments.compare.designs.shown_columns import TIME_SERVED, shown_columns
from splitbrain.experiments.compare.designs.values import DesignColumn, losses_in
from splitbrain.experiments.compare.sides.settings import LACKING, Setting
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.harms.table.harm_table import checks_losses, has_all_writes, hides_losses
from splitbrain.experiments.results.overview.readings import LOST

T = TypeVar("T")

LEAST_SIDES = 3  # a comparison of fewer sides ends in a sentence, and not in this table
LONGEST_TITLE = 16  # characters
MOST_FAILURES = 4  # a note names at most this many failures
OTHER_SEEDS = "the rows have different seeds, so a small difference may be chance"


class ShortNames(NamedTuple):
    corner: str  # above the names: `nodes/fsync`, or empty
    names: tuple[str, ...]  # of each row: `3/1ms`


class DesignTable(NamedTuple):
    """Sides beside their settings, metrics and outcomes."""

    rows: tuple[DesignRow, ...]  # in the order of their values, unless `sorted_by` has keys
    settings: tuple[Setting, ...]  # each has a value for each row
    columns: tuple[DesignColumn, ...]  # for programs; each has a value for each row
    shown: tuple[DesignColumn, ...] = ()  # for people
    notes: tuple[str, ...] = ()  # the lines below the table: a legend, and doubts
    has_outcomes: bool = False  # whether people see them; against a baseline that nobody chose, they say little
    is_requested: bool = False  # whether the user chose the metrics
    sorted_by: Mapping[str, bool] = {}  # by the name of each key, whether it descends
    order_note: str = ""  # a line that says so
    setting_notes: tuple[str, ...] = ()  # those of the notes that complete the rows' titles

    @property
    def time_served(self) -> DesignColumn | None:
        """Its column, if some row has a closed loop. Programs get it apart from those that releases have."""
        return next((column for column in self.shown if column.name == TIME_SERVED), None)

    @property
    def short_names(self) -> ShortNames:
        """The rows' titles; or only their values, if one setting names them all, or their titles are long."""
        titles = tuple(row.title for row in self.rows)
        words_by_row = zip(*(setting.words for setting in self.settings), strict=True)
        is_by_settings = titles == tuple(map(" ".join, words_by_row))
        if is_by_settings and (len(self.settings) == 1 or max(map(len, titles)) > LONGEST_TITLE):
            texts_by_row = zip(*(setting.texts for setting in self.settings), strict=True)
            corner = "/".join(setting.title for setting in self.settings)
            return ShortNames(corner, tuple(map(_joined_values, texts_by_row)))
        return ShortNames("", titles)

    def with_rows(self, indexes: Sequence[int]) -> "DesignTable":
        """The table with only these rows, in this order."""

        def chosen(values: Sequence[T]) -> tuple[T, ...]:
            return tuple(values[index] for index in indexes)

        return self._replace(
            rows=chosen(self.rows),
            settings=tuple(setting._replace(values=chosen(setting.values)) for setting in self.settings),
            columns=tuple(column._replace(values=chosen(column.values)) for column in self.columns),
            shown=tuple(column._replace(values=chosen(column.values)) for column in self.shown),
        )

    def to_json(self) -> dict[str, Any]:
        """Plain values. A metric's value is in its own unit; that of a check is the share of runs that fail it."""
        columns = [{"name": column.name, "title": column.title, "better": column.better} for column in self.columns]
        rows = [self._row_to_json(index) for index in range(len(self.rows))]
        return {
            "settings": [setting.path for setting in self.settings],
            "columns": columns,
            "rows": rows,
            "notes": [self.order_note, *self.notes] if self.order_note else list(self.notes),
        }

    def _row_to_json(self, index: int) -> dict[str, Any]:
        row = self.rows[index]
        values = {column.name: column.values[index] for column in self.columns}
        return {
            "title": row.title,
            "letter": row.letter,
            "point": row.point,
            "seeds": sorted(_seeds_of(row)),
            "settings": {setting.path: setting.values[index] for setting in self.settings},
            "values": {name: value.exported_number for name, value in values.items()},
            "texts": {name: value.whole_text for name, value in values.items()},
            "best": [name for name, value in values.items() if value.is_best],
            "outcome": row.outcome,
            TIME_SERVED: self.time_served.values[index].number if self.time_served else None,
        }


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
    """The table of any number of sides. It has outcomes if the user chose its baseline, or `with_outcomes`.

    Raises: BadRequest if the comparison is to be sorted by an unknown key.
    """
    names = comparison.names
    assert names is not None  # only the parts of a comparison have none
    rows = rows_of(comparison)

    # A setting has a value for each side, but the rows are in another order, and a side may have several.
    index_of_side = {side.letter: index for index, side in enumerate(comparison.sides)}
    settings = []
    for setting in names.settings:
        values = tuple(setting.values[index_of_side[row.letter]] for row in rows)
        settings.append(setting._replace(values=values))

    columns = columns_of(rows, comparison.requested)
    has_outcomes = with_outcomes or comparison.is_baseline_chosen
    on_settings = setting_notes([row.title for row in rows], settings, names.usual)
    notes = [*on_settings, "; ".join(_legend(comparison, rows)), *_doubts(comparison, rows, has_outcomes=has_outcomes)]
    table = DesignTable(
        rows=tuple(rows),
        settings=tuple(settings),
        columns=tuple(columns),
        shown=tuple(shown_columns(rows, columns, comparison.requested)),
        notes=tuple(filter(None, notes)),
        has_outcomes=has_outcomes,
        is_requested=bool(comparison.requested),
        setting_notes=tuple(on_settings),
    )
    if not comparison.sort:
        return table
    from splitbrain.experiments.compare.designs.order import sorted_table  # lazy: only `--sort` needs it

    return sorted_table(table, comparison.sort)


def _legend(comparison: Comparison, rows: Sequence[DesignRow]) -> list[str]:
    """The phrases that say how to read the table, and what holds for all its rows."""
    phrases = []
    if any(row.has_failures for row in rows):
        phrases.append("each value is that of the worst scenario, unless it is without a fault")
    if any(row.seeds > 1 for row in rows):
        phrases.append("medians over the seeds")
    passed = passed_checks(rows)
    if len(passed) == 1:
        phrases.append(f"check {passed[0]} passes in all")
    elif passed:
        phrases.append(f"checks {listed(passed)} pass in all")
    is_about_losses = not comparison.requested or LOST in comparison.requested
    if is_about_losses and (phrase := _phrase_on_losses(rows)):
        phrases.append(phrase)
    return phrases


def _phrase_on_losses(rows: Sequence[DesignRow]) -> str:
    """What it means that the table shows no lost writes; empty if there is nothing to explain."""
    runs: list[Run] = []
    for row in rows:
        for case in row.cases:
            runs += case.runs
    if unchecked := [row for row in rows if not all(checks_losses(case.runs) for case in row.cases)]:
        where = f" for {_listed_titles(unchecked)}" if len(unchecked) < len(rows) else ""
        return f"lost writes were not checked{where}: add `final: {{}}`"
    if has_all_writes(runs):
        return "no write lost in any"
    if any(hides_losses(run) for run in runs):
        return "a register can hide a lost write, the workload `set` can't"
    kinds = {loss.kind for row in rows for case in row.cases for loss in losses_in(case)}
    is_unknown = any(verdict.valid == "unknown" for _, summary in runs for verdict in summary.verdicts.values())
    return "no loss found in any" if kinds == {"doubled"} and not is_unknown else ""


def _doubts(comparison: Comparison, rows: Sequence[DesignRow], *, has_outcomes: bool) -> Iterator[str]:
    """A line for each thing that limits the values and the outcomes, with the sides that it concerns."""
    if line := filtered_line(rows):
        yield line
    if len({_seeds_of(row) for row in rows}) > 1:
        has_shared_seeds = any(metric.pairs for part in comparison.parts for metric in part.metrics)
        yield f"{OTHER_SEEDS}; outcomes rest on the shared ones" if has_shared_seeds and has_outcomes else OTHER_SEEDS
    yield from _not_run_lines(rows)

    letters_with_other_faults = {letter for part in comparison.parts for letter in part.unequal}
    rows_with_other_faults = [row for row in rows if row.letter in letters_with_other_faults]
    if rows_with_other_faults:
        yield f"with other faults than the baseline: {_listed_titles(rows_with_other_faults)}"
    gap_line = _gap_line([row for row in rows if row.letter not in letters_with_other_faults])
    if gap_line and has_outcomes:
        yield gap_line

    if all(row.seeds == 1 for row in rows):
        yield ONE_SEED
    elif not gap_line and any(row.outcome == "undecided" for row in rows):
        doubt = doubt_of(comparison, with_seeds=has_outcomes)
        if doubt:
            yield doubt


def filtered_line(rows: Sequence[DesignRow]) -> str:
    """A line on the rows of which the filters kept only some runs; empty if there are none."""
    partial = [row for row in rows if row.filtered_out]
    if not partial:
        return ""
    return f"the filters left out some runs of {_listed_titles(partial)}; the values of the rest may flatter a design"


def _seeds_of(row: DesignRow) -> frozenset[int]:
    return frozenset(run.plan.seed for run in row.runs)


def _not_run_lines(rows: Sequence[DesignRow]) -> Iterator[str]:
    """Lines such as `raft: not run under zone down`. Rows that lack the same failures share one."""
    rows_by_failures: dict[tuple[str, ...], list[DesignRow]] = {}
    for row in rows:
        if row.not_run:
            rows_by_failures.setdefault(tuple(row.not_run), []).append(row)
    for failures, lacking_rows in rows_by_failures.items():
        yield f"{_listed_titles(lacking_rows)}: not run under {listed(failures, most=MOST_FAILURES)}"


def _gap_line(rows: Sequence[DesignRow]) -> str:
    """A line on the first thing that was not compared, with all rows that it concerns; empty if all was compared."""
    rows_by_gap: dict[str, list[DesignRow]] = {}
    for row in rows:
        if row.verdict:
            for gap in row.verdict.not_compared:
                rows_by_gap.setdefault(gap, []).append(row)
    if not rows_by_gap:
        return ""
    first_gap = next(iter(rows_by_gap))
    return f"not all was compared for {_listed_titles(rows_by_gap[first_gap])}: {first_gap}"


def _listed_titles(rows: Sequence[DesignRow]) -> str:
    distinct_titles = list(dict.fromkeys(row.title for row in rows))
    return listed(distinct_titles, most=2)
