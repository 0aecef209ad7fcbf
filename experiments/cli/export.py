"""`splitbrain export`: runs in a format that other tools read."""

import sys
from collections.abc import Callable, Container, Iterator, Sequence
from pathlib import Path
from typing import Any, Literal

import click
from rich.console import Console

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.formats.writing import edn_lines, json_lines
from splitbrain.experiments.measure.recording.final_phase import final_servers
from splitbrain.experiments.results.store import find_run, find_runs, load_recording
from splitbrain.experiments.results.store.index import Entry, entries
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.results.store.query import QueryError, write
from splitbrain.experiments.results.store.views import VIEWS
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.exporters.files import write_lines, writing
from splitbrain.experiments.views.terminal.omissions import Omissions
from splitbrain.experiments.views.terminal.output import Answer, answering, incomplete, is_json_output, store_option

WRITERS: dict[str, Callable[[Sequence[Operation], Container[int]], Iterator[str]]] = {
    "edn": edn_lines,
    "jsonl": json_lines,
}
FORMS: dict[str, Literal["csv", "parquet"]] = {"csv": "csv", "parquet": "parquet"}


@click.command
@click.argument("names", metavar="RUN|GROUP...", nargs=-1)
@click.option("--to", "to", metavar="|".join((*WRITERS, *FORMS)), required=True, help="The format.")
@click.option("--table", metavar="NAME", help=f"For csv and parquet: one of {', '.join(VIEWS)}; default: history.")
@click.option("--sql", metavar="SELECT", help="For csv and parquet: write this query's result, as in `splitbrain sql`.")
@click.option(
    "--out",
    type=click.Path(path_type=Path, dir_okay=False),
    help="The file; edn and jsonl go to standard output without one.",
)
@store_option
@answering
def export(
    names: Sequence[str], *, to: str, table: str | None, sql: str | None, out: Path | None, store: Path
) -> Answer:
    """Write runs in a format that other tools read: a history as EDN or JSON Lines, any table as CSV or Parquet.

    A name is a run (a folder, an id, a unique prefix, @last, @last~1), a group or a tag; without one csv and parquet
    have all runs of the store. `splitbrain check FILE` reads EDN and JSON Lines.

    \b
    splitbrain export @last --to edn --out history.edn
    splitbrain export @last-group --to parquet --table history --out history.parquet
    splitbrain export --to csv --table runs --out runs.csv
    """
    if to in FORMS:
        return _table(store, names, FORMS[to], select=_select(table, sql), out=out)
    if to not in WRITERS:
        raise BadRequest(f"--to {to}: there is {', '.join((*WRITERS, *FORMS))}")
    if table or sql:
        raise BadRequest(f"--to {to} writes the history of a run; --table and --sql go with {' and '.join(FORMS)}")
    if len(names) != 1:
        raise BadRequest(f"--to {to} writes the history of one run; {len(names)} are named")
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


def _select(table: str | None, sql: str | None) -> str:
    """The SQL query for `--table` or `--sql`."""
    if table and sql:
        raise BadRequest("--table names a table and --sql gives a query: use only one of them")
    if table is not None and table not in VIEWS:
        raise BadRequest(f"--table {table}: there is {', '.join(VIEWS)}")
    return sql or f"SELECT * FROM {table or 'history'}"


def _table(
    store: Path, names: Sequence[str], form: Literal["csv", "parquet"], *, select: str, out: Path | None
) -> Answer:
    """Export a table of the named runs, none of which may be damaged; without names, of all readable runs."""
    omissions = Omissions()
    selected = _named(store, names, omissions) if names else entries(store)
    if out is None:
        raise BadRequest(f"--to {form} needs a file: --out FILE")
    left_out: list[str] = []
    try:
        with writing(out):
            refuse = _refuse if names else left_out.append
            count = write(store, select, out, form=form, runs=selected, warn=omissions.warn, left_out=refuse)
    except QueryError as error:
        raise BadRequest(str(error)) from error

    def view(console: Console) -> None:
        console.print(f"{counted(count, 'row')} in {out}", soft_wrap=True)

    runs = [entry.run for entry in selected if entry.state != "unreadable"]
    document = {"runs": runs, "format": form, "rows": count, "file": str(out), **omissions.document()}
    return incomplete(Answer(document, view), left_out)


def _named(store: Path, names: Sequence[str], omissions: Omissions) -> list[Entry]:
    """The store's rows of the runs with these names. Raises BadRequest for a run in another store."""
    all_entries, selected = entries(store), set()
    present = {entry.run for entry in all_entries}
    for name in names:
        runs = find_runs(store, name)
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
