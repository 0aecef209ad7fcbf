"""Finds the plans that `splitbrain why` repeats: those of a file, of a stored run, or of a stored group."""

from collections.abc import Sequence
from pathlib import Path

from msgspec.structs import replace

from splitbrain.cluster.fabric_table import FABRIC_TABLE, SIMULATOR
from splitbrain.experiments.cli.kept_code import use_kept_code
from splitbrain.experiments.cli.show_group import has_one_cell, has_table, of_variant
from splitbrain.experiments.cli.tools.replay_flight import fabric_of
from splitbrain.experiments.cli.tools.timed_run import timed_run_of
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.abilities import require
from splitbrain.experiments.define.plan.repeatable import why_not_repeatable
from splitbrain.experiments.define.plan.scenarios import scenario_of
from splitbrain.experiments.define.plan.short_names import by_short_name
from splitbrain.experiments.define.selection import only_name
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.run.request import Changes, RunRequest, plans_of
from splitbrain.experiments.run.rerun_notes import Original, Originals, RunName
from splitbrain.experiments.run.trial import why_not_repeated
from splitbrain.experiments.text.bad_request import BadRequest
from splitbrain.experiments.views.terminal.output import warn

CHOOSE_CELL = "choose a result with --scenario, or run it and give `why` the group"


def is_about_cell(runs: Sequence[StoredRun], changes: Changes) -> bool:
    """Whether some runs are a table of scenarios, of which a cell must be chosen."""
    if (variant := only_name("--variant", changes.variant)) and runs and has_one_cell(runs, variant):
        return True
    return len({_selector(run.plan) for run in runs if run.plan.chaos}) > 1 and has_table(runs)


def plans_to_repeat(
    target: str, runs: Sequence[StoredRun], store: Path, changes: Changes
) -> tuple[str, dict[str, list[Plan]], Originals]:
    """The file or the run that gives the first plan, each design's plans that have faults, and their stored runs.

    `runs` are the `stored_runs` of the target. Raises as `plans_of`.
    """
    if runs:
        source, request = _of_runs(target, runs, store, changes)
    else:
        source, request = target, _of_file(target, store, changes)
    for warning in request.revision_warnings:
        warn(warning)
    plans = request.plans
    if plans[0].order is not None:
        source = timed_run_of(target)
        request = plans_of(source, store, changes)
        plans = request.plans[:1]

    first = next((plan for plan in plans if plan.chaos and _selector(plan) == _selector(plans[0])), plans[0])
    _require_repeatable(first, target)
    if (fabric := fabric_of(source if runs else target, store)) != SIMULATOR:
        title = FABRIC_TABLE[fabric].title
        warn(f"{target} ran on {title}: these runs of its plan are simulated, so metrics and results may differ")
    return source, _by_design(_of_scenario(_selector(first), plans)), request.originals


def _of_runs(target: str, runs: Sequence[StoredRun], store: Path, changes: Changes) -> tuple[str, RunRequest]:
    """The folder of the first run, and the plans of the last group; if any has faults, only such plans."""
    if variant := only_name("--variant", changes.variant):
        runs = of_variant(target, runs, variant)
    group = runs[-1].origin.group
    if any(run.origin.group != group for run in runs):
        warn(f"{target} names runs of several groups; this is about the last, {group}")
    runs = sorted((run for run in runs if run.origin.group == group), key=lambda run: run.plan.place)
    first, *others = [run.path for run in runs if run.plan.chaos] or [run.path for run in runs]
    use_kept_code(str(first), store, *others)
    changes = replace(changes, variant=None)
    plans: list[Plan] = []
    originals: dict[RunName, Original] = {}
    for folder in (first, *others):
        request = plans_of(str(folder), store, changes)
        plans.append(request.plans[0])
        originals.update(request.originals)
    return str(first), RunRequest(plans, None, originals=originals)


def _of_file(target: str, store: Path, changes: Changes) -> RunRequest:
    """Here `--variant` also takes the name that a point of the matrix has above its table."""
    use_kept_code(target, store)
    try:
        return plans_of(target, store, changes)
    except BadRequest:
        variant = only_name("--variant", changes.variant)
        designs = _by_design(plans_of(target, store, replace(changes, variant=None)).plans) if variant else {}
        if variant not in designs:
            raise
        return RunRequest(designs[variant], None)


def _of_scenario(selector: str, plans: Sequence[Plan]) -> list[Plan]:
    """Those that have faults and can be repeated. It warns if another scenario has any."""
    repeatable = [plan for plan in plans if plan.chaos and not why_not_repeatable(plan)]
    chosen = [plan for plan in repeatable if _selector(plan) == selector]
    if len(chosen) < len(repeatable):
        warn(f"this is about the scenario {selector}; choose another with --scenario")
    return chosen


def _by_design(plans: Sequence[Plan]) -> dict[str, list[Plan]]:
    return by_short_name(plans, lambda plan: plan)


def _selector(plan: Plan) -> str:
    scenario = scenario_of(plan)
    return scenario.selector if scenario else ""


def _require_repeatable(plan: Plan, target: str) -> None:
    require(plan, "repeat", "why", "run it with and without a fault as variants, and use `splitbrain compare`")
    if plan.order is not None:
        raise BadRequest(
            f"{target} holds an interleaving (`order`), not a schedule of faults; `splitbrain replay` shows its steps"
        )
    if not plan.chaos:
        remedy = CHOOSE_CELL if scenario_of(plan) else "there is nothing to leave out"
        raise BadRequest(f"{target} has no fault in its schedule; {remedy}")
    if (reason := why_not_repeated(plan)) is not None:
        raise BadRequest(f"{reason}, so two runs differ by chance too; use `splitbrain compare` on many runs of each")
