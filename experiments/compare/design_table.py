"""The table of designs, as data: a row for each side, a column for each setting that differs and for each metric.

`run`, `sweep`, `compare`, Markdown, the page, the UI and data frames all show this one table.
"""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.design_columns import DesignColumn, columns_of, passed_checks
from splitbrain.experiments.compare.design_reasons import reason_lines
from splitbrain.experiments.compare.design_rows import DesignRow, lacks_cells, rows_of
from splitbrain.experiments.compare.doubts import ONE_SEED, doubt_of
from splitbrain.experiments.compare.gate import Gate
from splitbrain.experiments.compare.settings import Setting
from splitbrain.experiments.compare.words import listed
from splitbrain.experiments.harms.runs import Run
from splitbrain.experiments.harms.table import checks_losses, has_all_writes, hides_losses
from splitbrain.experiments.overview.readings import LOST

LEAST_SIDES = 3  # that end in this table; two end in a sentence
BEST = "*"
MOST_FAILURES = 4  # that are named below it
OTHER_SEEDS = "the rows have different seeds, so a small difference may be chance"


class DesignTable(NamedTuple):
    """Sides beside their settings, metrics and outcomes."""

    rows: tuple[DesignRow, ...]  # in the order of their values
    settings: tuple[Setting, ...]  # with a value for each row
    columns: tuple[DesignColumn, ...]  # likewise
    notes: tuple[str, ...]  # what stands below it: the reasons that no column shows, a key, and doubts
    usual: tuple[str, ...] = ()  # see `Names`

    def to_json(self) -> dict[str, Any]:
        """Plain values. A metric's value is in its own unit; that of a check is the share of runs that fail it."""
        columns = [{"name": column.name, "title": column.title, "better": column.better} for column in self.columns]
        rows = [self._record(index) for index in range(len(self.rows))]
        return {
            "settings": [setting.path for setting in self.settings],
            "columns": columns,
            "rows": rows,
            "notes": list(self.notes),
        }

    def _record(self, index: int) -> dict[str, Any]:
        row = self.rows[index]
        values = {column.name: column.values[index] for column in self.columns}
        return {
            "title": row.title,
            "letter": row.letter,
            "point": row.point,
            "seeds": sorted({run.plan.seed for run in row.runs}),
            "settings": {setting.path: setting.values[index] for setting in self.settings},
            "values": {name: value.number for name, value in values.items()},
            "texts": {name: value.whole_text for name, value in values.items()},
            "best": [name for name, value in values.items() if value.is_best],
            "outcome": row.outcome,
        }


def has_design_table(comparison: Comparison) -> bool:
    """Whether views end in the table, and have no sentences."""
    return len(comparison.sides) >= LEAST_SIDES


def design_table(comparison: Comparison, gate: Gate | None = None) -> DesignTable:
    """The table of any number of sides. The reason of a failed gate gets a note, unless a column has it."""
    rows = rows_of(comparison)
    assert comparison.names is not None  # only a point has none
    letters = [side.letter for side in comparison.sides]
    settings = []
    for setting in comparison.names.settings:
        values = tuple(setting.values[letters.index(row.letter)] for row in rows)
        settings.append(setting._replace(values=values))
    columns = columns_of(rows, comparison.requested)
    notes = (*reason_lines(rows, columns, gate), *_notes(comparison, rows, columns))
    return DesignTable(tuple(rows), tuple(settings), tuple(columns), notes, comparison.names.usual)


def _notes(comparison: Comparison, rows: Sequence[DesignRow], columns: Sequence[DesignColumn]) -> Iterator[str]:
    failures = dict.fromkeys(case.failure for row in rows for case in row.cases if case.failure and not case.is_calm)
    if failures and lacks_cells(rows):
        yield f"whole runs, under {listed(list(failures), most=MOST_FAILURES)}"
    keys = []
    if any(value.is_best for column in columns for value in column.values):
        keys.append(f"{BEST} best")
    if any(column.has_excluded for column in columns):
        keys.append("a side that answers fewer requests wins no latency")
    if any(row.has_failures for row in rows):
        keys.append("each value is that of the worst failure, unless its title names another")
    if any(row.seeds > 1 for row in rows):
        keys.append("medians over the seeds")
    if passed := passed_checks(rows):
        keys.append(f"check {passed[0]} passes in all" if len(passed) == 1 else f"checks {listed(passed)} pass in all")
    if not comparison.requested or LOST in comparison.requested:
        keys += _on_losses([run for row in rows for case in row.cases for run in case.runs])
    if keys:
        yield "; ".join(keys)
    yield from _doubts(comparison, rows)


def _on_losses(runs: Sequence[Run]) -> Iterator[str]:
    """What the lack of a column of losses means."""
    if not checks_losses(runs):
        yield "lost writes were not checked: add `final: {}`"
    elif has_all_writes(runs):
        yield "no write lost in any"
    elif any(map(hides_losses, runs)):
        yield "a register can hide a lost write, the workload `set` can't"


def _not_run(rows: Sequence[DesignRow]) -> Iterator[str]:
    """A line for the rows that lack the same failures."""
    titles: dict[tuple[str, ...], dict[str, None]] = {}
    for row in rows:
        if row.not_run:
            titles.setdefault(tuple(row.not_run), {})[row.title] = None
    for failures, of_rows in titles.items():
        yield f"{listed(list(of_rows), most=2)}: not run under {listed(failures, most=MOST_FAILURES)}"


def _doubts(comparison: Comparison, rows: Sequence[DesignRow]) -> Iterator[str]:
    """What limits the values and the outcomes, with the sides that it concerns."""
    if len({frozenset(run.plan.seed for run in row.runs) for row in rows}) > 1:
        has_pairs = any(metric.pairs for part in comparison.parts for metric in part.metrics)
        yield f"{OTHER_SEEDS}; outcomes rest on the shared ones" if has_pairs else OTHER_SEEDS
    yield from _not_run(rows)
    unequal = {letter for part in comparison.parts for letter in part.unequal}
    if titles := list(dict.fromkeys(row.title for row in rows if row.letter in unequal)):
        yield f"with other faults than the baseline: {listed(titles, most=2)}"
    gaps = [(row, gap) for row in rows if row.verdict and row.letter not in unequal for gap in row.verdict.not_compared]
    if gaps:
        first = gaps[0][1]
        titles = list(dict.fromkeys(row.title for row, gap in gaps if gap == first))
        yield f"not all was compared for {listed(titles, most=2)}: {first}"
    if all(row.seeds == 1 for row in rows):
        yield ONE_SEED
    elif not gaps and any(row.outcome == "undecided" for row in rows) and (doubt := doubt_of(comparison)):
        yield doubt
