"""`splitbrain gc`: remove unneeded runs from the store."""

from pathlib import Path

import click
from rich.console import Console

from splitbrain.experiments.cli.output import NOT_OK, OK, Answer, answering, plain_table, store_option
from splitbrain.experiments.store.errors import StoreError
from splitbrain.experiments.store.index import entries
from splitbrain.experiments.store.removal import remove, size_text, unneeded

SHOWN = 30


@click.command
@click.option("--older-than", metavar="AGE", help="Complete runs of this age too, such as 30d.")
@click.option(
    "--keep",
    type=click.IntRange(min=0),
    help="Keep this many of the newest complete runs of each experiment and variant.",
)
@click.option("--yes", is_flag=True, help="Remove; without it only what would be removed is shown.")
@store_option
@answering
def gc(older_than: str | None, keep: int | None, *, yes: bool, store: Path) -> Answer:
    """Remove runs that were cut off, failed or interrupted, and leftovers of killed processes; show them first.

    Runs with a tag or a note stay, and those in progress.

    \b
    splitbrain gc
    splitbrain gc --older-than 30d --yes
    splitbrain gc --keep 20 --yes
    """
    found = unneeded(store, entries(store), older_than_ns=_age_ns(older_than), keep=keep)
    removed, stayed = [], []
    for one in found if yes else ():
        try:
            remove(one.path)
            removed.append(one)
        except StoreError as error:  # another process has begun to use it, or its files are another user's
            stayed.append(str(error))

    def view(out: Console) -> None:
        table = plain_table("what", "why", "size", right=2)
        for one in found[:SHOWN]:
            table.add_row(one.path.name, one.why, size_text(one.size_bytes))
        if found:
            out.print(table)
        if len(found) > SHOWN:
            out.print(f"and {len(found) - SHOWN} more")
        size = size_text(sum(one.size_bytes for one in (removed if yes else found)))
        if yes:
            out.print(f"removed {len(removed)}, {size}")
        else:
            out.print(f"would remove {len(found)}, {size}: add --yes" if found else "there is nothing to remove")
        for reason in stayed:
            out.print(f"stayed: {reason}", soft_wrap=True)

    document = {
        "unneeded": [
            {"name": one.path.name, "run": one.run or None, "why": one.why, "bytes": one.size_bytes} for one in found
        ],
        "removed": [one.path.name for one in removed],
        "stayed": stayed,
        "dry_run": not yes,
    }
    return Answer(document, view, NOT_OK if stayed else OK)


def _age_ns(text: str | None) -> int | None:
    from splitbrain.experiments.cli.durations import option_ns

    return None if text is None else option_ns("--older-than", text, "write 30d or 12h")
