"""`splitbrain report`: a run, a group or a comparison as one self-contained HTML page."""

import re
import webbrowser
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import click
from rich.console import Console

from splitbrain.cluster.whole_files import write_atomically, write_output
from splitbrain.experiments.cli.filter_options import (
    baseline_option,
    filter_in,
    filter_options,
    metric_option,
    sort_option,
)
from splitbrain.experiments.cli.last_group import last_group
from splitbrain.experiments.cli.report_commands import compare_command, group_command, pinned, with_sort
from splitbrain.experiments.compare import Runs
from splitbrain.experiments.compare.sides.named import is_baseline_chosen, select_sides
from splitbrain.experiments.pipeline import bundle
from splitbrain.experiments.pipeline.run_pages import page_of_run
from splitbrain.experiments.pipeline.selection import selection_text
from splitbrain.experiments.pipeline.side_pages import sides_of_group
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.filters import NO_FILTER, RunFilter
from splitbrain.experiments.results.store.lost import lacks_others, lost_runs
from splitbrain.experiments.results.store.source import opened
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.exporters.guard import REPORT, guard_output
from splitbrain.experiments.views.report.comparison_page import PageOptions
from splitbrain.experiments.views.report.page import Page
from splitbrain.experiments.views.terminal.output import Answer, answering, store_option
from splitbrain.experiments.views.terminal.output_paths import OutputFile

NAME_LENGTH = 60  # the maximum length of a comparison's file name
SHORT_RUN = 10_000  # messages; recording the steps of such a run takes about two seconds


class _Subject(NamedTuple):
    """What a page is about."""

    sides: Sequence[Runs]
    lost: Sequence[str]
    commands: dict[str, str]
    path: Path  # without -o
    is_run: bool = False
    is_baseline_chosen: bool = False


@click.command
@click.argument("names", metavar="[RUN|GROUP|FILE] [OTHER...]", nargs=-1)
@click.option(
    "-o",
    "--out",
    type=OutputFile(),
    help="Write the report to this file; - is standard output.",
)
@click.option("--open", "show", is_flag=True, help="Open the report in the browser.")
@click.option(
    "--steps",
    is_flag=True,
    help="Add the events of one simulated run, to step through. This executes the run's own code.",
)
@baseline_option
@metric_option
@sort_option
@filter_options
@store_option
@answering
def report(names: Sequence[str], *, out: Path | None, show: bool, steps: bool, store: Path, **chosen: Any) -> Answer:
    """Write an HTML report of a run or a group, or of a comparison with the first one.

    A name is a run (a folder, an id, a unique prefix, @last, @last~1) or a group (@last-group, the default). The report
    is one self-contained file, and a comparison includes the reports of its runs. Without -o it is written to the run's
    folder, or beside the runs in the store. The report of a group compares its variants. With the filters of `list`,
    the designs of the matching runs are compared, as in `compare`.

    Given a counterexample or another experiment file, the command runs it, and writes a report beside it in which you
    can step through the events. For a short run of built-in systems that fails a check, --steps is implied.

    \b
    splitbrain report @last --open
    splitbrain report -o group.html
    splitbrain report @last-group~1 @last-group
    splitbrain report --since 7d --sort -availability
    """
    guard_output(out, "html", inputs=names)
    filters, baseline, metrics = filter_in(chosen), chosen.get("baseline"), chosen.get("metrics", ())
    sort = chosen.get("sort", ())
    is_chosen = filters != NO_FILTER or baseline is not None
    if not names and filters == NO_FILTER:
        names = [last_group(store)]
    if len(names) == 1 and Path(names[0]).suffix in (".yaml", ".yml"):
        if is_chosen or metrics or sort:
            raise BadRequest("filters, --sort, --baseline and --metric are for stored runs; name a run or a group")
        path = out or Path(names[0]).with_suffix(".html")
        guard_output(path, "html")
        return _written(_file_page(names[0], store), path, is_named=out is not None, show=show)
    if is_chosen or len(names) > 1:
        subject = _comparison(store, names, filters, baseline=baseline, metrics=metrics)
    else:
        subject = _run_or_group(store, names[0], metrics, is_sorted=bool(sort))
    if steps and not subject.is_run:
        raise BadRequest("--steps shows one run; name it alone, such as @last")
    if metrics and len(subject.sides) == 1:
        raise BadRequest("--metric chooses what is compared, and these runs are of one design; name others too")
    if sort and len(subject.sides) == 1:
        raise BadRequest("--sort orders designs, and these runs are of one design; name others too")
    runs = [run for side in subject.sides for run in side.runs]
    path = out or subject.path
    with writing(path.absolute()):
        if subject.is_run:
            page = _run_page(runs[0], steps=steps)
        else:
            commands = with_sort(subject.commands, sort)
            selection = selection_text(store, names, filters)
            options = PageOptions(commands, subject.lost, metrics, sort, subject.is_baseline_chosen, selection)
            page = bundle.with_runs(subject.sides, options)
    ids = [run.origin.run for run in runs]
    return _written(page, path, is_named=out is not None, show=show, ids=ids, lost=subject.lost)


def _comparison(
    store: Path, names: Sequence[str], filters: RunFilter, *, baseline: str | None, metrics: Sequence[str]
) -> _Subject:
    """The sides of `compare`. Those that differ in nothing go by their ids, since @last moves with the next run."""
    command = compare_command(store, names, filters, baseline=baseline, metrics=metrics)
    if filters == NO_FILTER and baseline is None:
        names = [pinned(store, name) for name in names]
    sides, lost = select_sides(store, names, filters, baseline=baseline)
    ids = dict.fromkeys(runs[0].origin.run if len(runs) == 1 else runs[0].origin.group for _, runs in sides)
    name = re.sub(r"[^a-z0-9]+", "-", "-".join(ids).lower()).strip("-")[:NAME_LENGTH]
    subject = _Subject(sides, lost, command if len(sides) > 1 else {}, store / f"compare-{name}.html")
    return subject._replace(is_baseline_chosen=is_baseline_chosen(sides, names, baseline=baseline, filters=filters))


def _run_or_group(store: Path, name: str, metrics: Sequence[str], *, is_sorted: bool) -> _Subject:
    runs = find_runs(store, name)
    lost = lost_runs(runs, name)
    if len(runs) == 1 and not lacks_others(runs[0], name):
        return _Subject([Runs(name, runs)], lost, {}, runs[0].path / REPORT, is_run=True)
    path = store / f"report-{runs[0].origin.group}.html"
    command = group_command(store, name, runs, metrics, is_sorted=is_sorted)
    subject = _Subject(sides_of_group(runs, lost), lost, command, path)
    return subject._replace(is_baseline_chosen=is_baseline_chosen(subject.sides, [name], baseline=None))


def _written(
    page: Page, path: Path, *, is_named: bool, show: bool, ids: Sequence[str] = (), lost: Sequence[str] = ()
) -> Answer:
    """Write a page, and say where. Only a path that the user has named may be a link or a pipe."""
    path = path.absolute()
    with writing(path):
        html = page.html().encode()
        if is_named:
            write_output(path, [html])
        else:
            write_atomically(path, html)
    if show:
        webbrowser.open(path.as_uri())

    def view(console: Console) -> None:
        console.print(f"report: {near(path)}", soft_wrap=True)
        for line in lost:
            console.print(f"lost: {line}", soft_wrap=True)

    return Answer({"report": str(path), "bytes": len(html), "runs": ids, "lost": lost}, view)


def _run_page(stored: StoredRun, *, steps: bool) -> Page:
    with opened(stored) as source:
        page = page_of_run(source)
    if not steps and not _is_short_failure(stored):
        return page
    from splitbrain.experiments.tools.debug.debugger.page import (
        with_steps_of_run,  # imported late: it loads the simulator
    )

    return with_steps_of_run(page, stored, is_requested=steps)


def _is_short_failure(stored: StoredRun) -> bool:
    summary = stored.summary
    if summary is None or summary.digest is None or summary.messages > SHORT_RUN:
        return False
    return any(verdict.valid is False for verdict in summary.verdicts.values())


def _file_page(name: str, store: Path) -> Page:
    from splitbrain.experiments.tools.debug.debugger.page import file_page  # imported late, as above
    from splitbrain.experiments.tools.debug.debugger.target import path_of

    return file_page(path_of(name, store))
