"""Puts a decision into words: its sentence, the cells of its table, its notes, and what used the error budgets."""

from collections.abc import Iterator
from math import inf, isclose
from typing import NamedTuple

from splitbrain.experiments.measure import expect
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.measure.metrics.reading import is_lower_bound
from splitbrain.experiments.measure.over_seeds import bounded
from splitbrain.experiments.results.decision.budget import Budget, Count, PeriodCount
from splitbrain.experiments.results.decision.decision import Decision, JudgedDesign, Result, unanswered_share
from splitbrain.experiments.results.decision.objectives import Limit, limit_of
from splitbrain.experiments.results.overview.check_results import PASSED
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.results.overview.formatting import first_few
from splitbrain.experiments.results.overview.measured import value_words
from splitbrain.experiments.text.amounts import amount_text, number_text, share_text
from splitbrain.experiments.text.plurals import counted

MISSED, UNKNOWN = "missed", "unknown"
CHECKS = "checks"
NOT_APPLICABLE = "-"
MOST_NAMES = 8  # of designs in the sentence; the table has all
MOST_PERIODS = 3  # that are named for one budget
LEAST_PART = 0.1  # of a run's bad requests; a period with fewer is not among the worst
ROUNDING = 0.001  # the whole run is named unless the named periods are this close to it
DIGITS = range(3, 10)  # a value gets the fewest of these that tell it from its limit


class Cell(NamedTuple):
    """One design under one expectation, such as `97.9%`, `missed`, `under region cut`."""

    value: str
    mark: str = ""  # MISSED or UNKNOWN; empty if the design meets it
    remark: str = ""  # the scenario, or in how many runs it holds
    is_missed: bool = False

    @property
    def phrases(self) -> list[str]:
        """`missed: 97.9%`, `under region cut`."""
        marked = ": ".join(filter(None, (self.mark, self.value)))
        return [marked, self.remark] if self.remark else [marked]


class Row(NamedTuple):
    name: str
    is_accepted: bool
    cells: list[Cell]


class DecisionTable(NamedTuple):
    heads: list[str]  # of the cells
    rows: list[Row]
    notes: list[str]
    corner: str  # stands above the names, if these are only the values of settings


def decision_sentence(decision: Decision) -> str:
    """`2 of 6 designs meet the expectations: raft, lease.`"""
    return " ".join(sentence_parts(decision))


def sentence_parts(decision: Decision) -> list[str]:
    """The count of the accepted designs, and then their names. Each part ends with its punctuation."""
    names = [design.name for design in decision.accepted]
    verb = "meets" if len(names) == 1 else "meet"
    count = f"{len(names)} of {len(decision.designs)} designs {verb} the expectations"
    if not names:
        return [f"{count}."]
    *others, last = first_few(names, MOST_NAMES)
    return [f"{count}:", *(f"{name}," for name in others), f"{last}."]


def decision_table(decision: Decision) -> DecisionTable:
    """A column for each objective, and one for the checks if some design does not pass them."""
    has_checks = any(design.other_results for design in decision.designs)
    rows = []
    for design in decision.designs:
        cells = [_cell(design.results.get(text)) for text in decision.objectives]
        if has_checks:
            cells.append(_checks_cell(design))
        rows.append(Row(decision.short_names.get(design.name, design.name), design.is_accepted, cells))
    heads = [expectation_words(text) for text in decision.objectives]
    return DecisionTable([*heads, CHECKS] if has_checks else heads, rows, list(_notes(decision)), decision.corner)


def _cell(result: Result | None) -> Cell:
    if result is None:
        return Cell(NOT_APPLICABLE)
    mark = {True: "", False: MISSED, "unknown": UNKNOWN}[result.holds]
    remark = " ".join(filter(None, (_scenarios_text(result), _runs_text(result))))
    value = value_text(result)
    return Cell("" if result.worst.expected.holds == "unknown" else value, mark, remark, result.is_missed)


def value_text(result: Result) -> str:
    """The value in the worst run: `97.9%`; or `1.6% unanswered`, if that leaves a latency percentile without end."""
    worst, limit = result.worst, limit_of(result.line)
    if limit is None or worst.value is None:
        return value_words(worst.expected)
    if worst.value == inf:
        return f"{share_text(unanswered_share(result.line, worst.run), DIGITS[0])} unanswered"
    is_bound = is_lower_bound(limit.name, worst.run.summary.metrics)
    return bounded(beside_limit(worst.value, limit), is_bound=is_bound)


def beside_limit(value: float, limit: Limit) -> str:
    """97.98% must not be shown as 98% under a limit of 98%."""
    unit = metric_definition(limit.name).unit
    for digits in DIGITS:
        text = amount_text(value, unit, digits)
        if value == limit.bound or text != amount_text(limit.bound, unit, digits):
            break
    return text


def _scenarios_text(result: Result) -> str:
    if not result.missed_scenarios or len(result.line.scenarios) == 1:  # the heading names that one
        return ""
    worst, *others = result.missed_scenarios
    return f"under {worst} and {counted(len(others), 'more scenario')}" if others else f"under {worst}"


def _runs_text(result: Result) -> str:
    """In how many runs of the worst scenario it holds, for a line that counts runs."""
    if result.line.share is None:
        return ""
    outcomes = [run.expected.holds for run in result.runs if run.scenario == result.worst.scenario]
    return f"(holds in {outcomes.count(True)} of {counted(len(outcomes), 'run')})"


def _checks_cell(design: JudgedDesign) -> Cell:
    if not design.other_results:
        return Cell(PASSED if any(run.summary.verdicts for run in design.runs) else NOT_APPLICABLE)
    texts = []
    for headline, count, _ in design.other_results:
        texts.append(headline if count == len(design.runs) else f"{headline} in {count} of {len(design.runs)} runs")
    return Cell("; ".join(texts), is_missed=not all(result.is_expected for result in design.other_results))


def _notes(decision: Decision) -> Iterator[str]:
    results = decision.results
    if any(result.worst.scenario for result in results):
        yield "Each value is from the design's worst seed and scenario."
    elif any(len(result.runs) > 1 for result in results):
        yield "Each value is from the design's worst seed."
    for result in results:
        percentile = expect.limited_percentile(result.line.claim)
        if percentile and result.holds is False and unanswered_share(result.line, result.worst.run):
            of_answers = percentile._replace(of_answers=True)
            yield f"A request without a response counts as too slow; `{of_answers}` limits only the answered requests."
            break
    if len({design.faults for design in decision.designs}) > 1:
        yield "The designs did not all run under the same faults."


def worst_run_text(design: JudgedDesign, result: Result) -> str:
    """The run of a result's budget: `raft under region cut, seed 2`."""
    worst = result.spender or result.worst
    where = f"{design.name} under {worst.scenario}" if worst.scenario else design.name
    return f"{where}, seed {worst.run.plan.seed}" if len({run.plan.seed for run in design.runs}) > 1 else where


def worst_periods_text(budget: Budget) -> str:
    """`10-20 s, eu-west-1 cut off: 340% of the budget; 3-10 s, without a fault: 45%`."""
    periods = sorted(budget.periods, key=lambda period: -period.counted.bad)
    worst = [period for period in periods[:MOST_PERIODS] if period.counted.bad > LEAST_PART * budget.whole.bad]
    first, *others = worst or periods[:1]
    texts = [f"{period_text(first)}: {used_text(budget, first.counted)}{' of the budget' if budget.allowed else ''}"]
    texts += [f"{period_text(period)}: {used_text(budget, period.counted)}" for period in others]
    if not isclose(sum(period.counted.bad for period in (first, *others)), budget.whole.bad, rel_tol=ROUNDING):
        texts.append(f"whole run: {used_text(budget, budget.whole)}")
    return "; ".join(texts)


def period_text(period: PeriodCount) -> str:
    """`10-20 s, eu-west-1 cut off`."""
    return f"{period.time}, {period.title}"


def used_text(budget: Budget, count: Count) -> str:
    """The share of a budget that was used, as in `340%`; or if nothing is allowed, `24 of 60 requests`."""
    share = budget.used_share(count)
    text = count_text(budget, count) if share is None else share_text(share)
    return f"about {text}" if budget.is_approximate else text


def count_text(budget: Budget, count: Count) -> str:
    """`24 of 60 requests`."""
    return f"{number_text(count.bad)} of {number_text(count.total)} {budget.unit}"
