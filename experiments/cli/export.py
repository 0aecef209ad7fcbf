"""`splitbrain export`: runs in a format that other tools read."""

import sys
from collections.abc import Callable, Container, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Literal, NamedTuple, TypeAlias

import click
from rich.console import Console

from splitbrain.actors.history import Operation
from splitbrain.experiments.cli.filter_options import (
    baseline_option,
    filter_in,
    filter_options,
    metric_option,
    sort_option,
)
from splitbrain.experiments.measure.formats.writing import edn_lines, json_lines
from splitbrain.experiments.measure.recording.final_phase import final_servers
from splitbrain.experiments.results.opening import find_run, find_runs, select_runs
from splitbrain.experiments.results.store import load_recording
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter, filtered
from splitbrain.experiments.results.store.index import Entry, entries, with_todays_metrics
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.results.store.query import GIVEN, Given, QueryError, reads_metrics, write
from splitbrain.experiments.results.store.views import VIEWS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters.exported_tables import guard_table
from splitbrain.experiments.views.exporters.files import write_lines, writing
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.output import Answer, answering, incomplete, is_json_output, store_option
from splitbrain.experiments.views.terminal.output_paths import OutputFile

WRITERS: dict[str, Callable[[Sequence[Operation], Container[int]], Iterator[str]]] = {
    "edn": edn_lines,
    "jsonl": json_lines,
}
Form: TypeAlias = Literal["csv", "parquet"]
FORMS: dict[str, Form] = {"csv": "csv", "parquet": "parquet"}
DESIGNS = "designs"
TABLES = (*VIEWS, DESIGNS)


class DesignOptions(NamedTuple):
    """The options of `compare` that shape the table of designs."""

    baseline: str | None = None
    metrics: Sequence[str] = ()
    sort: Sequence[str] = ()


@click.command
@click.argument("names", metavar="RUN|GROUP...", nargs=-1)
@click.option("--to", "to", metavar="|".join((*WRITERS, *FORMS)), required=True, help="The format.")
@click.option("--table", metavar="NAME", help=f"For csv and parquet: one of {', '.join(TABLES)}; default: history.")
@click.option("--sql", metavar="SELECT", help="For csv and parquet: write this query's result, as in `splitbrain sql`.")
@click.option(
    "--out",
    type=OutputFile(),
    help="The file; - is standard output, where edn and jsonl go by default.",
)
@baseline_option
@metric_option
@sort_option
@filter_options
@store_option
@answering
def export(
    names: Sequence[str], *, to: str, table: str | None, sql: str | None, out: Path | None, store: Path, **wanted: Any
) -> Answer:
    """Write runs in a format that other tools read: a history as EDN or JSON Lines, any table as CSV or Parquet.

    A name is a run (a folder, an id, a unique prefix, @last, @last~1), a group or a tag; without a name, csv and
    parquet include all runs of the store that match the filters. `splitbrain check FILE` reads EDN and JSON Lines.

    The table `runs` has a column for each setting that differs. The table `designs` is the one that `compare` shows for
    the same names, filters, --baseline, --metric and --sort; without names and filters, that of the last group.

    \b
    splitbrain export @last --to edn --out history.edn
    splitbrain export @last-group --to parquet --table history --out history.parquet
    splitbrain export --since 7d --to csv --table runs --out runs.csv
    splitbrain export --since 7d --to csv --table designs --out designs.csv
    """
    if to in FORMS or to in WRITERS:
        guard_output(out, to)
    filters = filter_in(wanted)
    options = DesignOptions(wanted.get("baseline"), wanted.get("metrics", ()), wanted.get("sort", ()))
    if options != DesignOptions() and table != DESIGNS:
        raise BadRequest(f"--baseline, --metric and --sort go with --table {DESIGNS}")
    if to in FORMS:
        _check_table(table, sql)
        if out is None:
            raise BadRequest(f"--to {to} needs a file: --out FILE, or --out - for standard output")
        if table == DESIGNS:
            return _designs(store, names, filters, form=FORMS[to], out=out, options=options)
        return _table(store, names, filters, form=FORMS[to], out=out, table=table, sql=sql)
    if to not in WRITERS:
        raise BadRequest(f"--to {to}: there is {', '.join((*WRITERS, *FORMS))}")
    if table or sql:
        raise BadRequest(f"--to {to} writes the history of a run; --table and --sql go with {' and '.join(FORMS)}")
    if filters != NO_FILTER:
        names = [entry.run for entry in _selected(store, names, filters, Omissions()) if entry.state != "unreadable"]
    if len(names) != 1:
        how = "are named" if filters == NO_FILTER else "match the filters"
        raise BadRequest(f"--to {to} writes the history of one run; {len(names)} {how}")
    return _history(store, names[0], to, out)


def _history(store: Path, run: str, to: str, out: Path | None) -> Answer:
    """Export one run's history as EDN or JSON Lines."""
    stored = find_run(store, run)
    recording = load_recording(stored.path)
    history, omissions = recording.history, Omissions(lost_runs([stored], run))
    omissions.count("unsent_operations", len(recording.abandoned), "operations left out, since no client was free")
    if len(workloads := stored.plan.workloads) > 1:
        only = "--to csv and parquet keep the workload of each operation"
        omissions.warn(f"the operations of {len(workloads)} workloads are mixed, and so are their keys; {only}")
    lines = WRITERS[to](history, final_servers(recording))
    document: dict[str, Any] = {"run": run, "format": to, "operations": len(history), **omissions.document()}
    if out is None:
        return Answer(document | {"lines": list(lines)} if is_json_output() else document, lambda _: _print(lines))
    write_lines(out, (f"{line}\n" for line in lines))

    def view(console: Console) -> None:
        console.print(f"{counted(len(history), 'operation')} in {out}", soft_wrap=True)

    return Answer(document | {"file": str(out)}, view)


def _check_table(table: str | None, sql: str | None) -> None:
    if table and sql:
        raise BadRequest("--table names a table and --sql gives a query: use only one of them")
    if table is not None and table not in TABLES:
        raise BadRequest(f"--table {table}: there is {', '.join(TABLES)}")


def _table(
    store: Path, names: Sequence[str], filters: RunFilter, *, form: Form, out: Path, table: str | None, sql: str | None
) -> Answer:
    """Export a table of the named runs, none of which may be damaged; without names, of all readable runs."""
    omissions = Omissions()
    selected = _selected(store, names, filters, omissions)
    select = sql or f"SELECT * FROM {table or 'history'}"
    if reads_metrics(select):
        selected = with_todays_metrics(store, selected)
    given: Given = ()
    if table == "runs":
        from splitbrain.experiments.views.exporters.sheets import run_columns  # lazy: it imports all of `compare`

        given = run_columns(store, selected, for_sheet=form == "csv")
        select += f" LEFT JOIN {GIVEN} USING (folder) ORDER BY runs.rowid"
    left_out: list[str] = []
    refuse = _refuse if names else left_out.append
    count = _write(store, select, out, form=form, runs=selected, warn=omissions.warn, left_out=refuse, given=given)
    runs = [entry.run for entry in selected if entry.state != "unreadable"]
    return incomplete(_written(out, form, count, runs=runs, omissions=omissions), left_out)


def _designs(
    store: Path, names: Sequence[str], filters: RunFilter, *, form: Form, out: Path, options: DesignOptions
) -> Answer:
    """Export the table of designs."""
    from splitbrain.experiments.cli.export_designs import selected_designs  # lazy: it imports all of `compare`
    from splitbrain.experiments.views.exporters.sheets import design_columns  # lazy, as above

    table, warnings = selected_designs(store, names, filters, **options._asdict())
    omissions, given = Omissions(warnings), design_columns(table, for_sheet=form == "csv")
    count = _write(store, f"SELECT * FROM {GIVEN}", out, form=form, runs=[], warn=omissions.warn, given=given)
    runs = [run.origin.run for row in table.rows for run in row.runs]
    return _written(out, form, count, runs=runs, omissions=omissions)


def _write(store: Path, select: str, out: Path, *, form: Form, **options: Any) -> int:
    """As `write`, but it replaces only an export, and raises BadRequest."""
    try:
        with writing(out):
            return write(store, select, out, form=form, check_columns=partial(guard_table, out, form), **options)
    except QueryError as error:
        raise BadRequest(str(error)) from error


def _written(out: Path, form: Form, count: int, *, runs: list[str], omissions: Omissions) -> Answer:
    def view(console: Console) -> None:
        console.print(f"{counted(count, 'row')} in {out}", soft_wrap=True)

    return Answer({"runs": runs, "format": form, "rows": count, "file": str(out), **omissions.document()}, view)


def _selected(store: Path, names: Sequence[str], filters: RunFilter, omissions: Omissions) -> list[Entry]:
    """The store's rows of the runs to export. Without names it has the unreadable ones, since they may match."""
    if names:
        return _named(store, names, filters, omissions)
    stored = entries(store)
    readable = [entry for entry in stored if entry.state != "unreadable"]
    matching = {entry.folder for entry in filtered(store, readable, filters)}
    if filters != NO_FILTER and not matching:
        raise BadRequest(f"no run in {store} matches the filters; `splitbrain list` takes the same ones")
    return [entry for entry in stored if entry.folder in matching or entry.state == "unreadable"]


def _named(store: Path, names: Sequence[str], filters: RunFilter, omissions: Omissions) -> list[Entry]:
    """The store's rows of the runs with these names. Raises BadRequest for a run in another store."""
    all_entries, selected = entries(store), set()
    present = {entry.run for entry in all_entries}
    for name in names:
        runs = find_runs(store, name) if filters == NO_FILTER else select_runs(store, filters, name)
        for run in runs:
            if run.origin.run not in present:
                raise BadRequest(f"{name} is not in the store {store}; add --store {run.path.parent}")
            selected.add(run.origin.run)
        for line in lost_runs(runs, name):
            omissions.warn(line)
    return [entry for entry in all_entries if entry.run in selected]


def _refuse(problem: str) -> None:
    raise BadRequest(problem)


def _print(lines: Iterator[str]) -> None:
    sys.stdout.writelines(f"{line}\n" for line in lines)
