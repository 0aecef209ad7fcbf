"""Metrics of caches: database queries when a cached value expires, and stale answers."""

from collections import Counter, defaultdict
from collections.abc import Callable
from typing import NamedTuple

from splitbrain.actors.events.caches import _DROPPED, Refill, StaleAnswer
from splitbrain.actors.history import CallBegan
from splitbrain.actors.message import NodeId
from splitbrain.experiments.metrics._once import once_per_run
from splitbrain.experiments.metrics.sample import Metric, NoValue, Sample
from splitbrain.experiments.recording import Recording, of_kinds
from splitbrain.experiments.recording.services import asked_by


class _Refills(NamedTuple):
    """The queries that refill a cache, and the calls to each service."""

    herds: list[Counter[NodeId]]  # for each value that was being replaced after the warm-up: queries by web server
    hides_drops: bool  # whether a key had the same version before a value and after that was dropped
    calls: Counter[str]  # after the warm-up


@once_per_run
def _refills(run: Recording) -> _Refills:
    herds: dict[tuple[str, int], Counter[NodeId]] = defaultdict(Counter)
    last_ns: dict[tuple[str, int], int] = {}
    calls = Counter[str]()
    filled, dropped = set[str](), set[str]()
    marks_drops = reuses_version = False
    for seen in of_kinds(run.events, Refill, CallBegan):
        event = seen.event
        if isinstance(event, Refill):
            is_dropped = event.replaces <= -_DROPPED
            replaced = event.key, -event.replaces - _DROPPED if is_dropped else event.replaces
            marks_drops |= is_dropped
            reuses_version |= event.replaces <= 0 and event.key in dropped and replaced in herds
            herds[replaced][seen.node] += 1
            last_ns[replaced] = seen.time_ns
        elif isinstance(event, CallBegan):
            calls[event.service] += seen.time_ns >= run.warm_up_ns
            if event.service == "cache" and event.function in ("write", "fill"):
                filled.add(event.key)
            elif event.function == "drop" and event.key in filled:
                dropped.add(event.key)
    measured = [herd for replaced, herd in herds.items() if last_ns[replaced] >= run.warm_up_ns]
    return _Refills(measured, reuses_version and not marks_drops, calls)


def _of_herds(value: Callable[[list[Counter[NodeId]]], float]) -> Callable[[Sample], float | None]:
    def measure(sample: Sample) -> float | None:
        refills, servers = _refills(sample.recording), sample.recording.topology.servers
        if refills.hides_drops:
            raise NoValue("the cache gave a key the same version after each drop, so its refills can't be told apart")
        herds = [Counter({node: count for node, count in herd.items() if node in servers}) for herd in refills.herds]
        return value([herd for herd in herds if herd]) if any(herds) else None

    return measure


def _requests_to_web(sample: Sample) -> int:
    """The requests after the warm-up to the services that read through a cache, by clients and by other services."""
    run, topology = sample.recording, sample.recording.topology
    webs = {name for name, known in run.known_of.items() if StaleAnswer in known.system_events}
    if topology.focus or not webs:
        return sample.counted.total
    clients = [node for node in topology.clients if topology.service_of(node) in webs]
    of_clients = (
        sample.counted.total if len(clients) == len(topology.clients) else len(asked_by(sample.operations, clients))
    )
    return of_clients + sum(_refills(run).calls[name] for name in webs)


def _stale_answers(sample: Sample) -> float | None:
    events = (
        seen.event
        for seen in of_kinds(sample.recording.events, StaleAnswer)
        if seen.time_ns >= sample.recording.warm_up_ns
    )
    stale = {event.request or number for number, event in enumerate(events) if isinstance(event, StaleAnswer)}
    requests = _requests_to_web(sample)
    return len(stale) / requests if requests else None


CACHES = (
    Metric(
        "queries_per_expiry",
        "count",
        "database queries of web servers to replace values in the cache / values replaced",
        _of_herds(lambda herds: sum(herd.total() for herd in herds) / len(herds)),
        "lower",
        0.05,
        events=(Refill,),
        more="A value counts as replaced when it expires or a write drops it, and so does a lease or lock that a write "
        "voids. A stampede that never ends counts as one expiry, even if it began in the warm-up.",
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
        "requests that web servers answered with an expired value / requests to web servers, writes included",
        _stale_answers,
        "lower",
        0.001,
        "absolute",
        events=(StaleAnswer,),
    ),
)
