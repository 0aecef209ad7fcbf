"""`splitbrain compare`: compare runs or groups of runs."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click
from rich.console import Console

from splitbrain.cluster.whole_files import write_output
from splitbrain.experiments.cli.filter_options import (
    baseline_option,
    filter_in,
    filter_options,
    metric_option,
    sort_option,
)
from splitbrain.experiments.cli.last_group import last_group, nothing_to_compare
from splitbrain.experiments.compare import compare_sides
from splitbrain.experiments.compare.answer.gate import FAIL_ON, gate_of
from splitbrain.experiments.compare.answer.more_seeds import Options
from splitbrain.experiments.compare.sides.filtered_out import refuse_dropped
from splitbrain.experiments.compare.sides.named import is_baseline_chosen, select_sides
from splitbrain.experiments.compare.sides.pairing import NewestRuns
from splitbrain.experiments.pipeline.comparisons import markdown, print_comparison
from splitbrain.experiments.pipeline.designs import shown_table
from splitbrain.experiments.pipeline.documents import document_of
from splitbrain.experiments.results.store import StoreError
from splitbrain.experiments.results.store.filters import NO_FILTER, without_results
from splitbrain.experiments.results.store.index import entries
from splitbrain.experiments.results.store.verified import verify_ended_runs
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.exporters.files import writing
from splitbrain.experiments.views.exporters.guard import guard_output
from splitbrain.experiments.views.terminal.comparison_junit import junit
from splitbrain.experiments.views.terminal.output import (
    NOT_OK,
    OK,
    Answer,
    answering,
    is_default_store,
    is_json_output,
    store_option,
)
from splitbrain.experiments.views.terminal.output_paths import OutputFile

FLAGS = {"every": "--all", "labels": "--labels", "pool": "--pool"}  # those that change what is judged


@click.command
@click.argument("names", metavar="[A] [B...]", nargs=-1)
@click.option(
    "--group-by", metavar="PATH", help="Split the runs by a setting, such as system.raft.pre_vote, or variant."
)
@baseline_option
@click.option(
    "--full",
    is_flag=True,
    help="Also show all client groups and faults, confidence intervals, percentiles, and every difference.",
)
@metric_option
@sort_option
@click.option("--all", "every", is_flag=True, help="Show every metric.")
@click.option("--labels", is_flag=True, help="Show all metrics by region and operation too.")
@click.option("--pool", is_flag=True, help="Compare the means over all variants and matrix points.")
@click.option(
    "--fail-on",
    type=click.Choice(FAIL_ON),
    help="Exit with 1 if a check, a named metric or a client group regressed (`worse`) or changed (`change`), or "
    "likely did. Also exit with 1 if a run is lost, if something was not compared, or if the runs differ and "
    "have fewer than three seeds. `undecided` is like `worse`, but also exits with 1 if noise may hide a "
    "regression.",
)
@click.option("--markdown", "as_markdown", is_flag=True, help="Print Markdown.")
@click.option("--junit", "junit_file", type=OutputFile(), help="Write a JUnit file too.")
@filter_options
@store_option
@answering
def compare(
    names: Sequence[str],
    *,
    group_by: str | None,
    baseline: str | None,
    fail_on: str | None,
    as_markdown: bool,
    junit_file: Path | None,
    store: Path,
    **shown: Any,
) -> Answer:
    """Compare runs or groups with the first one, the baseline, and show what regressed or improved.

    A name is a run (a folder, an id, a unique prefix, @last, @last~1), a group (@last-group, the default), a tag or an
    experiment (its last group). A single group is split into its designs: its variants and matrix points. If an
    experiment's last group has only one design, it is compared with the previous group, NAME~1. Groups with the same
    variants get a table for each variant; otherwise all their designs are compared. With scenarios, each scenario is
    compared separately.

    With the filters of `list`, the designs of the matching runs are compared, and the oldest is the baseline. For two
    designs the output ends with a verdict, and for more with a table that has a row for each.

    \b
    splitbrain compare @last~1 @last
    splitbrain compare --since 7d --ok
    splitbrain compare --since 7d --sort checks,p99
    splitbrain tag @last-group~1 main
    splitbrain compare --baseline main @last-group --fail-on worse --junit compare.xml
    splitbrain compare --group-by variant
    """
    guard_output(junit_file, "junit")
    given_filters = filter_in(shown)
    if fail_on and not names and given_filters != NO_FILTER:
        _refuse_unreadable_runs(store)
    filters = without_results(store, given_filters) if fail_on else given_filters  # results never choose a gate's runs
    is_bare = not names and filters == NO_FILTER
    sides, lost = select_sides(
        store, [last_group(store)] if is_bare else names, filters, group_by=group_by, baseline=baseline
    )
    if filters != given_filters:
        refuse_dropped(store, sides, given_filters)
    if len(sides) == 1 and filters != NO_FILTER:
        group = sides[0].runs[-1].origin.group
        others = sides[0].runs.filtered_out if isinstance(sides[0].runs, NewestRuns) else 0
        part = f", but only {len(sides[0].runs)} of its {len(sides[0].runs) + others} runs" if others else ""
        raise BadRequest(f"the runs that match are all of one design{part}; see it with `splitbrain show {group}`")
    if len(sides) == 1 and is_bare and group_by is None and not lost:
        raise nothing_to_compare(store, sides[0].runs[0])
    verify_ended_runs(run for side in sides for run in side.runs)
    full, requested = shown.get("full", False), bool(shown["metrics"] or shown["every"] or shown["labels"])
    comparison = compare_sides(
        sides,
        metrics=shown["metrics"],
        every=shown["every"],
        labelled=shown["labels"],
        with_shift=full and not as_markdown,
        with_identical=full or requested,
        pooled=shown.get("pool", False),
    ).with_lost(lost)
    comparison = comparison.with_baseline(
        is_chosen=is_baseline_chosen(sides, names, baseline=baseline, filters=filters)
    )
    if sort := shown.get("sort"):
        comparison = comparison.with_sort(sort)
        shown_table(comparison)  # an unknown key is refused before anything is written
    options = Options(
        default_store=store.resolve() if is_default_store(store) else None,
        metrics=shown["metrics"],
        flags=[flag for name, flag in FLAGS.items() if shown.get(name)],
        group_by=group_by,
        baseline=baseline,
        splits_a_group=len(names) <= 1 and filters == NO_FILTER,
    )
    gate = gate_of(comparison, fail_on, options) if fail_on else None
    if junit_file is not None:
        with writing(junit_file):
            write_output(junit_file, [junit(comparison, gate)])

    def view(out: Console) -> None:
        if as_markdown:
            out.file.write(markdown(comparison, gate, full=full, requested=requested))
        else:
            print_comparison(out, comparison, gate, full=full, requested=requested)

    document = document_of(comparison, gate) if is_json_output() else {}
    return Answer(document, view, NOT_OK if gate and not gate.ok else OK)


def _refuse_unreadable_runs(store: Path) -> None:
    """Raise StoreError if the store has a run that can't be read. It may match the filters, and be the worse one."""
    for entry in entries(store):
        if entry.state == "unreadable":
            raise StoreError(entry.problem)
