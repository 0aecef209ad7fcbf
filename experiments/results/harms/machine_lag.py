"""Keeps a busy machine from being taken for a harm of the system under test.

*Lag* is the time for which the machine kept a run's hosts waiting. It explains a wait, a harm or a change if it can
account for half of it. `request_lag.py` has given each request its lag. This file applies the rule to harms, and
`compare/machine_lag.py` to the changes between two sides.
"""

from collections.abc import Iterator
from itertools import pairwise

import numpy as np
from msgspec.structs import replace

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.results.harms.baseline import LEAST_REQUESTS, Baseline
from splitbrain.experiments.results.harms.evidence import Evidence, Facts, Mask, RequestRows
from splitbrain.experiments.results.harms.fragment import Fragment
from splitbrain.experiments.results.harms.late_runs import EXPLAINS
from splitbrain.experiments.results.store.harms import DELIVERY, NO_ROW, Impact, LateTime

LATE_NS = 5_000_000  # of a request; on two idle cores, the hosts of a run make each other wait for about half of that
LATENCY_QUANTILES = {
    "latency_p50_ms": 0.5,
    "latency_p90_ms": 0.9,
    "latency_p99_ms": 0.99,
    "latency_p99_9_ms": 0.999,
    "latency_max_ms": 1.0,
}


def is_due_to_lag(run: Evidence, baseline: Baseline, fragment: Fragment) -> bool:
    """Whether lag explains most of a fragment's requests. One that recurs without lag stays whole."""
    if fragment.slot == "stale":
        return False
    harmed = run.rows.where(fragment.harmed)
    excess_ns = harmed.waits_ns
    if fragment.slot == "slow":
        usual_waits_ns = np.nan_to_num(baseline.waits.median_ns, posinf=0).astype(np.int64)
        excess_ns = excess_ns - usual_waits_ns[harmed.users]
    return _are_most(harmed, (harmed.lag_ns > 0) & (harmed.lag_ns >= EXPLAINS * excess_ns))


def late_time_of(run: Evidence, fragment: Fragment) -> LateTime | None:
    """What stands in place of a fragment that is due to lag; None if an idle machine has as much."""
    harmed = run.rows.where(fragment.harmed)
    failed = 0 if fragment.slot == "slow" else int(harmed.sizes.sum())
    if not failed and not _are_most(harmed, harmed.lag_ns >= LATE_NS):
        return None
    return _late_time(run.facts, fragment.span, felt_ns=fragment.felt_ns, failed=failed)


def with_lateness(impact: Impact, run: Evidence) -> Impact:
    """Completes an impact whose `machine_late` has the times of the fragments that are due to lag."""
    times = sorted((*impact.machine_late, *_late_seconds(run)), key=lambda time: time.span_ms)
    return replace(impact, machine_late=tuple(times), lag_factors=_lag_factors(run))


def _late_seconds(run: Evidence) -> Iterator[LateTime]:
    """The seconds in which lag explains most waits. A machine that is always busy makes no harm stand out."""
    facts, rows = run
    edges_ns = [*range(facts.span.begin_ns, facts.span.end_ns, SECOND), facts.span.end_ns]
    for second in map(Span._make, pairwise(edges_ns)):
        due = rows.where(slice(*rows.due_ns.searchsorted(second)))
        if due.sizes.sum() < LEAST_REQUESTS:
            continue
        is_late = _is_mostly_lag(due) & (due.lag_ns >= LATE_NS)
        if _are_most(due, is_late):
            yield _late_time(facts, second, felt_ns=(second.begin_ns + second.end_ns) // 2)


def without_lag(run: Evidence) -> Evidence:
    """The best that users could have seen on an idle machine. A request that lag explains is answered in time."""
    rows = run.rows
    is_explained = _is_mostly_lag(rows)
    on_time = rows._replace(
        ended_ns=rows.ended_ns - rows.lag_ns,
        answered=np.where(is_explained, rows.sizes, rows.answered),
        late=np.where(is_explained, 0, rows.late),
        errors=np.where(is_explained, 0, rows.errors),
    )
    return Evidence(run.facts, on_time)


def _lag_factors(run: Evidence) -> dict[str, float]:
    """The factor by which lag may have changed each metric on which its effect is known."""
    facts, rows = run
    is_request = np.array([group.function != DELIVERY for group in facts.users], bool)[rows.users]
    requests = rows.where(is_request & (rows.due_ns >= facts.span.begin_ns))
    answers = requests.where(requests.answered > 0)
    if not answers.lag_ns.any():
        return {}
    waits_ns = np.repeat(answers.waits_ns, answers.sizes).clip(1)
    waits_without_lag_ns = np.repeat(answers.waits_ns - answers.lag_ns, answers.sizes).clip(1)
    factors = {"latency_mean_ms": float(waits_ns.mean() / waits_without_lag_ns.mean())}
    for name, quantile in LATENCY_QUANTILES.items():
        factors[name] = float(np.quantile(waits_ns, quantile) / np.quantile(waits_without_lag_ns, quantile))
    answered_at_best = np.where(_is_mostly_lag(requests), requests.sizes, requests.answered).sum()
    factors["availability"] = float(requests.answered.sum() / answered_at_best)
    if facts.closed_loops:
        factors["throughput_ops_s"] = 1 / factors["latency_mean_ms"]  # Little's law
    return factors


def _is_mostly_lag(rows: RequestRows) -> Mask:
    return np.asarray((rows.lag_ns > 0) & (rows.lag_ns >= EXPLAINS * rows.waits_ns))


def _are_most(rows: RequestRows, is_chosen: Mask) -> bool:
    return bool(rows.sizes[is_chosen].sum() >= EXPLAINS * rows.sizes.sum())


def _late_time(facts: Facts, span: Span, *, felt_ns: int, failed: int = 0) -> LateTime:
    is_before_faults = facts.disturbed_ns is None or felt_ns < facts.disturbed_ns
    row = NO_ROW if is_before_faults else facts.turns.at(felt_ns).row
    return LateTime(span_ms=(span.begin_ns / 1e6, span.end_ns / 1e6), failed=failed, row=row)
