"""Checks the offsets that consumers commit against those that the log reports later."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation

COMMITS = ("commit-offsets", "commit")
LISTS = ("list-committed-offsets", "fetch-committed-offsets")
NEVER_NS = float("inf")


class Commit(NamedTuple):
    """An offset that was committed, or may have been."""

    invoke_ns: int
    return_ns: float  # of an unknown outcome: never
    offset: int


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
                commits[str(partition)].append(Commit(one.invoke_ns, return_ns, offset))
        elif one.function in LISTS and one.outcome == "ok":
            result: Any = one.result
            reported = {str(partition): offset for partition, offset in result or ()}
            for partition in map(str, value or ()):
                listed[partition].append(Listed(one.invoke_ns, one.return_ns or 0, reported.get(partition), place))
    for partition, those in sorted(listed.items()):
        yield from _judge(partition, commits[partition], those)


def _judge(partition: str, commits: Sequence[Commit], listed: Iterable[Listed]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Compare each reported offset with the possible ones, in order of time."""
    begun = sorted(commits)
    ended = sorted(commits, key=lambda one: one.return_ns)
    last = list[Commit]()  # those that may be the last one
    highest, since_ns, began, done = -1, -1, 0, 0
    for one in listed:
        while began < len(begun) and begun[began].invoke_ns < one.return_ns:
            last.append(begun[began])
            highest = max(highest, begun[began].offset)
            began += 1
        while done < len(ended) and ended[done].return_ns < one.invoke_ns:
            since_ns = max(since_ns, ended[done].invoke_ns)
            done += 1
        last = [commit for commit in last if commit.return_ns >= since_ns]
        lowest = min((commit.offset for commit in last), default=-1) if done else -1
        offset = -1 if one.offset is None else one.offset
        if lowest <= offset <= highest or (one.offset is None and not done):
            continue
        right = f"{lowest} to {highest}" if lowest < highest else highest
        what = f"the committed offset of partition {partition} was reported as {one.offset}, but it was {right}"
        yield "committed-offset", {"partition": partition, "operation": one.place, "what": what}
