"""Metrics of hot keys: how many are detected, and how stale the counts are that readers get."""

from bisect import bisect_left
from collections import defaultdict

from splitbrain.actors.events.hot_keys import FoundHot
from splitbrain.experiments.metrics.sample import Metric, Sample
from splitbrain.experiments.recording import of_kinds
from splitbrain.experiments.recording.long_history import LongHistory


def _found(sample: Sample) -> int:
    return len({seen.event.key for seen in of_kinds(sample.recording.events, FoundHot)})  # type: ignore[attr-defined]


def _missing(sample: Sample) -> list[int]:
    """For each answered read: how many likes it misses that were acknowledged before it began."""
    operations = sample.recording.history  # with the warm-up, whose likes count too
    if isinstance(operations, LongHistory):
        operations = operations.only("function = ? or function = ?", "like", "read")
    answered = [one for one in operations if one.outcome == "ok"]
    liked_ns: dict[str, list[int]] = defaultdict(list)
    for one in answered:
        if one.function == "like" and one.return_ns is not None:
            liked_ns[one.key].append(one.return_ns)
    for times_ns in liked_ns.values():
        times_ns.sort()
    reads = [one for one in answered if one.function == "read" and isinstance(one.result, int)]
    return [max(0, bisect_left(liked_ns[one.key], one.invoke_ns) - int(str(one.result))) for one in reads]


def _old_counts(sample: Sample) -> float | None:
    missing = _missing(sample)
    return sum(map(bool, missing)) / len(missing) if missing else None


HOT_KEYS = (
    Metric(
        "hot_keys_found",
        "count",
        "keys that a server found to have more than their share of its requests",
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
