"""A run with its summary, and its *calm* run, which is one of the same design and seed without faults."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import NamedTuple, Protocol

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.scenarios import design_of, scenario_of
from splitbrain.experiments.define.scenario import is_under_chaos
from splitbrain.experiments.results.store import Summary
from splitbrain.experiments.results.store.harms import Impact


class Run(NamedTuple):
    """What was to be run, and what came of it."""

    plan: Plan
    summary: Summary

    @property
    def impact(self) -> Impact:
        """All that its summary says about its users; empty if its harms were not measured."""
        return self.summary.impact or Impact()


class HasSummary(Protocol):
    """A struct such as a stored run, a finished run, or a row of a sweep."""

    @property
    def plan(self) -> Plan: ...
    @property
    def summary(self) -> Summary | None: ...


def runs_with_summaries(runs: Iterable[HasSummary]) -> list[Run]:
    """The plan and the summary of each run that has one."""
    return [Run(run.plan, run.summary) for run in runs if run.summary]


def calm_runs(runs: Sequence[Run]) -> list[Run | None]:
    """For each run with faults, the first complete one among them of its design, setup and seed without any; else None.

    That is the calm scenario, or else a variant that differs only by having no schedule.
    """
    calm_by_design: dict[Hashable, Run] = {}
    for plan, summary in runs:
        if _is_calm(plan) and summary.state == "complete":
            calm_by_design.setdefault(_design(plan), Run(plan, summary))
    return [None if _is_calm(plan) else calm_by_design.get(_design(plan)) for plan, _ in runs]


def _design(plan: Plan) -> Hashable:
    """What is equal in runs that differ only in their faults. Settings are in it as text, so that it can be a key."""
    if scenario := scenario_of(plan):
        return plan.experiment, plan.fabric, str((design_of(plan), scenario.setup)), plan.seed
    settings = sorted((path, str(value)) for path, value in plan.params.items() if not is_under_chaos(path))
    base = plan.cluster, plan.parts, plan.workloads  # a file may have changed between two groups
    return plan.experiment, plan.fabric, str((settings, base)), plan.seed


def _is_calm(plan: Plan) -> bool:
    """Whether a run has no faults: by its scenario, or else by having no schedule and no chosen order of messages."""
    if scenario := scenario_of(plan):
        return scenario.is_calm or scenario.is_baseline
    return not plan.chaos and plan.order is None
