"""What a design is, apart from its seeds: its settings, faults and code, as texts by their dotted paths.

A *design* is what runs have in common apart from their seed and scenario, and a *group* is the runs of one command.
"""

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.experiments.compare.sides.pairing import sides_by
from splitbrain.experiments.compare.sides.parameters import derived_clients
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.parameters import flat_parameters_of
from splitbrain.experiments.define.plan.scenarios import design_of, design_point, scenario_of, setup_of
from splitbrain.experiments.define.plan.seed_axis import OF_SEEDS, without_seed_axis
from splitbrain.experiments.define.plan.setting_texts import FAULTS, setting_text, setting_texts
from splitbrain.experiments.define.scenario import is_under_chaos
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.program_hashes import kept_hashes
from splitbrain.experiments.results.store.user_code import code_hashes

CODE = "code."  # before the name of one of the user's files
HASH_DIGITS = 7


class Setup(NamedTuple):
    """One design in one group."""

    experiment: str
    variant: str
    fabric: str
    group: str
    axes: Mapping[str, Any]  # its point in the matrix, as written
    settings: Mapping[str, str]
    inherited: Collection[str]  # the settings that come from a preset, which `like` names
    details: Mapping[str, str]  # splitbrain's own version, and the steps of scenarios, which follow from the settings


def setups_of(runs: Sequence[StoredRun]) -> dict[str, Setup]:
    """The setup of each design among some runs, by `design_of`."""
    designs = sides_by(runs, lambda plan: design_of(without_seed_axis(plan)))
    return {design.name: setup_of_design(design.runs) for design in designs}


def setup_of_design(runs: Sequence[StoredRun]) -> Setup:
    """The setup of runs that differ only in their seed and scenario."""
    first = min(runs, key=lambda run: bool(setup_of(run.plan)))  # some scenarios change a setting
    plan = first.plan
    origin = first.origin
    has_one_point = all(run.plan.matrix == plan.matrix for run in runs)
    point = plan.matrix if has_one_point else design_point(plan)
    settings = settings_of(plan) | code_of(first.path)
    details = {"splitbrain": origin.versions.get("splitbrain", ""), "commit": (origin.commit or "")[:HASH_DIGITS]}
    if scenario_of(plan):
        settings = {path: text for path, text in settings.items() if not _is_of_scenario(path)}
        settings[FAULTS] = "scenarios"
        details |= _steps_of_scenarios(runs)
    return Setup(
        experiment=plan.experiment,
        variant=plan.variant or "",
        fabric=plan.fabric,
        group=origin.group,
        axes={path: value for path, value in point.items() if path not in OF_SEEDS},
        settings=settings,
        inherited={path for like in plan.likes or () for path in like.inherited},
        details=details,
    )


def settings_of(plan: Plan) -> dict[str, str]:
    """All settings of a plan. A number of clients that follows from the others is no difference."""
    return setting_texts(plan) | derived_clients(plan)


def owner_of(path: str) -> str | None:
    """The setting that gives another its meaning: a Raft's `pre_vote` says nothing about a system that has none.

    It is `system` for `system.raft.pre_vote`, and `workload.kv` for `workload.kv.rate`. A file of code is its own
    owner, and a setting that every design has, such as `duration`, has None.
    """
    parts = path.split(".")
    if is_under_chaos(path):
        return FAULTS
    if parts[0] in ("system", "final") and len(parts) > 1:
        return parts[0]
    if parts[0] == "workload" and len(parts) == 2:
        return "workload"
    if len(parts) > 2 and (parts[0] in ("workload", "services") or parts[:2] == ["cluster", "latency"]):
        return ".".join(parts[:2])
    if parts[0] == "check_options":
        return "check"
    return path if path.startswith(CODE) else None


def code_of(folder: Path) -> dict[str, str]:
    """A short hash of each of the user's files and programs in a run's folder, by a path such as `code.app.py`."""
    programs = {Path(path).name: digest for path, digest in kept_hashes(folder).items()}
    return {CODE + name: digest[:HASH_DIGITS] for name, digest in (programs | code_hashes(folder)).items()}


def _is_of_scenario(path: str) -> bool:
    return is_under_chaos(path) or path == "duration"


def _steps_of_scenarios(runs: Sequence[StoredRun]) -> dict[str, str]:
    """The schedule and the duration at the first place of each scenario, by paths such as `scenarios.NAME.0.for`."""
    plans: dict[str, Plan] = {}
    for run in runs:
        if scenario := scenario_of(run.plan):
            plans.setdefault(scenario.name, run.plan)
    steps = {}
    for name, plan in plans.items():
        for path, value in flat_parameters_of(plan).items():
            if _is_of_scenario(path):
                steps[f"scenarios.{name}.{path.removeprefix('chaos.')}"] = setting_text(value)
    return steps
