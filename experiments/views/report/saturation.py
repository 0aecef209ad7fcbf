"""Finds saturated services, and describes them in words so that a picture does not depend on colour."""

from collections.abc import Iterable, Mapping

from splitbrain.actors.load import BUSY
from splitbrain.experiments.results.overview.formatting import precise_value
from splitbrain.experiments.text.amounts import share_text


def saturated(services: Iterable[str], metrics: Mapping[str, float]) -> dict[str, str]:
    """Service -> why it counts as saturated: its processor was busy, or requests waited longer than they ran."""
    reasons = {}
    for service in services:
        label = f"[service={service}]"
        busy = metrics.get(f"utilisation_max{label}", 0)
        waited, worked = (metrics.get(f"{name}{label}", 0) for name in ("queue_p99_ms", "work_p99_ms"))
        if busy >= BUSY:
            reasons[service] = f"saturated: {share_text(busy)} busy"
        elif waited > worked:
            reasons[service] = f"saturated: a wait of {precise_value('queue_p99_ms', waited)}"
    return reasons
