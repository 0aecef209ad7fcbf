"""All results of a run, for `show` and `run --full`: operations by region, faults, checks and expectations."""

import shlex
from collections.abc import Mapping, Sequence
from pathlib import Path

from rich.console import Console
from rich.table import Table
from rich.text import Text

from splitbrain.chaos.words import time_words
from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.actors import topology_of
from splitbrain.experiments.define.plan.repeatable import known_to_repeat
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.metric_name import MetricName, is_shown
from splitbrain.experiments.measure.metric_titles import title_of
from splitbrain.experiments.measure.metrics import CONSISTENCY_METRICS, metric_definition
from splitbrain.experiments.measure.metrics.client_waits import clients_ran_out
from splitbrain.experiments.measure.metrics.staleness_curves import HEAD, staleness_curves
from splitbrain.experiments.measure.over_seeds import statistic_name
from splitbrain.experiments.measure.recording.fault_details import plain_detail
from splitbrain.experiments.results.anomalies.anomaly import lines_of
from splitbrain.experiments.results.harms.cells.statements import untested_count
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge import Judged
from splitbrain.experiments.results.judge.claims import JudgedClaim
from splitbrain.experiments.results.judge.models import rows_of
from splitbrain.experiments.results.overview import caveats
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.check_results import (
    EXPECTED_FAILURE,
    FAILED,
    PASSED,
    UNKNOWN,
    check_results,
    other_expectations,
    result_word,
)
from splitbrain.experiments.results.overview.error_rows import reason_rows
from splitbrain.experiments.results.overview.expectations import references
from splitbrain.experiments.results.overview.formatting import precise_time, precise_value, recovery_text, seconds
from splitbrain.experiments.results.overview.margins import with_margin
from splitbrain.experiments.results.overview.measured import judged_by
from splitbrain.experiments.results.overview.readings import (
    DOWNTIME,
    OUTAGE,
    STALE_AGE,
    key_metrics,
    metric_text,
    summary_text,
)
from splitbrain.experiments.results.overview.results import columns_of, limits_text, named_metrics, state_word
from splitbrain.experiments.results.store import Expected, Summary
from splitbrain.experiments.results.store.summary import Effects, untested_line
from splitbrain.experiments.results.store.what_ran import Runs, what_ran
from splitbrain.experiments.text.amounts import PRECISE, share_text
from splitbrain.experiments.text.node_ranges import short_lists, with_ranges
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import printable
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.views.overview.claim_words import (
    measured_text,
    notes,
    statement_text,
    subject_text,
    verdict_text,
)
from splitbrain.experiments.views.strips.timeline import RunSeries
from splitbrain.experiments.views.terminal.fitting import print_lines
from splitbrain.experiments.views.terminal.harms_view import PeriodsView, print_harms, print_metrics_heading
from splitbrain.experiments.views.terminal.output import plain_table, run_label
from splitbrain.experiments.views.terminal.phases_view import print_phases
from splitbrain.experiments.views.terminal.services_table import services_table
from splitbrain.experiments.views.terminal.strips_view import print_strips

GREEN, RED, YELLOW = "green", "red", "yellow"
RESULT_STYLES = {PASSED: GREEN, EXPECTED_FAILURE: YELLOW, UNKNOWN: YELLOW}  # the others are red
OPERATION_COLUMNS = {
    "ops": "operations",
    "ok": "ok",
    "failed": "failed",
    "of them unknown": "unknown_outcomes",
    "unsent": "unsent",  # shown only if there are any; they count against availability too
    "p50 ms": "latency_p50_ms",
    "p99 ms": "latency_p99_ms",
    "availability": "availability",
}
OF_OUTAGES = (DOWNTIME, "downtime_is_bound", OUTAGE)  # only on request, since the cells state how long an outage was


def run_view(out: Console, path: Path, run: Run, *, periods: PeriodsView, series: RunSeries) -> None:
    """Print the results of a run, except the list of its metrics."""
    plan, summary = run
    out.print(_headline(plan, summary), soft_wrap=True)
    if summary.failed is not None:
        out.print(Text(printable(summary.failed), style=RED), soft_wrap=True)
    print_what_ran(out, [(plan, summary)])
    out.print()
    print_strips(out, {"": [run]}, series)
    print_harms(out, periods)
    print_metrics_heading(out)
    ran_out = clients_ran_out(summary.metrics)
    if summary.metrics:
        out.print(operations_table(plan, summary.metrics, summary=summary))
        if ran_out:
            out.print(Text(ran_out, style=YELLOW), soft_wrap=True)
        if left_out := caveats.of_latencies(summary.metrics, summary.effects):
            out.print(left_out, soft_wrap=True)
        if summary.effects and summary.effects.refused:
            reasons = (f"{row.cells[0].text} {row.title}" for row in reason_rows([[summary]]))
            out.print(f"refusals count as responses; by reason: {'; '.join(reasons)}", soft_wrap=True)
        if costs := _costs_line(summary):
            out.print(costs, soft_wrap=True)
        if (services := services_table(plan, summary.metrics, cell)) is not None:
            out.print()
            out.print(services)
    if summary.effects is not None:
        if summary.effects.faults:
            out.print()
            out.print(faults_table(summary.effects))
        print_lines(out, summary.remarks_beside_harms)
    out.print()
    print_phases(out, {"": [summary]}, [plan])
    print_staleness(out, {"": [summary.metrics]})
    out.print(_statistics_line(summary), soft_wrap=True)
    for note in map(short_lists, summary.notes):
        if note != ran_out:
            out.print(f"note: {note}", soft_wrap=True)
    if summary.verdicts or summary.expect:
        out.print()
        verdicts = summary.beside_harms.verdicts
        out.print(verdicts_table(verdicts, summary.expect, summary.metrics, ok=summary.ok, plans=[plan]))
    print_untested(out, summary.untested)
    for anomaly in summary.anomalies.values():
        out.print("\n".join(("", *lines_of(anomaly))), soft_wrap=True)
    out.print()
    if not print_broken(out, path, summary, fabric=plan.fabric, repeats=known_to_repeat(plan), state=summary.state):
        out.print(look_at(path), soft_wrap=True)


def print_what_ran(out: Console, runs: Runs, *, end: str = "\n") -> None:
    """Print the servers, users, first leader, keys and timeout of each variant."""
    if lines := what_ran(runs):
        out.print("\n".join(lines), end=end, soft_wrap=True)


def print_untested(out: Console, untested: Sequence[str]) -> None:
    """Print what a pass left untested, if anything."""
    if untested:
        out.print(Text(untested_line(untested), style=YELLOW), soft_wrap=True)


def _costs_line(summary: Summary) -> str:
    """Stale reads, lost writes and the time without a leader, if the run has them."""
    metrics = summary.metrics
    costs = (*CONSISTENCY_METRICS, "writes_missing", "leaderless_ms")
    names = [name for name in key_metrics([metrics]) if name in costs and name in metrics]
    if STALE_AGE in names and metrics[STALE_AGE] == 0:
        names.remove(STALE_AGE)
    return "  ".join(f"{title_of(name)}: {metric_text(name, [metrics], precise_value)}" for name in names)


def print_metrics(out: Console, variants: Mapping[str, Sequence[Run]], *, labels: bool = False) -> None:
    """Print each variant's metrics by their identifiers, and why some have no value. With `labels`, that is all."""
    runs = [run for of_variant in variants.values() for run in of_variant]
    plans, columns = [run.plan for run in runs], columns_of(variants)
    named = named_metrics(plans)
    table = plain_table(statistic_name(max(map(len, columns), default=0)) or "metric", *variants, right=1)
    for name in dict.fromkeys(name for run in runs for name in run.summary.metrics if is_shown(name)):
        if labels or (not MetricName.parse(name).labels and (name not in OF_OUTAGES or name in named)):
            table.add_row(
                with_margin(name, name, plans), *(summary_text(name, side, precise_value) for side in columns)
            )
    out.print(table)
    reasons = {name: reason for run in runs for name, reason in run.summary.no_value.items()}
    print_lines(out, caveats.of_missing_values(reasons, labelled=labels))


def print_claims(out: Console, claims: Sequence[JudgedClaim]) -> None:
    """Print each claim beside its measurement; nothing if there are no claims."""
    if not claims:
        return
    table = plain_table("claim", "says", "measured", "")
    for claim in claims:
        style = GREEN if claim.as_declared else RED
        says = Text("\n".join((statement_text(claim), *notes(claim))))
        measured = Text(f"{subject_text(claim)}: {measured_text(claim)}")
        table.add_row(claim.id, says, measured, Text(verdict_text(claim), style=style))
    out.print()
    out.print(table)
    out.print()


def print_broken(
    out: Console,
    path: Path,
    judged: Summary | Judged,
    *,
    fabric: str = SIMULATOR,
    repeats: bool | None = True,
    state: str = "complete",
) -> bool:
    """Print which checks did not pass, the command that repeats the run, and the one that opens its page.

    Args:
        state: the run's state, which is the label if it ended early.

    Returns: False if all passed, and nothing was printed.
    """
    broken = all_broken(judged)
    if broken:
        label, style = ("ok:    ", GREEN) if judged.ok else (f"{run_label(state, ok=False)}:", RED)
        results = "; ".join(failure.headline for failure in broken)
        out.print(Text(f"{label} {results}", style=style), soft_wrap=True)
        out.print(replay_of(path, fabric=fabric, repeats=repeats), soft_wrap=True)
        out.print(look_at(path), soft_wrap=True)
    return bool(broken)


def replay_of(path: Path, *, fabric: str = SIMULATOR, repeats: bool | None = True) -> str:
    """The command that runs a plan again: a replay if system and fabric are repeatable, otherwise a new run.

    Args:
        repeats: None if that depends on a program.
    """
    command = f"splitbrain run {shlex.quote(near(path / 'plan.json'))}"
    if repeats is None:
        return f"replay: {command}  # the same run, if the program is unchanged and passes --twice"
    if repeats and FABRIC_TABLE[fabric].is_repeatable:
        return f"replay: {command}"
    return f"rerun:  {command}  # a new run on {FABRIC_TABLE[fabric].title}: timing and result may differ"


def look_at(path: Path) -> str:
    """The command that opens a run's page."""
    return f"look:   splitbrain report {shlex.quote(near(path))} --open"


def print_staleness(out: Console, points: Mapping[str, Sequence[Mapping[str, float]]]) -> None:
    """Print how stale reads were beside what PBS predicts; nothing for runs without a prediction."""
    names = (MetricName.parse(name) for runs in points.values() for metrics in runs for name in metrics)
    if any(name.metric == "pbs_stale_share" and name.labels for name in names):
        table = plain_table(*HEAD, right=1)
        for row in staleness_curves(points):
            table.add_row(*row)
        out.print(table)
        out.print()


def print_models(out: Console, systems: Mapping[str, Sequence[Mapping[str, Verdict]]]) -> None:
    """Print which consistency models the histories satisfy; nothing if no checker judges transaction levels."""
    rows = rows_of(systems)
    if rows:
        table = plain_table("model", *systems)
        for model, outcomes in rows:
            table.add_row(model, *(result_word(outcome) for outcome in outcomes))
        out.print(table)
        out.print()


def operations_table(plan: Plan, metrics: Mapping[str, float], *, summary: Summary | None = None) -> Table:
    """Operations and their latencies by the region of the client, after warm-up. `summary` has their lag."""
    columns = dict(OPERATION_COLUMNS)
    if not metrics.get("unsent"):
        del columns["unsent"]
    table = plain_table("clients", *columns, right=1)

    def text(name: str) -> str:
        return summary_text(name, [summary], cell) if summary else metric_text(name, [metrics], cell)

    topology = topology_of(plan)
    regions = list(dict.fromkeys(topology.regions[client] for client in topology.clients))
    for region in regions:
        table.add_row(region, *(text(f"{name}[region={region}]") for name in columns.values()))
    if len(regions) > 1:
        table.add_row("all", *map(text, columns.values()), style="bold")
    return table


def faults_table(effects: Effects) -> Table:
    """A table of the injected faults, with the time until operations succeeded again for good."""
    table = plain_table("fault", "hit", "at", "for", "recovered after", "messages hit", "ops unanswered", right=2)
    for fault in effects.faults:
        lasted = "not healed" if fault.healed_ns is None else precise_time(fault.healed_ns - fault.injected_ns)
        cells = (lasted, recovery_text(fault), f"{fault.messages:,}", f"{fault.operations:,}")
        hit = with_ranges(short_lists(plain_detail(fault.fault, fault.detail)))
        name = fault.label or fault.fault
        if name.partition("#")[0] != fault.fault:
            name = f"{fault.fault} ({name})"
        table.add_row(name, hit, seconds(fault.injected_ns), *cells)
    if effects.injected > len(effects.faults):
        table.add_row("...", f"and {effects.injected - len(effects.faults)} more")
    return table


def verdicts_table(
    verdicts: dict[str, Verdict],
    expected: Sequence[Expected],
    metrics: Mapping[str, float | None],
    *,
    ok: bool = False,
    plans: Sequence[Plan] = (),
) -> Table:
    """The results of checkers and expectations, for a run with these metrics; a group has none."""
    table = plain_table("check", "result", "details")
    for name, result, details in check_results(verdicts, expected, ok=ok):
        shown = f"{FAILED}, as expected" if result == EXPECTED_FAILURE else result  # as in `run`
        table.add_row(name, Text(shown, style=RESULT_STYLES.get(result, RED)), details)
    for line in other_expectations(verdicts, expected):
        measured = judged_by(line, metrics)
        if plans and any(reference.name == DOWNTIME for reference in references(line.text)):
            measured = with_margin(measured, DOWNTIME, plans)
        because = "; ".join((measured, *caveats.caveats(line.text, metrics)))
        table.add_row(line.text, word(line.holds), because)
    return table


def word(value: bool | str, *, yes: str = PASSED, no: str = FAILED) -> Text:
    """A verdict in one coloured word."""
    result = result_word(value)
    return Text({PASSED: yes, FAILED: no}.get(result, result), style=RESULT_STYLES.get(result, RED))


def ended(summary: Summary) -> Text:
    """Whether a run is ok, or why it ended early."""
    label = run_label(state_word(summary), ok=summary.ok)
    limits = limits_text([summary]) if summary.state == "complete" else ""
    return Text(label + limits, style=GREEN if label == "ok" else RED)


def _headline(plan: Plan, summary: Summary) -> Text:
    """Which run this is and how it ended."""
    line = Text(plan.title, style="bold")
    line.append(
        f"  run {summary.run} on {plan.fabric}, seed {plan.seed}, {time_words(plan.duration_ns)}  ", style="none"
    )
    line.append_text(ended(summary))
    return line.append(untested_count([[Run(plan, summary)]]), YELLOW)


def _statistics_line(summary: Summary) -> str:
    """The run's overall statistics in one line."""
    parts = []
    if "throughput_ops_s" in summary.metrics:
        parts.append(f"{summary.metrics['throughput_ops_s']:,.1f} ops/s")
    parts.append(counted(summary.messages, "message"))
    if summary.start_s is not None:
        parts.append(f"started in {summary.start_s:.1f} s, {summary.memory_mb or 0:,.0f} MB")
    virtual = "" if summary.virtual_s is None else f" ({summary.virtual_s:.1f} s simulated)"
    parts.append(f"{summary.wall_s:.2f} s{virtual}")
    if summary.digest:
        parts.append(f"digest {summary.digest[:16]}")
    return "  ".join(parts)


def cell(metric: str, value: float | None) -> str:
    """A metric's value in a table: a count as it is, a share in percent, a time with a decimal."""
    if value is None:
        return ""
    unit = metric_definition(metric).unit
    if unit == "share":
        return share_text(value, PRECISE, keeps_zeros=True)
    if value == int(value) and (unit == "count" or value == 0):
        return f"{int(value):,}"
    is_fraction = unit == "count" and abs(value) < 1  # a mean of counts may lie below one
    return f"{value:,.{4 if is_fraction else 1}f}"
