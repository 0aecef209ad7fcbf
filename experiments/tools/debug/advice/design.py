"""The experiment file behind a run. A change is applied to it as `--set` would, so what is tried can be pasted."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

import msgspec

from splitbrain.cluster.fabric_table import SIMULATOR
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.all_settings import with_all_settings
from splitbrain.experiments.define.plan.plan_trees import sets_of_plan
from splitbrain.experiments.define.plan.scenarios import design_point, scenario_of
from splitbrain.experiments.define.plan.unfold import unfold
from splitbrain.experiments.define.plan.user_files import user_files
from splitbrain.experiments.define.spec import InvalidFile, Spec, overrides
from splitbrain.experiments.define.spec.document import Tree
from splitbrain.experiments.define.spec.load import read_extended, spec_of, with_overrides
from splitbrain.experiments.define.spec.models import ExperimentFile, file_model
from splitbrain.experiments.define.spec.points import combinations, has_scenarios
from splitbrain.experiments.define.spec.scenarios.cases import KEY
from splitbrain.experiments.define.spec.scenarios.grid import ANY_DURATION
from splitbrain.experiments.define.spec.scenarios.rows import WAIT, longest_wait_ns, rows_of
from splitbrain.experiments.define.spec.scenarios.times import times_of
from splitbrain.experiments.define.spec.setting_text import duration_text
from splitbrain.experiments.define.spec.warning_table import Warn


class Plans(NamedTuple):
    """A design's plans for one seed."""

    faulty: Plan
    calm: Plan | None = None  # the plan without faults, against which `faulty` is measured


@dataclass(frozen=True)
class Design:
    """A run's plan together with the file that gives it, so that the plan can be made again with other settings."""

    path: Path
    tree: Tree
    sets: Mapping[str, str]  # of the command that made the run
    plan: Plan

    @cached_property
    def _spec(self) -> Spec:
        return self._spec_with({})

    @cached_property
    def plans(self) -> Plans | None:
        """The plans of the unchanged design; None if the file does not give the run. Raises InvalidFile."""
        plans = self._plans_in(self._spec)
        if plans and _fault_and_design(plans.faulty) == _fault_and_design(self.plan):
            return plans
        return None

    @property
    def file(self) -> ExperimentFile:
        """The run's settings."""
        wanted = (self.plan.variant, self.plan.matrix)
        file: ExperimentFile = next(
            point.file for point in self._spec.points if (point.variant, point.matrix) == wanted
        )
        return file

    def sets_for(self, values: Mapping[str, str]) -> dict[str, str]:
        """The `--set` values that change only this variant, and keep the times of the faults."""
        variant = self.plan.variant
        if variant and "." in variant:  # a dotted path can't name it
            inside = ", ".join(f"{path}: {text}" for path, text in values.items())
            return {overrides.VARIANTS: f"{{{variant}: {{{inside}}}}}"} | self._pinned_wait
        prefix = f"{overrides.VARIANTS}.{variant}." if variant else ""
        return {prefix + path: text for path, text in values.items()} | self._pinned_wait

    def changed(self, values: Mapping[str, str]) -> Plans | None:
        """The plans with other settings; None if those are invalid or have no effect, or change the fault or model."""
        try:
            spec = self._spec_with(self.sets_for(values))
        except InvalidFile:
            return None
        plans = self._plans_in(spec)
        if plans is None:
            return None
        idle_before = {warning.path for warning in self._spec.idle}  # the settings that have no effect
        if any(warning.path not in idle_before for warning in spec.idle):
            return None
        if _against_model(spec) - _against_model(self._spec):
            return None
        fault, design = _fault_and_design(plans.faulty)
        old_fault, old_design = _fault_and_design(self.plan)
        return plans if fault == old_fault and design != old_design else None

    @cached_property
    def _pinned_wait(self) -> dict[str, str]:
        """The `--set` value that keeps `longest_wait` as it is; empty if the faults' times don't depend on settings.

        Scenarios with places take their times from the longest timeout of the designs. A change of that timeout would
        otherwise move the fault too, and the runs could not be compared.
        """
        tree = with_overrides(self.tree, self.sets)
        if not has_scenarios(tree) or longest_wait_ns(tree):
            return {}
        if not any(KEY in row.tree.keys for row in rows_of(tree)):
            return {}
        designs = combinations(self.tree, self.sets, self.plan.variant)
        trees = (overrides.merged(combination.tree, ANY_DURATION) for combination in designs)
        files = [file_model().model_validate(design_tree.plain()) for design_tree in trees]
        wait_ns = times_of(files).wait
        return {f"{overrides.SCENARIOS}.{WAIT}": duration_text(wait_ns)}

    def _spec_with(self, sets: Mapping[str, str]) -> Spec:
        return spec_of(self.tree, self.path, {**self.sets, **sets}, chosen=self.plan.variant)

    def _plans_in(self, spec: Spec) -> Plans | None:
        """The plans of a spec that have the run's variant and point, with its seed; None if the spec lacks them."""
        points = tuple(point for point in spec.points if point.variant == self.plan.variant)
        plans = unfold(msgspec.structs.replace(spec, points=points), fabric=SIMULATOR)
        if not plans:
            return None
        # The run's seed need not be in the file. Then the plans of the file's first seed get it.
        seed = self.plan.seed if any(plan.seed == self.plan.seed for plan in plans) else plans[0].seed
        of_design = []
        for plan in plans:
            if plan.seed == seed and design_point(plan) == design_point(self.plan):
                of_design.append(msgspec.structs.replace(plan, seed=self.plan.seed))
        calm = next((plan for plan in of_design if is_calm_for(plan, self.plan)), None)
        for plan in of_design:
            if plan.matrix == self.plan.matrix:
                return Plans(plan, calm)
        return None


def _against_model(spec: Spec) -> set[str]:
    """The paths of the settings with which Raft runs without the model of etcd."""
    return {warning.path for warning in spec.warnings if warning.name == Warn.ETCD_MODEL.label}


def is_calm_for(plan: Plan, other: Plan) -> bool:
    """Whether a plan is a scenario without faults, with the same setup as another plan of its design."""
    scenario, other_scenario = scenario_of(plan), scenario_of(other)
    if not scenario or not other_scenario:
        return False
    return (scenario.is_calm or scenario.is_baseline) and scenario.setup == other_scenario.setup


def design_in(path: Path, plan: Plan, sets: Mapping[str, str] | None = None) -> Design | None:
    """A plan's design; None unless the file gives that plan.

    Args:
        sets: the `--set` values that made the plan. None if the file is a stored run's copy: then the plan's `params`
            have them.
    """
    if sets is not None:  # without those that only other variants got
        sets = {setting: text for setting, text in sets.items() if setting in plan.params}
    # The working folder comes last, since it may have other code under the same name.
    folders = [path.parent] if sets is not None else [*_folders_of_code(plan), Path()]
    for folder in folders:
        with suppress(InvalidFile):
            tree = read_extended(path, folder=folder)
            design = Design(path, tree, _sets_of(plan, tree) if sets is None else sets, plan)
            if design.plans:
                return design
    return None


def _folders_of_code(plan: Plan) -> Sequence[Path]:
    """The folders in which the file may have been, which a run does not record: those of its code, and above."""
    return list(dict.fromkeys(folder for path in user_files([plan]).named for folder in path.parents[:2]))


def _sets_of(plan: Plan, tree: Tree) -> dict[str, str]:
    """The `--set` values that made a plan."""
    return {path: text for path, text in sets_of_plan(tree, plan).items() if path not in plan.matrix}


def _fault_and_design(plan: Plan) -> tuple[object, object]:
    """The two parts of a plan that are compared: its faults with their times, and its design.

    They pass through JSON, and get the settings that they omit, so that a stored plan equals a new one.
    """
    plan = with_all_settings(plan)
    fault = (plan.chaos, plan.duration_ns, plan.warm_up_ns)
    design = (plan.cluster, plan.parts, plan.workloads, plan.check)
    plain_fault, plain_design = msgspec.json.decode(msgspec.json.encode((fault, design)))
    return plain_fault, plain_design
