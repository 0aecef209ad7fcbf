"""One metric of some runs, with a row for each design."""

from collections.abc import Sequence

from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.measure.metric_name import MetricName, same_metric
from splitbrain.experiments.measure.metric_titles import title_with_unit
from splitbrain.experiments.measure.metrics import METRICS
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.notebook.plots import PLOTS, Plot, spread


def stored_name(runs: Sequence[StoredRun], metric: str) -> str:
    """A metric's name as the runs have it, whatever the order of its labels."""
    return same_metric(metric, {name for run in runs for name in run.metrics}) or metric


def unknown_metric(runs: Sequence[StoredRun], metric: str) -> str:
    """The warning for a name that is no metric, with those that the runs have; else empty."""
    measured = {name for run in runs for name in run.metrics}
    if metric in measured or metric in METRICS:
        return ""
    names = sorted({MetricName.parse(name).metric for name in measured})
    warning = f"no run has a metric {metric!r}, so the plot is empty; they have {', '.join(names) or 'none'}"
    if metric in PLOTS:
        return f"{warning}. For one run over time, write .runs[0].plot({metric!r})"
    return warning


def design_plot(runs: Sequence[StoredRun], metric: str) -> Plot:
    """A dot for each complete run. Under scenarios, a design has a row for each."""
    values: dict[str, list[float | None]] = {}
    bounds: dict[str, list[bool]] = {}
    if sides := split_runs(runs):
        names = name_sides(sides)
        for index in names.order:
            design = names.screen_titles[index]
            for run in sides[index].runs:
                scenario, metrics = scenario_of(run.plan), run.metrics
                title = f"{design} {scenario.selector}" if scenario else design
                values.setdefault(title, []).append(metrics.get(metric))
                bounds.setdefault(title, []).append(is_lower_bound(metric, metrics))
    return spread(with_margin(title_with_unit(metric), metric, (run.plan for run in runs)), values, bounds=bounds)
