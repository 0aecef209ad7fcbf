"""The columns that `export` adds to the table `runs`, and those of its table `designs`."""

from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from splitbrain.experiments.compare.designs.columns import columns_of
from splitbrain.experiments.compare.designs.table import DesignTable
from splitbrain.experiments.compare.designs.values import DesignColumn
from splitbrain.experiments.compare.metrics.anomalies import anomaly_of_metric
from splitbrain.experiments.compare.sides.settings import LACKING, Setting, differing_settings
from splitbrain.experiments.compare.sides.setups import Setup, code_of
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.listed_plans import ListedPlans
from splitbrain.experiments.results.store.setting_columns import Column, setting_columns, with_free_names
from splitbrain.experiments.results.store.views import RUNS


def run_columns(store: Path, runs: Sequence[Entry], *, for_sheet: bool) -> list[Column]:
    """Each run's `folder`, and the settings in which the runs differ. A run that can't be read has no row."""
    plans = ListedPlans(store)
    setups: dict[tuple[str, ...], Setup] = {}
    for entry in runs:
        if entry.state != "unreadable" and entry.setup not in setups and (run := plans.run_like(entry)):
            settings = plans.settings(entry) | code_of(run.path)
            setups[entry.setup] = Setup("", "", "", "", axes={}, settings=settings, inherited=(), details={})
    readable = [entry for entry in runs if entry.setup in setups]
    index_of_setup = {setup: index for index, setup in enumerate(setups)}
    differing = differing_settings([{"": setup} for setup in setups.values()]) if setups else []
    by_run = [
        setting._replace(values=tuple(setting.values[index_of_setup[entry.setup]] for entry in readable))
        for setting in differing
    ]
    taken = {*RUNS, *(metric for entry in runs for metric in entry.metrics)}
    folders = Column("folder", "VARCHAR", [entry.folder for entry in readable])
    return [folders, *with_free_names(_of_settings(by_run, for_sheet=for_sheet), taken)]


def design_columns(table: DesignTable, *, for_sheet: bool) -> list[Column]:
    """The table of designs, with the names and the numbers that `compare --json` has."""
    rows = table.rows
    names = [Column("design", "VARCHAR", [row.title for row in rows])]
    if any(row.point for row in rows):
        names.append(Column("point", "VARCHAR", [row.point for row in rows]))
    names.append(Column("experiment", "VARCHAR", [row.runs[0].plan.experiment for row in rows]))
    usual = columns_of(rows, ())  # also with --metric, no loss is left out
    results = [
        Column("runs", "BIGINT", [len(row.runs) for row in rows]),
        Column("runs_filtered_out", "BIGINT", [row.filtered_out for row in rows]),
        Column("seeds", "BIGINT", [row.seeds for row in rows]),
        Column("outcome", "VARCHAR", [row.outcome for row in rows]),
        Column("failures", "VARCHAR", ["; ".join(_failures(usual, index)) or None for index in range(len(rows))]),
    ]
    for column in table.columns:
        if column.name != "seeds":
            results.append(Column(column.name, "DOUBLE", column.numbers))
    settings = _of_settings(table.settings, for_sheet=for_sheet)
    return [*names, *with_free_names(settings, (column.name for column in (*names, *results))), *results]


def _of_settings(settings: Iterable[Setting], *, for_sheet: bool) -> Iterator[Column]:
    for setting in settings:
        texts = [None if value == LACKING else value for value in setting.values]
        yield from setting_columns(setting.path, texts, for_sheet=for_sheet)


def _failures(columns: Sequence[DesignColumn], row: int) -> Iterator[str]:
    """A row's losses, failed checks and missed expectations, such as `check linearizable: fails (2 of 5 runs)`."""
    for column in columns:
        value = column.values[row]
        # A metric that the file names stands in for the column of the loss that it counts.
        if value.is_bad or (anomaly_of_metric(column.name) and (value.number or value.worst)):
            subject = column.name if column.kind == "measured" else column.title
            yield f"{subject}: {value.whole_text}"
