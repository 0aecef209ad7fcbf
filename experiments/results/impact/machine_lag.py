"""Keeps a busy machine from being taken for a harm of the system under test.

*Lag* is the time for which the machine kept a run's hosts waiting. It explains a wait, a harm or a change if it can
account for half of it. `request_lag.py` has given each request its lag. This file applies the rule to harms, and
`compare/users/machine_lag.py` to the changes between two sides.

For example, a request that took 110 ms instead of the usual 10 ms is explained by 50 ms of lag. A failed request
needs lag for half of its whole wait. A harm that lag explains is replaced by a `LateTime`.
"""

from collections.abc import Iterator
from itertools import pairwise

import numpy as np
from msgspec.structs import replace

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.columns import Column, Mask
from splitbrain.experiments.measure.users.constants import EXPLAINS
from splitbrain.experiments.results.harms.cells.words import FEW
from splitbrain.experiments.results.harms.evidence.evidence import Evidence
from splitbrain.experiments.results.harms.evidence.lag_effect import WITH_FACTORS, lag_factors
from splitbrain.experiments.results.impact.stated import Stated
from splitbrain.experiments.results.store.harms import Impact, LateTime
from splitbrain.experiments.results.store.lag import LATE_NS


def is_due_to_lag(stated: Stated) -> bool:
    """Whether lag explains at least half of a harm's requests. If not, all of them count as harmed."""
    harm, period, harmed, _ = stated
    if harm.kind == "stale" or not harmed.lag_ns.any():
        return False
    if harm.throughput_ops_s is not None:  # a closed loop loses the share of its rate that lag has of its waits
        lag_share = (harmed.lag_ns @ harmed.due) / (harmed.waits_ns @ harmed.due)
        return bool(lag_share >= EXPLAINS * (harm.share or 0))
    excess_ns = harmed.waits_ns - period.run.usual_p50s_ns(harmed) if harm.kind == "slow" else harmed.waits_ns
    return _are_most(harmed.due, (harmed.lag_ns > 0) & (harmed.lag_ns >= EXPLAINS * excess_ns))


def late_time_of(stated: Stated, row: int) -> LateTime | None:
    """What replaces a harm that is due to lag; None if an idle machine has as much."""
    harm, _, harmed, _ = stated
    has_failed = harm.kind == "failed"
    if not has_failed and not _are_most(harmed.due, harmed.lag_ns >= LATE_NS):
        return None
    _, end_ms = harm.spans_ms[-1]
    span_ms = int(harmed.due_ns.min()) / 1e6, min(end_ms, int(harmed.ended_ns.max()) / 1e6)
    return LateTime(span_ms=span_ms, failed=harm.count if has_failed else 0, row=row)


def with_lateness(impact: Impact, evidence: Evidence) -> Impact:
    """Completes an impact whose `machine_late` has the times of the harms that are due to lag."""
    times = sorted((*impact.machine_late, *_late_seconds(evidence)), key=lambda time: time.span_ms)
    facts = evidence.facts
    factors = facts.lag_factors or lag_factors(evidence, WITH_FACTORS, {})  # the facts may lack them
    return replace(
        impact,
        machine_late=tuple(times),
        lag_factors=factors,
        lag_margin_ms=facts.lag_margin_ms,
        lag_nears_timeout=facts.lag_nears_timeout,
    )


def _late_seconds(evidence: Evidence) -> Iterator[LateTime]:
    """The seconds in which lag explains most waits. A machine that is always busy makes no harm stand out."""
    facts, requests = evidence
    edges_ns = [*range(facts.span.begin_ns, facts.span.end_ns, SECOND), facts.span.end_ns]
    for second in map(Span._make, pairwise(edges_ns)):
        due = requests.due_in(second)
        if due.sizes.sum() < FEW:
            continue
        is_late = due.is_mostly_lag & (due.lag_ns >= LATE_NS)
        if _are_most(due.sizes, is_late):
            yield LateTime(span_ms=second.in_ms, row=facts.row_at((second.begin_ns + second.end_ns) // 2))


def without_lag(evidence: Evidence) -> Evidence:
    """The best that users could have seen on an idle machine. A request that lag explains is answered in time."""
    requests = evidence.requests
    is_explained = requests.is_mostly_lag
    on_time = requests._replace(
        ended_ns=requests.ended_ns - requests.lag_ns,
        answered=np.where(is_explained, requests.sizes, requests.answered),
        late=np.where(is_explained, 0, requests.late),
        errors=np.where(is_explained, 0, requests.errors),
    )
    return Evidence(evidence.facts, on_time)


def _are_most(sizes: Column, is_chosen: Mask) -> bool:
    """Whether at least half of some requests are chosen."""
    return bool(sizes[is_chosen].sum() >= EXPLAINS * sizes.sum())
