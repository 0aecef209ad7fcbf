"""Metrics of caches: database queries when a cached value expires, and stale answers."""

from collections import Counter, defaultdict
from collections.abc import Callable
from typing import NamedTuple

from splitbrain.actors.events.caches import DROPPED, Refill, StaleAnswer
from splitbrain.actors.history import CallBegan
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.metrics.once_per_run import once_per_run
from splitbrain.experiments.measure.metrics.sample import Metric, NoValue, Sample
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.services import sent_by


class _Refills(NamedTuple):
    """The queries that refill a cache."""

    herds: list[Counter[NodeId]]  # for each value that was being replaced after the warm-up: queries by web server
    hides_drops: bool  # whether a key had the same version before it was filled and after it was dropped


@once_per_run
def _refills(run: Recording) -> _Refills:
    herds: dict[tuple[str, int], Counter[NodeId]] = defaultdict(Counter)
    last_ns: dict[tuple[str, int], int] = {}
    marks_drops = False
    for observed in of_kinds(run.events, Refill):
        assert isinstance(observed.event, Refill)
        version = observed.event.replaces
        marks_drops |= version <= -DROPPED
        replaced = observed.event.key, -version - DROPPED if version <= -DROPPED else version
        herds[replaced][observed.node] += 1
        last_ns[replaced] = observed.time_ns
    measured = [herd for replaced, herd in herds.items() if last_ns[replaced] >= run.warm_up_ns]
    return _Refills(measured, not marks_drops and _may_be_written(run) and _reuses_versions(run))


def _webs(run: Recording) -> set[str]:
    """The services that read through a cache."""
    return {name for name, service in run.known_of.items() if Refill in service.system_events}


def _may_be_written(run: Recording) -> bool:
    """False if the history shows that nothing was dropped, which saves reading all calls of a long run."""
    return not set(run.topology.asked) <= _webs(run) or any(Sample(run, run.history).calls_of("write"))


def _reuses_versions(run: Recording) -> bool:
    """Whether an empty key was refilled under the same version both before a fill and after the next drop."""
    refilled, filled, dropped = set[Refill](), set[str](), set[str]()
    for observed in of_kinds(run.events, Refill, CallBegan):
        match observed.event:
            case Refill(key, replaces) as refill if replaces <= 0:
                if key in dropped and refill in refilled:
                    return True
                refilled.add(refill)
            case CallBegan(service="cache", function="write" | "fill", key=key):
                filled.add(key)
            case CallBegan(service="cache", function="drop", key=key) if key in filled:
                dropped.add(key)
    return False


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
    run, topology, webs = sample.recording, sample.recording.topology, _webs(sample.recording)
    if topology.focus or not webs or {*topology.asked, *topology.services.keys() - {"cache", "db"}} <= webs:
        return sample.counted.total
    clients = [node for node in topology.clients if topology.service_of(node) in webs]
    calls = (observed.event for observed in of_kinds(run.events, CallBegan) if observed.time_ns >= run.warm_up_ns)
    called = sum(isinstance(call, CallBegan) and call.service in webs for call in calls)
    return len(sent_by(sample.operations, clients)) + called


def _stale_answers(sample: Sample) -> float | None:
    run = sample.recording
    events = (observed.event for observed in of_kinds(run.events, StaleAnswer) if observed.time_ns >= run.warm_up_ns)
    stale = {event.request or number for number, event in enumerate(events) if isinstance(event, StaleAnswer)}
    requests = _requests_to_web(sample) if stale else sample.counted.total
    return len(stale) / requests if requests else None


CACHES = (
    Metric(
        "queries_per_expiry",
        "count",
        "database queries that web servers made to replace cached values, per value replaced",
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
        "fraction of the requests to web servers, writes included, that got an expired value",
        _stale_answers,
        "lower",
        0.001,
        "absolute",
        events=(StaleAnswer,),
    ),
)
