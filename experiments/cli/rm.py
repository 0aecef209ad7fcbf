"""`splitbrain rm`: remove runs from the store."""

import sys
from collections.abc import Sequence
from pathlib import Path

import click
from rich.console import Console

from splitbrain.experiments.bad_request import BadRequest
from splitbrain.experiments.cli.output import Answer, answering, store_option
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.store import StoredRun, find_group
from splitbrain.experiments.store.marks import read_marks
from splitbrain.experiments.store.removal import remove, size_bytes, size_text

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
    splitbrain rm @last
    splitbrain rm g1a2b3c4 --yes
    """
    found = {run.path: run for name in names for run in find_group(store, name)}
    running = [run.path.name for run in found.values() if run.state == "running"]
    if running:
        raise BadRequest(f"{', '.join(running)}: in progress, so nothing is removed; end it first")
    size = size_text(sum(map(size_bytes, found)))
    what = f"{counted(len(found), 'run')}, {size}"
    if not dry_run and not yes:
        _ask(list(found.values()), what)
    if not dry_run:
        for path in found:
            remove(path)

    def view(out: Console) -> None:
        for run in found.values():
            out.print(described(run), soft_wrap=True)
        out.print(f"{'would remove' if dry_run else 'removed'} {what}", soft_wrap=True)

    return Answer(
        {
            "removed": [] if dry_run else [run.origin.run for run in found.values()],
            "runs": [run.origin.run for run in found.values()],
            "dry_run": dry_run,
        },
        view,
    )


def described(run: StoredRun) -> str:
    """A run in a line."""
    tags = read_marks(run.path).tags
    return "  ".join(
        filter(None, (run.path.name, run.plan.variant, run.state, f"tags: {' '.join(tags)}" if tags else ""))
    )


def _ask(runs: Sequence[StoredRun], what: str) -> None:
    """Ask the user to confirm. Raises BadRequest if standard input is not a terminal, Abort on a no."""
    if not sys.stdin.isatty():
        raise BadRequest(f"this would remove {what}; add --yes to do so, or --dry-run to see which")
    for run in runs[:SHOWN]:
        click.echo(described(run), err=True)
    if len(runs) > SHOWN:
        click.echo(f"and {len(runs) - SHOWN} more", err=True)
    click.confirm(f"remove {what}?", abort=True, err=True)
