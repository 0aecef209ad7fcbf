"""`splitbrain sweep`: an experiment over a grid of parameters."""

import sys
from collections.abc import Sequence
from math import ceil
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.experiments.cli.filter_options import metric_option
from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.define.plan.plan import point_name
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.define.plan.short_names import short_names
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics import KEY_METRICS, METRICS, own_among
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out_in, shortage_metrics
from splitbrain.experiments.pipeline.ending import decision_document, ending_of, verdict_document
from splitbrain.experiments.pipeline.group_answer import answer_about_runs, naming_stored_runs
from splitbrain.experiments.pipeline.screens import print_runs
from splitbrain.experiments.results.calm_runs import measured_together
from splitbrain.experiments.results.harms.runs import runs_with_summaries
from splitbrain.experiments.results.judge.group import GroupJudgement, judgement_of
from splitbrain.experiments.results.overview.broken import untested_in
from splitbrain.experiments.results.overview.readings import DOWNTIME
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.request import Changes, overrides
from splitbrain.experiments.run.sweep import (
    Row,
    Sweep,
    axis_of,
    begin_sweep,
    finish_sweep,
    plan_sweep,
    summarised,
    write_parquet,
    write_plan,
)
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.views.overview.tradeoff import LATENCY, chart_points, points_of, tradeoff_lines
from splitbrain.experiments.views.terminal.ending import NO_ENDING, Ending
from splitbrain.experiments.views.terminal.harms_view import width_of
from splitbrain.experiments.views.terminal.output import (
    FABRIC_FAILED,
    NOT_OK,
    OK,
    Answer,
    answering,
    console,
    experiment_argument,
    interrupt_on_signals,
    is_json_output,
    print_reused,
    store_option,
    text,
    warn,
)
from splitbrain.experiments.views.terminal.run_view import ended
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

LOST_SHOWN = 5
PROGRESS_LINES = 10  # for scenarios, which are many runs


@click.command
@experiment_argument
@click.option(
    "--over", "axes", multiple=True, metavar="PATH=A,B,C", help="A setting and the values to try; may be repeated."
)
@click.option(
    "--repeat",
    "--seeds",
    "seeds",
    type=WholeNumber(1),
    help="The number of runs at each point, with consecutive seeds.",
)
@click.option("--seed", type=WholeNumber(0), help="The first seed.")
@click.option("--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value at every point.")
@click.option("--variant", multiple=True, help="Run this variant only, with the values of --over; may be repeated.")
@click.option("--fabric", type=click.Choice(tuple(FABRIC_TABLE)), default=SIMULATOR, show_default=True)
@click.option("--address", help="Run as tasks of this Ray cluster; `local` starts Ray on this machine.")
@click.option(
    "--jobs", type=WholeNumber(1), help="The number of parallel runs; by default one per core, and up to two on Ray."
)
@metric_option
@click.option("--full", is_flag=True, help="Print every run and all tables, instead of a summary.")
@current_code_option
@store_option
@answering
def sweep(file: Path, store: Path, **options: Any) -> Answer:
    """Run an experiment with every combination of the given settings, and several seeds of each.

    \b
    splitbrain sweep leader-election --over cluster.fsync=0ms,5ms --repeat 2

    Repeating the command continues an interrupted sweep. The result is one Parquet file with a row per run.
    """
    use_kept_code(file, store)
    grid = _planned(file, options)
    _check_metrics(options.get("metrics", ()), grid)
    for problem in grid.warnings:
        warn(text(problem))
    interrupt_on_signals()
    stderr, names = console(sys.stderr), short_names(grid.plans)

    def report(done: int, total: int, row: Row) -> None:
        if scenario_of(row.plan) and not row.lost and done % ceil(total / PROGRESS_LINES):
            return
        word = f"lost: {row.lost}" if row.lost or row.summary is None else ended(row.summary).plain
        stderr.print(f"[{done}/{total}] {names[point_name(row.plan)]} seed {row.plan.seed}: {word}", soft_wrap=True)

    with begin_sweep(grid, store) as begun, naming_stored_runs(store, begun.group):
        grid = begun.sweep
        for note in grid.notes:
            print_to_stderr(note)
        write_plan(grid, store)
        rows = finish_sweep(begun, store, address=options["address"], on_row=report, jobs=options.get("jobs"))
    print_reused(sum(row.is_reused for row in rows), len(rows))

    def analyse() -> Answer:
        path, is_full = write_parquet(grid, rows, store), options.get("full", False)
        return _answer(grid, measured_together(rows), path, is_full=is_full, chosen=options.get("metrics", ()))

    return answer_about_runs(analyse, store, begun.group)


def _planned(file: Path, options: dict[str, Any]) -> Sweep:
    changes = Changes(seed=options["seed"], repeat=options["seeds"], sets=options["sets"])
    axes = [axis_of(spec) for spec in options["axes"]]
    variant = options.get("variant")
    return plan_sweep(file, axes, sets=overrides(changes), fabric=options["fabric"], variant=variant)


def _check_metrics(names: Sequence[str], grid: Sweep) -> None:
    """Refuse a misspelt metric before any run is made."""
    known = [*METRICS, *(name for plan in grid.plans for name in (*plan.metrics, *plan.meters))]
    for name in names:
        if MetricName.parse(name).metric not in known:
            raise BadRequest(f"--metric {name}: {did_you_mean(name, dict.fromkeys(known))}")


def _answer(grid: Sweep, rows: list[Row], path: Path, *, is_full: bool, chosen: Sequence[str]) -> Answer:
    own = own_among(name for row in rows if row.summary is not None for name in row.summary.metrics)
    by_point = {name: [summary.metrics for summary in runs] for name, runs in _summaries_by_point(rows).items()}
    ran_out = clients_ran_out_in(by_point)
    drawn = (LATENCY,) if points_of(by_point) else ()
    of_clients = shortage_metrics(run for runs in by_point.values() for run in runs)
    metrics = list(dict.fromkeys((*_named(grid), *own, *KEY_METRICS, DOWNTIME, *drawn, *of_clients)))
    points = list(summarised(rows, metrics))
    lost = [row for row in rows if row.lost]
    together = judgement_of(((row.plan, row.summary) for row in rows if row.summary), is_whole=not lost)
    document: dict[str, Any] = {
        "sweep": grid.name,
        "file": str(path),
        "points": [
            {"place": point, "runs": runs, "ok": ok_count, "medians": medians}
            for point, runs, ok_count, medians in points
        ],
        "lost": [
            {"seed": row.plan.seed, "variant": row.plan.variant, "place": row.plan.matrix, "why": row.lost}
            for row in lost
        ],
        "expect": msgspec.to_builtins(together.expected),
        "claims": msgspec.to_builtins(together.claims),
        "notes": [ran_out] if ran_out else [],
        "ok": together.ok,
    }
    if survival := survival_of(runs_with_summaries(rows)):
        document["scenarios"] = survival.to_json()
    if untested := untested_in((row.plan, row.summary) for row in rows):
        document["untested"] = untested
    if lost:
        document |= {"error": f"{len(lost)} of {len(rows)} runs were lost: {lost[0].lost}", "problems": []}

    if is_json_output():
        if table := verdict_document(_finished(rows), chosen).get("table"):
            document["table"] = table
        document |= decision_document(_finished(rows))

    ending = NO_ENDING if is_json_output() else ending_of(_finished(rows), chosen)
    code = FABRIC_FAILED if lost else OK if together.ok else NOT_OK
    return Answer(
        document, lambda out: _show(out, grid, rows, together, path=path, is_full=is_full, ending=ending), code
    )


def _summaries_by_point(rows: list[Row]) -> dict[str, list[Summary]]:
    by_point: dict[str, list[Summary]] = {}
    for row in rows:
        if row.summary is not None:
            by_point.setdefault(point_name(row.plan), []).append(row.summary)
    return by_point


def _finished(rows: list[Row]) -> list[Finished]:
    return [
        Finished(path=row.path, plan=row.plan, summary=row.summary, recording=None)
        for row in rows
        if row.summary and row.path
    ]


def _show(
    out: Console,
    grid: Sweep,
    rows: list[Row],
    together: GroupJudgement,
    *,
    path: Path,
    is_full: bool,
    ending: Ending,
) -> None:
    """The screen of `run`, with latency against staleness, the lost runs and the Parquet file."""
    names, lost = short_names(grid.plans), [row for row in rows if row.lost]
    done = _finished(rows)
    drawn = chart_points({names[name]: runs for name, runs in _summaries_by_point(rows).items()})
    chart = list(tradeoff_lines(drawn, out.width if is_full else width_of(out))) if drawn else []
    more = [f"lost: {names[point_name(row.plan)]}, seed {row.plan.seed}: {row.lost}" for row in lost[:LOST_SHOWN]]
    if lost:
        more.append(
            f"{len(lost)} of {len(rows)} runs were lost, and are left out of the medians; the same command repeats them"
        )
    more.append(f"one row per run: {near(path)}")
    print_runs(out, done, grid.name, together, total=len(rows), is_full=is_full, chart=chart, more=more, ending=ending)


def _named(grid: Sweep) -> list[str]:
    """The metrics that the file's expectations use."""
    lines = dict.fromkeys(line for plan in grid.plans for line in (*plan.expect, *plan.group_expect))
    references = [reference for line in lines for reference in expect.parse(line).references]
    return [reference.name + reference.labels for reference in references]
