"""Finds lost, stale and resurrected writes in a history of siblings. The checkers that use this are in `siblings`."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import msgspec

from splitbrain.actors.history import Operation, Retried
from splitbrain.actors.message import Value
from splitbrain.experiments.recording import Observed, of_kinds
from splitbrain.experiments.recording.long_history import by_key

WRITES = ("put", "delete")
JUDGED = ("get", *WRITES)


class Finding(NamedTuple):
    """A value that a read should have shown, or should no longer have shown."""

    key: str
    value: Value
    write: Operation  # that wrote it, or that replaced it
    read: Operation


class Judged(msgspec.Struct, frozen=True, kw_only=True):
    """The findings from a history's gets."""

    reads: int
    last_reads: int
    writes: int  # acknowledged puts with a value
    deletes: int  # acknowledged
    stale: list[Finding]
    lost: list[Finding]
    false_siblings: list[Finding]
    resurrected: list[Finding]
    undeleted: list[Finding]  # by reads at any time
    siblings_max: int
    settled_ns: dict[str, int]  # by key: from its last write's end to its last read


def judge_siblings(history: Sequence[Operation], events: Iterable[Observed] = ()) -> Judged:
    """Judge every key of a history of get, put and delete. Values must be unique by key.

    Args:
        events: the run's; operations that were sent again are read from them.
    """
    resent: dict[int, list[int]] = defaultdict(list)
    for one in of_kinds(events, Retried):
        if isinstance(one.event, Retried):
            resent[one.event.process].append(one.time_ns)
    judged: dict[str, Judged] = {}
    for key, placed in by_key(history):
        operations = [one for _, one in placed if one.function in JUDGED]
        if operations:
            judged[key] = _judge_key(operations, resent)
    found = [judged[key] for key in sorted(judged)]
    return Judged(
        reads=sum(part.reads for part in found),
        last_reads=sum(part.last_reads for part in found),
        writes=sum(part.writes for part in found),
        deletes=sum(part.deletes for part in found),
        stale=[finding for part in found for finding in part.stale],
        lost=[finding for part in found for finding in part.lost],
        false_siblings=[finding for part in found for finding in part.false_siblings],
        resurrected=[finding for part in found for finding in part.resurrected],
        undeleted=[finding for part in found for finding in part.undeleted],
        siblings_max=max((part.siblings_max for part in found), default=0),
        settled_ns={key: waited_ns for part in found for key, waited_ns in part.settled_ns.items()},
    )


def _judge_key(operations: list[Operation], resent: dict[int, list[int]]) -> Judged:
    writes = [one for one in operations if one.function in WRITES and one.outcome != "fail"]
    reads = [one for one in operations if one.function == "get" and one.outcome == "ok"]
    written = {value_of(one): one for one in writes if one.function == "put" and one.outcome == "ok"}
    first_cover: dict[Value, int] = {}  # when the first write that had seen a value was invoked
    covered_by: dict[Value, Operation] = {}  # the first acknowledged one
    for write in sorted(writes, key=lambda one: one.invoke_ns):
        for value in seen_by(write):
            first_cover.setdefault(value, write.invoke_ns)
            if write.outcome == "ok" and value not in covered_by:
                covered_by[value] = write
    stale = _stale(reads, written, first_cover)
    several = {value_of(write) for write in writes if write.function == "put" and _is_resent(write, resent)}
    last = _last_read(reads, writes)
    judged = Judged(
        reads=len(reads),
        last_reads=last is not None,
        writes=len(written),
        deletes=sum(one.function == "delete" and one.outcome == "ok" for one in writes),
        stale=stale,
        lost=[],
        false_siblings=[],
        resurrected=[],
        undeleted=_undeleted(reads, writes, several),
        siblings_max=max((len(shown_by(read)) for read in reads), default=0),
        settled_ns={},
    )
    if last is None:
        return judged
    key, shown = last.key, shown_by(last)
    judged.settled_ns[key] = last.invoke_ns - max((one.ended_ns or 0 for one in writes), default=0)
    for value, write in written.items():
        if value not in shown and value not in first_cover:
            judged.lost.append(Finding(key, value, write, last))
    for value in shown:
        cover = covered_by.get(value)
        if cover is not None and value not in several:
            (judged.resurrected if cover.function == "delete" else judged.false_siblings).append(
                Finding(key, value, cover, last)
            )
    return judged


def _is_resent(write: Operation, resent: dict[int, list[int]]) -> bool:
    """Whether it was sent more than once while it was open."""
    times_ns = resent.get(write.process, ())
    return any(write.invoke_ns <= at_ns and (write.ended_ns is None or at_ns <= write.ended_ns) for at_ns in times_ns)


def _stale(reads: list[Operation], written: dict[Value, Operation], first_cover: dict[Value, int]) -> list[Finding]:
    """Reads that miss a value which was due from before their start until after their end."""
    by_return = sorted(written.items(), key=lambda item: item[1].return_ns or 0)
    due: list[tuple[Value, Operation]] = []
    found, place = [], 0
    for read in sorted(reads, key=lambda one: one.invoke_ns):
        while place < len(by_return) and (by_return[place][1].return_ns or 0) < read.invoke_ns:
            due.append(by_return[place])
            place += 1
        due = [(value, write) for value, write in due if first_cover.get(value, read.invoke_ns) >= read.invoke_ns]
        shown = shown_by(read)
        end_ns = read.return_ns or 0
        missing = [pair for pair in due if pair[0] not in shown and first_cover.get(pair[0], end_ns) >= end_ns]
        found += [Finding(read.key, value, write, read) for value, write in missing[:1]]
    return found


def _undeleted(reads: list[Operation], writes: list[Operation], several: set[Value]) -> list[Finding]:
    """Reads that show a value though a delete that had seen it was acknowledged before they began."""
    deleted_by: dict[Value, Operation] = {}  # the delete that was acknowledged first
    deletes = (one for one in writes if one.function == "delete" and one.outcome == "ok")
    for delete in sorted(deletes, key=lambda one: one.return_ns or 0):
        for value in seen_by(delete):
            deleted_by.setdefault(value, delete)
    found = []
    for read in reads if deleted_by else ():
        for value in shown_by(read):
            gone = deleted_by.get(value)
            if gone is not None and (gone.return_ns or 0) < read.invoke_ns and value not in several:
                found.append(Finding(read.key, value, gone, read))
                break
    return found


def _last_read(reads: list[Operation], writes: list[Operation]) -> Operation | None:
    """The key's last read, if it began after every write had ended."""
    last = max(reads, key=lambda one: one.invoke_ns, default=None)
    ends = [one.ended_ns for one in writes]
    if last is None or any(end is None or end >= last.invoke_ns for end in ends):
        return None
    return last


def value_of(write: Operation) -> Value:
    """What a put writes, without what its process had seen."""
    return write.value[0] if isinstance(write.value, tuple) else write.value


def seen_by(write: Operation) -> tuple[Value, ...]:
    return write.value[1:] if isinstance(write.value, tuple) else ()


def shown_by(read: Operation) -> tuple[Value, ...]:
    return read.result if isinstance(read.result, tuple) else ()
