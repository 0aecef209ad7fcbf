"""Finds the designs among any runs and decides between them, for the trade-off chart of a notebook."""

from collections.abc import Sequence

from splitbrain.experiments.compare.designs.of_group import designs_of
from splitbrain.experiments.compare.sides.split import split_runs
from splitbrain.experiments.compare.sides.titles import name_sides
from splitbrain.experiments.define.plan.scenarios import has_fault_variants
from splitbrain.experiments.results.decision.decision import decide
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.views.notebook.plots import Plot
from splitbrain.experiments.views.notebook.tradeoff_plot import tradeoff_plot
from splitbrain.experiments.views.report.tradeoff.measures import trade_off


def two_metrics_plot(runs: Sequence[StoredRun], horizontal: str, vertical: str) -> Plot:
    """The chart of the complete runs. As on a page, the designs that meet the expectations come first."""
    designs = _runs_by_design([run for run in runs if run.state == "complete"])
    decision = decide(designs)
    meets = {design.name: design.is_accepted for design in decision.designs} if decision else {}
    in_order = {name: designs[name] for name in (*meets, *designs)}
    return tradeoff_plot(trade_off(in_order, meets, metrics=(horizontal, vertical)))


def _runs_by_design(runs: Sequence[StoredRun]) -> dict[str, list[Run]]:
    """Variants that differ only in their faults are the scenarios of one design."""
    if not runs:
        return {}
    sides = designs_of(runs) if has_fault_variants([run.plan for run in runs]) else split_runs(runs)
    names = name_sides(sides)
    return {names.screen_titles[index]: runs_with_summaries(sides[index].runs) for index in names.order}
