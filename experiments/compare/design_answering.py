"""Finds the rows of the table of designs that answer enough requests to compete for the best latency.

A latency covers only the answered requests, so a row that answers fewer than another may merely look fast. Clients in
a *closed loop* wait for each answer before they send again; those in an *open loop* send at a fixed rate.
"""

from collections.abc import Mapping, Sequence
from statistics import median

from splitbrain.experiments.compare.design_rows import DesignRow
from splitbrain.experiments.compare.design_values import Value
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.results.overview.readings import ANSWERED, THROUGHPUT
from splitbrain.experiments.results.overview.user_rows import refused_share
from splitbrain.experiments.results.store import Summary

FEWER_SHARE = 0.01  # of all requests; a side that answers so many fewer has a p99 without its slowest ones
CLEAR_FACTOR = 1.1  # two throughputs or latencies clearly differ if one is more than this many times the other


def answering_most(latencies: Mapping[int, Value], rows: Sequence[DesignRow]) -> list[int]:
    """The indexes of the rows that don't answer clearly fewer requests than another.

    `latencies` has a value by the index of its row. Only the runs behind those values count.
    """
    summaries = {index: _summaries_by_seed(latency) for index, latency in latencies.items()}
    clients = {index: _clients_of_closed_loops(rows[index]) for index in latencies}

    def is_outdone(index: int) -> bool:
        for other in latencies:
            # Fewer clients send fewer requests, so rates count only between closed loops of one size.
            by_rate = clients[index] is not None and clients[index] == clients[other]
            if _answers_fewer(summaries[index], summaries[other], by_rate=by_rate):
                return True
        return False

    return [index for index in latencies if not is_outdone(index)]


def _summaries_by_seed(latency: Value) -> dict[int, Summary]:
    """The summaries of the runs behind a latency."""
    return {seed_value.summary.seed: seed_value.summary for seed_value in latency.seed_values}


def _clients_of_closed_loops(row: DesignRow) -> int | None:
    """The number of a row's clients that are in closed loops; None if all its loops are open."""
    counts = [workload.clients for workload in workloads_of(row.runs[0].plan) if not workload.is_open]
    return sum(counts) if counts else None


def _answers_fewer(by_seed: Mapping[int, Summary], other_by_seed: Mapping[int, Summary], *, by_rate: bool) -> bool:
    """Whether one row's runs answer a clearly smaller share than another's, or with `by_rate` fewer in a second.

    If the rows share some seeds, only those count.
    """
    shared_seeds = by_seed.keys() & other_by_seed.keys()
    summaries = [by_seed[seed] for seed in shared_seeds or by_seed]
    other_summaries = [other_by_seed[seed] for seed in shared_seeds or other_by_seed]
    if _median_share_answered(summaries) <= _median_share_answered(other_summaries) - FEWER_SHARE:
        return True
    return by_rate and CLEAR_FACTOR * _median_rate_ops_s(summaries) < _median_rate_ops_s(other_summaries)


def _median_share_answered(summaries: Sequence[Summary]) -> float:
    """A refusal does not count as an answer here."""
    return median(summary.metrics.get(ANSWERED, 1) - refused_share(summary) for summary in summaries)


def _median_rate_ops_s(summaries: Sequence[Summary]) -> float:
    return median(summary.metrics.get(THROUGHPUT, 0) for summary in summaries)
