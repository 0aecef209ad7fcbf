"""Metrics of hot keys: how many are detected, and how stale the counts are that readers get."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator

from splitbrain.actors.events.hot_keys import FoundHot
from splitbrain.actors.history import Operation
from splitbrain.experiments.metrics.sample import Metric, Sample
from splitbrain.experiments.recording import Recording, of_kinds
from splitbrain.experiments.recording.long_history import LongHistory
from splitbrain.experiments.recording.services import asked_by


def _found(sample: Sample) -> int:
    return len({seen.event.key for seen in of_kinds(sample.recording.events, FoundHot)})  # type: ignore[attr-defined]


def _answered(run: Recording) -> list[Operation]:
    """The answered likes and reads of counts, with the warm-up. Other services have a function `read` too."""
    operations, topology = run.history, run.topology
    if isinstance(operations, LongHistory):
        operations = operations.only("function = ? or function = ?", "like", "read")
    services = {name for name, known in run.known_of.items() if FoundHot in known.system_events}
    services |= {topology.service_of(node) for node in {one.node for one in operations if one.function == "like"}}
    clients = [node for node in topology.clients if topology.service_of(node) in services]
    return [one for one in asked_by(operations, clients) if one.outcome == "ok"]


def _missing_of_key(operations: Iterable[Operation], since_ns: int) -> Iterator[int]:
    """For each read: how many likes it certainly misses that were acknowledged before it began.

    A count may include likes that timed out or were counted twice, which would hide missing ones. An earlier read shows
    such a surplus: its count exceeds the acknowledged likes that had been sent by its end.
    """
    likes, reads = list[Operation](), list[tuple[int, int, Operation]]()
    for one in operations:
        if one.function == "like":
            likes.append(one)
        elif one.function == "read" and isinstance(one.result, int):
            reads.append((one.return_ns or 0, one.result, one))
    sent_ns, acknowledged_ns = sorted(one.invoke_ns for one in likes), sorted(one.return_ns or 0 for one in likes)
    surpluses = [(0, 0)]  # each larger surplus, with the number of likes that had been sent when it showed
    for return_ns, count, read in sorted(reads, key=lambda one: one[0]):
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
    for one in _answered(sample.recording):
        by_key[one.key].append(one)
    return [missing for those in by_key.values() for missing in _missing_of_key(those, sample.recording.warm_up_ns)]


def _old_counts(sample: Sample) -> float | None:
    missing = _missing(sample)
    return sum(map(bool, missing)) / len(missing) if missing else None


HOT_KEYS = (
    Metric(
        "hot_keys_found",
        "count",
        "keys that a server found to have more than their share of its requests, warm-up included",
        _found,
        events=(FoundHot,),
        of_run=True,
    ),
    Metric(
        "old_counts_share",
        "share",
        "reads that miss likes which were acknowledged before they began / answered reads",
        _old_counts,
        "lower",
        0.005,
        "absolute",
        events=(FoundHot,),
        of_run=True,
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
