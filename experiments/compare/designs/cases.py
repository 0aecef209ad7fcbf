"""Divides the runs of each design into *cases*: one for each failure that it ran under, at each place.

A *failure* is a scenario with faults, such as `machine down`, or a variant that differs only in its faults.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from splitbrain.experiments.define.plan.scenarios import has_fault_variants, row_title, scenario_of
from splitbrain.experiments.results.harms.cells.design_cell import DesignCell, at_the_end
from splitbrain.experiments.results.harms.cells.matching import matched_rows
from splitbrain.experiments.results.harms.cells.step_titles import titles_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.store import StoredRun, Summary


class Case(NamedTuple):
    """The runs of a side under one failure at one place, one for each seed. Without scenarios, a side has one case."""

    failure: str  # its title; without scenarios, the titles of all steps
    is_calm: bool  # whether it is the case without a fault
    runs: Sequence[Run]
    at_the_end: DesignCell  # their checks and losses

    @property
    def summaries(self) -> list[Summary]:
        return [summary for _, summary in self.runs]


def cases_by_letter(runs_by_letter: Mapping[str, Sequence[StoredRun]]) -> dict[str, list[Case]]:
    """Each side's cases: one for each failure, or a single one if all its runs have the same schedule."""
    all_plans = [run.plan for runs in runs_by_letter.values() for run in runs]
    variants_are_failures = has_fault_variants(all_plans)
    cases: dict[str, list[Case]] = {}
    sides_with_one_schedule: dict[str, list[Run]] = {}
    for letter, stored_runs in runs_by_letter.items():
        runs_of_failures = _split_by_failure(stored_runs, variants_are_failures=variants_are_failures)
        if len(runs_of_failures) == 1:
            sides_with_one_schedule[letter] = runs_of_failures[0]
        else:
            cases[letter] = [_case_of_failure(runs) for runs in runs_of_failures]
    if sides_with_one_schedule:
        titles = ", ".join(titles_of(matched_rows([run for runs in sides_with_one_schedule.values() for run in runs])))
        for letter, runs in sides_with_one_schedule.items():
            cases[letter] = [Case(titles, not runs[0].plan.chaos, runs, at_the_end(runs))]
    return cases


def _split_by_failure(runs: Sequence[StoredRun], *, variants_are_failures: bool) -> list[list[Run]]:
    """The runs that have a summary, in one list for each scenario and place, or for each variant that is a failure."""
    runs_by_failure: dict[str, list[Run]] = {}
    for run in runs:
        if not run.summary:
            continue
        if scenario := scenario_of(run.plan):
            failure = f"{scenario.selector} {scenario.setup}"
        elif variants_are_failures:
            failure = str(run.plan.variant)
        else:
            failure = ""  # all runs go into one list
        runs_by_failure.setdefault(failure, []).append(Run(run.plan, run.summary))
    return list(runs_by_failure.values())


def _case_of_failure(runs: Sequence[Run]) -> Case:
    """The case of the runs of one scenario, or of one variant that is a failure."""
    plans = [plan for plan, _ in runs]
    first_plan = plans[0]
    if scenario := scenario_of(first_plan):
        title = row_title(plans)
        # A baseline with a setup has other settings than the design, so it can't stand for the design.
        is_calm = scenario.is_calm or (scenario.is_baseline and not scenario.setup)
    else:
        title = str(first_plan.variant)
        is_calm = not first_plan.chaos
    return Case(title, is_calm, runs, at_the_end(runs))
