"""Marks the best value in a column of the table of designs.

A latency covers only the answered requests, so a row that answers fewer than another may merely look fast. Clients in
a *closed loop* wait for each answer before they send again; those in an *open loop* send at a fixed rate.
"""

from collections.abc import Mapping, Sequence
from itertools import product
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.designs.rows import Case, DesignRow
from splitbrain.experiments.compare.designs.values import SLOW, DesignColumn, Value
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.results.overview.readings import ANSWERED, THROUGHPUT
from splitbrain.experiments.results.overview.user_rows import refused_share
from splitbrain.experiments.results.store import Summary

FEWER_SHARE = 0.01  # of all requests; a side that answers so many fewer has a p99 without its slowest ones
# Among many designs nearly each answers 1% fewer than some other, so that limit would rank them by availability alone.
RANKING_FEWER_SHARE = 0.05
CLEAR_FACTOR = 1.1  # two throughputs clearly differ if one is more than this many times the other

_BySeed: TypeAlias = Mapping[int, Summary]


class _Answers(NamedTuple):
    """What tells how many requests a row answers."""

    clients: int | None  # in closed loops; None if all its loops are open
    by_failure: Mapping[str, _BySeed]  # each at its worst place


def with_best(column: DesignColumn, rows: Sequence[DesignRow]) -> DesignColumn:
    """The column with its best values marked. Only rows of the same variant or matrix point compete."""
    if not column.better:
        return column
    rivals_by_point: dict[str, dict[int, Value]] = {}
    for index, (row, value) in enumerate(zip(rows, column.values, strict=True)):
        if value.number is not None:
            rivals_by_point.setdefault(row.point, {})[index] = value
    values = list(column.values)
    for rivals in rivals_by_point.values():
        for index in _winners(rivals, column, rows):
            values[index] = values[index]._replace(is_best=True)
    return column._replace(values=tuple(values))


def favours_fewer_answers(column: DesignColumn) -> bool:
    """Whether a column covers only the answered requests."""
    return column.name == SLOW or MetricName.parse(column.name).metric.startswith("latency_")


def tiers_by_answers(rows: Sequence[DesignRow]) -> list[int]:
    """A tier for each row, from 0. One that answers clearly fewer requests than another of its point has a later tier.

    Two rows may each answer fewer than the other, under different failures. So the next tier is always that of the
    rows that the fewest of the remaining ones surpass.
    """
    answers = [_answers_of(row) for row in rows]
    answering_more: dict[int, set[int]] = {}
    for index, row in enumerate(rows):
        rivals = (other for other in range(len(rows)) if other != index and rows[other].point == row.point)
        answering_more[index] = {
            other for other in rivals if _answers_fewer(answers[index], answers[other], by_share=RANKING_FEWER_SHARE)
        }

    tiers = [0] * len(rows)
    for point in dict.fromkeys(row.point for row in rows):
        left = {index for index, row in enumerate(rows) if row.point == point}
        while left:
            counts = {index: len(answering_more[index] & left) for index in left}
            least = min(counts.values())
            left = {index for index in left if counts[index] > least}
            for index in left:
                tiers[index] += 1
    return tiers


def _winners(rivals: Mapping[int, Value], column: DesignColumn, rows: Sequence[DesignRow]) -> list[int]:
    """The rows that have the best value, or read the same. If none of those may win, the second best does not."""
    # A lower bound can't win, since the true value may be any larger.
    exact = {index: value for index, value in rivals.items() if not value.is_bound}
    if not exact or len({_text_that_competes(value) for value in rivals.values()}) == 1:
        return []
    best_of = max if column.better == "higher" else min
    best = best_of(exact.values(), key=_rank)
    if any(value.without_lag is not None and _may_beat(value.without_lag, best, column) for value in rivals.values()):
        return []  # a value that is mostly lag neither wins nor loses
    tied = [index for index, value in exact.items() if _reads_the_same(value, best)]
    if any(exact[index].is_bad and not exact[index].number for index in tied):
        return []  # every row has a loss, which a best median of 0 would deny

    if favours_fewer_answers(column):
        answers = {index: _answers_of(rows[index]) for index in rivals}
        tied = [index for index in tied if not any(_answers_fewer(answers[index], other) for other in answers.values())]
        if all(exact[index].number != best.number for index in tied):
            return []
    return [index for index in tied if _may_win(rows[index], column)]


def _may_beat(number: float, best: Value, column: DesignColumn) -> bool:
    assert best.number is not None  # only such values compete
    return number >= best.number if column.better == "higher" else number <= best.number


def _text_that_competes(value: Value) -> str:
    """Medians compete. The worst seed counts only beside a 0, for the reason that `_rank` gives."""
    return value._replace(worst=None).whole_text if value.number else value.whole_text


def _rank(value: Value) -> tuple[float | None, bool, float]:
    """A key that sorts values by number. A median of 0 with a note has runs above 0, of which the worst decides."""
    if value.number:
        return value.number, False, 0
    return value.number, bool(value.whole_note), value.worst.value.number if value.worst else 0


def _reads_the_same(value: Value, best: Value) -> bool:
    """Whether a value ties with the best. Notes count only beside a 0, for the reason that `_rank` gives."""
    if value.text != best.text:
        return False
    return bool(value.number) or value.whole_note == best.whole_note


def _may_win(row: DesignRow, column: DesignColumn) -> bool:
    """False if the row may owe its value to a fault that did not happen to it."""
    if row.not_run and not column.is_calm:
        return False
    if row.verdict is None:
        return True
    return not any(finding.word == "better" for finding in row.verdict.unearned)


def _answers_of(row: DesignRow) -> _Answers:
    return _Answers(_clients_of_closed_loops(row), _worst_case_by_failure(row))


def _answers_fewer(row: _Answers, other: _Answers, *, by_share: float = FEWER_SHARE) -> bool:
    """Whether a row answers clearly fewer requests than another under any failure, each at its worst place."""
    # Fewer clients send fewer requests, so rates count only between closed loops of one size.
    by_rate = row.clients is not None and row.clients == other.clients

    cases, other_cases = row.by_failure, other.by_failure
    pairs = [(case, other_cases[failure]) for failure, case in cases.items() if failure in other_cases]
    for by_seed, other_by_seed in pairs or product(cases.values(), other_cases.values()):
        if _has_fewer_answers(by_seed, other_by_seed, by_share=by_share, by_rate=by_rate):
            return True
    return False


def _worst_case_by_failure(row: DesignRow) -> dict[str, _BySeed]:
    cases_by_failure: dict[str, list[Case]] = {}
    for case in row.cases:
        cases_by_failure.setdefault(case.failure, []).append(case)
    worst_cases: dict[str, _BySeed] = {}
    for failure, cases in cases_by_failure.items():
        worst = min(cases, key=lambda case: _median_share_answered([summary for _, summary in case.runs]))
        worst_cases[failure] = {summary.seed: summary for _, summary in worst.runs}
    return worst_cases


def _clients_of_closed_loops(row: DesignRow) -> int | None:
    """The number of a row's clients that are in closed loops; None if all its loops are open."""
    counts = [workload.clients for workload in workloads_of(row.runs[0].plan) if not workload.is_open]
    return sum(counts) if counts else None


def _has_fewer_answers(by_seed: _BySeed, other_by_seed: _BySeed, *, by_share: float, by_rate: bool) -> bool:
    """Whether some runs answer `by_share` fewer of their requests than others, or with `by_rate` fewer in a second.

    If they share some seeds, only those count.
    """
    shared_seeds = by_seed.keys() & other_by_seed.keys()
    summaries = [by_seed[seed] for seed in shared_seeds or by_seed]
    other_summaries = [other_by_seed[seed] for seed in shared_seeds or other_by_seed]
    if _median_share_answered(summaries) <= _median_share_answered(other_summaries) - by_share:
        return True
    return by_rate and CLEAR_FACTOR * _median_rate_ops_s(summaries) < _median_rate_ops_s(other_summaries)


def _median_share_answered(summaries: Sequence[Summary]) -> float:
    """A refusal does not count as an answer here."""
    return median(summary.metrics.get(ANSWERED, 1) - refused_share(summary) for summary in summaries)


def _median_rate_ops_s(summaries: Sequence[Summary]) -> float:
    return median(summary.metrics.get(THROUGHPUT, 0) for summary in summaries)
