"""The panel above the table: which row is best in one metric, why, and which better values don't count."""

from collections import Counter
from collections.abc import Iterator
from statistics import median

from splitbrain.experiments.compare.metrics.shown_metrics import COMPARED
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.tools.ui.layout import address, changed_address, menu
from splitbrain.experiments.tools.ui.rows import Row, rows_named, variant_key
from splitbrain.experiments.tools.ui.run_settings import differing
from splitbrain.experiments.tools.ui.served import served_entries
from splitbrain.experiments.tools.ui.table.cells import best_first, in_column, value_text
from splitbrain.experiments.tools.ui.table.listing import Listing, experiments_of
from splitbrain.experiments.tools.ui.table.ranking import ANSWERED, TOO_FEW, Ranking, failure_of, ranking
from splitbrain.experiments.views.report.markup import Child, h

USUAL_METRIC = "latency_p99_ms"
OFFERED_EXPERIMENTS = 6


def best_panel(listing: Listing) -> Child:
    """The panel for the metric by which the table is sorted, or else for a usual one."""
    metric = next((name for name in (listing.sort, USUAL_METRIC, *listing.metrics) if name in listing.all_metrics), "")
    if not metric or len(listing.rows) < 2 or listing.kind == "group":
        return None
    options = {best_first(name): listing.titles[name] for name in listing.all_metrics}
    if not listing.is_ranked:
        return _choice(experiments_of(listing.rows), options)
    descending = listing.descending and metric == listing.sort
    ranks = ranking(listing.rows, metric, listing.doubts, descending=descending)
    label = "Best" if metric_definition(metric).better else "Highest" if descending else "Lowest"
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


def _choice(experiments: list[str], metrics: dict[str, str]) -> Child:
    links = [
        h("a", name, href=changed_address(experiment=name, page=""), id=f"rank-{name}", data_view=True, cls="chip")
        for name in experiments[:OFFERED_EXPERIMENTS]
    ]
    across = menu(f"or of all {len(experiments):,} experiments by", "sort", {"": "a metric"} | metrics, "")
    return h("aside", "Find the best of", links, across, cls="best-panel unranked", aria_label="What to rank")


def _reasons(listing: Listing, ranks: Ranking) -> Iterator[Child]:
    best, *tied = ranks.best
    settings = [(name, best.setting(path)) for path, name in listing.settings.items()]
    yield _link(best), [h("span", f"{name} = {value}", cls="chip") for name, value in settings if value]
    checks = [name for name, valid in best.first.verdicts.items() if valid is True]
    answered = best.value(ANSWERED)
    middle = median(row.value(ranks.metric) or 0 for row in ranks.ranked)
    yield (
        f"It passed {some(checks)}" if checks else "It has no checks",
        "." if answered is None else f", and responded to {value_text(best, ANSWERED)} of its operations.",
        f" It ties with {counted(len(tied), f'other {listing.kind}')}." if tied else None,
        f" The median of the {len(ranks.ranked):,} that count is {in_column(ranks.metric, middle)}."
        if len(ranks.ranked) > 2
        else None,
    )
    yield from _over_seeds(best, ranks.metric)
    others = (row for row in ranks.ranked if row.first.settings != best.first.settings)
    if rival := next((row for row in others if variant_key(row.first) != variant_key(best.first)), None):
        yield _against(best, rival, ranks.metric)


def _over_seeds(best: Row, metric: str) -> Iterator[Child]:
    """How all seeds of the best row did, since the best of many runs is often a lucky one."""
    key = variant_key(best.first)
    seeds = Row(
        "variant", [one for one in served_entries() if one.group == best.first.group and variant_key(one) == key]
    )
    if (count := len(seeds.current)) > 1 and seeds.value(metric) is not None:
        has_answered = metric != ANSWERED and seeds.value(ANSWERED) is not None
        yield (
            f"The median (range) of its {count:,} seeds is {value_text(seeds, metric)}",
            f", and they responded to {value_text(seeds, ANSWERED)}. " if has_answered else ". ",
            h("a", "Rank by medians", href=changed_address(by="variant", page=""), data_view=True),
        )


def _against(best: Row, rival: Row, metric: str) -> Child:
    """How the best row with other settings differs. The link compares all seeds, since one may have been lucky."""
    names = differing([best.first, rival.first])
    changes = some(f"{name} = {rival.setting(path)}" for path, name in names.items())
    sides = [Row("variant", row.entries).name for row in (rival, best)]
    usual = [name for name in COMPARED if name in best.first.metrics]
    compared = [] if metric in usual else [metric, *usual]
    comparison = address("/compare", pick=sides, baseline=rows_named(sides)[0].name, y=metric, metric=compared)
    return (
        f"The next best with other settings{f' ({changes})' if changes else ''} is ",
        _link(rival),
        f" with {value_text(rival, metric)}. ",
        h("a", "Is the difference more than noise?", href=comparison),
    )


def _caveats(listing: Listing, ranks: Ranking) -> Iterator[str]:
    if ranks.passed_over:
        doubts = (listing.doubts.get(row.first.folder, "only a lower bound") for row in ranks.passed_over)
        reasons = Counter("answered too few" if doubt.startswith(TOO_FEW) else doubt for doubt in doubts).most_common()
        rows = counted(len(ranks.passed_over), listing.kind) + (" as good or better" if ranks.ranked else "")
        yield f"Not counted: {rows}. Why: {some(f'{reason} ({count:,})' for reason, count in reasons)}."
    if lacking := sum(row.value(ranks.metric) is None for row in listing.rows):
        yield f"This metric has no value in {lacking:,} of the {counted(len(listing.rows), listing.kind)}."
    alike = (one for best in ranks.ranked[:1] for one in served_entries() if one.settings == best.first.settings)
    if failed := next(filter(failure_of, alike), None):  # it stays ranked, since its code may have been corrected
        yield f"Run {failed.run} of another command had the same settings, and {failure_of(failed)}."
    if (count := len(experiments_of(listing.rows))) > 1:
        yield f"These are {count} experiments, whose loads and faults may differ."
    if len({row.first.release for row in ranks.ranked}) > 1:
        yield "Several releases recorded these runs, and their metrics may differ. A comparison measures them alike."


def _link(row: Row) -> Child:
    return h("a", f"{row.title}, run {row.name}", href=row.page)
