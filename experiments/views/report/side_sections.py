"""The charts and tables that set the sides of a page beside each other, below its answer."""

from collections.abc import Mapping, Sequence
from typing import Any

from splitbrain.experiments.compare.sides.pairing import Runs, by_point
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.metrics.staleness_curves import HEAD, staleness_curves
from splitbrain.experiments.measure.over_seeds import statistic_name
from splitbrain.experiments.results.overview.check_results import result_word
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.measured import metrics_named
from splitbrain.experiments.results.overview.readings import Metrics, key_metrics, summary_text
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.what_ran import what_sides_ran
from splitbrain.experiments.views.overview.surfaces import surfaces
from splitbrain.experiments.views.report import verdicts
from splitbrain.experiments.views.report.charts import spread
from splitbrain.experiments.views.report.elements import note, remark
from splitbrain.experiments.views.report.markup import Child, Markup, h, with_code
from splitbrain.experiments.views.report.models_map import models_map
from splitbrain.experiments.views.report.page import Section, collapsed, optional_section
from splitbrain.experiments.views.report.setup_view import file_given
from splitbrain.experiments.views.report.strips import strip
from splitbrain.experiments.views.report.surfaces import drawn
from splitbrain.experiments.views.report.tradeoff.figure import staleness_section
from splitbrain.experiments.views.report.words import signed, state_of, table, when, word

RUNS_SHOWN = 2_000
STRIPS = 10  # the maximum number of distributions that are drawn
CURVES, CURVES_OF = 42, 200  # the most sides, and runs, in the latency curves; so many strokes differ


def charts(columns: Sequence[Runs], curves: list[dict[str, Any]], *, has_decision: bool) -> list[Section]:
    """The charts without a time axis, where the runs allow them. A decision has its own trade-off chart."""
    runs = [run for column in columns for run in column.runs]
    models = models_map({name: [run.summary.verdicts for run in of_side if run.summary] for name, of_side in columns})
    judged = [(run.plan, run.summary) for run in runs if run.summary]
    matrices = [drawn(surface) for surface in surfaces(judged)] if len(by_point(runs)) == len(columns) else []
    return [
        *([Section("models", "Models", models)] if models else []),
        *optional_section("surfaces", "Over the matrix", matrices),
        *([] if has_decision else staleness_section(columns)),
        *optional_section("latency", "Latency", spread(curves, more=_about_curves(columns)) if curves else None),
    ]


def details(columns: Sequence[Runs], commands: dict[str, str], pages: Mapping[str, str]) -> list[Markup]:
    """The tables that few readers need, collapsed."""
    runs = [run for column in columns for run in column.runs]
    metrics = metrics_of(runs)
    return [
        collapsed("variants", "Metrics", metric_table(columns, metrics), _staleness(columns)),
        collapsed("distributions", "Distributions", _distributions(columns, metrics)),
        run_list(columns, pages),
        what_ran(columns, commands),
    ]


def what_ran(columns: Sequence[Runs], commands: dict[str, str]) -> Markup:
    """The setup of each side and the file of each experiment, so that the page is complete without the store."""
    runs = [run for column in columns for run in column.runs]
    groups = {run.origin.group: run for run in reversed(runs)}
    lines = [f"group {group}, {when(run)}" for group, run in reversed(groups.items())]
    lines += what_sides_ran({name: [(run.plan, run.summary) for run in of_side] for name, of_side in columns})
    firsts = {run.plan.experiment: run for run in reversed(runs)}
    notes = map(note, lines)
    return collapsed("file", "What ran", notes, map(file_given, firsts.values()), verdicts.command_list(commands))


def metrics_of(runs: Sequence[StoredRun]) -> list[str]:
    """The metrics that the file names, then the usual ones; only those that some run has."""
    return metrics_named((run.plan, run.summary.metrics if run.summary else {}) for run in runs)


def metric_table(columns: Sequence[Runs], metrics: list[str]) -> Markup:
    """A table with a row for each metric and a column for each variant."""
    rows: list[list[Child]] = [["runs", *(f"{len(side.runs):,}" for side in columns)]]
    for name in metrics:
        metric = MetricName.parse(name).metric
        meaning = METRICS[metric].formula if metric in METRICS else ""
        cells = (summary_text(name, [run.summary for run in side.runs], precise_value) for side in columns)
        about = remark((h("code", name), with_code(f": {meaning}") if meaning else ""))
        rows.append([[_title(name, columns), about], *cells])
    head = [statistic_name(max(len(side.runs) for side in columns)) or "metric", *(side.name for side in columns)]
    return table(head, rows, figures=1)


def _title(metric: str, columns: Sequence[Runs]) -> str:
    return with_margin(title_of(metric), metric, (run.plan for _, runs in columns for run in runs))


def _staleness(columns: Sequence[Runs]) -> Markup | None:
    """How stale reads were beside what PBS predicts, if the runs measured it."""
    points = {side.name: [run.summary.metrics for run in side.runs if run.summary] for side in columns}
    rows: list[list[Child]] = [list(row) for row in staleness_curves(points)]
    return table(list(HEAD), rows, figures=1) if rows else None


def runs_of_curve(columns: Sequence[Runs]) -> int:
    """How many runs of each side its latency curve may have."""
    return CURVES_OF // min(len(columns), CURVES)


def _about_curves(columns: Sequence[Runs]) -> str:
    most_runs, about = max(len(runs) for _, runs in columns), ""
    if most_runs > runs_of_curve(columns):
        about = f" A curve covers the operations of a design's first {runs_of_curve(columns)} runs."
    elif most_runs > 1:
        about = " A curve covers the operations of all runs of a design."
    if len(columns) > CURVES:
        about += f" These are the first {CURVES} of {len(columns)} designs."
    return about


def measured(runs: Sequence[StoredRun]) -> list[Metrics]:
    """The metrics of each run."""
    return [run.summary.metrics if run.summary else {} for run in runs]


def _distributions(columns: Sequence[Runs], metrics: list[str]) -> Markup:
    """The values of each metric, a dot for each run."""
    about = "A dot is a run, and the tick is the median. Each axis spans the smallest to the largest value, "
    about += "unless they differ by less than the metric's threshold."
    pictures = [
        h("figure", h("figcaption", h("h3", _title(name, columns))), distribution(columns, name))
        for name in metrics[:STRIPS]
    ]
    return h("div", h("p", about, cls="lead"), h("div", pictures, cls="pictures"))


def distribution(columns: Sequence[Runs], metric: str) -> Markup:
    """A metric's values, a row for each variant; some run must have one."""
    rows, bounds = {}, set()
    for side in columns:
        titles = [f"{run.origin.run}, seed {run.plan.seed}" for run in side.runs]
        by_run = list(zip(titles, measured(side.runs), strict=True))
        rows[side.name] = [(title, metrics.get(metric)) for title, metrics in by_run]
        bounds |= {title for title, metrics in by_run if is_lower_bound(metric, metrics)}
    return strip(metric, rows, bounds=bounds)


def _check(name: str, valid: bool | str) -> Markup:
    """A check's name with a symbol for its verdict, which a tooltip and screen readers spell out."""
    verdict = result_word(valid)
    spoken = h("span", f" {verdict}", cls="visually-hidden")
    return h("span", signed(state_of(valid), name), spoken, title=verdict)


def run_link(run: str, pages: Mapping[str, str]) -> Markup:
    return h("a", run, href=pages[run], cls="mono") if run in pages else h("span", run, cls="mono")


def run_list(columns: Sequence[Runs], pages: Mapping[str, str]) -> Markup:
    named = [(name, run) for name, of_side in columns for run in of_side]
    runs = [run for _, run in named]
    values = measured(runs)
    shown = [name for name in key_metrics(values) if any(name in run for run in values)]
    rows: list[list[Child]] = []
    for side, run in named[:RUNS_SHOWN]:
        summary = run.summary
        state, words, _ = verdicts.ending(run)
        checks = {} if summary is None else {name: verdict.valid for name, verdict in summary.verdicts.items()}
        signs = h("div", [_check(name, valid) for name, valid in checks.items()], cls="checks")
        ended = word({"ok": True, "bad": False}.get(state, "unknown"), yes=words, no=words)
        cells = (summary_text(name, [summary], precise_value) for name in shown)
        rows.append([run_link(run.origin.run, pages), side, f"{run.plan.seed:,}", ended, signs, *cells])
    head = ["run", "variant", "seed", "outcome", "checks", *(_title(name, columns) for name in shown)]
    more = f" The first {RUNS_SHOWN:,} of {len(runs):,}." if len(runs) > RUNS_SHOWN else ""
    without = next((run.origin.run for run in runs if run.origin.run not in pages), None)
    about: list[Child] = ["Each run links to its own report."]
    if without is not None:
        about = ["To make the report of a run without a link: ", h("code", f"splitbrain report {without}"), "."]
    return collapsed("runs", "Runs", h("p", about, more, cls="lead"), table(head, rows, figures=5))
