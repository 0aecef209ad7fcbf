"""`splitbrain report`: a run, a group or a comparison as one self-contained HTML page."""

import re
import shlex
import webbrowser
from collections.abc import Sequence
from pathlib import Path

import click
from rich.console import Console

from splitbrain.cluster.whole_files import write_atomically, write_output
from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.cli.last_group import last_group
from splitbrain.experiments.cli.output import Answer, answering, store_option
from splitbrain.experiments.compare import Runs
from splitbrain.experiments.compare.tagged import newest
from splitbrain.experiments.exporters.files import writing
from splitbrain.experiments.report import bundle
from splitbrain.experiments.report.commands import run_commands
from splitbrain.experiments.report.comparison_page import sides_of_group
from splitbrain.experiments.report.page import Page
from splitbrain.experiments.report.run_page import run_page
from splitbrain.experiments.short_path import near
from splitbrain.experiments.store import StoredRun, find_runs
from splitbrain.experiments.store.lost import lacks_others, lost_runs
from splitbrain.experiments.store.source import opened

REPORT = "report.html"
NAME_LENGTH = 60  # the maximum length of a comparison's file name
SHORT_RUN = 10_000  # messages; recording the steps of such a run takes about two seconds
LINKED = bundle.MOST_RUNS  # the released name


@click.command
@click.argument("names", metavar="[RUN|GROUP|FILE] [OTHER...]", nargs=-1)
@click.option("-o", "--out", type=click.Path(path_type=Path, dir_okay=False), help="Write the page there.")
@click.option("--open", "show", is_flag=True, help="Open it in the browser.")
@click.option("--steps", is_flag=True, help="Add the steps of one simulated run. This executes the run's own code.")
@store_option
@answering
def report(names: Sequence[str], *, out: Path | None, show: bool, steps: bool, store: Path) -> Answer:
    """Make one HTML page of a run, of a group, or of a comparison with the first.

    A name is a run (a folder, an id, a unique prefix, @last, @last~1) or a group (@last-group, the default). The page
    needs no other files. Without -o it goes into the run's folder, or beside the runs in the store. A group is
    compared by its variants. A comparison holds the pages of its runs, so it can be mailed as one file.

    A counterexample or another experiment file is run, and gets a page beside it to step through. A short run of
    built-in systems that fails a check gets its steps without --steps.

    \b
    splitbrain report @last --open
    splitbrain report -o group.html
    splitbrain report @last-group~1 @last-group
    """
    names = names or [last_group(store)]
    if len(names) == 1 and Path(names[0]).suffix in (".yaml", ".yml"):
        path = out or Path(names[0]).with_suffix(".html")
        return _written(_file_page(names[0], store), path, is_named=out is not None, show=show)
    runs_by_name = [newest(find_runs(store, name), [name] if len(names) > 1 else []) for name in names]
    sides = [_side(runs, name) for name, runs in zip(names, runs_by_name, strict=True)]
    lost = [line for name, runs in zip(names, runs_by_name, strict=True) for line in lost_runs(runs, name)]
    if steps and (len(sides) > 1 or _is_group(sides[0])):
        raise BadRequest("--steps shows one run; name it alone, such as @last")
    path = out or _default_path(sides, store)
    with writing(path.absolute()):
        page = _comparison(sides, names, lost) if len(sides) > 1 else _page(sides[0], lost, steps=steps)
    ids = [run.origin.run for side in sides for run in side.runs]
    return _written(page, path, is_named=out is not None, show=show, ids=ids, lost=lost)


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


def _side(runs: Sequence[StoredRun], name: str) -> Runs:
    """Label runs with their run or group id, which unlike @last does not change with later runs."""
    origin = runs[0].origin
    return Runs(origin.run if len(runs) == 1 and not lacks_others(runs[0], name) else origin.group, runs)


def _is_group(side: Runs) -> bool:
    return side.name == side.runs[0].origin.group


def _default_path(sides: Sequence[Runs], store: Path) -> Path:
    """The default path of a page."""
    first = sides[0]
    if len(sides) > 1:
        name = re.sub(r"[^a-z0-9]+", "-", "-".join(side.name for side in sides).lower()).strip("-")[:NAME_LENGTH]
        return store / f"compare-{name}.html"
    return store / f"report-{first.name}.html" if _is_group(first) else first.runs[0].path / REPORT


def _comparison(sides: Sequence[Runs], names: Sequence[str], lost: Sequence[str]) -> Page:
    """The page of a comparison. A tag or an experiment keeps its name, which is more informative than an id."""
    named = [side if name[0] == "@" else Runs(name, side.runs) for side, name in zip(sides, names, strict=True)]
    command = {"The same in a terminal": shlex.join(["splitbrain", "compare", *(side.name for side in named)])}
    return bundle.with_runs(named, command, lost=lost)


def _page(side: Runs, lost: Sequence[str], *, steps: bool) -> Page:
    """The page of a run or a group."""
    if _is_group(side):
        command = {"The same in a terminal": shlex.join(["splitbrain", "show", side.name])}
        return bundle.with_runs(sides_of_group(side.runs, lost), command, lost=lost)
    stored = side.runs[0]
    with opened(stored) as source:
        page = run_page(source, run_commands(source))
    if not steps and not _is_short_failure(stored):
        return page
    from splitbrain.experiments.debugger.page import with_steps_of_run  # imported late: it loads the simulator

    return with_steps_of_run(page, stored, is_requested=steps)


def _is_short_failure(stored: StoredRun) -> bool:
    summary = stored.summary
    if summary is None or summary.digest is None or summary.messages > SHORT_RUN:
        return False
    return any(verdict.valid is False for verdict in summary.verdicts.values())


def _file_page(name: str, store: Path) -> Page:
    from splitbrain.experiments.debugger.page import file_page  # imported late, as above
    from splitbrain.experiments.debugger.target import path_of

    return file_page(path_of(name, store))
