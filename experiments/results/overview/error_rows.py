"""The rows that count the requests which ended with an error, by its reason."""

from collections import Counter
from collections.abc import Iterator, Sequence

from splitbrain.actors.errors import ERRORS
from splitbrain.experiments.measure.over_seeds import over_seeds
from splitbrain.experiments.results.overview.cell import Row, cell_of
from splitbrain.experiments.results.overview.metric_cells import Columns
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.summary import OTHER_ERRORS

MOST_REASONS = 5


def reason_rows(columns: Columns) -> Iterator[Row]:
    """How many requests ended with each error, the most frequent first. Of too many, the rarest share the last row."""
    counts_by_variant = [_reason_counts(runs) for runs in columns]
    totals: Counter[str] = Counter()
    for counts_by_run in counts_by_variant:
        for counts in counts_by_run:
            totals += counts
    reasons = sorted(totals, key=lambda reason: (reason == OTHER_ERRORS, -totals[reason], reason))
    separate = reasons if len(reasons) <= MOST_REASONS else reasons[: MOST_REASONS - 1]
    for reason in separate:
        title = f"error: {reason}" if reason in ERRORS else reason
        yield _reason_row(title, [reason], counts_by_variant)
    if rarest := reasons[len(separate) :]:
        yield _reason_row(OTHER_ERRORS, rarest, counts_by_variant)


def _reason_counts(runs: Sequence[Summary]) -> list[Counter[str]]:
    """The requests by error of each run, except the runs that have no such counts."""
    return [Counter(run.effects.reasons) for run in runs if run.effects and run.effects.reasons is not None]


def _reason_row(title: str, reasons: Sequence[str], counts_by_variant: Sequence[Sequence[Counter[str]]]) -> Row:
    """A row on the requests that ended with any of these errors."""
    cells = []
    for counts_by_run in counts_by_variant:
        sums = [sum(counts[reason] for reason in reasons) for counts in counts_by_run]
        cells.append(cell_of("operations", over_seeds(sums)))
    return Row("", title, tuple(cells))
