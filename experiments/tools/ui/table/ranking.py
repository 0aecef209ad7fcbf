"""Which rows are best in a metric. A system that is wrong, or that refuses requests, easily has the lowest latency."""

from collections.abc import Sequence
from typing import NamedTuple

from splitbrain.experiments.compare.metrics.unanswered import FAR_FEWER_SHARE, answers_too_few
from splitbrain.experiments.measure.metrics import metric_definition
from splitbrain.experiments.results.store.index import Entry
from splitbrain.experiments.results.store.run_result import result_of
from splitbrain.experiments.tools.ui.results import reason_of
from splitbrain.experiments.tools.ui.rows import Row, variant_key

ANSWERED = "availability"
TOO_FEW = "answered only"


class Ranking(NamedTuple):
    """The rows that have a metric, best first."""

    metric: str
    ranked: list[Row]
    passed_over: list[Row]  # not ranked, though their value is as good as the best

    @property
    def best(self) -> list[Row]:
        """The ranked rows with the best value."""
        top = self.ranked[0].value(self.metric) if self.ranked else None
        return [row for row in self.ranked if row.value(self.metric) == top]


def doubts_about(rows: Sequence[Row], everything: Sequence[Entry], *, are_rivals: bool = True) -> dict[str, str]:
    """Why rows are not ranked, by the folder of their first run.

    Args:
        everything: all runs of the store, since a filter must not hide that other seeds failed.
        are_rivals: whether the rows are also held against each other.
    """
    failed = {variant_key(one): failure for one in everything if (failure := failure_of(one))}
    has_checks = are_rivals and any(row.first.verdicts for row in rows)
    doubts, most_answered = {}, 0.0
    for row in rows:
        first = row.first
        if doubt := next(filter(None, map(_doubt, row.current)), ""):
            doubts[first.folder] = doubt
        elif failed and (failure := failed.get(variant_key(first), "")):
            doubts[first.folder] = f"{failure} with other seeds"
        elif not first.verdicts and has_checks:
            doubts[first.folder] = "nothing was checked"
        elif are_rivals:
            most_answered = max(most_answered, row.value(ANSWERED) or 0)
    for row in rows:
        answered = row.value(ANSWERED)
        if answered is None:
            continue
        if answers_too_few(answered, most_answered, by_share=FAR_FEWER_SHARE, or_exactly=False):
            doubts.setdefault(row.first.folder, f"{TOO_FEW} {answered:.0%}")
    return doubts


def failure_of(entry: Entry) -> str:
    """What shows that a run's system is wrong, if anything: a failed check, or an error that ended the run."""
    for name, valid in entry.verdicts.items():
        if valid is False:
            return f"{name} failed"
    return "failed" if entry.state == "failed" else ""


def _doubt(entry: Entry) -> str:
    result = result_of(entry)
    if entry.too_small and result == "unknown":
        return "the machine was too small"
    return "" if result == "ok" else reason_of(entry) or result


def ranking(rows: Sequence[Row], metric: str, doubts: dict[str, str], *, descending: bool = False) -> Ranking:
    """Rank rows by a metric. A lower bound is not ranked, since the true value may be any larger one.

    Args:
        descending: the direction for a metric that has none of its own, such as a user's.
    """
    sign = {"lower": 1, "higher": -1, "": -1 if descending else 1}[metric_definition(metric).better]
    costs = [(sign * value, row) for row in rows if (value := row.value(metric)) is not None]
    costs.sort(key=lambda pair: pair[0])
    ranked: list[tuple[float, Row]] = []
    others: list[tuple[float, Row]] = []
    for cost, row in costs:
        (others if row.first.folder in doubts or row.is_bound(metric) else ranked).append((cost, row))
    least = ranked[0][0] if ranked else float("inf")
    return Ranking(metric, [row for _, row in ranked], [row for cost, row in others if cost <= least])


def best_value(rows: Sequence[Row], metric: str, doubts: dict[str, str]) -> float | None:
    """The value to mark in a column; None if the metric has no direction, or all ranked rows agree. Never a bound."""
    better = metric_definition(metric).better
    if not better:
        return None
    counted = [row for row in rows if row.first.folder not in doubts]
    values = [row.value(metric) for row in counted]
    distinct = sorted({value for value in values if value is not None}, reverse=better == "higher")
    if len(distinct) <= 1:
        return None
    for best in distinct:
        if any(not row.is_bound(metric) for row, value in zip(counted, values, strict=True) if value == best):
            return best
    return None
