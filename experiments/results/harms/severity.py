"""How bad a harm is. These values order harms, places and designs. No view prints them: they are no length of time."""

from collections.abc import Iterable, Sequence
from math import sqrt
from typing import Any

from msgspec.structs import replace

from splitbrain.experiments.results.store.harms import Harm, Kind, SpanMs

GRAVE = ("check", "lost", "doubled")  # worse than any harm to requests
STALE_WEIGHT = 0.3  # of a stale read, beside a failed request
SLOW_WEIGHT = 0.8  # of a very slow request, beside a failed one
AS_FAILED_MS = 2_000  # a request that waits so much longer than usual has the full SLOW_WEIGHT
CHANCE_DEVIATIONS = 3  # by chance, two counts may differ by so many standard deviations


def grave_harm(kind: Kind, **fields: Any) -> Harm:
    """A failed check, a loss or a doubling. It has no users and no time, unless `fields` give it some."""
    return replace(Harm(kind=kind, users=(), share=None, length_ms=None, spans_ms=(), cause=None), **fields)


def is_grave(harm: Harm) -> bool:
    return harm.kind in GRAVE and not harm.is_unknown


def severity(harm: Harm) -> float:
    """The seconds for which the failure of all users' requests would be about as bad; 0 for a grave or unknown harm.

    If half of the requests fail for 4 s, and their users send a quarter of all requests, it is 0.5 * 4 * 0.25 = 0.5.
    """
    if harm.share is None or harm.length_ms is None or harm.kind in GRAVE:
        return 0.0
    share = 1.0 if harm.waited else harm.share  # nobody is answered in an outage, whatever the timeout
    weight = max(0.0, share - harm.usual_share)
    if harm.kind == "stale":
        weight *= STALE_WEIGHT
    elif harm.throughput_ops_s is not None and harm.usual_throughput_ops_s:
        # Only a closed loop has a throughput. What it lost counts like slowness, unless its failures weigh more.
        lost_share = max(0.0, 1 - harm.throughput_ops_s / harm.usual_throughput_ops_s)
        failed_weight = weight if harm.kind == "failed" else 0.0
        weight = max(SLOW_WEIGHT * lost_share, failed_weight)
    elif harm.kind == "slow":
        added_wait_ms = (harm.wait_ms or 0) - (harm.usual_wait_ms or 0)
        weight *= SLOW_WEIGHT * min(1.0, added_wait_ms / AS_FAILED_MS)
    return weight * harm.length_ms / 1e3 * harm.traffic_share


def total_severity(harms: Sequence[Harm]) -> float:
    """The severity of several harms together."""
    closed_loop_failures = [harm for harm in harms if harm.throughput_ops_s is not None and harm.kind == "failed"]
    severities = []
    for harm in harms:
        # A closed loop loses its throughput only once, even if its requests both fail and are slow.
        counted_share = 1 - _covered_share(harm, closed_loop_failures) if harm.kind == "slow" else 1
        severities.append(severity(harm) * counted_share)
    return sum(severities)


def _covered_share(harm: Harm, others: Sequence[Harm]) -> float:
    """The share of a harm's time in which its users have one of the other harms too."""
    others_spans_ms: list[SpanMs] = []
    for other in others:
        if set(harm.users) <= set(other.users):
            others_spans_ms += other.spans_ms
    shared_ms = sum(end_ms - begin_ms for begin_ms, end_ms in overlaps(harm.spans_ms, others_spans_ms))
    return min(1, shared_ms / (harm.length_ms or 1))


def overlaps(spans_ms: Sequence[SpanMs], others_ms: Sequence[SpanMs]) -> list[SpanMs]:
    """The times that both lists of spans cover."""
    overlaps_ms = []
    for begin_ms, end_ms in spans_ms:
        for other_begin_ms, other_end_ms in others_ms:
            if begin_ms < other_end_ms and other_begin_ms < end_ms:
                overlaps_ms.append((max(begin_ms, other_begin_ms), min(end_ms, other_end_ms)))
    return overlaps_ms


def is_about_as_many(count: int, usual_count: int) -> bool:
    """Whether chance explains by how much a count exceeds the usual one. It does for 100 and 70, but not 100 and 50."""
    return count - usual_count <= CHANCE_DEVIATIONS * sqrt(count + usual_count)


def worst_first(harms: Iterable[Harm]) -> tuple[Harm, ...]:
    """The grave harms, then the others by their severity, and last the unknown ones."""
    return tuple(sorted(harms, key=lambda harm: (harm.is_unknown, not is_grave(harm), -severity(harm))))
