"""`splitbrain show`: how a run went, with all its metrics."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import click
import msgspec
from rich.console import Console

from splitbrain.actors.service_engine import FlowFailed
from splitbrain.experiments.cli.last_group import last_group
from splitbrain.experiments.define.plan.actors import event_types
from splitbrain.experiments.define.selection import Selection, only_name
from splitbrain.experiments.pipeline.group_answer import run_document
from splitbrain.experiments.pipeline.screens import print_run
from splitbrain.experiments.results.calm_runs import calm_runs_of, measured_in_group, with_harms_of
from splitbrain.experiments.results.harms.evidence.stored import stored_evidence
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.opening import find_runs
from splitbrain.experiments.results.overview.stopped_runs import with_metrics
from splitbrain.experiments.results.store import StoredRun, StoreError
from splitbrain.experiments.results.store.errors import DamagedRun
from splitbrain.experiments.results.store.lost import lacks_others
from splitbrain.experiments.results.store.marks import read_marks
from splitbrain.experiments.results.store.summary import Effects
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.folding import print_to_stderr
from splitbrain.experiments.views.terminal.output import Answer, answering, incomplete, is_json_output, store_option
from splitbrain.experiments.views.terminal.run_view import print_metrics


@click.command
@click.argument("run", metavar="[RUN|GROUP]", required=False)
@click.option("--labels", is_flag=True, help="Show all metrics, also by region and operation.")
@click.option(
    "--variant", multiple=True, help="Show only this variant's runs; with --scenario, its result in that scenario."
)
@click.option(
    "--scenario",
    multiple=True,
    metavar="NAME[@PLACE]",
    help="Show the result and the run of this scenario; by default at its worst target.",
)
@click.option("--markdown", is_flag=True, help="Print a group's table of scenarios in Markdown.")
@store_option
@answering
def show(
    run: str | None,
    *,
    labels: bool,
    store: Path,
    variant: Selection = None,
    scenario: Selection = None,
    markdown: bool = False,
) -> Answer:
    """Show all tables and metrics of a run, or the runs of a group side by side.

    A name is a run (a folder, an id, a unique prefix, @last, @last~1), a group (@last-group, the default), a tag or an
    experiment (its last group). In a table of scenarios, `--variant raft --scenario "machine down"` shows one result.

    \b
    splitbrain show
    splitbrain show @last
    """
    variant, scenario = only_name("--variant", variant), only_name("--scenario", scenario)
    run = last_group(store) if run is None else run
    group = find_runs(store, run)
    answer = _answer(run, group, labels=labels, variant=variant, scenario=scenario, markdown=markdown)
    return incomplete(answer, list(_lost_requests(group)))


def _lost_requests(runs: Sequence[StoredRun]) -> Iterator[str]:
    """The damaged file of each run whose requests can't be shown. A run keeps them in its evidence too."""
    from splitbrain.experiments.results.store.verified import verify_ended_runs  # lazy: it loads the tables' readers

    for run in runs:
        if stored_evidence(run.path) is None:
            try:
                verify_ended_runs([run])
            except StoreError as error:
                yield str(error)


def _answer(
    run: str, group: list[StoredRun], *, labels: bool, variant: str | None, scenario: str | None, markdown: bool
) -> Answer:
    """The run, the cell or the group that the options select among the runs that have this name."""
    is_cell = variant is not None or scenario is not None
    if len(group) == 1 and not (lacks_others(group[0], run) or is_cell or markdown):
        return _run(_against_calm(group[0]), labels=labels)
    from splitbrain.experiments.cli.show_group import (  # lazy: only for groups
        cell_and_run,
        has_one_cell,
        of_variant,
        show_group,
        show_markdown,
    )
    from splitbrain.experiments.pipeline.scenarios import harm_table
    from splitbrain.experiments.views.terminal.survival_screen import print_cell

    if is_cell and markdown:
        raise BadRequest("--markdown prints the whole table; leave out --variant and --scenario")
    if variant is not None and scenario is None and not has_one_cell(group, variant):
        runs = of_variant(run, group, variant)
        if len(runs) == 1:
            return _run(_against_calm(runs[0]), labels=labels)
        return show_group(run, group, labels=labels, only=runs)
    if is_cell:
        cell, stored = cell_and_run(run, group, variant, scenario)
        answer = _run(stored, labels=labels)

        def view(out: Console) -> None:
            print_cell(out, cell, harm_table(cell))
            answer.view(out)

        return answer._replace(view=view)
    return show_markdown(run, group) if markdown else show_group(run, group, labels=labels)


def _against_calm(run: StoredRun) -> StoredRun:
    return with_harms_of(run, measured_in_group(run).summary)


def _run(stored: StoredRun, *, labels: bool) -> Answer:
    """One run, with all its metrics."""
    marks, stored = read_marks(stored.path), with_metrics(stored)
    summary = stored.stored_summary
    is_unchecked = stored.state in ("running", "cut off")
    if summary is not None and not is_unchecked and not is_json_output():
        if summary.effects is None:
            summary = msgspec.structs.replace(summary, effects=_effects(stored))
        summary = msgspec.structs.replace(stored, summary=summary).summary  # an opened run completes its summary

    def view(out: Console) -> None:
        for line in (
            f"tags: {', '.join(marks.tags)}" if marks.tags else "",
            f"note: {marks.note}" if marks.note else "",
        ):
            if line:
                out.print(line, soft_wrap=True)
        if is_unchecked:
            out.print(f"{stored.plan.experiment}  run {stored.origin.run}: {stored.state}; it has not been checked")
            out.print(f"check:  splitbrain check {stored.origin.run}")
        elif summary is not None:
            calm = runs_with_summaries(calm_runs_of(stored))
            print_run(out, stored.path, Run(stored.plan, summary), calm=calm)
        if summary is not None:
            print_metrics(out, {"value": [Run(stored.plan, summary)]}, labels=labels)

    return Answer(document(stored), view)


def _effects(stored: StoredRun) -> Effects | None:
    """Compute the effects of a run's faults from its recording, for a summary that lacks them."""
    if not stored.plan.chaos and FlowFailed not in event_types(stored.plan):
        return None
    from splitbrain.experiments.results.store import load_recording
    from splitbrain.experiments.run.effects import effects_of  # lazy: few runs need it

    try:
        return effects_of(stored.plan, load_recording(stored.path))
    except DamagedRun:
        raise
    except StoreError as error:
        print_to_stderr(str(error))
        return None


def document(stored: StoredRun) -> dict[str, Any]:
    """A run as JSON. It must come from `with_metrics`."""
    fields, summary = _row(stored), stored.stored_summary
    if summary is not None and stored.state != "cut off":
        fields |= run_document(Run(stored.plan, summary))
        fields |= {name: getattr(summary, name) for name in ("interrupted", "failed", "notes")}
    fields |= {"plan": msgspec.to_builtins(stored.plan), "origin": msgspec.to_builtins(stored.origin)}
    return fields


def _row(stored: StoredRun) -> dict[str, Any]:
    """A run's identity, state, tags, note and metrics."""
    marks, summary = read_marks(stored.path), stored.stored_summary
    return {
        "run": stored.origin.run,
        "dir": str(stored.path),
        "state": stored.state,
        "created_ns": stored.origin.created_ns,
        "group": stored.origin.group,
        "experiment": stored.plan.experiment,
        "variant": stored.plan.variant,
        "fabric": stored.plan.fabric,
        "seed": stored.plan.seed,
        "ok": summary.ok if summary and stored.state != "cut off" else None,
        "tags": marks.tags,
        "note": marks.note,
        "metrics": summary.metrics if summary else {},
    }
