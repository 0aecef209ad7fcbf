"""`splitbrain gc`: remove unneeded runs from the store."""

from pathlib import Path

import click
from rich.console import Console

from splitbrain.experiments.results.store.cache_files import remove_files
from splitbrain.experiments.results.store.errors import StoreError
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.removal import prepare_removal, remove, unneeded
from splitbrain.experiments.text.amounts import size_text
from splitbrain.experiments.views.terminal.output import NOT_OK, OK, Answer, answering, plain_table, store_option
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

SHOWN = 30


@click.command
@click.option("--older-than", metavar="AGE", help="Also remove complete runs that are older than this, such as 30d.")
@click.option(
    "--keep",
    type=WholeNumber(0),
    help="Keep this many of the newest complete runs of each experiment and variant.",
)
@click.option("--yes", is_flag=True, help="Remove the runs. Without this option they are only listed.")
@store_option
@answering
def gc(older_than: str | None, keep: int | None, *, yes: bool, store: Path) -> Answer:
    """Remove runs that were cut off, failed or interrupted, and the leftovers of killed processes.

    Runs that have a tag or a note, or are in progress, are kept. Cached results that no remaining run can use are
    removed too.

    \b
    splitbrain gc
    splitbrain gc --older-than 30d --yes
    splitbrain gc --keep 20 --yes
    """
    candidates = unneeded(store, entries(store), older_than_ns=_age_ns(older_than), keep=keep)
    removed, errors = [], []
    if yes:
        prepare_removal(store, [candidate.path for candidate in candidates])
        for candidate in candidates:
            try:
                if candidate.cached:
                    remove_files(candidate.cached)
                else:
                    remove(candidate.path)
                removed.append(candidate)
            except StoreError as error:  # another process has begun to use it, or its files are another user's
                errors.append(str(error))

    def view(out: Console) -> None:
        table = plain_table("what", "why", "size", right=2)
        for candidate in candidates[:SHOWN]:
            table.add_row(candidate.path.name, candidate.why, size_text(candidate.size_bytes))
        if candidates:
            out.print(table)
        if len(candidates) > SHOWN:
            out.print(f"and {len(candidates) - SHOWN} more")
        size = size_text(sum(candidate.size_bytes for candidate in (removed if yes else candidates)))
        if yes:
            out.print(f"removed {len(removed)}, {size}")
        else:
            out.print(
                f"would remove {len(candidates)}, {size}: add --yes" if candidates else "there is nothing to remove"
            )
        for reason in errors:
            out.print(f"stayed: {reason}", soft_wrap=True)

    document = {
        "unneeded": [
            {
                "name": candidate.path.name,
                "run": candidate.run or None,
                "why": candidate.why,
                "bytes": candidate.size_bytes,
            }
            for candidate in candidates
        ],
        "removed": [candidate.path.name for candidate in removed],
        "stayed": errors,
        "dry_run": not yes,
    }
    return Answer(document, view, NOT_OK if errors else OK)


def _age_ns(text: str | None) -> int | None:
    from splitbrain.experiments.views.terminal.durations import option_ns

    return None if text is None else option_ns("--older-than", text, "write 30d or 12h")
