"""`splitbrain note`: a remark on a run."""

from pathlib import Path

import click
from rich.console import Console

from splitbrain.experiments.results.opening import find_run
from splitbrain.experiments.results.store.marks import note as mark
from splitbrain.experiments.results.store.marks import read_marks
from splitbrain.experiments.views.terminal.output import Answer, answering, store_option


@click.command
@click.argument("run")
@click.argument("text", required=False)
@store_option
@answering
def note(run: str, text: str | None, *, store: Path) -> Answer:
    """Set a run's note, replacing any earlier one. Without TEXT the note is shown; an empty TEXT removes it.

    \b
    splitbrain note @last "slow disk, see the ticket"
    splitbrain note @last
    """
    stored = find_run(store, run)
    marks = read_marks(stored.path) if text is None else mark(stored.path, text)

    def view(out: Console) -> None:
        out.print(f"{stored.origin.run}  {marks.note or '(no note)'}", soft_wrap=True)

    return Answer({"run": stored.origin.run, "note": marks.note, "tags": marks.tags}, view)
