"""Checks the offsets that consumers commit against those that the log reports later."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import accumulate, product
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.messages.polls import SUBSCRIBE, hides_polls, polls_of

COMMITS = ("commit-offsets", "commit")
LISTS = ("list-committed-offsets", "fetch-committed-offsets")
NEVER_NS = float("inf")
ANY_OFFSET = 1 << 63


class Commit(NamedTuple):
    """An offset that was committed, or may have been."""

    invoke_ns: int
    return_ns: float  # NEVER_NS if the outcome is unknown
    offset: int
    is_explicit: bool = True  # else a client may have committed it along with a poll


class Listed(NamedTuple):
    """The committed offset that the log reported for a partition."""

    invoke_ns: int
    return_ns: int
    offset: int | None
    place: int


def committed_offsets(history: Sequence[Operation]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Reported offsets that are lower than any that may have been committed last, or higher than any ever committed.

    It makes no difference whether a log keeps the last offset that was committed or the highest.
    """
    commits, listed = defaultdict[str, list[Commit]](list), defaultdict[str, list[Listed]](list)
    for index, operation in enumerate(history):
        value: Any = operation.value
        if operation.function in COMMITS and operation.outcome != "fail":
            return_ns = NEVER_NS if operation.outcome == "info" or operation.return_ns is None else operation.return_ns
            for partition, offset in value or ():
                if offset is not None:
                    commits[str(partition)].append(Commit(operation.invoke_ns, return_ns, offset))
        elif operation.function in LISTS and operation.outcome == "ok":
            result: Any = operation.result
            reported = {str(partition): offset for partition, offset in result or ()}
            for partition in map(str, value or ()):
                listed[partition].append(
                    Listed(operation.invoke_ns, operation.return_ns or 0, reported.get(partition), index)
                )
    if listed:
        for partition, commit in _implicit(history, listed):
            commits[partition].append(commit)
    for partition, reports in sorted(listed.items()):
        yield from _judge(partition, commits[partition], reports)


def _implicit(history: Sequence[Operation], partitions: Collection[str]) -> Iterator[tuple[str, Commit]]:
    """Offsets that transactions and group members may have committed: the last one polled, or the next."""
    subscribers = set[int]()
    for operation in history:
        if operation.function == SUBSCRIBE:
            subscribers.add(operation.process)
        elif operation.outcome != "fail" and (operation.function == "txn" or operation.process in subscribers):
            return_ns = NEVER_NS if operation.return_ns is None else operation.return_ns
            offsets = [(key, records[-1][0] + step) for key, records in polls_of(operation) for step in (0, 1)]
            for partition, offset in product(partitions, (0, ANY_OFFSET)) if hides_polls(operation) else offsets:
                yield partition, Commit(operation.invoke_ns, return_ns, offset, is_explicit=False)


def _judge(partition: str, commits: Sequence[Commit], listed: Iterable[Listed]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Compare each reported offset with the possible ones, in order of time."""
    begun = sorted(commits)
    ended = sorted((entry for entry in commits if entry.is_explicit), key=lambda entry: entry.return_ns)
    highest_of_first = [-1, *accumulate((entry.offset for entry in begun), max)]
    last = list[Commit]()  # the commits that may be the latest
    since_ns, began, done = -NEVER_NS, 0, 0
    for entry in listed:
        count = bisect_right(begun, entry.return_ns, key=lambda commit: commit.invoke_ns)
        last += begun[began:count]
        began, highest = max(began, count), highest_of_first[count]
        while done < len(ended) and ended[done].return_ns < entry.invoke_ns:
            since_ns = max(since_ns, ended[done].invoke_ns)
            done += 1
        last = [commit for commit in last if commit.return_ns >= since_ns]
        lowest = min(commit.offset for commit in last if commit.invoke_ns <= entry.return_ns) if done else -1
        if lowest <= (-1 if entry.offset is None else entry.offset) <= highest:
            continue
        upper = " or more" if highest == ANY_OFFSET else f" to {highest}" if lowest < highest else ""
        expected = f"{max(lowest, 0)}{upper}" if highest >= 0 else "never committed"
        description = (
            f"the committed offset of partition {partition} was reported as {entry.offset}, but it was {expected}"
        )
        yield "committed-offset", {"partition": partition, "operation": entry.place, "what": description}
