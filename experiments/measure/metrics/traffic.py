"""Metrics of commits, messages, bytes, CPU and lag."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import MessageSent, ServerLoad
from splitbrain.experiments.measure.metrics.outages import Span, measured
from splitbrain.experiments.measure.metrics.sample import MS, Metric, NoValue, Sample
from splitbrain.experiments.measure.recording import Recording, of_kinds

BY = ("type",)
COMMITS = (Committed,)
MEAN_LOAD = (
    "If two servers are saturated one after the other, neither shows 100%, but `queue_depth_max` shows the overload. "
    "The work on a message counts when it begins. On Ray, the load is reported once a second, so up to a second of "
    "the warm-up is included."
)


def _commits(sample: Sample) -> int | None:
    return sample.reach


def _messages(sample: Sample) -> Iterator[MessageSent]:
    """The recorded messages, of the sample's type if it has one."""
    for observed in sample.recording.messages if sample.messages is None else sample.messages:
        assert isinstance(observed.event, MessageSent)
        yield observed.event


def _sent(sample: Sample) -> int:
    return sample.recording.traffic.sent if sample.messages is None else len(sample.messages)


def _bytes(sample: Sample) -> int | None:
    recorded = sum(message.bytes for message in _messages(sample))
    return (sample.recording.traffic.bytes if sample.messages is None else 0) or recorded or None


def _bytes_between_regions(sample: Sample) -> int | None:
    regions = sample.recording.topology.whole_regions
    crossing = (
        observed.event.bytes
        for observed in sample.recording.messages
        if isinstance(observed.event, MessageSent) and regions[observed.node] != regions[observed.event.target]
    )
    return sum(crossing) if sample.recording.messages else None


def _messages_per_commit(sample: Sample) -> float | None:
    commits = _commits(sample)
    return sample.recording.traffic.sent / commits if commits else None


def _loads(sample: Sample) -> Iterator[tuple[NodeId, Span, ServerLoad]]:
    """Each server's load reports with their periods. Raises NoValue if one report spans warm-up and measurement."""
    run, span = sample.recording, measured(sample.recording)
    reported_ns: dict[NodeId, int] = defaultdict(int)
    for observed in of_kinds(run.events, ServerLoad):
        if isinstance(observed.event, ServerLoad) and observed.node in run.topology.servers:
            period = Span(reported_ns[observed.node], observed.time_ns)
            reported_ns[observed.node] = observed.time_ns
            if observed.event.queue_max and period.begin_ns < span.begin_ns < span.end_ns <= period.end_ns:
                raise NoValue("the load of the CPUs was recorded together with that of the warm-up")
            yield observed.node, period, observed.event


def _utilisation(sample: Sample, pick: Callable[[Iterable[float]], float]) -> float | None:
    """The utilisation that `pick` selects among servers. A report is weighted by the measured share of its period."""
    run, span = sample.recording, measured(sample.recording)
    busy_ns = dict.fromkeys(_with_cpu(run), 0.0)
    for node, period, load in _loads(sample):
        share = span.cut(*period) / max(1, period.end_ns - period.begin_ns)
        busy_ns[node] = busy_ns.get(node, 0) + load.busy_ns * share
    if not busy_ns or span.end_ns <= span.begin_ns:
        return None
    return min(1.0, pick(busy_ns.values()) / (span.end_ns - span.begin_ns))  # the last message's work may end later


def _with_cpu(run: Recording) -> list[NodeId]:
    modelled = {service for service, description in run.known_of.items() if description.has_cpu}
    return [node for node in run.topology.servers if run.topology.service_of(node) in modelled]


def _queue_depth_max(sample: Sample) -> int | None:
    run = sample.recording
    depths = [load.queue_max for _, period, load in _loads(sample) if period.end_ns > run.warm_up_ns]
    return max(depths, default=0 if _with_cpu(run) else None)


TRAFFIC = (
    Metric(
        "commits",
        "count",
        "largest log index that a node knew to be committed, added up over services and groups",
        _commits,
        "higher",
        0.05,
        events=COMMITS,
    ),
    Metric(
        "messages_sent",
        "count",
        "messages that nodes sent, warm-up included. The label needs `record: messages`, and excludes messages to the "
        "sender itself",
        _sent,
        labels=BY,
        of_run=True,
    ),
    Metric(
        "messages_dropped",
        "count",
        "messages that a fault dropped, or that arrived at a node that was down",
        lambda sample: sample.recording.traffic.dropped,
        of_run=True,
    ),
    Metric(
        "messages_delivered",
        "count",
        "messages handled",
        lambda sample: sample.recording.traffic.delivered,
        of_run=True,
    ),
    Metric(
        "bytes_sent",
        "bytes",
        "bytes sent on the wire. On the simulator, and by type, it is the size of the encoded messages, and needs "
        "`record: messages`",
        _bytes,
        "lower",
        0.05,
        labels=BY,
        of_run=True,
    ),
    Metric(
        "bytes_between_regions",
        "bytes",
        "size of the encoded messages between regions; needs `record: messages`",
        _bytes_between_regions,
        "lower",
        0.05,
        of_run=True,
    ),
    Metric(
        "messages_per_commit",
        "count",
        "messages_sent / commits",
        _messages_per_commit,
        "lower",
        0.05,
        events=COMMITS,
        of_run=True,
    ),
    Metric(
        "utilisation_max",
        "share",
        "fraction of the measured time in which the busiest server's CPU worked; needs `cluster.cpu`",
        lambda sample: _utilisation(sample, max),
        "lower",
        0.05,
        more=MEAN_LOAD,
    ),
    Metric(
        "utilisation_min",
        "share",
        "like utilisation_max, for the least busy server",
        lambda sample: _utilisation(sample, min),
    ),
    Metric(
        "queue_depth_max",
        "count",
        "most messages waiting for or using one server's CPU after the warm-up; needs `cluster.cpu`",
        _queue_depth_max,
        "lower",
        0.1,
    ),
    Metric(
        "host_lag_p99_ms",
        "ms",
        "99th percentile of the scheduling delay of handlers, in the worst worker process",
        lambda sample: sample.recording.traffic.lag_p99_ns / MS,
        "lower",
        0.5,
        of_run=True,
    ),
)
