"""Measures how much the machine's lag can have changed a run's metrics. `store/lag.py` applies the result.

`request_lag.py` has given each request its lag. A metric of those requests gets a factor, by which the lag has
multiplied it at most. All other times, such as an outage or an election, share one *margin*, which the lag has
added at most. For example, a median wait of 12 ms that is 8 ms without each request's lag has the factor 1.5. An
availability of 90% that is 100% without the failures that lag explains has the factor 0.9.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

import numpy as np

from splitbrain.experiments.define.plan import Plan
from splitbrain.experiments.measure.metric_name import MetricName
from splitbrain.experiments.measure.metrics.phases import Phase
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import RequestColumns
from splitbrain.experiments.measure.users.constants import DELIVERY
from splitbrain.experiments.measure.users.spans import covers, length_ns, union
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.store.lag import HOST_LAG

LATENCY_QUANTILES = {
    "latency_p50_ms": 0.5,
    "latency_p90_ms": 0.9,
    "latency_p95_ms": 0.95,
    "latency_p99_ms": 0.99,
    "latency_p99_9_ms": 0.999,
    "latency_max_ms": 1.0,
}
WITH_FACTORS = (*LATENCY_QUANTILES, "latency_mean_ms", "availability", "uptime", "throughput_ops_s")
# With a `host_lag_p99_ms` below this share of the timeout, availability was within two points of the simulator's.
# With more it was up to 49 points lower, since queues grow, and retries add to them.
NEAR_TIMEOUT = 0.1
_FIELDS_OF_USERS = {"region": "region", "workload": "workload", "op": "function"}  # by label


def lag_factors(evidence: Evidence, names: Iterable[str], phases: Mapping[str, Phase]) -> dict[str, float]:
    """The factor of each of these metrics that is one of the run's requests; none if no request had lag.

    Args:
        phases: by their labels, such as `during=crash`.
    """
    if not evidence.requests.lag_ns.any():
        return {}
    names_by_labels: dict[tuple[tuple[str, str], ...], list[MetricName]] = defaultdict(list)
    for name in map(MetricName.parse, names):
        if name.metric in WITH_FACTORS:
            # A percentile of all requests gets the factor of that of the answers.
            names_by_labels[name.with_labels(answered=None).labels].append(name)
    factors: dict[str, float] = {}
    for labels, labelled_names in names_by_labels.items():
        requests = _requests_with(labels, evidence, phases)
        if requests is not None and requests.answered.any():
            workloads = {evidence.facts.users[index].workload for index in np.unique(requests.users)}
            by_metric = _factors_of(requests, is_closed=not workloads.isdisjoint(evidence.facts.closed_loops))
            factors |= {str(name): by_metric[name.metric] for name in labelled_names}
    return factors


def _requests_with(
    labels: Iterable[tuple[str, str]], evidence: Evidence, phases: Mapping[str, Phase]
) -> RequestColumns | None:
    """The measured requests that a metric's labels select; None for a label that they lack, such as `service`."""
    facts, requests = evidence
    is_chosen = np.array([group.function != DELIVERY for group in facts.users], bool)
    spans: Phase = (facts.span,)
    for label, value in labels:
        if label in _FIELDS_OF_USERS:
            is_chosen &= [getattr(group, _FIELDS_OF_USERS[label]) == value for group in facts.users]
        elif f"{label}={value}" in phases:
            spans = phases[f"{label}={value}"]
        else:
            return None
    return requests.where(is_chosen[requests.users] & covers(spans, requests.due_ns))


def _factors_of(requests: RequestColumns, *, is_closed: bool) -> dict[str, float]:
    """By metric, the factors for some requests, of which one at least was answered. "Best" means without lag.

    Unlike a `percentile`, these quantiles are interpolated between two ranks. Only their ratios are used.
    """
    answers = requests.where(requests.answered > 0)
    waits_ns = np.repeat(answers.waits_ns, answers.sizes).clip(1)
    best_waits_ns = np.repeat(answers.waits_ns - answers.lag_ns, answers.sizes).clip(1)
    quantiles = list(LATENCY_QUANTILES.values())
    of_quantiles = np.quantile(waits_ns, quantiles) / np.quantile(best_waits_ns, quantiles)
    of_mean = float(waits_ns.mean() / best_waits_ns.mean())
    answered_at_best = np.where(requests.is_mostly_lag, requests.sizes, requests.answered)
    of_answers = float(requests.answered.sum() / answered_at_best.sum())
    of_time = _answered_time_ns(requests) / _answered_time_ns(requests, at_best=True) if is_closed else of_answers
    return dict(zip(LATENCY_QUANTILES, of_quantiles.tolist(), strict=True)) | {
        "latency_mean_ms": of_mean,
        "availability": of_time,
        "uptime": of_time,
        "throughput_ops_s": of_answers / of_mean if is_closed else of_answers,  # Little's law
    }


def _answered_time_ns(requests: RequestColumns, *, at_best: bool = False) -> float:
    """How long the clients of a closed loop waited for requests that got an answer in time, which is time served.

    With `at_best`, the requests whose waits were mostly lag count as answered. It is at least 1, to be a divisor.
    """
    is_answered = requests.answered > requests.late
    if at_best:
        is_answered |= requests.is_mostly_lag
    return max(1.0, float(requests.waits_ns[is_answered] @ requests.sizes[is_answered]))


def lag_margin_ns(requests: RequestColumns, stalls: Sequence[Span], elections: Sequence[Span]) -> int:
    """The most that lag can have added to an outage, a downtime or any other time.

    That is its longest delay, and all the time in which it kept users or the cluster from working.

    Args:
        stalls: the times in which a host hardly ran.
        elections: the times without a leader that those stalls caused.
    """
    longest_ns = max([int(requests.lag_ns.max(initial=0)), *(stall.length_ns for stall in stalls)])
    is_failed_or_late = requests.answered - requests.late < requests.sizes
    unserved = requests.where(requests.is_mostly_lag & is_failed_or_late)
    waits = map(Span, unserved.due_ns.tolist(), unserved.ended_ns.tolist())
    return longest_ns + length_ns(union([*waits, *elections]))


def nears_timeout(plan: Plan, metrics: Mapping[str, float]) -> bool:
    """Whether the hosts were so late that requests may have timed out whose own lag does not show it."""
    timeouts_ns = (workload.settings.get("timeout_ns") for workload in plan.workloads)
    host_lag_ns = (metrics.get(HOST_LAG) or 0) * 1e6
    return any(isinstance(timeout_ns, int) and host_lag_ns >= NEAR_TIMEOUT * timeout_ns for timeout_ns in timeouts_ns)
