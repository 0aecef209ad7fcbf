"""Finds the designs that answer clearly fewer requests than another, and so may merely look fast.

A latency covers only the answered requests. Clients in a *closed loop* wait for each answer before they send again;
those in an *open loop* send at a fixed rate.
"""

from collections.abc import Collection, Mapping, Sequence
from itertools import permutations, product
from statistics import median
from typing import NamedTuple, TypeAlias

from splitbrain.experiments.compare.designs.rows import DesignRow, indexes_by_point
from splitbrain.experiments.compare.designs.values import REFUSED
from splitbrain.experiments.compare.metrics.unanswered import FAR_FEWER_SHARE, FEWER_SHARE, answers_too_few
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.results.overview.readings import ANSWERED, THROUGHPUT
from splitbrain.experiments.results.store import Summary

CLEAR_FACTOR = 1.1  # two throughputs clearly differ if one is more than this many times the other

_BySeed: TypeAlias = Mapping[int, Summary]


class _Answers(NamedTuple):
    """What tells how many requests a row answers."""

    clients: int | None  # in closed loops; None if all its loops are open
    by_failure: Mapping[str, _BySeed]  # each at its worst place


def answering_fewer(indexes: Collection[int], rows: Sequence[DesignRow]) -> set[int]:
    """Those of some rows that answer clearly fewer requests than another of them."""
    answers = {index: _answers_of(rows[index]) for index in indexes}
    return {index for index, other in permutations(indexes, 2) if _answers_fewer(answers[index], answers[other])}


def tiers_by_answers(rows: Sequence[DesignRow]) -> list[int]:
    """A tier for each row, from 0. One that answers clearly fewer requests than another of its point has a later tier.

    Two rows may each answer fewer than the other, under different failures. So the next tier is always that of the
    rows that the fewest of the remaining ones surpass.
    """
    answers = [_answers_of(row) for row in rows]
    tiers = [0] * len(rows)
    for indexes in indexes_by_point(rows):
        surpassed_by: dict[int, set[int]] = {index: set() for index in indexes}
        for index, other in permutations(indexes, 2):
            if _answers_fewer(answers[index], answers[other], by_share=FAR_FEWER_SHARE):
                surpassed_by[index].add(other)
        remaining = set(indexes)
        while remaining:
            counts = {index: len(surpassed_by[index] & remaining) for index in remaining}
            fewest = min(counts.values())
            remaining = {index for index in remaining if counts[index] > fewest}
            for index in remaining:
                tiers[index] += 1
    return tiers


def _answers_of(row: DesignRow) -> _Answers:
    worst_by_failure: dict[str, _BySeed] = {}
    for case in sorted(row.cases, key=lambda case: _median_share_answered(case.summaries)):
        worst_by_failure.setdefault(case.failure, {summary.seed: summary for summary in case.summaries})
    clients = [workload.clients for workload in workloads_of(row.runs[0].plan) if not workload.is_open]
    return _Answers(sum(clients) if clients else None, worst_by_failure)


def _answers_fewer(row: _Answers, other: _Answers, *, by_share: float = FEWER_SHARE) -> bool:
    """Whether a row answers clearly fewer requests than another under any failure, each at its worst place."""
    # Fewer clients send fewer requests, so rates count only between closed loops of one size.
    by_rate = row.clients is not None and row.clients == other.clients

    cases, other_cases = row.by_failure, other.by_failure
    pairs = [(case, other_cases[failure]) for failure, case in cases.items() if failure in other_cases]
    if not pairs:  # they share no failure, so each case meets all of the other row
        pairs = list(product(cases.values(), other_cases.values()))
    return any(_has_fewer_answers(*pair, by_share=by_share, by_rate=by_rate) for pair in pairs)


def _has_fewer_answers(by_seed: _BySeed, other_by_seed: _BySeed, *, by_share: float, by_rate: bool) -> bool:
    """Whether some runs answer `by_share` fewer of their requests than others, or with `by_rate` fewer in a second.

    If they share some seeds, only those count.
    """
    shared_seeds = by_seed.keys() & other_by_seed.keys()
    summaries = [by_seed[seed] for seed in shared_seeds or by_seed]
    other_summaries = [other_by_seed[seed] for seed in shared_seeds or other_by_seed]
    if answers_too_few(_median_share_answered(summaries), _median_share_answered(other_summaries), by_share=by_share):
        return True
    return by_rate and CLEAR_FACTOR * _median_rate_ops_s(summaries) < _median_rate_ops_s(other_summaries)


def _median_share_answered(summaries: Sequence[Summary]) -> float:
    """A refusal does not count as an answer here."""
    return median(summary.metrics.get(ANSWERED, 1) - summary.metrics.get(REFUSED, 0) for summary in summaries)


def _median_rate_ops_s(summaries: Sequence[Summary]) -> float:
    return median(summary.metrics.get(THROUGHPUT, 0) for summary in summaries)
