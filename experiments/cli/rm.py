"""`splitbrain rm`: remove runs from the store."""

import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import click
from rich.console import Console

from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.cache_files import remove_files
from splitbrain.experiments.results.store.index import Entry, entry_of
from splitbrain.experiments.results.store.naming import find_entries
from splitbrain.experiments.results.store.removal import (
    prepare_removal,
    remove,
    results_lost_with,
    size_bytes,
)
from splitbrain.experiments.text.amounts import size_text
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.terminal.output import Answer, answering, store_option

SHOWN = 10


@click.command
@click.argument("names", metavar="RUN|GROUP...", nargs=-1, required=True)
@click.option("--yes", is_flag=True, help="Don't ask.")
@click.option("--dry-run", is_flag=True, help="Show what would be removed, and remove nothing.")
@store_option
@answering
def rm(names: Sequence[str], *, yes: bool, dry_run: bool, store: Path) -> Answer:
    """Remove runs: each named by its folder, an id, a unique prefix, a tag, @last, or a group, with all of its runs.

    A run in progress is never removed. Without --yes you are asked first.

    \b
    splitbrain rm @last --dry-run
    splitbrain rm @last-group --yes
    """
    by_path = {path: run for name in names for path, run in find_entries(store, name).items()}
    running = [run.folder for run in by_path.values() if run.state == "running"]
    if running:
        raise BadRequest(f"{', '.join(running)}: in progress, so nothing is removed; end it first")
    ids = [run.run or run.folder for run in by_path.values()]
    stores = {path.parent for path in by_path}  # a named folder may be in another store
    cached = [file for parent in stores for file in results_lost_with(parent, by_path)]
    size = size_text(sum(map(size_bytes, by_path)) + sum(file.size_bytes for file in cached))
    summary = f"{counted(len(by_path), 'run')}, {size}"
    if not dry_run and not yes:
        _confirm(list(by_path.values()), summary)
    if not dry_run:
        for parent in stores:
            prepare_removal(parent, by_path)
        for path in by_path:
            remove(path)
        with suppress(StoreError):  # the runs are gone, and `gc` finds what remains of their results
            remove_files(cached)

    def view(out: Console) -> None:
        for run in by_path.values():
            out.print(described(run), soft_wrap=True)
        out.print(f"{'would remove' if dry_run else 'removed'} {summary}", soft_wrap=True)

    return Answer(
        {
            "removed": [] if dry_run else ids,
            "runs": ids,
            "dry_run": dry_run,
        },
        view,
    )


def described(run: Entry | StoredRun) -> str:
    """A one-line description of a run."""
    row = run if isinstance(run, Entry) else entry_of(str(run.path))
    tags = f"tags: {' '.join(row.tags)}" if row.tags else ""
    return "  ".join(filter(None, (row.folder, row.variant, run.state, tags)))


def _confirm(runs: Sequence[Entry], summary: str) -> None:
    """Ask the user to confirm. Raises BadRequest if standard input is not a terminal, Abort on a no."""
    if not sys.stdin.isatty():
        raise BadRequest(f"this would remove {summary}; add --yes to do so, or --dry-run to see which")
    for run in runs[:SHOWN]:
        print_to_stderr(described(run))
    if len(runs) > SHOWN:
        print_to_stderr(f"and {len(runs) - SHOWN} more")
    click.confirm(f"remove {summary}?", abort=True, err=True)
