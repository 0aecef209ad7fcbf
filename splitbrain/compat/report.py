"""Names that earlier releases offered and the pages no longer use."""

from collections.abc import Mapping, Sequence
from statistics import median
from typing import Any

from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.metrics.shift import PER_MILLE, percentiles_ms
from splitbrain.experiments.compare.sides.pairing import by_point
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.results.judge import Judged
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.readings import WORST_OUTAGE
from splitbrain.experiments.results.store import StoredRun, Summary
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.views.axes import Axis, is_wide
from splitbrain.experiments.views.exporters.grafana.panels import BUCKET_SERIES
from splitbrain.experiments.views.exporters.grafana.promql import WINDOW
from splitbrain.experiments.views.overview.claim_words import measured_text
from splitbrain.experiments.views.report import bundle, changes, side_sections, verdicts
from splitbrain.experiments.views.report.charts import Key
from splitbrain.experiments.views.report.comparison_page import Drawn, PageOptions, sides_of_group, sides_page
from splitbrain.experiments.views.report.markup import Markup, h
from splitbrain.experiments.views.report.page import Page, details_section
from splitbrain.experiments.views.report.users_view import users_compared

BUCKETS = f"{BUCKET_SERIES}{WINDOW}"
SHORT = {name: title_of(name) for name in (*METRICS, WORST_OUTAGE)}
NOTICED_OUTAGE_MS = 2_000
LINKED = bundle.MOST_RUNS
AVAILABILITY_KEY = (Key("box", "--share-ok", "served"), Key("box", "--share-info", "unanswered or late"))
OPERATION_KEYS = {
    0: Key("point", "--series-1", "an operation"),
    1: Key("cross", "--faint", "one that failed"),
    2: Key("cross", "--bad", "one with no answer or an error"),
}
REASONS = 10
STORY = (("at", None), ("what happened", None))
CHECKS = ("check", "passed", "passed", "did not pass")
EXPECTATIONS = ("expectation", "passed", "passed", "did not pass")
value_of = measured_text


class Scale:
    """Maps values to positions on an axis, in per cent."""

    def __init__(self, low: float, high: float) -> None:
        self.low, self.high = low, high
        self.logarithmic = is_wide(low, high)

    def __call__(self, value: float) -> str:
        return Axis(self.low, self.high, is_logarithmic=self.logarithmic).percent(value)


def group_page(runs: Sequence[StoredRun], commands: dict[str, str], pages: Mapping[str, str]) -> Page:
    """The page of a group, without what needs the runs' recordings."""
    lost = lost_runs(runs)
    return sides_page(sides_of_group(runs, lost), Drawn(pages), PageOptions(commands, lost))


def comparison_page(comparison: Comparison, commands: dict[str, str]) -> Page:
    """The parts of a comparison's page that don't need its runs."""
    title = changes.sides_text(comparison)
    parts = changes.verdict(comparison), users_compared(comparison), verdicts.command_list(commands)
    details = details_section(changes.details(comparison))
    return Page(title, h("header", h("h1", title), parts, cls="head answer"), [details], {})


def side_by_side(runs: Sequence[StoredRun], metrics: list[str], commands: dict[str, str]) -> Markup:
    """A table with a row for each metric and a column for each variant."""
    table = side_sections.metric_table(by_point(runs), metrics)
    return h("div", h("h2", "Side by side"), table, verdicts.command_list(commands))


def latency_curves(runs: Sequence[StoredRun]) -> list[dict[str, Any]]:
    """For each variant the share of operations that took longer than a time, as (ms, share); none for large groups.

    Raises: StoreError if a history can't be read.
    """
    columns = by_point(runs)
    if len(runs) > side_sections.CURVES_OF or len(columns) > side_sections.CURVES:
        return []
    curves = []
    for side in columns:
        by_run = [percentiles_ms(run) for run in side.runs]
        common = [per_mille for per_mille in PER_MILLE if all(per_mille in percentiles for percentiles in by_run)]
        points = [
            [median(percentiles[per_mille] for percentiles in by_run), round(1 - per_mille / 1000, 4)]
            for per_mille in common
        ]
        operations = sum(run.summary.metrics.get("operations", 0) for run in side.runs if run.summary)
        if points:
            curves.append({"name": side.name, "count": operations, "points": points})
    return curves


def strip_of(runs: Sequence[StoredRun], metric: str) -> Markup:
    """A metric's values, a row for each variant."""
    return side_sections.distribution(by_point(runs), metric)


def what_broke(judged: Summary | Judged) -> str:
    """The checks and expectations that did not pass, with their reasons. Empty if all passed."""
    return "; ".join(failure.text for failure in all_broken(judged))
