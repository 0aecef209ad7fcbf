"""Metrics of commits, messages, bytes, CPU and lag."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

from splitbrain.actors.events.logs import Committed
from splitbrain.actors.message import NodeId
from splitbrain.cluster.journal import MessageSent, ServerLoad
from splitbrain.experiments.metrics.sample import MS, Metric, Sample
from splitbrain.experiments.recording import of_kinds

BY = ("type",)
COMMITS = (Committed,)


def _commits(sample: Sample) -> int | None:
    return sample.reach


def _messages(sample: Sample) -> Iterator[MessageSent]:
    """The recorded messages, of the sample's type if it has one."""
    for seen in sample.recording.messages if sample.messages is None else sample.messages:
        assert isinstance(seen.event, MessageSent)
        yield seen.event


def _sent(sample: Sample) -> int:
    return sample.recording.traffic.sent if sample.messages is None else len(sample.messages)


def _bytes(sample: Sample) -> int | None:
    recorded = sum(message.bytes for message in _messages(sample))
    return (sample.recording.traffic.bytes if sample.messages is None else 0) or recorded or None


def _bytes_between_regions(sample: Sample) -> int | None:
    regions = sample.recording.topology.regions
    crossing = (
        seen.event.bytes
        for seen in sample.recording.messages
        if isinstance(seen.event, MessageSent) and regions[seen.node] != regions[seen.event.target]
    )
    return sum(crossing) or None


def _messages_per_commit(sample: Sample) -> float | None:
    commits = _commits(sample)
    return sample.recording.traffic.sent / commits if commits else None


def _loads(sample: Sample) -> Iterator[tuple[int, NodeId, ServerLoad]]:
    for seen in of_kinds(sample.recording.events, ServerLoad):
        if isinstance(seen.event, ServerLoad):
            yield seen.time_ns, seen.node, seen.event


def _utilisation(sample: Sample, pick: Callable[[Iterable[float]], float]) -> float | None:
    """A load report whose period ends after clients stopped asking counts only up to that moment."""
    until_ns = sample.recording.asked_until_ns
    busy_ns: dict[NodeId, float] = defaultdict(float)
    reported_ns: dict[NodeId, int] = defaultdict(int)
    for now_ns, node, load in _loads(sample):
        since_ns, reported_ns[node] = reported_ns[node], now_ns
        if since_ns < until_ns:
            busy_ns[node] += load.busy_ns * min(1.0, (until_ns - since_ns) / max(1, now_ns - since_ns))
    return pick(busy_ns.values()) / until_ns if busy_ns else None


def _queue_depth_max(sample: Sample) -> int | None:
    return max((load.queue_max for _, _, load in _loads(sample)), default=None)


TRAFFIC = (
    Metric(
        "commits",
        "count",
        "largest log index that a node knew to be committed",
        _commits,
        "higher",
        0.05,
        events=COMMITS,
    ),
    Metric(
        "messages_sent",
        "count",
        "messages given to links; by type with record: messages",
        _sent,
        labels=BY,
        of_run=True,
    ),
    Metric(
        "messages_dropped",
        "count",
        "messages lost to faults or to nodes that were down",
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
        "on the wire; on the simulator, and by type, encoded messages with record: messages",
        _bytes,
        "lower",
        0.05,
        labels=BY,
        of_run=True,
    ),
    Metric(
        "bytes_between_regions",
        "bytes",
        "encoded messages from one region to another; with record: messages",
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
        "time that the busiest server's modelled CPU worked / time, from the start until clients stopped asking; with "
        "cluster.cpu",
        lambda sample: _utilisation(sample, max),
        "lower",
        0.05,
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
        "most messages that waited for one server's modelled CPU; with cluster.cpu",
        _queue_depth_max,
        "lower",
        0.1,
    ),
    Metric(
        "host_lag_p99_ms",
        "ms",
        "99th percentile of how late handlers ran, on the worst host",
        lambda sample: sample.recording.traffic.lag_p99_ns / MS,
        "lower",
        0.5,
        of_run=True,
    ),
)
