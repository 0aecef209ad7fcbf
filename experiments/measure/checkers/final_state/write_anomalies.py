"""Finds lost, stale and resurrected writes in a history of siblings. The checkers that use this are in `siblings`."""

from bisect import bisect_left
from collections import defaultdict, deque
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import msgspec

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation, Retried
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.final_state.replacements import Replacements, shown_by
from splitbrain.experiments.measure.checkers.final_state.replacements import seen_by as seen_by
from splitbrain.experiments.measure.checkers.final_state.replacements import value_of as value_of
from splitbrain.experiments.measure.recording import Observed, of_kinds
from splitbrain.experiments.measure.recording.long_history import by_key

WRITES = ("put", "delete")
JUDGED = ("get", *WRITES)
IN_FLIGHT_NS = SettleTimes().after_write_ns  # how long a write may take to reach its replicas


class Finding(NamedTuple):
    """A value that a read should have shown, or should no longer have shown."""

    key: str
    value: Value
    write: Operation  # the write that wrote or replaced the value
    read: Operation
    was_seen: bool = False  # whether a write had seen the value; only in the findings of last reads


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
    undeleted: list[Finding]  # deleted values shown by any read, not only the last
    siblings_max: int
    settled_ns: dict[str, int]  # by key: from its last write's end to its last read
    writes_read: int = 0  # keys with a read that began after an acknowledged put
    deletes_read: int = 0  # the same for deletes of a value
    repeated: str = ""  # a key to which two acknowledged puts gave the same value


def judge_siblings(history: Sequence[Operation], events: Iterable[Observed] = ()) -> Judged:
    """Judge every key of a history of get, put and delete. Values must be unique by key.

    Args:
        events: the run's events, which show the operations that were resent.
    """
    resent = resends_in(events)
    judged: dict[str, Judged] = {}
    for key, indexed in by_key(history):
        operations = [operation for _, operation in indexed if operation.function in JUDGED]
        if operations:
            judged[key] = _judge_key(operations, resent)
    parts = [judged[key] for key in sorted(judged)]
    return Judged(
        reads=sum(part.reads for part in parts),
        last_reads=sum(part.last_reads for part in parts),
        writes=sum(part.writes for part in parts),
        deletes=sum(part.deletes for part in parts),
        stale=[finding for part in parts for finding in part.stale],
        lost=[finding for part in parts for finding in part.lost],
        false_siblings=[finding for part in parts for finding in part.false_siblings],
        resurrected=[finding for part in parts for finding in part.resurrected],
        undeleted=[finding for part in parts for finding in part.undeleted],
        siblings_max=max((part.siblings_max for part in parts), default=0),
        settled_ns={key: waited_ns for part in parts for key, waited_ns in part.settled_ns.items()},
        writes_read=sum(part.writes_read for part in parts),
        deletes_read=sum(part.deletes_read for part in parts),
        repeated=next((part.repeated for part in parts if part.repeated), ""),
    )


def resends_in(events: Iterable[Observed]) -> dict[int, list[int]]:
    """Process -> the times in ns at which it sent an open operation again, in order."""
    resent: dict[int, list[int]] = defaultdict(list)
    for observed in of_kinds(events, Retried):
        if isinstance(observed.event, Retried):
            resent[observed.event.process].append(observed.time_ns)
    return resent


class KeyHistory:
    """The operations of one key that may have had an effect, or returned a result.

    Args:
        resent: see `resends_in`.
    """

    def __init__(self, operations: list[Operation], resent: dict[int, list[int]]) -> None:
        self.writes = [
            operation for operation in operations if operation.function in WRITES and operation.outcome != "fail"
        ]
        reads = (operation for operation in operations if operation.function == "get" and operation.outcome == "ok")
        self.reads = sorted(reads, key=lambda operation: operation.invoke_ns)
        self.written = {
            value_of(operation): operation
            for operation in self.writes
            if operation.function == "put" and operation.outcome == "ok"
        }
        repeated = (
            operation for operation in self.writes if operation.process in resent and _is_resent(operation, resent)
        )
        # A resent put may have been carried out twice, so its value may stand for several events.
        self.several = {value_of(operation) for operation in repeated if operation.function == "put"}
        self.replacements = Replacements(self.writes)

    def stale(self) -> list[Finding]:
        """Reads that show neither a value that was acknowledged before they began, nor what has replaced it."""
        by_return = sorted(self.written.items(), key=lambda item: item[1].return_ns or 0)
        until_ns, explains = self.replacements.due_until_ns, self.replacements.explains
        due: deque[tuple[Value, Operation]] = deque()
        findings, index = [], 0
        for read in self.reads:
            began_ns, shown = read.invoke_ns, shown_by(read)
            while index < len(by_return) and (by_return[index][1].return_ns or 0) < began_ns:
                due.append(by_return[index])
                index += 1
            kept = []
            while due:  # lost values stay due for ever, so only those up to the first finding are visited
                value, write = due.popleft()
                if until_ns.get(value, began_ns) < began_ns:
                    continue
                kept.append((value, write))
                if value not in shown and not explains(value, read, due_from_ns=began_ns):
                    findings.append(Finding(read.key, value, write, read))
                    break
            due.extendleft(reversed(kept))
        return findings

    def undeleted(self) -> list[Finding]:
        """Reads that show a value though a delete of it was acknowledged before they began."""
        deleted_by, findings = self.replacements.deleted_by, []
        if not deleted_by:
            return []
        for read in self.reads:
            for value in shown_by(read):
                delete = deleted_by.get(value)
                if delete is not None and (delete.return_ns or 0) < read.invoke_ns and value not in self.several:
                    findings.append(Finding(read.key, value, delete, read))
                    break
        return findings

    def is_read_after(self, writes: Iterable[Operation]) -> bool:
        """Whether a read began after one of these writes was acknowledged."""
        last_ns = self.reads[-1].invoke_ns if self.reads else 0
        return any(write.outcome == "ok" and (write.return_ns or 0) < last_ns for write in writes)


def _judge_key(operations: list[Operation], resent: dict[int, list[int]]) -> Judged:
    key = KeyHistory(operations, resent)
    deletes = [write for write in key.writes if write.function == "delete" and write.outcome == "ok"]
    puts = sum(write.function == "put" and write.outcome == "ok" for write in key.writes)
    judged = Judged(
        reads=len(key.reads),
        last_reads=0,
        writes=len(key.written),
        deletes=len(deletes),
        stale=key.stale(),
        lost=[],
        false_siblings=[],
        resurrected=[],
        undeleted=key.undeleted(),
        siblings_max=max((len(shown_by(read)) for read in key.reads), default=0),
        settled_ns={},
        writes_read=key.is_read_after(key.written.values()),
        deletes_read=key.is_read_after(filter(seen_by, deletes)),
        repeated=operations[0].key if puts > len(key.written) else "",
    )
    return _with_last_read(judged, key) if key.reads else judged


def _with_last_read(judged: Judged, key: KeyHistory) -> Judged:
    """Add the findings of a key's last read. If a write had not ended before it, only those about older writes."""
    last, replacements = key.reads[-1], key.replacements
    shown, until_ns = shown_by(last), replacements.due_until_ns
    is_final = all(other.ended_ns is not None and other.ended_ns < last.invoke_ns for other in key.writes)
    before_ns = last.invoke_ns if is_final else last.invoke_ns - IN_FLIGHT_NS

    def add(findings: list[Finding], value: Value, write: Operation | None) -> None:
        if write is not None and (write.ended_ns or write.invoke_ns) <= before_ns:
            findings.append(Finding(last.key, value, write, last, value in replacements.direct))

    for value, write in key.written.items():
        is_missing = value not in shown and until_ns.get(value, before_ns) >= before_ns
        if is_missing and not replacements.explains(value, last, due_from_ns=before_ns):
            add(judged.lost, value, write)
    for value in shown:
        if value not in key.several:
            add(judged.resurrected, value, replacements.deleted_by.get(value))
            add(judged.false_siblings, value, replacements.overwriter(value, shown))
    if not (is_final or judged.lost or judged.resurrected or judged.false_siblings):
        return judged
    earlier = (other for other in key.writes if other.invoke_ns <= (last.return_ns or 0))
    ended_ns = max((other.ended_ns or other.invoke_ns for other in earlier), default=0)
    return msgspec.structs.replace(judged, last_reads=1, settled_ns={last.key: max(0, last.invoke_ns - ended_ns)})


def _is_resent(write: Operation, resent: dict[int, list[int]]) -> bool:
    """Whether a write was sent more than once while it was open."""
    times_ns = resent.get(write.process, ())
    first = bisect_left(times_ns, write.invoke_ns)
    return first < len(times_ns) and (write.ended_ns is None or times_ns[first] <= write.ended_ns)
