"""Metrics of caches: database queries when a cached value expires, and stale answers."""

from collections import Counter
from collections.abc import Callable

from splitbrain.actors.events.caches import Refill, StaleAnswer
from splitbrain.experiments.metrics.sample import Metric, Sample
from splitbrain.experiments.recording import of_kinds


def _herds(sample: Sample) -> list[Counter[int]]:
    """For each value that was replaced in the cache: how many database queries each web server made to refill it."""
    herds: dict[tuple[str, int], Counter[int]] = {}
    begins_ns: dict[tuple[str, int], int] = {}
    for seen in of_kinds(sample.recording.events, Refill):
        assert isinstance(seen.event, Refill)
        replaced = seen.event.key, seen.event.replaces
        begins_ns.setdefault(replaced, seen.time_ns)
        herds.setdefault(replaced, Counter())[seen.node] += 1
    return [herd for replaced, herd in herds.items() if begins_ns[replaced] >= sample.recording.warm_up_ns]


def _of_herds(figure: Callable[[list[Counter[int]]], float]) -> Callable[[Sample], float | None]:
    def measure(sample: Sample) -> float | None:
        herds = _herds(sample)
        return figure(herds) if herds else None

    return measure


def _stale_answers(sample: Sample) -> float | None:
    since_ns = sample.recording.warm_up_ns
    stale = sum(seen.time_ns >= since_ns for seen in of_kinds(sample.recording.events, StaleAnswer))
    return stale / sample.counted.total if sample.counted.total else None


CACHES = (
    Metric(
        "queries_per_expiry",
        "count",
        "database queries of web servers to replace values in the cache / values replaced",
        _of_herds(lambda herds: sum(herd.total() for herd in herds) / len(herds)),
        "lower",
        0.05,
        events=(Refill,),
        more="A stampede that never ends counts as one expiry.",
    ),
    Metric(
        "queries_per_expiry_max",
        "count",
        "most database queries to replace one value in the cache",
        _of_herds(lambda herds: max(herd.total() for herd in herds)),
        "lower",
        0.05,
        events=(Refill,),
    ),
    Metric(
        "queries_per_expiry_server_max",
        "count",
        "most database queries of one web server to replace one value in the cache",
        _of_herds(lambda herds: max(max(herd.values()) for herd in herds)),
        "lower",
        0.05,
        events=(Refill,),
    ),
    Metric(
        "stale_answers_share",
        "share",
        "answers of web servers with an expired value / operations",
        _stale_answers,
        "lower",
        0.001,
        "absolute",
        events=(StaleAnswer,),
    ),
)
