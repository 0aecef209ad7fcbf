"""Checks the offsets that consumers commit against those that the log reports later."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import accumulate, product
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.messages.polls import SUBSCRIBE, hides_polls, polls_of

COMMITS = ("commit-offsets", "commit")
LISTS = ("list-committed-offsets", "fetch-committed-offsets")
NEVER_NS = float("inf")
ANY_OFFSET = 1 << 63


class Commit(NamedTuple):
    """An offset that was committed, or may have been."""

    invoke_ns: int
    return_ns: float  # of an unknown outcome: never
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
    for place, one in enumerate(history):
        value: Any = one.value
        if one.function in COMMITS and one.outcome != "fail":
            return_ns = NEVER_NS if one.outcome == "info" or one.return_ns is None else one.return_ns
            for partition, offset in value or ():
                if offset is not None:
                    commits[str(partition)].append(Commit(one.invoke_ns, return_ns, offset))
        elif one.function in LISTS and one.outcome == "ok":
            result: Any = one.result
            reported = {str(partition): offset for partition, offset in result or ()}
            for partition in map(str, value or ()):
                listed[partition].append(Listed(one.invoke_ns, one.return_ns or 0, reported.get(partition), place))
    for partition, commit in _implicit(history, listed) if listed else ():
        commits[partition].append(commit)
    for partition, those in sorted(listed.items()):
        yield from _judge(partition, commits[partition], those)


def _implicit(history: Sequence[Operation], partitions: Collection[str]) -> Iterator[tuple[str, Commit]]:
    """What transactions and members of a group may have committed: the last offset that they polled, or the next."""
    subscribers = set[int]()
    for one in history:
        if one.function == SUBSCRIBE:
            subscribers.add(one.process)
        elif one.outcome != "fail" and (one.function == "txn" or one.process in subscribers):
            return_ns = NEVER_NS if one.return_ns is None else one.return_ns
            offsets = [(key, records[-1][0] + step) for key, records in polls_of(one) for step in (0, 1)]
            for partition, offset in product(partitions, (0, ANY_OFFSET)) if hides_polls(one) else offsets:
                yield partition, Commit(one.invoke_ns, return_ns, offset, is_explicit=False)


def _judge(partition: str, commits: Sequence[Commit], listed: Iterable[Listed]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Compare each reported offset with the possible ones, in order of time."""
    begun = sorted(commits)
    ended = sorted((one for one in commits if one.is_explicit), key=lambda one: one.return_ns)
    highest_of_first = [-1, *accumulate((one.offset for one in begun), max)]
    last = list[Commit]()  # those that may be the last one
    since_ns, began, done = -NEVER_NS, 0, 0
    for one in listed:
        count = bisect_right(begun, one.return_ns, key=lambda commit: commit.invoke_ns)
        last += begun[began:count]
        began, highest = max(began, count), highest_of_first[count]
        while done < len(ended) and ended[done].return_ns < one.invoke_ns:
            since_ns = max(since_ns, ended[done].invoke_ns)
            done += 1
        last = [commit for commit in last if commit.return_ns >= since_ns]
        lowest = min(commit.offset for commit in last if commit.invoke_ns <= one.return_ns) if done else -1
        if lowest <= (-1 if one.offset is None else one.offset) <= highest:
            continue
        upper = " or more" if highest == ANY_OFFSET else f" to {highest}" if lowest < highest else ""
        right = f"{max(lowest, 0)}{upper}" if highest >= 0 else "never committed"
        what = f"the committed offset of partition {partition} was reported as {one.offset}, but it was {right}"
        yield "committed-offset", {"partition": partition, "operation": one.place, "what": what}
