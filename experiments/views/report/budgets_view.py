"""The error budgets on a page: for each objective that has one, how much of it each design used in each period."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.results.decision.budget import Budget, Count
from splitbrain.experiments.results.decision.decision import Decision
from splitbrain.experiments.results.overview.expectations import expectation_words
from splitbrain.experiments.text.amounts import PRECISE, share_text
from splitbrain.experiments.views.decision.words import count_text, period_text, used_text, worst_run_text
from splitbrain.experiments.views.report.elements import note, remark, scrollable
from splitbrain.experiments.views.report.markup import Child, Markup, h
from splitbrain.experiments.views.report.page import Section, optional_section
from splitbrain.experiments.views.report.words import SIGNS

MOST_COLUMNS = 8  # with more periods, each row lists its own
ABOUT = (
    "An expectation on a percentage of requests allows some bad requests, which are its error budget. "
    "The table shows how much of it each design used, in the run that used the most."
)


class _Row(NamedTuple):
    name: str  # of the design and its worst run
    budget: Budget
    is_missed: bool


def budgets_section(decision: Decision) -> list[Section]:
    """The section of a page; the list is empty if no objective has a budget."""
    parts: list[Child] = []
    for objective in decision.objectives:
        rows = []
        for design in decision.designs:
            result = design.results.get(objective)
            if result and result.budget:
                rows.append(_Row(worst_run_text(design, result), result.budget, result.is_missed))
        if rows:
            title = expectation_words(objective)
            parts.append(h("div", h("h3", title), note(_allowance(rows[0].budget)), scrollable(title, _table(rows))))
    return optional_section("budgets", "Error budgets", note(ABOUT) if parts else None, *parts, cls="answer budgets")


def _allowance(budget: Budget) -> str:
    if not budget.allowed_share:
        return f"It allows no bad {budget.unit}, so these are counts."
    return f"The budget is {share_text(budget.allowed_share, PRECISE)} of the {budget.unit}."


def _table(rows: Sequence[_Row]) -> Markup:
    """The periods are columns if all runs have the same few."""
    periods = rows[0].budget.periods
    has_same_periods = len({tuple(map(period_text, row.budget.periods)) for row in rows}) == 1
    has_columns = has_same_periods and len(periods) <= MOST_COLUMNS
    heads: list[Child] = [(period.time, remark(period.title)) for period in periods] if has_columns else ["periods"]
    head = h("tr", [h("th", text, scope="col") for text in ("design", "whole run", *heads)])
    return h("table", h("thead", head), h("tbody", [_row(row, has_columns=has_columns) for row in rows]))


def _row(row: _Row, *, has_columns: bool) -> Markup:
    budget = row.budget
    sign = h("span", SIGNS["bad"], cls="sign", role="img", aria_label="missed") if row.is_missed else None
    whole = h("td", sign, _used(budget, budget.whole), cls="missed" if row.is_missed else None)
    periods: Child
    if has_columns:
        periods = [h("td", _used(budget, period.counted)) for period in budget.periods]
    else:
        items = [h("li", f"{period_text(period)}: ", _used(budget, period.counted)) for period in budget.periods]
        periods = h("td", h("ul", items))
    return h("tr", h("th", row.name, scope="row"), whole, periods)


def _used(budget: Budget, count: Count) -> Markup:
    """The text, over a bar that is full once the budget is spent."""
    share = budget.used_share(count)
    filled = min(1.0, count.bad if share is None else share)
    cls = "used" if count.bad else "used none"
    return h("span", used_text(budget, count), title=count_text(budget, count), cls=cls, style=f"--used:{filled:.0%}")
