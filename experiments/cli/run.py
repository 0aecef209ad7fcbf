"""`splitbrain run`: run an experiment file or a resolved plan, record and judge it."""

import contextlib
import shlex
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from itertools import zip_longest
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
import msgspec

from splitbrain.cluster.fabric import FabricError, unwatched
from splitbrain.cluster.fabric_table import FABRIC_TABLE
from splitbrain.cluster.ray_job import joins_cluster
from splitbrain.experiments.cli.kept_code import current_code_option, request_with_kept_code
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.real_servers import check_machine
from splitbrain.experiments.define.plan.repeatable import known_to_repeat, why_not_repeatable
from splitbrain.experiments.define.plan.scenarios import table_estimate
from splitbrain.experiments.define.spec import InvalidFile
from splitbrain.experiments.define.spec.warning_table import Warn
from splitbrain.experiments.pipeline.ending import ending_of
from splitbrain.experiments.pipeline.group_answer import (
    answer_about_runs,
    group_cases,
    group_document,
    judged_together,
    name_stored_runs,
    table_cases,
)
from splitbrain.experiments.results.store.summary import untested_line
from splitbrain.experiments.run.batch import Batch, ends_batch, run_batch
from splitbrain.experiments.run.beginning import begin_group, is_table
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.run.request import Changes, RunRequest, overrides
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.views.terminal.ending import NO_ENDING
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
    experiments_like,
    interrupt_on_signals,
    is_json_output,
    print_reused,
    run_label,
    store_option,
    text,
    warn,
)
from splitbrain.experiments.views.terminal.whole_number import WholeNumber

if TYPE_CHECKING:
    from rich.console import Console

    from splitbrain.experiments.cli.progress import ProgressDisplay


@click.command
@click.argument("file", shell_complete=experiments_like)
@click.option(
    "--fabric",
    type=click.Choice(tuple(FABRIC_TABLE)),
    help="Where to run: on the simulator (sim, the default) or on Ray.",
)
@click.option("--seed", type=WholeNumber(0), help="The first run's seed.")
@click.option(
    "--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value of the file; may be repeated."
)
@click.option("--repeat", type=WholeNumber(1), help="The number of runs, with consecutive seeds.")
@click.option("--duration", metavar="TIME", help="How long each run lasts, such as 30s.")
@click.option("--variant", multiple=True, help="Run this variant only; may be repeated.")
@click.option(
    "--scenario",
    multiple=True,
    metavar="NAME[@PLACE]",
    help="Run only this scenario, or only one of its targets; may be repeated.",
)
@click.option(
    "--jobs", type=WholeNumber(1), help="The number of parallel runs; by default one per core, and up to two on Ray."
)
@click.option("--address", help="A running Ray cluster's address; `local` starts Ray, and runs simulations as tasks.")
@click.option("--full", is_flag=True, help="Print all tables, as `show` does, instead of a summary.")
@click.option("--quiet", is_flag=True, help="Print no progress and no warnings.")
@click.option(
    "--metrics-port",
    type=WholeNumber(0, 65535),
    help="On Ray, serve metrics to Prometheus on this port; 0 picks a free one.",
)
@click.option("--remote-write", metavar="URL", help="On Ray, send metrics to this Prometheus during the run.")
@click.option("--twice", is_flag=True, help="Repeat each run in two new processes, and show the first difference.")
@current_code_option
@store_option
@answering
@junit_option
def run(
    file: str,
    store: Path,
    *,
    address: str | None,
    twice: bool,
    quiet: bool,
    metrics_port: int | None,
    remote_write: str | None = None,
    full: bool = False,
    jobs: int | None = None,
    **changes: Any,
) -> Answer:
    """Run an experiment, record it and check the result.

    FILE is an experiment file, a run's plan.json, or the name of a stored run or group. A stored group is run again as
    a new group, with --repeat seeds for each variant. The simulator repeats a plan exactly, unless its system declares
    that it is not repeatable. If a run of several scenarios was interrupted, the same command continues it.

    \b
    splitbrain run leader-election
    splitbrain run leader-election --fabric ray --repeat 1 --set cluster.nodes=3
    splitbrain run raft-vs-dynamo --set scenarios=common --scenario own
    splitbrain run @last --json
    splitbrain run @last-group --repeat 2
    splitbrain run leader-election --junit results.xml
    """
    request = request_with_kept_code(file, store, Changes(**changes))
    if twice:
        _require_repeatable(request.plans)
    _require_real_time(request.plans, metrics_port, remote_write)
    interrupt_on_signals()
    if not quiet:
        for warning in request.warnings:
            print_to_stderr(f"{text(warning)} (warning)")
    if changes["fabric"] and not quiet and any(plan.fabric != changes["fabric"] for plan in request.plans):
        warn(f"--fabric {changes['fabric']} does not apply here; real servers run on Ray without `clock: virtual`")
    check_machine(request.plans, address)  # a refusal must leave no store behind
    with begin_group(request, store, may_continue=not twice) as (group, before, notes):
        if not quiet:
            for note in filter(None, (table_estimate(request.plans), *notes)):
                print_to_stderr(note)
        finished = run_all(
            request,
            store,
            group=group,
            address=address,
            quiet=quiet,
            metrics_port=metrics_port,
            remote_write=remote_write,
            jobs=jobs,
            before=before,
            may_reuse=is_table(request.plans) and not twice,
        )
    if not quiet:
        print_reused(sum(done.is_reused for done in finished), len(request.plans))
    hint = partial(_tip_hint, finished, file, store, Changes(**changes)) if request.file else None
    analyse = partial(answer, finished, group, total=len(request.plans), is_full=full, hint=hint)
    result = answer_about_runs(analyse if quiet else partial(_with_progress, analyse, len(finished)), store, group)
    if request.originals:
        _note_other_runs(request, finished, result.document, quiet=quiet)
    if not twice or result.code not in (OK, NOT_OK):
        return result
    return and_twice(result, [done.plan for done in finished], [done.summary.digest for done in finished])


def _note_other_runs(request: RunRequest, finished: list[Finished], document: dict[str, Any], *, quiet: bool) -> None:
    """Warn of the runs that differ from the stored ones that they repeat, and add that to their notes in the JSON."""
    from splitbrain.experiments.run.rerun_notes import notes_on_reruns, run_name  # lazy: only for stored runs

    reruns = [(done.plan, done.summary.digest if done.summary.state == "complete" else None) for done in finished]
    for (plan, digest), run_document in zip(reruns, document["runs"], strict=True):
        original = request.originals.get(run_name(plan))
        if original and (note := original.note(digest)):
            run_document["notes"] = [*run_document.get("notes", ()), note]
    has_warned = any(warning.name == Warn.OTHER_RUN.label for warning in request.warnings)
    if not quiet and not has_warned:
        for note in notes_on_reruns(request.originals, reruns):
            warn(note)


def _with_progress(analyse: Callable[[], Answer], runs: int) -> Answer:
    """Count the seconds while an answer is computed, and while its view is, which makes the table and the verdict."""
    from splitbrain.experiments.cli.progress import ProgressDisplay, has_screen  # lazy: a quiet run does not need it

    errors = console(sys.stderr)
    display = ProgressDisplay(errors, [f"{counted(runs, 'run')}:"], screen=has_screen(errors) and not is_json_output())
    with display.counting("analysing"):
        result = analyse()

    def view(out: Console) -> None:
        with out, display.counting("summarising"):  # `out` holds its text back until the progress is erased
            result.view(out)

    return result._replace(view=view)


def _require_repeatable(plans: Sequence[Plan]) -> None:
    """Raise BadRequest unless `--twice` can compare the runs of these plans."""
    for plan in plans:
        require(plan, "repeat", "--twice", "leave it out")
    if any(not FABRIC_TABLE[plan.fabric].is_repeatable for plan in plans):
        raise BadRequest("--twice compares runs bit for bit, which only the simulator repeats; use --fabric sim")
    if reason := next(filter(None, map(why_not_repeatable, plans)), None):
        raise BadRequest(f"--twice compares runs bit for bit, but {reason}; leave it out")


def _require_real_time(plans: Sequence[Plan], metrics_port: int | None, remote_write: str | None) -> None:
    if all(FABRIC_TABLE[plan.fabric].is_real_time for plan in plans):
        return
    if metrics_port is not None:
        raise BadRequest(
            "--metrics-port serves runs on Ray, which run in real time; a simulated run is over before it is "
            "scraped: `splitbrain prometheus RUN` writes its metrics for a backfill"
        )
    if remote_write is not None:
        raise BadRequest(
            "--remote-write follows runs on Ray, which run in real time; send a simulated run once it has ended, "
            "with `splitbrain grafana push RUN --remote-write URL`"
        )


def run_all(
    wanted: RunRequest,
    store: Path,
    *,
    group: str,
    address: str | None,
    quiet: bool = False,
    metrics_port: int | None = None,
    remote_write: str | None = None,
    jobs: int | None = None,
    before: dict[int, Finished] | None = None,
    may_reuse: bool = False,
) -> list[Finished]:
    """Run the plans, stopping after the first that is interrupted or whose fabric fails.

    Args:
        quiet: print no progress.
        metrics_port: where to serve the metrics of the runs in progress; None: nowhere.
        remote_write: the URL to send them to; None: none.
        jobs: runs at a time; None: one per core.
        before: the runs that the group has already, by their plan's index.
        may_reuse: as in `Batch`.
    """
    finished = dict(before or {})
    missing = [index for index in range(len(wanted.plans)) if index not in finished]
    batch = Batch(
        plans=[wanted.plans[index] for index in missing],
        store=store,
        group=group,
        source=wanted.source,
        folders=wanted.folders,
        address=address,
        second_core=jobs != 1,
        workers=jobs,
        group_size=len(wanted.plans),
        may_reuse=may_reuse,
        keeps_recordings=False,
    )
    with (
        _exported(batch, metrics_port, remote_write, plans=wanted.plans) as batch,
        _watch(batch.plans, quiet, address) as watch,
        _sending_notes(address, quiet=quiet),
        _interruptible(batch, finished),
    ):
        for index, done in run_batch(batch, unwatched if isinstance(watch, _NoWatch) else watch):
            if isinstance(done, InvalidFile):
                raise done
            if isinstance(done, Exception):
                raise FabricError(f"run {missing[index] + 1} of {len(wanted.plans)} was lost: {done}")
            finished[missing[index]] = done
            watch.say(index, _outcome(done), is_reused=done.is_reused)
    return [finished[index] for index in sorted(finished)]


class _NoWatch(contextlib.nullcontext[Any]):
    """A progress display that shows nothing."""

    def __enter__(self) -> _NoWatch:
        return self

    def say(self, *_: object, is_reused: bool) -> None:
        """Print nothing."""


def _sending_notes(address: str | None, *, quiet: bool) -> AbstractContextManager[None]:
    if not joins_cluster(address):
        return nullcontext()
    from splitbrain.cluster.sending_notes import sending_notes  # lazy: only a cluster is sent files

    return sending_notes(quiet=quiet)


def _watch(plans: Sequence[Plan], quiet: bool, address: str | None) -> ProgressDisplay | _NoWatch:
    """The progress display: live on a terminal, else lines."""
    if quiet:
        return _NoWatch()
    from splitbrain.experiments.cli.progress import ProgressDisplay, has_screen  # lazy: a quiet run does not need it
    from splitbrain.experiments.define.plan.short_names import short_titles  # lazy: only progress has titles
    from splitbrain.experiments.run.start_order import start_order  # lazy: as above

    order = start_order(plans)
    numbers = {index: number for number, index in enumerate(order, start=1)}
    titles = [_title(plans[index], name, numbers[index], len(plans)) for index, name in enumerate(short_titles(plans))]
    errors = console(sys.stderr)
    screen = has_screen(errors) and not is_json_output()
    return ProgressDisplay(errors, titles, plans=plans, order=order, screen=screen, address=address)


@contextlib.contextmanager
def _exported(batch: Batch, port: int | None, url: str | None, *, plans: Sequence[Plan]) -> Iterator[Batch]:
    """The batch, with an export to Prometheus if a port or a URL is given. `plans`: of its whole group."""
    if port is None and url is None:
        yield batch
        return
    from splitbrain.experiments.cli.live_metrics import live_metrics  # lazy: few runs export their metrics

    with live_metrics(port, url, plans) as metrics:
        yield msgspec.structs.replace(batch, metered=True, export=metrics.export)


@contextlib.contextmanager
def _interruptible(batch: Batch, finished: dict[int, Finished]) -> Iterator[None]:
    """Let an interrupt end the runs; the finished ones are still reported."""
    try:
        yield
    except KeyboardInterrupt:
        if not finished and name_stored_runs(batch.store, batch.group):  # it came while the first run was stored
            raise


def _tip_hint(finished: list[Finished], file: str, store: Path, changes: Changes) -> list[str]:
    """A line with the command that finds how much worse the longest fault may get, if a design meets its limits."""
    if not any(done.plan.chaos and (done.plan.expect or done.plan.group_expect) for done in finished):
        return []
    from splitbrain.experiments.run.tip_hint import some_design_holds, tip_command  # lazy: most runs get no hint
    from splitbrain.experiments.views.terminal.group_view import store_option_of  # lazy: it imports the tables

    if not some_design_holds((done.plan, done.summary) for done in finished):
        return []
    command = tip_command([done.plan for done in finished], file, overrides(changes))
    return [f"breaking point: `{command}{store_option_of(store)}`"] if command else []


def answer(
    finished: list[Finished],
    group: str,
    *,
    total: int,
    is_full: bool = False,
    hint: Callable[[], list[str]] | None = None,
) -> Answer:
    """The answer about the runs of one command. `hint` gives further lines for the screen of a complete group."""
    if len(finished) > 1:
        from splitbrain.experiments.results.calm_runs import measured_together  # lazy: a single run needs none

        finished = measured_together(finished)
    is_complete = len(finished) == total and not any(map(ends_batch, finished))
    judgement = judged_together(finished, whole=is_complete)
    document = group_document(finished, group, judgement)
    code = OK if judgement.ok else NOT_OK
    failed = [done.summary.failed for done in finished if done.summary.failed is not None]
    if failed:
        print_to_stderr(f"the fabric failed: {failed[0]}{_where_finished(finished, group, total)}")
        document["error"], code = failed[0], FABRIC_FAILED
    elif not is_complete:
        document["error"], code = "interrupted", INTERRUPTED
    has_screen = is_full or not failed  # the error has been printed, and tables would read as a verdict on the system
    try:
        ending = ending_of(finished) if has_screen and not is_json_output() else NO_ENDING
    except KeyboardInterrupt:  # the runs keep their cases in the JUnit file
        if finished:
            name_stored_runs(finished[0].path.parent, group)
        print_to_stderr("interrupted")
        has_screen, code = False, INTERRUPTED

    def view(out: Console) -> None:
        from splitbrain.experiments.pipeline.screens import print_run, print_runs
        from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
        from splitbrain.experiments.results.survival.fault_variants import shown_survival
        from splitbrain.experiments.views.terminal.run_view import print_claims, print_metrics

        if not has_screen:
            return
        if total > 1 or not is_full or shown_survival(runs_with_summaries(finished)):
            more = hint() if hint and is_complete else []
            print_runs(out, finished, group, judgement, total=total, is_full=is_full, ending=ending, more=more)
            return
        for done in finished:
            print_run(out, done.path, Run(done.plan, done.summary))
            print_metrics(out, {"value": [Run(done.plan, done.summary)]})
        print_claims(out, judgement.claims)

    return Answer(
        document, view, code, lambda: [*map(_case, finished), *group_cases(judgement), *table_cases(finished)]
    )


def _where_finished(runs: list[Finished], group: str, total: int) -> str:
    """The end of an error message, with the command that shows the complete runs; "" if there are none."""
    from splitbrain.experiments.views.terminal.group_view import store_option_of  # lazy: it imports the tables

    count = sum(done.summary.state == "complete" for done in runs)
    command = f"splitbrain show {shlex.quote(group)}{store_option_of(runs[0].path.parent)}"
    return f" ({count} of {total} runs finished: `{command}`)" if count else ""


def _case(done: Finished) -> Case:
    """A run as a test case."""
    from splitbrain.experiments.results.overview.broken import all_broken
    from splitbrain.experiments.views.terminal.run_view import look_at, replay_of  # lazy: only --junit needs words

    plan, summary = done.plan, done.summary
    name = f"{plan.title} on {plan.fabric}, seed {plan.seed}"
    if summary.state != "complete":
        return Case(name, [_outcome(done)], summary.wall_s, is_error=True)
    commands = (replay_of(done.path, fabric=plan.fabric, repeats=known_to_repeat(plan)), look_at(done.path))
    problem = () if summary.ok else (*(broken.text for broken in all_broken(summary)), *commands)
    skipped = "; ".join(f"not tested: {step.text}" for step in summary.untested_steps)
    return Case(name, problem, summary.wall_s, output=untested_line(summary.untested), skipped=skipped)


def and_twice(answered: Answer, plans: list[Plan], digests: Sequence[str | None] = ()) -> Answer:
    """Add the result of running each plan twice; not ok if the two runs differ, or lack the stored run's digest."""
    if reason := next(filter(None, map(why_not_repeatable, plans)), None):  # it has fallen back to real time
        warn(f"--twice compares runs bit for bit, but {reason}")
        cases = [*answered.cases(), Case("twice", [reason], is_error=True)]
        return Answer({**answered.document, "ok": False}, answered.view, NOT_OK, lambda: cases)
    from splitbrain.experiments.run.twice import run_twice  # lazy: only for --twice

    repeated = [run_twice(plan, digest) for plan, digest in zip_longest(plans, digests)]
    ok = answered.document["ok"] and all(twice.same for twice in repeated)
    document = {**answered.document, "twice": msgspec.to_builtins(repeated), "ok": ok}

    def view(out: Console) -> None:
        answered.view(out)
        for twice in repeated:
            out.print(twice.words())

    def all_cases() -> Iterator[Case]:
        yield from answered.cases()
        for plan, twice in zip(plans, repeated, strict=True):
            yield Case(f"{plan.title} twice, seed {plan.seed}", () if twice.same else twice.words().splitlines())

    return Answer(document, view, OK if ok else NOT_OK, all_cases)


def _title(plan: Plan, name: str, number: int, total: int) -> str:
    """A run's title in the progress display."""
    position = f"[{number}/{total}] " if total > 1 else ""
    return f"{position}{name} on {plan.fabric}, seed {plan.seed}:"


def _outcome(done: Finished) -> str:
    """How a run ended, in a few words."""
    summary = done.summary
    if summary.failed is not None:
        return f"the fabric failed; the partial run is in {done.path}"
    if summary.interrupted:
        return f"interrupted; the partial run is in {done.path}"
    return f"{run_label(summary.state, ok=summary.ok)} after {summary.wall_s:.1f} s"
