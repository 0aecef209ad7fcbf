"""What the last reads found beside losses: the writes that some servers lack, and deleted values that came back."""

from collections.abc import Iterator, Sequence

from splitbrain.experiments.results.harms.cells.medians import median_count
from splitbrain.experiments.results.harms.cells.statement import Statement
from splitbrain.experiments.results.harms.cells.words import MOST_NAMED, in_runs
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store.harms import Lacking
from splitbrain.experiments.text.plurals import counted

CAME_BACK = {"resurrected": "deleted value", "items_returned": "removed item"}  # by the metric that counts them


def final_statements(runs: Sequence[Run]) -> Iterator[Statement]:
    """Like a loss, each is the median of the runs that have any."""
    lacking_by_item: dict[str, list[Lacking]] = {}
    for run in runs:
        for lacking in run.impact.lacking:
            lacking_by_item.setdefault(lacking.item, []).append(lacking)
    for of_runs in lacking_by_item.values():
        middle = sorted(of_runs, key=lambda lacking: lacking.count)[len(of_runs) // 2]
        yield Statement(lacking_text(middle) + in_runs(len(of_runs), len(runs)), "stale")

    for metric, noun in CAME_BACK.items():
        if counts := [count for run in runs if (count := came_back(run, metric))]:
            is_proven = any(run.impact.proven_remnants.get(metric, run.summary.metrics.get(metric)) for run in runs)
            text = f"{counted(median_count(counts), noun)} came back{'' if is_proven else ' on some servers'}"
            yield Statement(text + in_runs(len(counts), len(runs)), "stale")


def came_back(run: Run, metric: str) -> int:
    """How many came back on any server. The metric of carts can be lower, since it goes by the last read alone."""
    count = int(run.summary.metrics.get(metric, 0))
    return max(count, run.impact.items_back) if metric == "items_returned" else count


def lacking_text(lacking: Lacking) -> str:
    """`n2 lacks 217 writes`, `some servers lack 47 writes (n2 30, n4 22)`."""
    items = counted(lacking.count, lacking.item)
    (first, first_count), *others = lacking.by_server.items()
    if not others:
        return f"{first} lacks {items}"
    if len(lacking.by_server) > MOST_NAMED:
        return f"some servers lack {items}"
    of_others = ", ".join(f"{server} {count:,}" for server, count in others)
    return f"some servers lack {items} ({first} {first_count:,}, {of_others})"
