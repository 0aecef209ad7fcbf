"""Judges each design by itself, as `run --variant` would, and finds the worst run for each of its objectives."""

from collections import Counter
from collections.abc import Mapping, Sequence
from math import inf
from typing import NamedTuple

from splitbrain.experiments.define.plan.scenarios import row_title, scenario_of
from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.expect.judgement import Holds
from splitbrain.experiments.measure.expect.limits import with_failures
from splitbrain.experiments.results.decision.budget import Budget
from splitbrain.experiments.results.decision.objectives import judged_value, limit_of, objectives_of
from splitbrain.experiments.results.harms.runs import Run
from splitbrain.experiments.results.judge.judge import group_runs, judged_line
from splitbrain.experiments.results.overview.broken import all_broken
from splitbrain.experiments.results.overview.check_results import EXPECTED_FAILURE
from splitbrain.experiments.results.store import Expected

LEAST_DESIGNS = 2
WORST_FIRST: tuple[Holds, ...] = (False, "unknown", True)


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
    budget: Budget | None = None  # in the worst run; None unless it has one, and a view needs it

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

    @property
    def is_accepted(self) -> bool:
        """Whether it meets its objectives, and all its runs are ok."""
        is_any_missed = any(result.is_missed for result in self.results.values())
        return not is_any_missed and all(run.summary.ok for run in self.runs)


class Decision(NamedTuple):
    objectives: Sequence[str]  # their texts without the names of variants, in the order of the file
    designs: Sequence[JudgedDesign]  # those that are accepted come first
    unjudged: Sequence[str]  # the names of the designs to which no objective applies
    corner: str = ""  # `nodes/fsync`, if a table names the designs by their values alone
    short_names: Mapping[str, str] = {}  # then `3/1ms` for `nodes=3 fsync=1ms`

    @property
    def accepted(self) -> list[JudgedDesign]:
        return [design for design in self.designs if design.is_accepted]

    @property
    def limits(self) -> set[str]:
        """The objectives on metrics, as the file has them. The decision says all that is to be said if one fails."""
        lines = (result.line for design in self.designs for result in design.results.values())
        return {line.text for line in lines if line.references}


def decide(runs_by_design: Mapping[str, Sequence[Run]]) -> Decision | None:
    """The decision between some designs, none of which lacks a run; None unless two of them have objectives."""
    designs = [judged_design(name, runs) for name, runs in runs_by_design.items()]
    judged = [design for design in designs if design.results]
    if len(judged) < LEAST_DESIGNS:
        return None
    return Decision(
        objectives=list(dict.fromkeys(text for design in judged for text in design.results)),
        designs=sorted(judged, key=lambda design: not design.is_accepted),
        unjudged=[design.name for design in designs if not design.results],
    )


def judged_design(name: str, runs: Sequence[Run]) -> JudgedDesign:
    """A design with the result of each of its objectives."""
    lines: dict[str, expect.Expectation] = {}
    runs_by_text: dict[str, dict[str, list[Run]]] = {}  # and then by scenario
    for scenario, of_scenario in _by_scenario(runs).items():
        for run in of_scenario:
            for line in objectives_of(run.plan):
                text = _without_variants(line)
                lines.setdefault(text, line)
                runs_by_text.setdefault(text, {}).setdefault(scenario, []).append(run)
    results = {text: _result(line, runs_by_text[text]) for text, line in lines.items()}
    return JudgedDesign(name, runs, results, _other_results(runs))


def _without_variants(line: expect.Expectation) -> str:
    return f"under {', '.join(line.scenarios)}: {line.unscoped}" if line.scenarios else line.unscoped


def _by_scenario(runs: Sequence[Run]) -> dict[str, list[Run]]:
    """By title. A design has several variants only if they differ in their faults, so they count as scenarios."""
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
            holds_by_scenario[scenario] = min((result.expected.holds for result in of_scenario), key=WORST_FIRST.index)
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
    texts = [own.text for own in objectives_of(run.plan) if _without_variants(own) == _without_variants(line)]
    stored = next((expected for expected in run.summary.expect if expected.text in texts), None)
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
                counts[broken.headline, broken.outcome == EXPECTED_FAILURE] += 1
    return [OtherResult(headline, count, is_expected) for (headline, is_expected), count in counts.items()]
