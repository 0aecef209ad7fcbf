"""`splitbrain hunt`: search schedules and seeds for a run that violates a property."""

import os
import shlex
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.cluster.failures import FabricError
from splitbrain.experiments.cli.kept_code import current_code_option, use_kept_code
from splitbrain.experiments.define.selection import as_options
from splitbrain.experiments.define.spec import load_spec
from splitbrain.experiments.define.spec.finding_header import header_of
from splitbrain.experiments.define.spec.warning_table import about_system
from splitbrain.experiments.results.anomalies.anomaly import anomaly_lines
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.run.request import Changes, overrides
from splitbrain.experiments.run.trial import title_of
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr, screen_width
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.short_path import near
from splitbrain.experiments.tools.search.counterexample.shrink import Progress as Shrinking
from splitbrain.experiments.tools.search.counterexample.shrink.shrinking import (
    BUDGET_RUNS,
    PROGRAM_BUDGET_RUNS,
    SERVER_BUDGET_RUNS,
)
from splitbrain.experiments.tools.search.counterexample.story_layout import narrowed
from splitbrain.experiments.tools.search.hunt import saved_progress
from splitbrain.experiments.tools.search.hunt.attempt import FABRIC, RERUNS, Effort
from splitbrain.experiments.tools.search.hunt.findings import STEPS, Finding
from splitbrain.experiments.tools.search.hunt.guidance import is_guided
from splitbrain.experiments.tools.search.hunt.hunt_problems import (
    SHOWN,
    accused_lines,
    lost_lines,
    never_checked_lines,
    unjudged_lines,
)
from splitbrain.experiments.tools.search.hunt.hunting import HuntResult, hunt, idle_in, read_target
from splitbrain.experiments.tools.search.hunt.kinds import Tell
from splitbrain.experiments.tools.search.hunt.order_tally import OrderReport
from splitbrain.experiments.tools.search.hunt.progress import Progress
from splitbrain.experiments.tools.search.hunt.reached import ReachReport
from splitbrain.experiments.tools.search.hunt.search import MAX_JOBS
from splitbrain.experiments.tools.search.hunt.target import HuntTarget
from splitbrain.experiments.views.terminal.durations import option_ns
from splitbrain.experiments.views.terminal.junit import junit_option
from splitbrain.experiments.views.terminal.output import (
    FABRIC_FAILED,
    INTERRUPTED,
    NOT_OK,
    OK,
    Answer,
    Case,
    answering,
    console,
    experiment_argument,
    interrupt_on_signals,
    store_option,
    text,
    warn,
)
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

PROGRESS_EVERY_S = 5.0
SHOWN_UNREACHED = 12
WHOLE_ORDER = 25  # steps
RUNS = 1000
MOST_ORDERS = 10_000
NOTHING_SAVED = "--resume: the store has no hunt of this file, options and release; a new one begins (warning)"


@click.command("hunt")
@experiment_argument
@click.option("--runs", type=WholeNumber(1), help=f"Maximum runs, one per seed; default: {RUNS}.")
@click.option(
    "--orders",
    type=WholeNumber(0, MOST_ORDERS),
    help="Interleavings to try with each run; by default 12 or more for your own classes, and 1 otherwise. 0 tries "
    "none.",
)
@click.option("--until-found", is_flag=True, help="Stop at the first run that fails.")
@click.option("--seed", type=WholeNumber(0, 1 << 62), default=0, show_default=True, help="The first seed.")
@click.option(
    "--mutant",
    help="Hunt a mutant, a deliberately faulty version of the file's system: one of `list mutants`, or your own, "
    "path/to/file.py:ClassName.",
)
@click.option(
    "--shrink",
    "shrink_runs",
    type=WholeNumber(0),
    help=f"The most runs to spend on shrinking a failure; default: {BUDGET_RUNS}, for a program {PROGRAM_BUDGET_RUNS}, "
    f"for servers {SERVER_BUDGET_RUNS}.",
)
@click.option(
    "--reruns",
    type=WholeNumber(0, 1000),
    default=RERUNS,
    show_default=True,
    help="How many times to repeat a failing schedule of real servers, always in real time.",
)
@click.option("--budget", metavar="TIME", help="Stop searching after this time, such as 60s.")
@click.option(
    "--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value of the file; may be repeated."
)
@click.option("--variant", multiple=True, help="Search this variant only; may be repeated. Each seed draws one.")
@click.option(
    "--jobs",
    type=WholeNumber(1),
    help=f"Worker processes, up to {MAX_JOBS}; by default one per core. With real servers, the most parallel runs.",
)
@click.option("--address", help="Run as tasks of this Ray cluster; `local` starts Ray on this machine.")
@click.option("--resume", is_flag=True, help="Continue a hunt with the same arguments, and try its lost seeds again.")
@current_code_option
@store_option
@answering
@junit_option
def hunt_command(file: Path, store: Path, **options: Any) -> Answer:
    """Search fault schedules and interleavings for a run that violates a property.

    \b
    splitbrain hunt hunt-raft --runs 500
    splitbrain hunt hunt-raft --mutant local-read --until-found

    A hunt begins with the file's own schedule as it is written, and varies it in some later runs.

    Each seed draws what the file does not fix: the faults with their times, strengths and targets, and the settings
    under `hunt: vary`. A file without `chaos:` uses the mix `standard`. The seed then tries interleavings: which
    message arrives next, which timer fires, and which node restarts. Each counterexample is saved as a finding, a file
    that reproduces it on the simulator.

    The exit code is 1 if something was found. Otherwise it is 3 if runs were lost or stuck, or if most were cut off or
    unknown.

    For a program, a seed also picks the clients, the rate, the length and the latency, and a file without `chaos:` gets
    partitions. Without --runs and --budget, its hunt ends at the first finding or after 60 s. For servers with
    `clock: virtual` it ends 100 runs after the last new kind of finding or after 10 min. Their mix is `servers`, runs
    continue earlier ones that have reached something new, and a finding is also tried in real time.
    """
    use_kept_code(file, store)
    sets = overrides(Changes(sets=options["sets"]))
    target = read_target(file, sets=sets, mutant=options["mutant"], variant=options["variant"])
    if (reason := idle_in(target)) is not None:
        print_to_stderr(f"--mutant {target.mutant}: {reason} (warning)")
    spec = load_spec(file, sets, chosen=options["variant"])
    for problem in (*spec.idle, *about_system(spec.warnings)):
        warn(text(problem))
    kind = target.swarm.kind
    is_short = kind.budget is not None and options["runs"] is None and options["budget"] is None
    budget = kind.budget if is_short else options["budget"]
    effort = Effort(
        runs=options["runs"] or RUNS,
        until_found=options["until_found"] or (is_short and not kind.patience),
        budget_s=None if budget is None else seconds(budget),
        jobs=options["jobs"],
        address=options["address"],
        reruns=options["reruns"],
        orders=options["orders"],
        patience=kind.patience if is_short and kind.patience else None,
    )
    return hunt_answer(
        target,
        effort,
        store,
        first=options["seed"],
        resume=options["resume"],
        shrink_runs=options["shrink_runs"],
        has_only_budget=options["runs"] is None and options["budget"] is not None,
        command=_command_of(file, options),
    )


def _command_of(file: Path, options: dict[str, Any]) -> str:
    """The command with the options that decide what a seed does."""
    words = ["splitbrain", "hunt", near(file), *(word for given in options["sets"] for word in ("--set", given))]
    words += as_options("--mutant", options["mutant"]) + as_options("--variant", options["variant"])
    words += [] if options["orders"] is None else ["--orders", str(options["orders"])]
    return shlex.join(words)


def hunt_answer(
    target: HuntTarget,
    effort: Effort,
    store: Path,
    *,
    first: int,
    shrink_runs: int | None,
    resume: bool = False,
    has_only_budget: bool = False,
    command: str = "the same command with",
) -> Answer:
    """Run `hunting.hunt`, and print its progress. Raises BadRequest, StoreError or FabricError."""
    interrupt_on_signals()
    stderr = console(sys.stderr)
    if resume and not os.path.exists(saved_progress.path_of(store, target, first)):
        print_to_stderr(NOTHING_SAVED)
    outcome = hunt(
        target,
        effort,
        store,
        first=first,
        resume=resume,
        shrink_runs=shrink_runs,
        told=_progress(stderr, effort.runs),
        told_of_shrinking=_shrinking(stderr),
        on_note=print_to_stderr,
    )
    if outcome.lost and len(outcome.lost) >= outcome.runs:
        if outcome.lost[0].cause == FABRIC:
            raise FabricError(outcome.lost[0].lost)
        raise BadRequest(f"no run could be made of this file: {outcome.lost[0].lost}")
    if outcome.stopped is not None:
        seed = outcome.stopped.seed
        options = (
            f"--seed {first} --runs {seed - first + 1} --resume" if is_guided(target) else f"--seed {seed} --runs 1"
        )
        note = f"to repeat seed {seed}: {command} {options}"
        notes = (note,) if outcome.stopped.text() in outcome.why_unjudged else (outcome.stopped.text(), note)
        outcome = msgspec.structs.replace(outcome, notes=(*outcome.notes, *notes))
    if has_only_budget and outcome.runs >= effort.runs:
        note = f"the hunt ended at the default of {effort.runs:,} runs; add --runs to use the whole --budget"
        outcome = msgspec.structs.replace(outcome, notes=(*outcome.notes, note))
    code = NOT_OK if outcome.found or outcome.accused else FABRIC_FAILED if outcome.lost or not outcome.judged else OK
    view = partial(_view, outcome=outcome, tell=target.swarm.kind.tell)
    code = INTERRUPTED if outcome.interrupted else code
    return Answer(msgspec.to_builtins(outcome), view, code, partial(_cases, outcome))


def _cases(outcome: HuntResult) -> Iterator[Case]:
    """The hunt as one test case, whose name is the same whatever it finds; lost runs are another."""
    problem = [f"{title_of(finding.violation, finding.reason)}: {finding.reason}" for finding in outcome.found[:1]]
    problem += (*_found_lines(outcome, tell=list), *accused_lines(outcome))
    if outcome.interrupted and not problem:
        yield Case("hunt", [f"interrupted after {counted(outcome.runs, 'run')}"], is_error=True)
    elif not outcome.judged:
        yield Case("hunt", list(unjudged_lines(outcome)), is_error=True)
    else:
        yield Case(
            "hunt",
            problem,
            outcome.runs / outcome.runs_s if outcome.runs_s else 0.0,
            output=untested_line(outcome.untested),
        )
    if outcome.lost:
        yield Case("lost runs", list(lost_lines(outcome)), is_error=True)


def seconds(budget: str) -> float:
    """Parse the value of --budget into seconds. Raises BadRequest if it is not a duration."""
    return option_ns("--budget", budget) / 1e9


def _progress(stderr: Console, runs: int) -> Callable[[Progress], None]:
    """A callback that prints the hunt's progress every few seconds."""
    began_s = printed_s = time.monotonic()
    began: int | None = None

    def report(progress: Progress) -> None:
        nonlocal printed_s, began
        began = progress.done - 1 if began is None else began
        if (now_s := time.monotonic()) - printed_s < PROGRESS_EVERY_S:
            return
        printed_s = now_s
        rate = (progress.done - began) / (now_s - began_s)
        orders = f"  {counted(progress.orders.orders, 'interleaving')}" if progress.orders.orders else ""
        found = f"{len(progress.found)} found"
        stderr.print(f"{progress.done:,} of {runs:,} runs  {_rate(rate)}{orders}  {found}", soft_wrap=True)

    return report


def _rate(runs_s: float) -> str:
    return f"{1 / runs_s:.0f} s a run" if 0 < runs_s < 0.2 else f"{runs_s:.1f} runs/s"


def _shrinking(stderr: Console) -> Callable[[Shrinking], None]:
    printed_s = time.monotonic()

    def report(progress: Shrinking) -> None:
        nonlocal printed_s
        if (now_s := time.monotonic()) - printed_s >= PROGRESS_EVERY_S:
            printed_s = now_s
            left = counted(progress.faults, "step" if progress.doing == STEPS else "fault")
            stderr.print(f"shrinking: {counted(progress.runs, 'run')}, {left} left", soft_wrap=True)

    return report


def _view(out: Console, outcome: HuntResult, tell: Tell) -> None:
    status = "interrupted; --resume continues" if outcome.interrupted else f"{len(outcome.found)} found"
    status += f", {len(outcome.lost):,} lost" if outcome.lost else ""
    runs, faults = counted(outcome.runs, "run"), counted(outcome.faults, "fault")
    orders = f", {counted(outcome.orders.orders, 'interleaving')}" if outcome.orders.orders else ""
    out.print(f"{runs}, {_rate(outcome.runs_s)}, {faults}{orders}: {status}")
    for line in (*_found_lines(outcome, tell=tell, width=screen_width(out.file)), *accused_lines(outcome)):
        out.print(line, soft_wrap=True)
    if outcome.cut_off:
        cut_off = counted(len(outcome.cut_off), "run")
        out.print(f"not checked: {cut_off} took too many steps (seeds {_first_seeds(outcome.cut_off)})", soft_wrap=True)
    for line in lost_lines(outcome):
        out.print(line, soft_wrap=True)
    for line in never_checked_lines(outcome) if outcome.judged else unjudged_lines(outcome):
        out.print(line, soft_wrap=True)
    if outcome.untested:
        out.print(untested_line(outcome.untested), soft_wrap=True)
    for note in outcome.notes:
        out.print(f"note: {note}", soft_wrap=True)
    if not outcome.found:  # these lines are of no interest once something was found
        for line in outcome.never_seen:
            out.print(f"never seen: {line}", soft_wrap=True)
        for line in _tried_lines(outcome.orders):
            out.print(line, soft_wrap=True)
    if outcome.reached:
        for line in _reached_lines(outcome.reached):
            out.print(line, soft_wrap=True)


def _first_seeds(seeds: list[int]) -> str:
    return ", ".join(map(str, seeds[:SHOWN])) + (", ..." if len(seeds) > SHOWN else "")


def _reached_lines(report: ReachReport) -> Iterator[str]:
    """What a hunt of servers in virtual time has covered."""
    if report.scenarios:
        yield f"runs by pattern: {', '.join(f'{name} {runs:,}' for name, runs in report.scenarios.items())}"
    distinct = {"log line": report.log_lines, "role change": report.role_changes, "failpoint": report.failpoints}
    counts = (counted(count, f"distinct {noun}") for noun, count in distinct.items())
    yield f"reached: {counted(report.elections, 'election')}, {', '.join(counts)}"
    growth = (
        "coverage is still growing: a longer hunt would reach more"
        if report.grows
        else ("coverage has almost stopped growing")
    )
    yield f"  {growth} (the last new one in run {report.last_new_run:,})"


def _tried_lines(report: OrderReport) -> Iterator[str]:
    """What a hunt that found nothing has covered."""
    if report.states:
        shown = dict(min(report.states, key=lambda at: abs(at[0] - share * report.orders)) for share in (0.1, 0.5, 1))
        counts = ", ".join(f"{states:,} after {counted(orders, 'interleaving')}" for orders, states in shown.items())
        yield f"distinct states: {counts}"
        yield (
            ("  coverage is still growing: a longer hunt would reach more")
            if report.states_grow
            else "  coverage has almost stopped growing"
        )
    if report.unreached:
        yield "never reached:"
        yield from (f"  {part}" for part in report.unreached[:SHOWN_UNREACHED])
    if len(report.unreached) > SHOWN_UNREACHED:
        yield f"  and {len(report.unreached) - SHOWN_UNREACHED} more, which --json lists"
    yield from (f"note: {note}" for note in report.notes)


def _found_lines(outcome: HuntResult, *, tell: Tell, width: int | None = None) -> Iterator[str]:
    """The first finding of each kind, or the first few of the only kind, each after an empty line."""
    kinds: dict[tuple[str, str], list[Finding]] = {}
    for finding in outcome.found:
        kinds.setdefault((finding.violation, finding.cause), []).append(finding)
    if len(kinds) > 1:
        for first, *others in kinds.values():
            yield ""
            yield from _finding_lines(first, tell=tell, width=width)
            if seeds := [other.seed for other in others]:
                noun = "seeds" if len(seeds) > 1 else "seed"
                yield f"  and {counted(len(seeds), 'run')} like it ({noun} {_first_seeds(seeds)})"
        return
    for finding in outcome.found[:SHOWN]:
        yield ""
        yield from _finding_lines(finding, tell=tell, width=width)
    if len(outcome.found) > SHOWN:
        yield f"and {len(outcome.found) - SHOWN} more, in {near(Path(outcome.found[0].file).parent)}"


def _finding_lines(finding: Finding, *, tell: Tell, width: int | None = None) -> Iterator[str]:
    file, variant = Path(finding.file), f", variant {finding.variant}" if finding.variant else ""
    yield f"seed {finding.seed}, run {finding.runs:,}{variant}: {title_of(finding.violation, finding.reason)}"
    anomaly = anomaly_lines(Path(finding.run), finding.violation) if finding.run else []
    yield from (f"  {line}" for line in anomaly or [finding.reason])
    before, after = counted(finding.faults_before, "fault"), finding.faults_after
    if finding.steps_before:
        before, after = f"an interleaving of {counted(finding.steps_before, 'step')}", finding.steps_after
    if finding.timed_file:
        before = f"a timed run with {counted(finding.faults_before, 'fault')}, as {before},"
    shrunk = f"shrunk from {before} to {after} in {counted(finding.shrink_runs, 'run')}"
    yield f"  {shrunk}" if finding.shrink_runs else f"  {before}, not shrunk"
    if finding.why_timed:
        yield f"  not shrunk as an interleaving: {finding.why_timed}"
    if finding.note:
        yield f"  {finding.note}"
    if finding.shrink_runs:
        if header := header_of(file.read_text("utf-8")):
            is_whole = 0 < finding.steps_after <= WHOLE_ORDER  # each step of a shrunk order is part of the cause
            rows = header.story if is_whole else tell(header.story)
            yield from (f"  {row}" for row in (narrowed(rows, width - 2) if width else rows))
        yield f"  explained at the top of {near(file)}"
    if finding.run:
        yield f"  look:   splitbrain report {shlex.quote(near(Path(finding.run)))} --open"
    command = "replay: splitbrain replay" if finding.is_repeatable else "rerun:  splitbrain run"
    yield f"  {command} {shlex.quote(near(file))}"
