"""One metric of some runs, with a row for each design."""

from collections.abc import Sequence

from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.measure.metric_titles import title_with_unit
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.notebook.plots import Plot, spread


def design_plot(runs: Sequence[StoredRun], metric: str) -> Plot:
    """A dot for each complete run. Under scenarios, a design has a row for each."""
    values: dict[str, list[float | None]] = {}
    bounds: dict[str, list[bool]] = {}
    if sides := split_runs(runs):
        names = name_sides(sides)
        for index in names.order:
            for run in sides[index].runs:
                scenario, metrics = scenario_of(run.plan), run.summary.metrics if run.summary else {}
                title = f"{names.titles[index]} {scenario.selector}" if scenario else names.titles[index]
                values.setdefault(title, []).append(metrics.get(metric))
                bounds.setdefault(title, []).append(is_lower_bound(metric, metrics))
    return spread(with_margin(title_with_unit(metric), metric, (run.plan for run in runs)), values, bounds=bounds)
