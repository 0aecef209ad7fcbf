"""Counts what the screens of `run`, `sweep` and `show` draw, and chooses the screen."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from rich.console import Console

from splitbrain.experiments.pipeline.periods import shown_periods
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.store.timeline import STEPS
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.views.strips.timeline import RunSeries
from splitbrain.experiments.views.tables.table import HarmTable
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending
from splitbrain.experiments.views.terminal.fitting import print_lines
from splitbrain.experiments.views.terminal.harms_view import PeriodsView, whole_width, with_short_names
from splitbrain.experiments.views.terminal.run_view import run_view

if TYPE_CHECKING:
    from splitbrain.experiments.results.survival.table import Survival

MOST_WITH_STRIPS = 4  # designs


def print_runs(
    out: Console,
    done: Sequence[Finished],
    group: str,
    together: GroupJudgement,
    *,
    total: int,
    ending: Ending = NO_ENDING,
    is_full: bool = False,
    is_whole: bool = False,
    chart: Sequence[str] = (),
    more: Sequence[str] = (),
) -> None:
    """Print the results of one run or of a group: its table of scenarios, or else its periods; then its decision.

    Args:
        ending: the comparison of its designs.
        is_full: print all results, as `show` does.
        is_whole: shorten nothing to fit a screen.
        chart: a command's own chart, which a table of scenarios lacks.
        more: a command's own lines.
    """
    # lazy: `show` of one run needs none of these
    from splitbrain.experiments.results.survival.fault_variants import shown_survival
    from splitbrain.experiments.views.terminal.group_view import print_group, runs_by_variant
    from splitbrain.experiments.views.terminal.screen import print_screen
    from splitbrain.experiments.views.terminal.survival_screen import print_survival

    variants = runs_by_variant(done)
    if table := shown_survival(runs_with_summaries(done)):
        harms = _scenario_cells(table, ending, is_full=is_full)
        print_survival(
            out, done, group, together, total=total, table=table, harms=harms, is_full=is_full, more=more, ending=ending
        )
    elif is_full:
        print_group(
            out,
            done,
            group,
            together,
            total=total,
            periods=_periods(variants),
            series=run_series(variants),
            ending=ending,
        )
        print_lines(out, [*chart, "", *more] if chart else more)
    else:
        has_blocks = ending.is_table and not is_whole
        print_screen(
            out,
            done,
            group,
            together,
            total=total,
            periods=None if has_blocks else _periods(variants),
            series=None if has_blocks and len(variants) > MOST_WITH_STRIPS else run_series(variants),
            chart=chart,
            more=more,
            ending=ending,
            is_whole=is_whole,
        )
    print_lines(out, ending.decision_lines(whole_width(out)))


def print_run(out: Console, path: Path, run: Run, *, calm: Sequence[Run] = ()) -> None:
    """Print all results of a run, except the list of its metrics. `calm` may have its calm run."""
    variants = {"": [run]}
    run_view(out, path, run, periods=_periods(variants, calm), series=run_series(variants))


def run_series(variants: Mapping[str, Sequence[Run]]) -> RunSeries:
    """The requests over time of each run that can get strips."""
    series = {}
    for runs in variants.values():
        for _, summary in runs:
            has_timeline = summary.effects and summary.effects.timeline and summary.users
            if has_timeline and summary.impact and (evidence := stored_evidence(Path(summary.dir))):
                from splitbrain.experiments.results.harms.series import series_in  # lazy: it imports numpy

                series[summary.dir] = series_in(evidence, summary.impact, STEPS)
    return series


def _periods(variants: Mapping[str, Sequence[Run]], calm: Sequence[Run] = ()) -> PeriodsView:
    designs, naming = with_short_names(variants)
    return PeriodsView(shown_periods(designs, calm=calm), naming)


def _scenario_cells(table: Survival, ending: Ending, *, is_full: bool) -> HarmTable | None:
    """None if the blocks of many designs take their place."""
    from splitbrain.experiments.pipeline.scenarios import (  # lazy: most runs have no scenarios
        harm_table,
        with_strip_series,
    )

    if is_full:
        return harm_table(table)
    return None if ending.is_table else with_strip_series(harm_table(table))
