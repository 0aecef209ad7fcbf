"""Decides which designs meet their expectations, and counts the error budgets that a view shows."""

from collections.abc import Callable, Sequence
from functools import partial
from itertools import chain
from math import inf
from typing import Literal, TypeAlias

from splitbrain.experiments.compare.answer.fabrics import compared_fabrics
from splitbrain.experiments.compare.comparison import Comparison
from splitbrain.experiments.compare.designs.table import short_names_of
from splitbrain.experiments.compare.sides.pairing import Runs, shared_runs, sides_by
from splitbrain.experiments.compare.sides.titles import Names, name_sides
from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.define.plan.plan import matrix_label
from splitbrain.experiments.define.plan.scenarios import design_of, has_fault_variants
from splitbrain.experiments.define.plan.seed_axis import without_seed_axis
from splitbrain.experiments.measure.expect import Expectation
from splitbrain.experiments.measure.expect.limits import with_failures
from splitbrain.experiments.measure.metrics.operations import PER_MILLE
from splitbrain.experiments.results.decision.budget import Budget, allowed_share
from splitbrain.experiments.results.decision.decision import Decision, Result, RunResult, decide
from splitbrain.experiments.results.decision.objectives import Limit, have_same_objectives, limit_of, objectives_of
from splitbrain.experiments.results.harms.runs import Run, runs_with_summaries
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.derived import remembered_of_summaries
from splitbrain.experiments.results.store.lost import lost_runs

Budgets: TypeAlias = Literal["missed", "all"]
"""The results that get their budget. Each reads the history of a run."""


def decision_of_group(runs: Sequence[StoredRun], budgets: Budgets) -> Decision | None:
    """The decision between the designs of one `run` or `sweep`. A group that lacks runs has none."""
    if not any(objectives_of(run.plan) for run in runs) or lost_runs(runs):
        return None
    complete = [run for run in runs if run.state == "complete"]  # a resumed sweep has repeated the others
    sides = sides_by(complete, _design_name_among(complete))
    return _decision([side.runs for side in sides], name_sides(sides), budgets)


def decision_of_comparison(comparison: Comparison, budgets: Budgets) -> Decision | None:
    """The decision between the sides, unless they are one design on two fabrics.

    There is none if a run of theirs is lost or filtered out, since that may be the worst, or if two share a run.
    Nor is there one between groups with other objectives, of which the laxest would win.
    """
    lacks_runs = comparison.lost or any(side.filtered_out for side in comparison.sides)
    if lacks_runs or shared_runs(comparison.sides) or compared_fabrics(comparison):
        return None
    assert comparison.names is not None  # only the parts of a comparison have none
    sides = [comparison.runs[side.letter] for side in comparison.sides]
    plans_by_group: dict[str | None, list[Plan]] = {}
    for run in chain.from_iterable(sides):
        plans_by_group.setdefault(run.origin.group, []).append(run.plan)
    return _decision(sides, comparison.names, budgets) if have_same_objectives(plans_by_group.values()) else None


def _decision(sides: Sequence[Sequence[StoredRun]], names: Names, budgets: Budgets) -> Decision | None:
    """The designs get the names and the order that they have in the table of designs."""
    design_name = _design_name_among([run for runs in sides for run in runs])
    runs_by_design: dict[str, list[Run]] = {}
    for index in names.order:
        runs_by_design |= _titled_designs(names.screen_titles[index], sides_by(sides[index], design_name))
    decision = decide(runs_by_design)
    if decision is None:
        return None
    if len(runs_by_design) == len(sides):
        corner, short_names = short_names_of(names.screen_titles, names.settings)
        decision = decision._replace(
            corner=corner, short_names=dict(zip(names.screen_titles, short_names, strict=True))
        )
    with_budgets = []
    for judged in decision.designs:
        results = {text: _with_budget(result, budgets) for text, result in judged.results.items()}
        with_budgets.append(judged._replace(results=results))
    return decision._replace(designs=with_budgets)


def _design_name_among(runs: Sequence[StoredRun]) -> Callable[[Plan], str]:
    """What tells the designs of some runs apart. Seeds, scenarios and variants that differ only in faults don't."""
    if has_fault_variants([run.plan for run in runs]):
        return lambda plan: matrix_label(plan.matrix)
    return lambda plan: design_of(without_seed_axis(plan))


def _titled_designs(side_title: str, designs: Sequence[Runs]) -> dict[str, list[Run]]:
    """A side with several variants has a design for each, as in `main: raft`."""
    titles = [f"{side_title}: {title}" for title in name_sides(designs).titles] if len(designs) > 1 else [side_title]
    return {title: runs_with_summaries(design.runs) for title, design in zip(titles, designs, strict=True)}


def _with_budget(result: Result, budgets: Budgets) -> Result:
    is_wanted = budgets == "all" or result.holds is False
    if not is_wanted or allowed_share(result.line) is None:
        return result
    most_share = -1.0
    for candidate in _possible_spenders(result):
        count = partial(_count_budget, result.line, candidate.run)
        budget = remembered_of_summaries([candidate.run], ("budget", result.line.text), Budget | None, count)
        if budget and budget.whole.bad_share > most_share:
            most_share, result = budget.whole.bad_share, result._replace(budget=budget, spender=candidate)
    return result


def _possible_spenders(result: Result) -> list[RunResult]:
    """The runs that may have used most of a budget, the worst first.

    That is the worst run, except for a latency: a run with a lower percentile may have more requests beyond the limit.
    """
    worst, limit = result.worst, limit_of(result.line)
    if worst.value is None or limit is None:
        return []
    if limit.metric.name not in PER_MILLE:
        return [worst]
    others = [other for other in result.runs[1:] if other.expected.holds == worst.expected.holds]
    return [worst, *(other for other in others if other.value is not None and _may_be_slow(limit, other.run))]


def _may_be_slow(limit: Limit, run: Run) -> bool:
    """False if a run's summary shows that it answered all these requests in time."""
    metrics = run.summary.metrics
    slowest_ms = metrics.get(f"latency_max_ms{limit.metric.labels}", inf)
    return with_failures(limit.metric, metrics) is not None or slowest_ms >= limit.bound


def _count_budget(line: Expectation, run: Run) -> Budget | None:
    from splitbrain.experiments.pipeline.budgets import budget_of  # lazy: it imports numpy, and the cache may have it

    return budget_of(line, run)
