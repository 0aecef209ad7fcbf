"""`splitbrain why`: repeat a run without each fault in turn, and then under each change that may help."""

import sys
import tempfile
from collections.abc import Mapping, Sequence
from itertools import chain
from pathlib import Path

import click
import msgspec

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.cli.kept_code import current_code_option
from splitbrain.experiments.cli.last_group import last_group
from splitbrain.experiments.cli.rerun_warnings import with_notes
from splitbrain.experiments.cli.tools.why_advice import Subject, advised, print_harms
from splitbrain.experiments.cli.tools.why_plans import is_about_cell, plans_to_repeat
from splitbrain.experiments.cli.tools.why_subject import of_cell, of_run
from splitbrain.experiments.cli.tools.why_view import document_of, print_tables
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.selection import Selection, only_name
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.run.named_runs import refuse_sets, stored_runs
from splitbrain.experiments.run.request import Changes
from splitbrain.experiments.run.rerun_notes import notes_on_reruns
from splitbrain.experiments.tools.debug.advice.reruns import Reruns
from splitbrain.experiments.tools.search.counterexample.omissions import Omissions
from splitbrain.experiments.tools.search.counterexample.why_table import MOST_SEEDS, WhyTable, table_of
from splitbrain.experiments.views.terminal.fitting import print_lines
from splitbrain.experiments.views.terminal.output import Answer, answering, console, is_json_output, store_option
from splitbrain.experiments.views.terminal.whole_number import WholeNumber


@click.command(name="why")
@click.argument("target", metavar="[NAME]", required=False)
@click.option("--variant", multiple=True, help="Analyse only this variant.")
@click.option(
    "--scenario", multiple=True, metavar="NAME[@PLACE]", help="Analyse this scenario; by default at its worst target."
)
@click.option(
    "--set", "sets", multiple=True, metavar="PATH=VALUE", help="Override one value of the file; may be repeated."
)
@click.option("--no-changes", is_flag=True, help="Stop after the table: skip the reruns that try changes.")
@click.option("--jobs", type=WholeNumber(1), help="The number of parallel runs; by default one per core.")
@current_code_option
@store_option
@answering
def why(
    target: str | None,
    store: Path,
    *,
    variant: Selection = None,
    scenario: Selection = None,
    sets: tuple[str, ...] = (),
    no_changes: bool = False,
    jobs: int | None = None,
) -> Answer:
    """Repeat a run without each step to measure its impact. Then try changes that may reduce the impact.

    NAME is anything that `show` takes, by default the last group. It may also be a plan.json or an experiment file;
    include the file's extension if stored runs have the same name. Each design gets a table over at most five seeds,
    and changes are tried for the first design. With scenarios, one result is analysed, by default the worst one of a
    stored group. The runs are simulated, and not stored.

    \b
    splitbrain run raft-under-partition
    splitbrain why
    """
    variant, scenario = only_name("--variant", variant), only_name("--scenario", scenario)
    changes = Changes(fabric=SIMULATOR, sets=sets, variant=variant, scenario=scenario)
    target = last_group(store) if target is None else target
    runs = stored_runs(target, store)
    if runs and sets:
        raise refuse_sets(target)
    stderr = console(sys.stderr)
    with tempfile.TemporaryDirectory(prefix="splitbrain-why-") as folder:
        reruns = Reruns(Path(folder), jobs, lambda line: stderr.print(f"running {line}", soft_wrap=True))
        if scenario is not None or is_about_cell(runs, changes):
            subject = of_cell(target, runs, store, changes, reruns)
            designs = {subject.title: [subject.plan]} if subject.plan else {}
            tables = _tables(designs, reruns) if subject.plan and subject.plan.chaos else {}
            document = {}
        else:
            source, designs, originals = plans_to_repeat(target, runs, store, changes)
            tables = _tables(designs, reruns)
            first = next(iter(designs))
            attribution = tables[first].found[0]
            subject = of_run(designs[first][0], source, store, changes, reruns)
            subject = subject._replace(behind_losses=attribution.labels_behind_losses(), originals=originals)
            document = msgspec.to_builtins(attribution)
        repeated = chain.from_iterable(plans[:MOST_SEEDS] for plans in designs.values())
        notes = notes_on_reruns(subject.originals, ((plan, reruns.digest_of(plan)) for plan in repeated))
        if not is_json_output():  # now, so that it can be read while the changes are tried
            _print_diagnosis(tables, subject, no_changes=no_changes)
        advice = advised(subject, reruns, no_changes=no_changes)
    document["designs"] = [document_of(design, table) for design, table in tables.items()]
    return with_notes(Answer(document | advice.document, advice.view), notes)


def _tables(designs: Mapping[str, Sequence[Plan]], reruns: Reruns) -> dict[str, WhyTable]:
    """The table of each design. Raises the error that ends any of the runs."""

    def rerun(plan: Plan, label: str) -> Run:
        (ended,) = reruns.of([plan], label)
        if isinstance(ended, Exception):
            raise ended
        return ended

    seeds = {design: [Omissions(plan, rerun) for plan in plans[:MOST_SEEDS]] for design, plans in designs.items()}
    # Most runs are known in advance, and so can use all cores.
    foreseen = [plan for runs in chain.from_iterable(seeds.values()) for plan in runs.foreseen_plans]
    reruns.of(foreseen, "with all steps, and without each")
    return {design: table_of(runs) for design, runs in seeds.items()}


def _print_diagnosis(tables: dict[str, WhyTable], subject: Subject, *, no_changes: bool) -> None:
    out = console(sys.stdout)
    print_tables(out, tables)
    if sum(len(table.runs) for table in tables.values()) <= 1:
        print_harms(out, subject)
    if len(tables) > 1 and not no_changes:
        print_lines(out, [f"Changes are for {next(iter(tables))}; choose another design with --variant."])
