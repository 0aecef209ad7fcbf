"""Diagnoses why p99 rose in a run: where, the kind of cause, since when, and the evidence in a few sentences."""

from collections import defaultdict

import msgspec

from splitbrain.actors.settings import SECOND
from splitbrain.experiments.define.plan.actors import workloads_of
from splitbrain.experiments.results.store import StoredRun
from splitbrain.experiments.results.store.lag import lag_bound
from splitbrain.experiments.tools.debug.diagnosis import spike as spikes
from splitbrain.experiments.tools.debug.diagnosis import words
from splitbrain.experiments.tools.debug.diagnosis.causes import MIN_SHARE, Attribution, Cause
from splitbrain.experiments.tools.debug.diagnosis.evidence import Evidence, gather
from splitbrain.experiments.tools.debug.diagnosis.inquiry import SpikeInquiry
from splitbrain.experiments.tools.debug.diagnosis.location import locate

MOST = 0.6  # share of the added latency; a cause that explains less is not named
UNEVEN = 3.0  # if one quarter of the run has more than this many times the p99 of another, p99 has changed


class Diagnosis(msgspec.Struct, frozen=True, kw_only=True):
    """The result of diagnosing a run. Times are in ms."""

    cause: Cause
    service: str | None = None  # the service in which the cause lies
    servers: tuple[str, ...] = ()  # the affected servers of that service; () if all are
    since_ms: float | None = None
    until_ms: float | None = None
    p99_ms: float | None = None  # in the spike
    calm_p99_ms: float | None = None  # the baseline: p99 in the rest of the run
    evidence: tuple[str, ...] = ()  # sentences
    spent: dict[str, float] = {}  # the additional time of slow operations, by wait site
    explained: dict[str, float] = {}  # the share of that time that each cause explains; the rest is `unclear`
    unanswered: int = 0  # operations without a definite answer in the spike, or in the whole period if there is none


def why(stored: StoredRun, from_ns: int | None = None, to_ns: int | None = None) -> Diagnosis:
    """Why operations of a run were slow, by default from the end of its warm-up on. Raises: see `gather`."""
    if stored.summary is not None and stored.summary.too_small and lag_bound("latency_p99_ms", [stored.summary]):
        too_small = (
            "the machine was overloaded: the slowest waits are mostly scheduling delay; run it again on an idle machine"
        )
        return Diagnosis(cause="unclear", evidence=(f"Unclear, because {too_small}.",))
    evidence = gather(stored)

    def between(begin_ns: int, end_ns: int) -> Diagnosis:
        return explain(msgspec.structs.replace(evidence, from_ns=begin_ns, to_ns=end_ns))

    begin_ns = evidence.from_ns if from_ns is None else from_ns
    end_ns = evidence.to_ns if to_ns is None else min(to_ns, evidence.to_ns)
    settle_ns = max((getattr(workload, "settle_ns", 0) for workload in workloads_of(stored.plan)), default=0)
    reads_ns = evidence.to_ns - settle_ns  # from here on clients only read, so their latencies can't be compared
    is_split = begin_ns < reads_ns < end_ns
    last_ns = reads_ns if is_split else end_ns
    diagnosis = between(begin_ns, last_ns)
    if from_ns is None and (started_ns := _end_of_slow_start(evidence, diagnosis)) is not None:
        later = between(started_ns, last_ns)
        if later.since_ms is not None or later.unanswered:
            return msgspec.structs.replace(later, evidence=(*later.evidence, words.SLOW_START))
    if (
        diagnosis.since_ms is None and from_ns is None and begin_ns
    ):  # after a lasting rise, only the warm-up may be a baseline
        earlier = between(0, last_ns)
        if earlier.until_ms is not None and earlier.until_ms > words.ms(last_ns - SECOND):
            return earlier
    if diagnosis.since_ms is None and is_split and (later := between(reads_ns, end_ns)).since_ms is not None:
        return later
    return diagnosis


def _end_of_slow_start(evidence: Evidence, diagnosis: Diagnosis) -> int | None:
    """When the spike ends, if it has no known cause and began before the first answer, as during a first election."""
    if diagnosis.cause != "unclear" or diagnosis.since_ms is None or diagnosis.until_ms is None:
        return None
    first_ns = min((operation.end_ns for operation in evidence.operations if operation.answered), default=0)
    return (
        round((diagnosis.until_ms + 1) * 1e6) if diagnosis.since_ms < words.ms(first_ns) else None
    )  # 1 ms for the rounding


def explain(evidence: Evidence) -> Diagnosis:
    """Like `why`, from evidence that was already gathered."""
    timed = [spikes.Timed(operation.begin_ns, operation.took_ns) for operation in evidence.operations]
    try:
        spike, _ = spikes.find(timed, evidence.from_ns, evidence.to_ns)
    except spikes.TooFew as error:
        return Diagnosis(cause="unclear", evidence=(f"Unclear, because {error}.",))
    return _without_spike(evidence) if spike is None else _of_spike(SpikeInquiry(evidence, spike))


def _without_spike(evidence: Evidence) -> Diagnosis:
    """The diagnosis without a spike: `none`, or `unclear` if operations got no answer or p99 varies much."""
    counted = [
        operation for operation in evidence.operations if evidence.from_ns <= operation.begin_ns < evidence.to_ns
    ]
    timed = [spikes.Timed(operation.begin_ns, operation.took_ns) for operation in counted]
    p99_ns, size = spikes.p99_ns(timed), len(timed)
    parts_ns = [spikes.p99_ns(timed[size * part // 4 : size * (part + 1) // 4]) for part in range(4)]
    sentence = (
        f"No spike stands out {words.period(evidence.from_ns, evidence.to_ns)}: p99 is {words.spread(p99_ns)}, and "
        f"between {words.spread(min(parts_ns))} and {words.spread(max(parts_ns))} in each quarter of the operations."
    )
    unanswered = sum(not operation.answered for operation in counted)
    is_lossy = any(
        not operation.answered and operation.key is not None for operation in counted
    )  # arrivals are dropped at the end
    return Diagnosis(
        cause="unclear" if is_lossy or max(parts_ns) > UNEVEN * min(parts_ns) else "none",
        calm_p99_ms=words.ms(p99_ns),
        evidence=(sentence, *words.on_unanswered(counted)),
        unanswered=unanswered,
    )


def _of_spike(inquiry: SpikeInquiry) -> Diagnosis:
    spike = inquiry.spike
    findings, shares = Attribution(inquiry).findings(), defaultdict[str, float](float)
    total_ns = sum(item.more_ns for item in findings)
    for item in findings:
        shares[item.cause] += item.more_ns / total_ns
    best = next((item for item in findings if item.cause != "unclear" and item.more_ns >= MIN_SHARE * total_ns), None)
    is_named = best is not None and best.more_ns >= MOST * total_ns
    service, servers = locate(inquiry, best) if best is not None and is_named else (None, ())
    because = [f"No cause that the traces show explains even {MIN_SHARE:.0%} of the added latency."]
    if best is not None:
        share = f"{int(100 * best.more_ns / total_ns + 1e-6)}%"
        too_little = f"No cause explains {MOST:.0%} of the added latency; the largest, {best.cause}, explains {share}."
        because = (
            [best.because, f"This explains {share} of the added latency."] if is_named else [too_little, best.because]
        )
    return Diagnosis(
        cause=best.cause if best is not None and is_named else "unclear",
        service=service,
        servers=tuple(map(inquiry.evidence.topology.name, servers)),
        since_ms=words.ms(spike.begin_ns),
        until_ms=words.ms(spike.end_ns),
        p99_ms=words.ms(spike.p99_ns),
        calm_p99_ms=words.ms(spike.calm_p99_ns),
        evidence=(words.on_spike(inquiry), *because, *words.on_unanswered(inquiry.during), *words.on_others(inquiry)),
        spent={
            " ".join(filter(None, item.place)): words.ms(item.more_ns)
            for item in inquiry.excess[:5]
            if item.more_ns > 0
        },
        explained={cause: round(share, 2) for cause, share in shares.items() if share >= 0.005},
        unanswered=sum(not item.answered for item in inquiry.during),
    )
