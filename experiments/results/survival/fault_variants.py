"""Lets screens and pages read variants that differ only in their faults as scenarios. Data keeps them as variants."""

from collections.abc import Sequence

from msgspec.structs import replace

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import has_fault_variants
from splitbrain.experiments.define.scenario import ScenarioPlan
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.survival.builder import survival_of
from splitbrain.experiments.results.survival.table import Survival


def shown_survival(runs: Sequence[Run]) -> Survival | None:
    """The table that a screen or page shows of a group, if any."""
    if not has_fault_variants([plan for plan, _ in runs]):
        return survival_of(runs)
    return survival_of(Run(as_scenario(plan), summary) for plan, summary in runs)


def as_scenario(plan: Plan) -> Plan:
    """The plan with its variant as its scenario."""
    name = str(plan.variant)
    scenario = ScenarioPlan(name=name, title=name, is_calm=not plan.chaos)
    return replace(plan, variant=None, scenario=scenario, matrix=plan.matrix | scenario.point)
