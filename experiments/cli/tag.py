"""`splitbrain tag`: names that people give to runs."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import click
from rich.console import Console

from splitbrain.experiments.results.opening import find_group
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.marks import tag as mark
from splitbrain.experiments.results.store.naming import check_new_tags
from splitbrain.experiments.views.terminal.output import Answer, answering, plain_table, store_option


@click.command
@click.argument("run", metavar="[RUN|GROUP]", required=False)
@click.argument("tags", metavar="[TAG...]", nargs=-1)
@click.option("--remove", "removed", metavar="TAG", multiple=True, help="Remove this tag; may be repeated.")
@store_option
@answering
def tag(run: str | None, tags: Sequence[str], *, removed: Sequence[str], store: Path) -> Answer:
    """Tag a run, or all runs of a group. A tag can be used in place of a run or a group; `gc` keeps tagged runs.

    To move a baseline, tag the new runs. A comparison uses the tag's newest runs of each variant and point.

    A tag can't have the name of an experiment.

    Without TAG the run's tags are shown. Without RUN all tags of the store are shown.

    \b
    splitbrain tag @last-group main
    splitbrain compare main @last-group~1
    splitbrain tag main --remove main
    """
    if run is None:
        return _all(store)
    check_new_tags(store, tags)
    marked = {
        stored.origin.run: mark(stored.path, add=tuple(tags), remove=tuple(removed)).tags
        for stored in find_group(store, run)
    }

    def view(out: Console) -> None:
        for name, run_tags in marked.items():
            out.print(f"{name}  {' '.join(run_tags) or '(no tag)'}", soft_wrap=True)

    return Answer({"runs": [{"run": name, "tags": run_tags} for name, run_tags in marked.items()]}, view)


def _all(store: Path) -> Answer:
    counts = Counter(name for entry in entries(store) for name in entry.tags)

    def view(out: Console) -> None:
        table = plain_table("tag", "runs", right=1)
        for name, count in sorted(counts.items()):
            table.add_row(name, f"{count:,}")
        out.print(table if counts else "no tags yet; `splitbrain tag RUN NAME` makes one")

    return Answer({"tags": dict(sorted(counts.items()))}, view)
