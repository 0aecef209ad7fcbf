"""Metrics of hot keys: how many are detected, and how stale the counts are that readers get."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator

from splitbrain.actors.events.hot_keys import FoundHot
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.metrics.sample import Metric, Sample
from splitbrain.experiments.measure.recording import Recording, of_kinds
from splitbrain.experiments.measure.recording.long_history import LongHistory
from splitbrain.experiments.measure.recording.services import sent_by


def _hot_keys_found(sample: Sample) -> int:
    return len({observed.event.key for observed in of_kinds(sample.recording.events, FoundHot)})  # type: ignore[attr-defined]


def _answered(run: Recording) -> list[Operation]:
    """The answered likes and reads of counters, warm-up included. Excludes the `read` of unrelated services."""
    operations, topology = run.history, run.topology
    if isinstance(operations, LongHistory):
        operations = operations.only("function = ? or function = ?", "like", "read")
    services = {name for name, service in run.known_of.items() if FoundHot in service.system_events}
    services |= {
        topology.service_of(node)
        for node in {operation.node for operation in operations if operation.function == "like"}
    }
    clients = [node for node in topology.clients if topology.service_of(node) in services]
    return [operation for operation in sent_by(operations, clients) if operation.outcome == "ok"]


def _missing_of_key(operations: Iterable[Operation], since_ns: int) -> Iterator[int]:
    """For each read: how many likes it certainly misses that were acknowledged before it began.

    A count may include likes that timed out or were counted twice, which would hide missing ones. An earlier read shows
    such a surplus: its count exceeds the acknowledged likes that had been sent by its end.
    """
    likes, reads = list[Operation](), list[tuple[int, int, Operation]]()
    for operation in operations:
        if operation.function == "like":
            likes.append(operation)
        elif operation.function == "read" and isinstance(operation.result, int):
            reads.append((operation.return_ns or 0, operation.result, operation))
    sent_ns, acknowledged_ns = (
        sorted(operation.invoke_ns for operation in likes),
        sorted(operation.return_ns or 0 for operation in likes),
    )
    surpluses = [(0, 0)]  # each new maximum of the surplus, with the number of likes sent by then
    for return_ns, count, read in sorted(reads, key=lambda operation: operation[0]):
        due, missing = bisect_left(acknowledged_ns, read.invoke_ns), 0
        for surplus, sent in reversed(surpluses):
            if due + surplus - count <= missing:
                break
            missing = max(missing, min(due + surplus - count, due - sent))
        if read.intended_ns >= since_ns:
            yield missing
        sent = bisect_right(sent_ns, return_ns)
        if count - sent > surpluses[-1][0]:
            surpluses.append((count - sent, sent))


def _missing(sample: Sample) -> list[int]:
    by_key: dict[str, list[Operation]] = defaultdict(list)
    for operation in _answered(sample.recording):
        by_key[operation.key].append(operation)
    return [
        missing
        for operations in by_key.values()
        for missing in _missing_of_key(operations, sample.recording.warm_up_ns)
    ]


def _old_counts(sample: Sample) -> float | None:
    missing = _missing(sample)
    return sum(map(bool, missing)) / len(missing) if missing else None


HOT_KEYS = (
    Metric(
        "hot_keys_found",
        "count",
        "keys that a server detected as hot, warm-up included",
        _hot_keys_found,
        events=(FoundHot,),
        of_run=True,
    ),
    Metric(
        "old_counts_share",
        "share",
        "fraction of the answered reads that miss likes acknowledged before the read began",
        _old_counts,
        "lower",
        0.005,
        "absolute",
        events=(FoundHot,),
        of_run=True,
        is_stale_share=True,
    ),
    Metric(
        "missing_likes_max",
        "count",
        "most acknowledged likes that one read missed",
        lambda sample: max(_missing(sample), default=None),
        "lower",
        0.1,
        events=(FoundHot,),
        of_run=True,
    ),
)
