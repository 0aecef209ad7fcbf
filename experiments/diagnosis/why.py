"""Why p99 rose in a run: the place, the kind of cause, since when, and the evidence in two sentences."""

from typing import Literal, TypeAlias

import msgspec

from splitbrain.experiments.diagnosis import spike as spikes
from splitbrain.experiments.diagnosis.causes import MORE, Growth, Inquiry
from splitbrain.experiments.diagnosis.evidence import Evidence, gather
from splitbrain.experiments.diagnosis.portions import CLIENTS
from splitbrain.experiments.diagnosis.words import changed, in_place, ms, on_change, rate, spread
from splitbrain.experiments.store import StoredRun

Cause: TypeAlias = Literal[
    "none",
    "unclear",
    "slow-disk",
    "slow-queries",
    "slow-processor",
    "slow-code",
    "saturated-workers",
    "saturated-connections",
    "lock-contention",
    "pause",
    "memory-pressure",
    "network",
    "deployment",
    "configuration-change",
    "restart",
    "more-calls",
    "traffic-surge",
]
OF_PLACE: dict[str, Cause] = {
    "standstill": "pause",
    "network": "network",
    "disk write": "slow-disk",
    "handling": "slow-processor",
    "worker": "saturated-workers",
    "connection": "saturated-connections",
    "lock": "lock-contention",
    "another request": "lock-contention",
    "time": "slow-code",
}
"""The last resource in the chain of waits -> the cause, where that alone decides it."""


class Diagnosis(msgspec.Struct, frozen=True, kw_only=True):
    """What was found. Times are in ms."""

    cause: Cause
    service: str | None = None  # where
    servers: tuple[str, ...] = ()  # of it, if not all
    since_ms: float | None = None
    until_ms: float | None = None
    p99_ms: float | None = None  # in the spike
    calm_p99_ms: float | None = None  # in the rest of the run
    evidence: tuple[str, ...] = ()  # two sentences
    spent: dict[str, float] = {}  # the additional time of slow operations, by place


def why(stored: StoredRun, from_ns: int | None = None, to_ns: int | None = None) -> Diagnosis:
    """Why operations of a run were slow, by default from the end of its warm-up on. Raises: see `gather`."""
    if stored.summary is not None and stored.summary.too_small:
        too_small = "the machine was too small for this run: its latencies mean nothing; run it again on an idle one"
        return Diagnosis(cause="unclear", evidence=(f"Unclear, because {too_small}.",))
    evidence = gather(stored)
    begin_ns = evidence.from_ns if from_ns is None else from_ns
    end_ns = evidence.to_ns if to_ns is None else min(to_ns, evidence.to_ns)
    return explain(msgspec.structs.replace(evidence, from_ns=begin_ns, to_ns=end_ns))


def explain(evidence: Evidence) -> Diagnosis:
    """Like `why`, from evidence that was already gathered."""
    timed = [spikes.Timed(one.begin_ns, one.took_ns) for one in evidence.operations]
    try:
        spike, calm_ns = spikes.find(timed, evidence.from_ns, evidence.to_ns)
    except spikes.TooFew as error:
        return Diagnosis(cause="unclear", evidence=(f"Unclear, because {error}.",))
    if spike is None:
        sentences = [f"p99 is {spread(calm_ns)} all the time."]
        if lost := len(evidence.unanswered_ns):
            sentences.append(f"{lost:,} operations got no answer, and don't count.")
        return Diagnosis(cause="none", calm_p99_ms=ms(calm_ns), evidence=tuple(sentences))
    inquiry = Inquiry(evidence, spike)
    cause, service, because = cause_of(inquiry)
    servers = inquiry.servers(inquiry.excess[0].place)
    return Diagnosis(
        cause=cause,
        service=service,
        servers=servers,
        since_ms=ms(spike.begin_ns),
        until_ms=ms(spike.end_ns),
        p99_ms=ms(spike.p99_ns),
        calm_p99_ms=ms(spike.calm_p99_ns),
        evidence=(in_place(inquiry, servers), because),
        spent={" ".join(filter(None, one.place)): ms(one.more_ns) for one in inquiry.excess[:5]},
    )


def cause_of(inquiry: Inquiry) -> tuple[Cause, str, str]:
    """The cause, the service where it is, and a sentence on it."""
    chain = inquiry.chain()
    last = chain[-1]
    if changes := inquiry.changes():
        deployed = next((one.deployed for one in changes if one.deployed is not None), None)
        cause: Cause = "restart" if deployed is None else "deployment" if deployed.version else "configuration-change"
        return cause, inquiry.evidence.topology.service_of(changes[0].node), on_change(inquiry, changes)
    now, before = inquiry.requests(CLIENTS)
    if now >= MORE * before and last.place.what not in ("standstill", "network"):
        return "traffic-surge", last.place.service, f"Clients send requests {rate(now)} instead of {rate(before)}."
    return _by_place(inquiry, last)


def _by_place(inquiry: Inquiry, last: Growth) -> tuple[Cause, str, str]:
    what, service, _ = last.place
    if what == "disk read":
        more = last.spike_visits >= MORE * last.calm_visits
        return ("memory-pressure" if more else "slow-disk"), service, changed(last)
    if what in ("cpu", "queue"):
        now, before = inquiry.requests(service)
        if now >= MORE * before:
            return "more-calls", service, f"{service} is called {rate(now)} instead of {rate(before)}."
        return ("slow-queries" if what == "cpu" else "slow-processor"), service, changed(last)
    if what == "time" and (queue := inquiry.queue_behind(last.place)) is not None:
        return OF_PLACE[queue.place.what], service, changed(last)
    if what == "network":
        service = inquiry.end_of_slow_links()
    if what not in OF_PLACE:
        return "unclear", service, changed(last)
    return OF_PLACE[what], service, changed(last)
