"""Judges each design by itself, as `run --variant` would, and finds the worst run for each of its objectives."""

from collections import Counter
from collections.abc import Mapping, Sequence
from math import inf
from typing import NamedTuple

from splitbrain.experiments.define.plan.scenarios import is_baseline, row_title, scenario_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import WORST_FIRST, Holds, worst
from splitbrain.experiments.measure.expect.limits import with_failures
from splitbrain.experiments.results.decision.budget import Budget
from splitbrain.experiments.results.decision.objectives import is_objective, judged_value, limit_of, objectives_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge.group import design_holds
from splitbrain.experiments.results.judge.judge import group_runs, judge_group, judged_line
from splitbrain.experiments.results.overview.broken import all_broken, unmet
from splitbrain.experiments.results.overview.check_results import EXPECTED_FAILURE
from splitbrain.experiments.results.overview.expectations import parsed
from splitbrain.experiments.results.store import Expected
from splitbrain.experiments.results.store.summary import SCHEDULE

LEAST_DESIGNS = 2
UNTESTED = "a step was not carried out"


class RunResult(NamedTuple):
    """One objective in one run."""

    run: Run
    scenario: str  # its title; empty if the design ran under only one schedule
    expected: Expected
    value: float | None  # see `judged_value`


class Result(NamedTuple):
    """One objective in all runs of a design to which it applies."""

    line: expect.Expectation
    holds: Holds
    runs: Sequence[RunResult]  # the worst first
    missed_scenarios: Sequence[str]  # their titles, the worst first
    budget: Budget | None = None  # None unless it has one, and a view needs it
    spender: RunResult | None = None  # the run of that budget, which used most of it

    @property
    def worst(self) -> RunResult:
        return self.runs[0]

    @property
    def is_missed(self) -> bool:
        """An unknown result is a miss."""
        return self.holds is not True


class OtherResult(NamedTuple):
    """A check that did not pass in some runs of a design, or an unmet expectation that is no objective."""

    headline: str  # `linearizable failed`
    runs: int
    is_expected: bool  # the file expects or allows this failure, so the runs are ok


class JudgedDesign(NamedTuple):
    name: str
    runs: Sequence[Run]
    results: Mapping[str, Result]  # by the text of each objective that applies to it, as in `Decision.objectives`
    other_results: Sequence[OtherResult]
    is_accepted: bool

    @property
    def faults(self) -> frozenset[str]:
        """What is equal in two designs that ran under the same scenarios, or the same schedule."""
        plans = (plan for plan, _ in self.runs if not is_baseline(plan))
        return frozenset(plan.scenario.name if plan.scenario else repr(plan.chaos) for plan in plans)


class Decision(NamedTuple):
    objectives: Sequence[str]  # their texts without the names of designs
    designs: Sequence[JudgedDesign]  # those that are accepted come first
    corner: str = ""  # `nodes/fsync`, if a table names the designs by their values alone
    short_names: Mapping[str, str] = {}  # then `3/1ms` for `nodes=3 fsync=1ms`

    @property
    def accepted(self) -> list[JudgedDesign]:
        return [design for design in self.designs if design.is_accepted]

    @property
    def results(self) -> list[Result]:
        return [result for design in self.designs for result in design.results.values()]

    @property
    def limits(self) -> set[str]:
        """The objectives on metrics, as the file has them, whose failures need no words beyond the decision's table."""
        with_reasons = {result.line.text for result in self.results if result.worst.expected.reason}
        lines = (result.line for result in self.results if result.line.references)
        return {line.text for line in lines if limit_of(line) or line.text not in with_reasons}


def decide(runs_by_design: Mapping[str, Sequence[Run]]) -> Decision | None:
    """The decision between some designs, none of which lacks a run; None if the file asks for no choice."""
    plans = (plan for runs in runs_by_design.values() for plan, _ in runs)
    if len(runs_by_design) < LEAST_DESIGNS or not any(map(objectives_of, plans)):
        return None
    designs = [judged_design(name, runs) for name, runs in runs_by_design.items()]
    if not all(design.results for design in designs):  # one without objectives would be accepted untested
        return None
    if not _asks_for_choice(designs):
        return None
    objectives = dict.fromkeys(text for design in designs for text in design.results)
    return Decision(list(objectives), sorted(designs, key=lambda design: not design.is_accepted))


def _asks_for_choice(designs: Sequence[JudgedDesign]) -> bool:
    """A file that expects a failure or compares designs demonstrates something, unless all must meet one objective.

    Its objectives say only what each design is good at, so a decision would accept the design that it shows to fail.
    """
    if any(all(text in design.results for design in designs) for text in designs[0].results):
        return True
    texts = {text for design in designs for plan, _ in design.runs for text in (*plan.expect, *plan.group_expect)}
    return bool(texts) and all(line and is_objective(line) for line in map(parsed, texts))


def judged_design(name: str, runs: Sequence[Run]) -> JudgedDesign:
    """A design with the result of each of its objectives."""
    lines: dict[str, expect.Expectation] = {}
    runs_by_text: dict[str, dict[str, list[Run]]] = {}  # and then by scenario
    has_variants = len({plan.variant for plan, _ in runs}) > 1
    for scenario, of_scenario in by_scenario_title(runs).items():
        for run in of_scenario:
            for line in objectives_of(run.plan):
                scenarios = (*line.variants, *line.scenarios) if has_variants else line.scenarios
                text = f"under {', '.join(scenarios)}: {line.unscoped}" if scenarios else line.unscoped
                lines.setdefault(text, line)
                runs_by_text.setdefault(text, {}).setdefault(scenario, []).append(run)
    results = {text: _result(line, runs_by_text[text]) for text, line in lines.items()}
    return JudgedDesign(name, runs, results, _other_results(runs), is_accepted=design_holds(runs))


def by_scenario_title(runs: Sequence[Run]) -> dict[str, list[Run]]:
    """The runs of one design. If it has several variants, they differ only in their faults, and so are scenarios."""
    by_name: dict[str | None, list[Run]] = {}
    for run in runs:
        scenario = scenario_of(run.plan)
        by_name.setdefault(scenario.name if scenario else run.plan.variant, []).append(run)
    if len(by_name) == 1:
        return {"": list(runs)}
    by_title: dict[str, list[Run]] = {}
    for name, of_name in by_name.items():
        plans = [run.plan for run in of_name]
        title = row_title(plans) if scenario_of(plans[0]) else str(name)
        by_title[str(name) if title in by_title else title] = of_name
    return by_title


def _result(line: expect.Expectation, runs_by_scenario: Mapping[str, Sequence[Run]]) -> Result:
    """An objective must hold in each scenario, so `in 80% of runs` counts the runs of one scenario at a time."""
    run_results: list[RunResult] = []
    holds_by_scenario: dict[str, Holds] = {}
    for scenario, runs in runs_by_scenario.items():
        of_scenario = [_run_result(line, run, scenario) for run in runs]
        run_results += of_scenario
        if line.share is None:
            holds_by_scenario[scenario] = worst(result.expected.holds for result in of_scenario)
        else:
            holds_by_scenario[scenario], _, _ = expect.judge_group(line._replace(variants=()), group_runs(runs))

    def rank(result: RunResult) -> tuple[float, ...]:
        return (
            WORST_FIRST.index(holds_by_scenario[result.scenario]),
            WORST_FIRST.index(result.expected.holds),
            _margin(line, result),
            -unanswered_share(line, result.run),  # it orders the percentiles that are infinite
        )

    run_results.sort(key=rank)
    scenarios = dict.fromkeys(result.scenario for result in run_results)
    missed = [scenario for scenario in scenarios if scenario and holds_by_scenario[scenario] is not True]
    return Result(line, holds_by_scenario[run_results[0].scenario], run_results, missed)


def _run_result(line: expect.Expectation, run: Run, scenario: str) -> RunResult:
    """A run keeps the result that it stored. It stores none for a line that counts runs."""
    stored = next((expected for expected in run.summary.expect if expected.text == line.text), None)
    today = judged_line(line.text, group_runs([run])[0])
    if stored is None or stored.holds == today.holds:
        return RunResult(run, scenario, stored or today, judged_value(line, run.summary))
    # An earlier release judged by another definition, or the value proves nothing.
    has_own_value = stored.holds != "unknown" and limit_of(line) and isinstance(stored.value, int | float)
    return RunResult(run, scenario, stored, stored.value if has_own_value else None)


def _margin(line: expect.Expectation, result: RunResult) -> float:
    """How far a run is from missing an objective; negative if it misses it. Only the order of two margins counts."""
    if not isinstance(line.claim, expect.Comparison):
        return 0.0
    left: float | None
    right: float | None
    if limit := limit_of(line):
        left, operator, right = result.value, limit.operator, limit.bound
    else:
        metrics = result.run.summary.metrics
        sides = line.claim.left, line.claim.right
        left, right = (expect.value(side, lambda metric: metrics.get(metric.name + metric.labels)) for side in sides)
        operator = line.claim.operator
    if left is None or right is None:
        return -inf
    if operator in ("<", "<="):
        return right - left
    if operator in (">", ">="):
        return left - right
    return -abs(left - right) if operator == "==" else abs(left - right)


def unanswered_share(line: expect.Expectation, run: Run) -> float:
    """For an upper limit on a latency percentile, the share of its requests that got no answer; else 0."""
    percentile = expect.limited_percentile(line.claim)
    requests = with_failures(percentile, run.summary.metrics) if percentile else None
    return requests.failed / requests.due if requests else 0.0


def _other_results(runs: Sequence[Run]) -> list[OtherResult]:
    counts: Counter[tuple[str, bool]] = Counter()
    for plan, summary in runs:
        objectives = {line.checker or line.text for line in objectives_of(plan)}
        for broken in all_broken(summary):
            if broken.name not in objectives:
                headline = UNTESTED if broken.name == SCHEDULE else broken.headline
                counts[headline, broken.outcome == EXPECTED_FAILURE] += 1
    of_group = [line for line in judge_group(runs) if not is_objective(expect.parse(line.text))]
    for broken in unmet(of_group, {}):
        counts[broken.headline, False] = len(runs)
    return [OtherResult(headline, count, is_expected) for (headline, is_expected), count in counts.items()]
