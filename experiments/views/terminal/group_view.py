"""All results of a group, for `show` and `run --full`: a row for each run, then the variants side by side."""

import shlex
from collections.abc import Mapping, Sequence
from pathlib import Path

from rich.console import Console
from rich.text import Text

from splitbrain.experiments.define.plan import point_name
from splitbrain.experiments.define.plan.plan import last_word
from splitbrain.experiments.define.plan.repeatable import known_to_repeat
from splitbrain.experiments.define.plan.short_names import by_short_name, short_names
from splitbrain.experiments.measure.metrics import CONSISTENCY_METRICS
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out_in
from splitbrain.experiments.measure.over_seeds import statistic_name
from splitbrain.experiments.results.harms.cells.statements import passes_in_all, untested_count
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.judge.group import GroupJudgement
from splitbrain.experiments.results.overview.broken import all_broken, broken_lines, untested_in
from splitbrain.experiments.results.overview.check_results import PASSED, check_results
from splitbrain.experiments.results.overview.error_rows import reason_rows
from splitbrain.experiments.results.overview.expectations import checker_of
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.results.overview.measured import metrics_named
from splitbrain.experiments.results.overview.readings import Variants, over_runs, summary_text
from splitbrain.experiments.results.overview.results import group_verdict, named_metrics
from splitbrain.experiments.results.overview.user_rows import detailed_rows, region_rows
from splitbrain.experiments.results.store.summary import GroupExpected, Summary
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.views.overview.leader_groups import leader_lines
from splitbrain.experiments.views.overview.surfaces import surfaces
from splitbrain.experiments.views.strips.timeline import RunSeries
from splitbrain.experiments.views.tables.grid import grid
from splitbrain.experiments.views.tables.text_table import TextTable
from splitbrain.experiments.views.terminal.curves import DRAWN, curves, lines
from splitbrain.experiments.views.terminal.ending import Ending
from splitbrain.experiments.views.terminal.fitting import Lines, print_lines
from splitbrain.experiments.views.terminal.harms_view import PeriodsView, print_harms, print_metrics_heading
from splitbrain.experiments.views.terminal.output import is_default_store, plain_table
from splitbrain.experiments.views.terminal.phases_view import print_phases
from splitbrain.experiments.views.terminal.run_view import (
    GREEN,
    OPERATION_COLUMNS,
    RED,
    YELLOW,
    cell,
    ended,
    print_claims,
    print_models,
    print_staleness,
    print_untested,
    print_what_ran,
    replay_of,
    verdicts_table,
)
from splitbrain.experiments.views.terminal.screen_notes import cluster_note_lines, remark_lines
from splitbrain.experiments.views.terminal.strips_view import print_strips

RUNS_SHOWN = 60
OWN_SHOWN = 2  # of the user's own metrics, in a run's row
BROKEN_SHOWN = 20  # variants
HEADS = {metric: head for head, metric in OPERATION_COLUMNS.items()} | {
    "stale_reads_share": "stale reads",
    "stale_age_max_ms": "age of stale reads ms",
    "writes_lost": "lost writes",
}
SHOWN = ("availability", "latency_p50_ms", "latency_p99_ms")


def print_group(
    out: Console,
    done: Sequence[Finished],
    group: str,
    together: GroupJudgement,
    *,
    total: int,
    periods: PeriodsView,
    series: RunSeries,
    ending: Ending,
) -> None:
    """Print the results of a group: its runs, its variants, what is expected of them, and what broke."""
    variants = runs_by_variant(done)
    print_what_ran(out, [(run.plan, run.summary) for run in done], end="\n\n")
    print_strips(out, variants, series)
    print_harms(out, periods, ending)
    _print_metrics(out, done, together.expected)
    print_claims(out, together.claims)
    summaries = [run.summary for run in done]
    headline = group_verdict(summaries, total, is_group_ok=together.is_met) + untested_count(variants.values())
    checks = summaries[0].verdicts if summaries and len(summaries) == total else ()
    if passed := [name for name in checks if passes_in_all(name, summaries)]:
        headline += f"; passed in all: {', '.join(passed)}"
    out.print(headline, soft_wrap=True)
    print_untested(out, untested_in((run.plan, run.summary) for run in done))
    print_lines(out, (Text(line, style=YELLOW) for line in (*cluster_note_lines(variants), *remark_lines(variants))))
    print_broken_of(out, done, group, ending)


def _interrupted(done: Sequence[Finished]) -> str:
    """A suffix for the count of ok runs, so that interrupted runs are not mistaken for failures."""
    count = sum(run.summary.interrupted for run in done)
    return f", {count} interrupted" if count else ""


def _print_metrics(out: Console, done: Sequence[Finished], expected: Sequence[GroupExpected]) -> None:
    """Print a row for each run, the variants side by side and as curves, and what was expected of them."""
    variants = runs_by_variant(done)
    summaries = {name: [run.summary for run in runs] for name, runs in variants.items()}
    print_metrics_heading(out)
    out.print(_runs(done))
    measured = {name: [run.metrics for run in runs] for name, runs in summaries.items()}
    if ran_out := clients_ran_out_in(measured):
        out.print(Text(ran_out, style=YELLOW), soft_wrap=True)
    out.print()
    if len(done) > 1:
        print_lines(out, [*_metrics_grid(done, summaries, out.width), *leader_lines(summaries), ""])
    if len(variants) > 1:
        _print_curves(out, measured)
        _print_surfaces(out, done)
        print_models(out, {name: [run.verdicts for run in runs] for name, runs in summaries.items()})
        print_staleness(out, measured)
    plans = [run.plan for run in done]
    print_phases(out, summaries, plans)
    if expected:
        out.print(verdicts_table({}, expected, {}, plans=plans))
        out.print()


def print_broken_of(out: Console, done: Sequence[Finished], group: str, ending: Ending) -> None:
    """Print what broke by variant, the command that repeats the first such run, and the one that opens a page."""
    broken = [run for run in done if all_broken(run.summary)]
    if broken:
        out.print()
        out.print(_outcomes(done, ending))
        out.print()
        first = min(broken, key=lambda run: run.summary.ok)
        out.print(replay_of(first.path, fabric=first.plan.fabric, repeats=known_to_repeat(first.plan)), soft_wrap=True)
    for store in {run.path.parent for run in done}:
        out.print(f"look:   splitbrain report {group} --open{store_option_of(store)}", soft_wrap=True)


def store_option_of(store: Path) -> str:
    """What a command needs to find the runs of a store; empty for the default one."""
    return "" if is_default_store(store) else f" --store {shlex.quote(near(store))}"


def more_and_page(arguments: str, width: int) -> list[str]:
    """The commands that show more of some runs, and open their page; in one line if that fits."""
    show, report = f"splitbrain show {arguments}", f"splitbrain report {arguments} --open"
    both = f"more: `{show}`; report: `{report}`"
    return [both] if len(both) <= width else [f"more:   {show}", f"report: {report}"]


def _outcomes(done: Sequence[Finished], ending: Ending) -> TextTable:
    """A row for each variant: the number of its runs that are ok, and what broke in how many, with the first reason."""
    columns = side_by_side(done)
    rows = []
    for name, runs in columns.items():
        rows.append((name, runs, broken_lines([run.summary.beside_harms for run in runs], unless=ending.has_decided)))
    if len(rows) > BROKEN_SHOWN:  # if rows must be left out, drop the ok ones first
        rows.sort(key=lambda row: not any(all_broken(run.summary) for run in row[1]))
    table = plain_table("variant", "runs ok", "checks that did not pass")
    for name, runs, broken in rows[:BROKEN_SHOWN]:
        ok_count = sum(run.summary.ok for run in runs)
        style = RED if ok_count < len(runs) else YELLOW if broken else GREEN
        table.add_row(name, Text(f"{ok_count} of {len(runs)}{_interrupted(runs)}", style=style), "\n".join(broken))
    if len(rows) > BROKEN_SHOWN:
        table.add_row("...", "", f"and {len(rows) - BROKEN_SHOWN} more")
    return table


def _print_curves(out: Console, variants: Variants) -> None:
    """Plot the medians over the seeds for variants that differ in a number."""
    medians = {
        name: {metric: values.median for metric in DRAWN if (values := over_runs(metric, runs))}
        for name, runs in variants.items()
    }
    for curve in curves(medians):
        for line in lines(curve):
            out.print(line, soft_wrap=True, highlight=False)
        out.print()


def _print_surfaces(out: Console, done: Sequence[Finished]) -> None:
    """Print metrics over a matrix of two settings, with a star for each claimed value that a median reaches."""
    for surface in surfaces([(run.plan, run.summary) for run in done]):
        rows, columns = surface.values(0), surface.values(1)
        table = plain_table(surface.title, *(f"{last_word(surface.axes[1])} {column}" for column in columns), right=1)
        for row in rows:
            cells = (surface.words((row, column)) + "*" * surface.passed((row, column)) for column in columns)
            table.add_row(f"{last_word(surface.axes[0])} {row}", *cells)
        out.print(table)
        if surface.figures:
            lines = " and ".join(precise_value(surface.metric, claimed) for claimed in surface.figures)
            out.print(f"a star for each claimed value that it reaches: {lines}", soft_wrap=True, highlight=False)
        out.print()


def side_by_side(done: Sequence[Finished]) -> dict[str, list[Finished]]:
    """Group runs by variant and matrix point, keyed by a short name."""
    return by_short_name(done, lambda run: run.plan)


def runs_by_variant(done: Sequence[Finished]) -> dict[str, list[Run]]:
    """The plans and summaries of the runs `side_by_side`."""
    return by_short_name(runs_with_summaries(done), lambda run: run.plan)


def _runs(done: Sequence[Finished]) -> TextTable:
    """A row for each run, with those of its checks that did not pass."""
    names = short_names(run.plan for run in done)
    not_passed = [_not_passed(run) for run in done]
    last = ("checks",) if any(not_passed) else ()
    own = list(dict.fromkeys(name for run in done for name in (*run.plan.metrics, *run.plan.meters)))[:OWN_SHOWN]
    shown = [*SHOWN, *own]
    if len(side_by_side(done)) == 1:
        shown += [name for name in CONSISTENCY_METRICS if any(run.summary.metrics.get(name) for run in done)]
    table = plain_table("run", "variant", "fabric", "seed", "", *(HEADS.get(name, name) for name in shown), *last)
    table.columns[4].no_wrap = True
    for column in table.columns[5 : 5 + len(shown)]:
        column.justify, column.no_wrap = "right", True
    for run, checks in list(zip(done, not_passed, strict=True))[:RUNS_SHOWN]:
        summary = run.summary
        cells = (summary_text(name, [summary], cell) for name in shown)
        identity = (summary.run, names[point_name(run.plan)], summary.fabric, str(summary.seed), _ended(run))
        table.add_row(*identity, *cells, *((checks,) if last else ()))
    if len(done) > RUNS_SHOWN:
        table.add_row("...", f"and {len(done) - RUNS_SHOWN} more")
    return table


def _ended(run: Finished) -> Text:
    """How a run ended. One that fails a check which may fail in some of the runs is not called ok."""
    summary = run.summary
    required = {checker_of(line.text) for line in summary.expect}
    has_failed = any(verdict.valid is False and name not in required for name, verdict in summary.verdicts.items())
    return Text("as expected", style=YELLOW) if summary.ok and has_failed else ended(summary)


def _not_passed(run: Finished) -> str:
    """The checks of a run that did not simply pass."""
    results = check_results(run.summary.verdicts, run.summary.expect, ok=run.summary.ok)
    return ", ".join(f"{name} {result}" for name, result, _ in results if result != PASSED)


def _metrics_grid(done: Sequence[Finished], variants: Mapping[str, Sequence[Summary]], width: int) -> Lines:
    """The table of the variants: what users saw, the other key metrics, and those that the file names."""
    columns = list(variants.values())
    plans = [run.plan for run in done]
    usual = metrics_named((run.plan, run.summary.metrics) for run in done)
    rows = detailed_rows(columns, usual, named_metrics(plans), plans=plans)
    if not any(plan.chaos for plan in plans):  # otherwise the table of phases has the regions
        rows += [row for row in region_rows(columns) if row not in rows]
    corner = statistic_name(max(map(len, columns))) or "metric"
    return grid(corner, list(variants), [*rows, *reason_rows(columns)], width)
