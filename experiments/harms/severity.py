"""How bad a harm is. These values order harms, places and designs. No view prints them: they are no length of time."""

from collections.abc import Iterable, Sequence
from math import sqrt

from splitbrain.experiments.store.harms import Harm

GRAVE = ("check", "lost", "doubled")  # worse than any harm to requests
STALE_WEIGHT = 0.3  # of a stale read, beside a failed request
SLOW_WEIGHT, AS_FAILED_MS = 0.8, 2_000  # of a request that waits so much longer


def is_grave(harm: Harm) -> bool:
    return harm.kind in GRAVE and not harm.is_unknown


def severity(harm: Harm) -> float:
    """The seconds for which the failure of all users' requests would be about as bad; 0 for a grave or unknown harm."""
    if harm.share is None or harm.length_ms is None or harm.kind in GRAVE:
        return 0.0
    share = 1.0 if harm.waited else harm.share  # nobody is answered in an outage, whatever the timeout
    weight = max(0.0, share - harm.usual_share)
    if harm.kind == "stale":
        weight *= STALE_WEIGHT
    elif harm.throughput_ops_s is not None and harm.usual_throughput_ops_s:
        lost = max(0.0, 1 - harm.throughput_ops_s / harm.usual_throughput_ops_s)
        weight = max(SLOW_WEIGHT * lost, weight * (harm.kind == "failed"))
    elif harm.kind == "slow":
        weight *= SLOW_WEIGHT * min(1.0, ((harm.wait_ms or 0) - (harm.usual_wait_ms or 0)) / AS_FAILED_MS)
    return weight * harm.length_ms / 1e3 * harm.traffic_share


def total_severity(harms: Sequence[Harm]) -> float:
    """That of several harms. A closed loop loses its throughput only once, even if requests both fail and are slow."""
    closed = [harm for harm in harms if harm.throughput_ops_s is not None and harm.kind == "failed"]
    return sum(severity(harm) * (1 - _covered(harm, closed) * (harm.kind == "slow")) for harm in harms)


def _covered(harm: Harm, others: Sequence[Harm]) -> float:
    """The share of a harm's time in which its users have one of the others too."""
    spans_ms = [span for other in others if set(harm.users) <= set(other.users) for span in other.spans_ms]
    shared_ms = sum(max(0, min(a[1], b[1]) - max(a[0], b[0])) for a in harm.spans_ms for b in spans_ms)
    return min(1, shared_ms / (harm.length_ms or 1))


def is_about_as_many(count: int, usual_count: int) -> bool:
    """Whether a count exceeds the usual one by at most three standard deviations."""
    return count - usual_count <= 3 * sqrt(count + usual_count)


def worst_first(harms: Iterable[Harm]) -> tuple[Harm, ...]:
    return tuple(sorted(harms, key=lambda harm: (harm.is_unknown, not is_grave(harm), -severity(harm))))
