"""The heights of a strip or a chart: which share of some users' requests was harmed in each step of time."""

from collections.abc import Sequence
from typing import NamedTuple, TypeAlias

import numpy as np
from numpy.typing import NDArray

from splitbrain.experiments.results.harms.evidence.classes import Classes
from splitbrain.experiments.results.harms.series import ClassCounts
from splitbrain.experiments.results.store.harms import Impact

Share: TypeAlias = NDArray[np.float64]


class Shares(NamedTuple):
    """Each array is (steps,). The first four are shares of the requests that were due."""

    failed: Share
    refused: Share
    stale: Share
    slow: Share
    lost_throughput: Share | None  # of the usual, in the closed loops among the users; None if there is no such rate
    has_requests: NDArray[np.bool_]


def shares_of(series: ClassCounts, impact: Impact, groups: Sequence[int] | None = None) -> Shares:
    """The shares of some users together, by default of all. `groups` are indexes into `series.facts.users`."""
    chosen = list(range(len(series.facts.users)) if groups is None else groups)
    counts = Classes._make(by_group[chosen].sum(axis=0) for by_group in series.due)
    total = counts.requests.clip(min=1)  # a step without requests has shares of 0
    lost_throughput = _lost_throughput(series, impact, chosen)
    has_requests = counts.requests > 0
    if lost_throughput is not None:
        has_requests |= lost_throughput > 0  # the clients of a closed loop send nothing while they wait
    return Shares(
        failed=counts.failed / total,
        refused=counts.refused / total,
        stale=counts.stale / total,
        slow=counts.slow / total,
        lost_throughput=lost_throughput,
        has_requests=has_requests,
    )


def _lost_throughput(series: ClassCounts, impact: Impact, groups: Sequence[int]) -> Share | None:
    """For each step, the share of their usual throughput that the closed loops among some groups lost.

    With usually 100 answers a second, a step of 2 s with 50 answers has lost 0.75. None if no usual rate is known.
    """
    facts = series.facts
    closed = [group for group in groups if facts.is_closed(frozenset([group]))]
    step_count = series.answers.shape[1]
    edges_ns = np.linspace(*series.span, step_count + 1).clip(*facts.span)
    step_begins_ns, step_ends_ns = edges_ns[:-1], edges_ns[1:]
    usual_ops_s = _usual_ops_s(series, impact, closed, is_calm=step_ends_ns <= (facts.disturbed_ns or 0))
    if not usual_ops_s:
        return None

    # Throughput varies by chance, so a shortfall counts only while these users' requests failed or were slow.
    is_harmed = (series.due.failed + series.due.refused + series.due.slow)[closed].any(axis=0)
    for harm in (*impact.start_harms, *impact.harms):
        if harm.kind in ("failed", "slow") and any(facts.users[group] in harm.users for group in closed):
            for begin_ms, end_ms in harm.spans_ms:
                is_harmed |= (begin_ms * 1e6 < step_ends_ns) & (step_begins_ns < end_ms * 1e6)
    expected = usual_ops_s * (step_ends_ns - step_begins_ns) / 1e9
    missing = (expected - series.answers[closed].sum(axis=0)).clip(min=0)
    return np.asarray(np.divide(missing, expected, out=np.zeros(len(expected)), where=is_harmed & (expected > 0)))


def _usual_ops_s(series: ClassCounts, impact: Impact, groups: Sequence[int], *, is_calm: NDArray[np.bool_]) -> float:
    """The throughput of some groups without faults. `is_calm` selects the steps before the first fault.

    It is stored only for whole workloads, so a part of one gets its share of the answers, in those steps if possible.
    """
    usual_ops_s = 0.0
    calm_answers = series.answers[:, is_calm]
    for users in series.facts.workloads():
        all_groups = sorted(users)
        chosen = sorted(users.intersection(groups))
        if not chosen:
            continue
        share = 1.0
        if chosen != all_groups:
            answers = calm_answers if calm_answers[all_groups].any() else series.answers
            share = answers[chosen].sum() / max(1, int(answers[all_groups].sum()))
        workload = series.facts.users[chosen[0]].workload
        usual_ops_s += share * impact.usual_throughputs_ops_s.get(workload, 0)
    return usual_ops_s
