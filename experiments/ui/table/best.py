"""The panel above the table: which row is best in one metric, why, and which better values don't count."""

from collections import Counter
from collections.abc import Iterator
from statistics import median

from splitbrain.experiments.compare.builder import COMPARED
from splitbrain.experiments.metrics import metric_definition
from splitbrain.experiments.plurals import counted
from splitbrain.experiments.report.markup import Child, h
from splitbrain.experiments.report.words import SHORT, format_metric
from splitbrain.experiments.store.naming import some
from splitbrain.experiments.ui.layout import address, menu
from splitbrain.experiments.ui.rows import Row, variant_key
from splitbrain.experiments.ui.run_settings import differing, short_names
from splitbrain.experiments.ui.table.cells import best_first, in_column
from splitbrain.experiments.ui.table.listing import Listing
from splitbrain.experiments.ui.table.ranking import ANSWERED, Ranking, ranking

USUAL_METRIC = "latency_p99_ms"


def best_panel(listing: Listing) -> Child:
    """The panel for the metric by which the table is sorted, or else for a usual one."""
    metric = next((name for name in (listing.sort, USUAL_METRIC, *listing.metrics) if name in listing.all_metrics), "")
    if not metric or len(listing.rows) < 2 or listing.kind == "group":
        return None
    descending = listing.descending and metric == listing.sort
    ranks = ranking(listing.rows, metric, listing.doubts, descending=descending)
    label = "Best" if metric_definition(metric).better else "Highest" if descending else "Lowest"
    options = {best_first(name): SHORT.get(name, name) for name in listing.all_metrics}
    value = in_column(metric, ranks.ranked[0].value(metric) if ranks.ranked else None)
    reasons = _reasons(listing, ranks) if ranks.ranked else [h("b", f"No {listing.kind} can be called best.")]
    return h(
        "aside",
        h("div", menu(label, "sort", options, best_first(metric)), h("strong", value)),
        h(
            "div",
            [h("p", reason) for reason in reasons],
            [h("p", caveat, cls="caveat") for caveat in _caveats(listing, ranks)],
        ),
        cls="best-panel",
        aria_label=f"The best {listing.kind}",
    )


def _reasons(listing: Listing, ranks: Ranking) -> Iterator[Child]:
    best, *tied = ranks.best
    settings = [(name, best.setting(path)) for path, name in short_names(listing.settings).items()]
    yield _link(best), [h("span", f"{name} = {value}", cls="chip") for name, value in settings if value]
    checks = [name for name, valid in best.first.verdicts.items() if valid is True]
    answered = best.value(ANSWERED)
    middle = median(row.value(ranks.metric) or 0 for row in ranks.ranked)
    yield (
        f"It passed {some(checks)}" if checks else "It has no checks",
        "." if answered is None else f", and answered {format_metric(ANSWERED, answered)} of its operations.",
        f" It ties with {counted(len(tied), f'other {listing.kind}')}." if tied else None,
        f" The median of the {len(ranks.ranked):,} that count is {in_column(ranks.metric, middle)}."
        if len(ranks.ranked) > 2
        else None,
    )
    others = (row for row in ranks.ranked if row.first.settings != best.first.settings)
    if rival := next((row for row in others if variant_key(row.first) != variant_key(best.first)), None):
        yield _against(best, rival, ranks.metric)


def _against(best: Row, rival: Row, metric: str) -> Child:
    """How the best row with other settings differs. The link compares all seeds, since one may have been lucky."""
    names = short_names(differing([best.first, rival.first]))
    changes = some(f"{name} = {rival.setting(path)}" for path, name in names.items())
    sides = [Row("variant", row.entries).name for row in (rival, best)]
    usual = [name for name in COMPARED if name in best.first.metrics]
    comparison = address("/compare", pick=sides, y=metric, metric=[] if metric in usual else [metric, *usual])
    return (
        f"The best with other settings{f' ({changes})' if changes else ''} is ",
        _link(rival),
        f" with {in_column(metric, rival.value(metric))}. ",
        h("a", "Is the difference more than noise?", href=comparison),
    )


def _caveats(listing: Listing, ranks: Ranking) -> Iterator[str]:
    if ranks.passed_over:
        reasons = Counter(listing.doubts[row.first.folder] for row in ranks.passed_over).most_common()
        rows = counted(len(ranks.passed_over), listing.kind) + (" as good or better" if ranks.ranked else "")
        yield f"Not counted: {rows}. Why: {some(f'{reason} ({count:,})' for reason, count in reasons)}."
    if (count := len({row.first.experiment for row in listing.rows if row.first.metrics})) > 1:
        yield f"These are {count} experiments, whose loads and faults may differ."
    if len({row.first.release for row in ranks.ranked}) > 1:
        yield "Several releases recorded these runs, and their metrics may differ. A comparison measures them alike."


def _link(row: Row) -> Child:
    return h("a", row.title, f", run {row.name}" if row.kind == "run" else None, href=row.page)
