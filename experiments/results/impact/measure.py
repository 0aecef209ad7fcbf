"""Turns the parts of a harm, which say who was harmed and when, into a `Harm` with its share, cause and waits.

For example, 200 requests of its users count in its 4 s, and 50 of them failed. The harm has a count of 50, a share
of 25% and a length of 4 s. `store/harms.py` explains each field.
"""

from collections.abc import Sequence

import numpy as np
from msgspec.structs import replace

from splitbrain.experiments.measure.percentiles import weighted_percentile
from splitbrain.experiments.measure.recording.span import Span
from splitbrain.experiments.measure.users.constants import REFUSED
from splitbrain.experiments.measure.users.spans import clipped, covered_ns, length_ns, union, without
from splitbrain.experiments.results.harms.evidence.evidence import Evidence, Facts
from splitbrain.experiments.results.harms.evidence.replies import nothing_found
from splitbrain.experiments.results.harms.main_cause import main_cause, requests_with
from splitbrain.experiments.results.impact.joining import Joined
from splitbrain.experiments.results.impact.part import Part
from splitbrain.experiments.results.impact.throughput import ops_s, overall_ops_s
from splitbrain.experiments.results.periods.causes import (
    commonest_error,
    commonest_reply,
    count_with_errors,
    counts_by_cause,
)
from splitbrain.experiments.results.periods.intervals import TOGETHER_NS
from splitbrain.experiments.results.periods.requests import Requests, concatenated
from splitbrain.experiments.results.periods.run import CountedRun, RunPeriod
from splitbrain.experiments.results.store.harms import TOO_FEW_REPLICAS, Cause, Harm

NEARLY_ALL = 0.9  # the share of a time that a harm must cover to last throughout it
LEAST_SLOW = 5  # a group needs so many slow requests for its median wait to count


def harm_of(run: CountedRun, joined: Joined, usual: Evidence, *, within: Span) -> Harm:
    """`usual` has the requests without faults. A harm without a row is `throughout` if it fills `within`."""
    facts, (row, parts) = run.facts, joined
    first, last = parts[0], parts[-1]
    harmed = concatenated(part.marked.harmed for part in parts)
    spans = union(span for part in parts for span in part.spans)
    period = RunPeriod(run, spans)
    requests = period.of(first.users, run.requests)
    count = int(harmed.due.sum())

    judged = period.of(first.users, period.requests)
    total = (judged.answered if first.slot == "stale" else judged.due).sum()  # only an answer can be stale
    faults = [clipped(fault.span, facts.span) for fault in facts.turns.faults_of(row)]
    harm = Harm(
        kind="failed" if first.slot == "refused" else first.slot,
        users=tuple(sorted(first.users)),
        share=count / max(1, count, int(total)),
        length_ms=length_ns(spans) / 1e6,
        spans_ms=tuple(span.in_ms for span in spans),
        cause=None,
        cause_share=float(1),  # msgspec leaves out only the default's own object, and the JSON must have this key
        fault=facts.fault_before(first.felt_ns) if row else "",
        row=row,
        count=count,
        usual_share=first.usual_share,
        traffic_share=float(requests.due.sum() / max(1, int(run.requests.due.sum()))),
        is_throughout=_fills(spans, union(faults or [within])),
        is_after_heal=all(run.is_healed(Span(part.felt_ns, part.span.end_ns)) for part in parts),
        follows_heal=all(facts.turns.is_healed(row, part.felt_ns) for part in parts),
        lasts_to_end=_lasts_to_end(run, last, requests),
        is_total=first.is_total,
        slow_from_ms=_slow_from_ms(parts),
    )

    if first.slot == "stale":
        return replace(harm, reply=nothing_found(facts.replies, harm.users))
    if run.is_closed(harm.users[0]):  # its share is one of the clients' time, since they send nothing while they wait
        users = frozenset(map(facts.users.index, harm.users))
        waiting = harmed if count else requests.where(~period.covers(requests.due_ns))
        harm = replace(
            harm,
            share=_waited_ns(waiting, spans) / max(1, _waited_ns(requests, spans)),
            throughput_ops_s=ops_s(run.evidence, users, spans),
            usual_throughput_ops_s=overall_ops_s(usual, users) if row else None,
        )
    if not count:  # the clients of a closed loop still waited for the requests of another harm
        return harm

    harm = _with_cause(facts, harm, harmed, with_errors=first.slot == "failed")
    if first.slot == "slow":
        return _with_waits(run, harm, harmed)
    if replied := commonest_reply(period, harmed):
        harm = replace(harm, reply=replied.reply, replied=replied.requests)
    if first.slot == "refused":
        return replace(harm, refused=count, refusal=commonest_error(facts, harmed).removeprefix(REFUSED))
    if first.is_total:
        return _with_waited(facts, harm, harmed, waited=concatenated(part.waited for part in parts))
    return harm


def _waited_ns(requests: Requests, spans: Sequence[Span]) -> float:
    """How long some requests waited within some spans, all together."""
    return float(covered_ns(spans, requests.due_ns, requests.ended_ns) @ requests.due)


def _fills(spans: Sequence[Span], times: Sequence[Span]) -> bool:
    """Whether there is one time, and the spans are hardly shorter or longer."""
    if len(times) != 1:
        return False
    is_hardly_shorter = length_ns(without(times[0], spans)) <= min(2 * TOGETHER_NS, (1 - NEARLY_ALL) * length_ns(times))
    return is_hardly_shorter and length_ns(times) >= NEARLY_ALL * length_ns(spans)


def _lasts_to_end(run: CountedRun, last: Part, requests: Requests) -> bool:
    """Whether the run ended before a recovery showed. As in a cell, a share must still show in the run's ending."""
    end_ns = run.facts.span.end_ns
    if last.is_total:
        arrivals_ns = requests.ended_ns[requests.failed == 0]
        is_answered = ((last.span.end_ns <= arrivals_ns) & (arrivals_ns < end_ns)).any()
        return not is_answered and last.span.length_ns >= NEARLY_ALL * (end_ns - last.span.begin_ns)
    # Only a later read shows that a missing write is back.
    if last.slot == "stale" and not len(requests.during(Span(last.span.end_ns, end_ns)).due):
        return True
    at_end = last.marked.at_end.counts
    are_all_waiting = run.is_closed(min(last.users)) and not len(at_end)  # a closed loop sends nothing meanwhile
    return last.span.end_ns >= end_ns and bool(at_end.any() or are_all_waiting)


def _slow_from_ms(parts: Sequence[Part]) -> tuple[float | None, ...]:
    """For each of the harm's groups, the latency from which an answer belongs to the harm; None if none does."""
    if not parts[0].limits_ns:
        return ()
    limits_ns = (min(part.limits_ns[group] for part in parts) for group in sorted(parts[0].users))
    return tuple(limit_ns / 1e6 if limit_ns < np.inf else None for limit_ns in limits_ns)


def _with_waited(facts: Facts, outage: Harm, failed: Requests, *, waited: Requests) -> Harm:
    """Adds the requests that were answered after an outage. If they outnumber its failures, their cause counts."""
    count = int(waited.due.sum())
    cause = _cause(facts, waited, with_errors=False) if count > outage.count else None
    cause = cause or outage.cause
    if cause is None or cause.kind == "error":
        return replace(outage, waited=count)  # an answer has no error, so the share stays that of the failures
    return replace(outage, waited=count, cause=cause, cause_share=_share(facts, cause, concatenated([failed, waited])))


def _with_cause(facts: Facts, harm: Harm, harmed: Requests, *, with_errors: bool) -> Harm:
    cause = _cause(facts, harmed, with_errors=with_errors)
    return replace(harm, cause=cause, cause_share=_share(facts, cause, harmed)) if cause else harm


def _cause(facts: Facts, harmed: Requests, *, with_errors: bool) -> Cause | None:
    """The recorded fact that explains these requests, or else, `with_errors`, their commonest error."""
    if fact := main_cause(counts_by_cause(facts, harmed), int(harmed.due.sum())):
        return fact
    # A store may report too few replicas although the record shows no such outage.
    if 2 * count_with_errors(facts, harmed, TOO_FEW_REPLICAS) >= harmed.due.sum():
        return Cause(kind="too_few_replicas")
    error = commonest_error(facts, harmed) if with_errors else ""
    return Cause(kind="error", error=error) if error else None


def _share(facts: Facts, cause: Cause, harmed: Requests) -> float:
    """The share of these requests that have a cause, by the record or by their errors."""
    count = requests_with(cause, counts_by_cause(facts, harmed))
    if cause.kind in ("error", "too_few_replicas"):
        count = max(count, count_with_errors(facts, harmed, [cause.error] if cause.error else TOO_FEW_REPLICAS))
    return count / int(harmed.due.sum())


def _with_waits(run: CountedRun, harm: Harm, slow: Requests) -> Harm:
    """Adds how long the slow requests took. The range is that of the medians, of all and of each group."""
    groups = np.flatnonzero(np.bincount(slow.groups, slow.due) >= LEAST_SLOW)
    median_ms = slow.wait_ns(50) / 1e6
    medians_ms = [median_ms, *(slow.where(slow.groups == group).wait_ns(50) / 1e6 for group in groups)]
    return replace(
        harm,
        wait_ms=median_ms,
        wait_range_ms=(min(medians_ms), max(medians_ms)),
        mean_wait_ms=slow.mean_wait_ns / 1e6,
        longest_wait_ms=float(slow.waits_ns.max() / 1e6),
        usual_wait_ms=weighted_percentile(run.usual_p50s_ns(slow), slow.due, 500) / 1e6,
    )
