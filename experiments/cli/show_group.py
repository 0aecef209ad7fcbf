"""`splitbrain show GROUP`: several runs side by side."""

from collections.abc import Mapping, Sequence
from typing import TypeVar

from rich.console import Console

from splitbrain.experiments.define.plan.scenarios import RETITLED, design_of
from splitbrain.experiments.define.scenario import OWN, UNTITLED
from splitbrain.experiments.pipeline.ending import ending_of
from splitbrain.experiments.pipeline.group_answer import group_document, judged_together
from splitbrain.experiments.pipeline.scenarios import harm_table
from splitbrain.experiments.pipeline.screens import print_runs
from splitbrain.experiments.results.calm_runs import measured_together, with_harms_of
from splitbrain.experiments.results.harms.runs import runs_with_summaries
from splitbrain.experiments.results.overview.stopped_runs import with_metrics
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.lost import lost_runs
from splitbrain.experiments.results.store.naming import some
from splitbrain.experiments.results.survival.fault_variants import shown_survival
from splitbrain.experiments.results.survival.names import design_names
from splitbrain.experiments.results.survival.table import Place, Survival
from splitbrain.experiments.run.execute import Finished
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.text.near_words import did_you_mean
from splitbrain.experiments.views.scenarios.markdown import group_lines
from splitbrain.experiments.views.tables.markdown import paragraphs
from splitbrain.experiments.views.terminal.group_view import runs_by_variant
from splitbrain.experiments.views.terminal.output import Answer, is_json_output
from splitbrain.experiments.views.terminal.run_view import print_metrics
from splitbrain.experiments.views.terminal.survival_screen import gravest_place

_Choice = TypeVar("_Choice")


def show_group(name: str, runs: Sequence[StoredRun], *, labels: bool = False, only: Sequence[StoredRun] = ()) -> Answer:
    """Show the runs of a group or tag, and name those that are lost.

    Args:
        labels: add a table of all metrics.
        only: those of the runs to show; by default all.
    """
    lost, stored = lost_runs(runs), _with_distinct_names(_without_repeated(only or runs))
    opened = list(map(with_metrics, stored))
    runs = measured_together(opened)
    done = _as_stored(opened, runs)
    groups = {run.origin.group for run in runs}
    name = groups.pop() if len(groups) == 1 else name  # unlike @last-group, an id does not change later
    is_complete = not lost and all(run.state == "complete" for run in runs)
    # Like each run, a group keeps the result that it had by its stored metrics.
    judged = [before if before.state == "complete" else after for before, after in zip(stored, opened, strict=True)]
    judgement = judged_together(_as_stored(judged, runs), whole=is_complete)
    shown = [] if is_json_output() else _finished(runs)
    ending = ending_of(shown)

    def view(out: Console) -> None:
        for run in runs:
            if run.state in ("running", "cut off"):
                out.print(f"run {run.origin.run} is {run.state}; it has not been checked")
        print_runs(out, shown, name, judgement, total=len(runs), is_full=True, ending=ending)
        if labels:
            out.print()
            print_metrics(out, runs_by_variant(shown), labels=True)
        for line in lost:
            out.print(f"lost: {line}", soft_wrap=True)

    return Answer(group_document(done, name, judgement) | {"lost": lost}, view)


def _with_distinct_names(runs: list[StoredRun]) -> list[StoredRun]:
    """A tag may hold runs from before and after a change, which are different designs."""
    if len({run.origin.group for run in runs}) == 1:
        return runs
    from splitbrain.experiments.compare.sides.apart import with_distinct_names  # lazy: one group needs no `compare`

    return with_distinct_names(runs)


def show_markdown(name: str, runs: Sequence[StoredRun]) -> Answer:
    """Show a group's table of scenarios in Markdown."""
    done = _finished(measured_together(_with_distinct_names(list(runs))))
    lost = paragraphs(f"Lost: {one}" for one in lost_runs(runs))
    table = _table(name, runs, "--markdown")
    lines = [*group_lines(table, harm_table(table)), *ending_of(done).markdown(), *lost]
    return show_group(name, runs)._replace(view=lambda out: print(*lines, sep="\n", file=out.file))


def of_variant(name: str, runs: Sequence[StoredRun], variant: str) -> list[StoredRun]:
    """The runs of a variant, or of one of its points in a matrix. Raises BadRequest."""
    by_name: dict[str, list[StoredRun]] = {}
    designs = design_names([run.plan for run in runs])
    for run in runs:
        for called in filter(None, dict.fromkeys((run.plan.variant, designs[design_of(run.plan)]))):
            by_name.setdefault(called, []).append(run)
    if variant not in by_name:
        raise BadRequest(f"--variant {variant}: {name} has no such variant; {did_you_mean(variant, by_name)}")
    return by_name[variant]


def has_table(runs: Sequence[StoredRun]) -> bool:
    """Whether some runs are shown as a table of scenarios."""
    return _survival(runs) is not None


def has_one_cell(runs: Sequence[StoredRun], variant: str) -> bool:
    """Whether a group has a table of one scenario, in which a variant alone selects a cell."""
    table = _survival(runs)
    return table is not None and variant in table.designs and len(table.rows) == 1


def cell_and_run(
    name: str, runs: Sequence[StoredRun], variant: str | None, scenario: str | None
) -> tuple[Survival, StoredRun]:
    """A table with only one cell, and the run that stands for it or for one of its places. Raises BadRequest."""
    table = _table(name, runs, "--scenario")
    column = _chosen("--variant", variant, {design: index for index, design in enumerate(table.designs)})
    places: dict[str, tuple[str, Place]] = {}
    for row in table.rows:
        if worst := row.cells[column].gravest:
            places[row.name] = row.name, worst
            places |= {f"{row.name}@{one.name}": (row.name, one) for one in row.cells[column].places if one.name}
    stored_titles = [*RETITLED, (OWN, UNTITLED)]
    titled = [(row.name, row.title) for row in table.rows] + stored_titles
    selector = next((row for row, title in titled if scenario == title and scenario not in places), scenario)
    row_name, place = _chosen("--scenario", selector, places)
    _, summary = place.shown
    run = next(run for run in runs if run.origin.run == summary.run)
    return table.only(column, row_name), with_harms_of(run, summary)


def gravest_cell_in(name: str, runs: Sequence[StoredRun], variant: str | None) -> tuple[str, str]:
    """The design and the scenario of the cell that the group's screen names, or of a variant's. Raises BadRequest."""
    table = _table(name, runs, "--scenario")
    if variant is not None:
        _chosen("--variant", variant, dict.fromkeys(table.designs))
    design, selector, _ = gravest_place(table, variant)
    return design, selector


def _chosen(option: str, name: str | None, choices: Mapping[str, _Choice]) -> _Choice:
    if name is None and len(choices) > 1:
        raise BadRequest(f"a single result needs {option} too, with one of: {some(choices)}")
    if name is not None and name not in choices:
        raise BadRequest(f"{option} {name}: the table has no such result; {did_you_mean(name, list(choices))}")
    return choices[min(choices) if name is None else name]


def _survival(runs: Sequence[StoredRun]) -> Survival | None:
    done = _finished(measured_together(_without_repeated(runs)))
    return shown_survival(runs_with_summaries(done))


def _table(name: str, runs: Sequence[StoredRun], option: str) -> Survival:
    if table := _survival(runs):
        return table
    raise BadRequest(f"{option} needs a group that ran under several scenarios, and {name} did not; leave it out")


def _without_repeated(runs: Sequence[StoredRun]) -> list[StoredRun]:
    """A group of scenarios that was resumed also holds the partial runs that it has repeated since."""
    complete = [run.plan for run in runs if run.state == "complete" and run.plan.scenario]
    return [run for run in runs if run.state == "complete" or run.plan not in complete]


def _as_stored(opened: Sequence[StoredRun], measured: Sequence[StoredRun]) -> list[Finished]:
    """The runs for JSON: as they were given, but with their measured harms."""
    runs = [with_harms_of(run, other.summary) for run, other in zip(opened, measured, strict=True)]
    return [
        Finished(path=run.path, plan=run.plan, summary=run.stored_summary, recording=None)
        for run in sorted(runs, key=lambda run: run.plan.place)
        if run.stored_summary is not None
    ]


def _finished(runs: Sequence[StoredRun]) -> list[Finished]:
    return [
        Finished(path=run.path, plan=run.plan, summary=run.summary, recording=None)
        for run in sorted(runs, key=lambda run: run.plan.place)
        if run.summary is not None
    ]
