"""Reads and writes of versions: the data for the checkers of session guarantees, causality and staleness.

A version is a value that was written to a key; each must have been written once. An appended item is one too: a read
of a list reads its last item, and shows the order of all before it.
"""

import enum
from collections import Counter, defaultdict
from collections.abc import Hashable, Sequence
from itertools import pairwise
from typing import Any, NamedTuple, TypeAlias

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers import functions
from splitbrain.experiments.measure.checkers.anomalies import named
from splitbrain.experiments.measure.checkers.linearizable.objects import is_answer

Version: TypeAlias = tuple[str, Hashable]
"""(key, value); value None: the initial value."""

READS, WRITES = (*functions.READS, "r"), (*functions.WRITES, "w")
APPENDS, COMPARES = functions.APPENDS, functions.COMPARES


class Step(NamedTuple):
    """A read or a write that an operation did."""

    writes: bool
    version: Version
    place: int  # the operation's index in the history
    process: int
    invoke_ns: int
    return_ns: int | None  # None: it may take effect at any later time
    items: tuple[Hashable, ...] | None = None  # of a list that was read, without the initial ones


class Accesses(NamedTuple):
    """All reads and writes of a history."""

    steps: list[Step]  # in order of invocation; those of one process in its order
    writers: dict[Version, Step]
    orders: list[tuple[Version, Version]]  # neighbours in a list, the earlier one first
    unwritten: list[Step]  # reads of versions that were never written
    unclear: dict[str, str]  # key -> why its versions are ambiguous


class Nil(enum.Enum):
    """Represents a written or read None where the initial value is not None."""

    NIL = "nil"

    def __repr__(self) -> str:
        return "None"


def accesses(history: Sequence[Operation], *, initial: Hashable = None) -> Accesses:
    """Split a history into reads and writes. Of failed operations only the value that they found is kept.

    Of operations with an unknown outcome only writes are kept. A key is `unclear`, and left out, if a value was written
    twice, if the initial one was written, or if it has appends but is not only a list that grows.

    Raises: UnknownFunction.
    """
    functions.refuse_unknown(history, (READS, WRITES, APPENDS, COMPARES), "this checker")
    used = {(operation.key, operation.function) for operation in history}
    registers = {key for key, function in used if function in WRITES or function in COMPARES}
    steps = [
        step
        for index, operation in enumerate(history)
        for step in _steps(operation, index, initial, operation.key not in registers)
    ]
    unclear = _unclear(steps, {key for key, function in used if function in APPENDS}, registers)
    kept = [step for step in steps if step.version[0] not in unclear]
    writers = {step.version: step for step in kept if step.writes}
    written: dict[str, set[Hashable]] = defaultdict(set)
    for key, value in writers:
        written[key].add(value)
    unwritten = [read for step in kept if not step.writes and (read := _unwritten(step, written[step.version[0]]))]
    lost = {step.place for step in unwritten}
    kept = [step for step in kept if step.writes or step.place not in lost]
    pairs = {(step.version[0], pair): None for step in kept if step.items for pair in pairwise(step.items)}
    orders = [((key, older), (key, newer)) for key, (older, newer) in pairs]
    return Accesses(steps=kept, writers=writers, orders=orders, unwritten=unwritten, unclear=unclear)


def _unclear(steps: Sequence[Step], appended: set[str], registers: set[str]) -> dict[str, str]:
    """The keys whose versions are ambiguous, and why."""
    written = Counter(step.version for step in steps if step.writes)
    unclear = {
        version[0]: "its initial value was written"
        if version[1] is None
        else f"{version[1]!r} was written more than once"
        for version, count in written.items()
        if count > 1 or version[1] is None
    }
    no_lists = {step.version[0] for step in steps if not step.writes and step.items is None} | registers
    return unclear | dict.fromkeys(sorted(appended & no_lists), "it has appends, but is not only a list that grows")


def _unwritten(read: Step, written: set[Hashable]) -> Step | None:
    """The read with the first value or item in it that nobody wrote to its key; None if there is none."""
    key, value = read.version
    if read.items and not written.issuperset(read.items):
        return read._replace(version=(key, next(item for item in read.items if item not in written)))
    return None if value is None or value in written else read


def _steps(operation: Operation, index: int, initial: Hashable, may_be_list: bool) -> list[Step]:
    """The reads of an operation, then its writes."""
    known = operation.outcome == "ok" and operation.return_ns is not None
    shown = known or is_answer(operation)

    def step(value: Hashable, *, writes: bool) -> Step:
        if operation.function not in APPENDS:
            value = None if value == initial else Nil.NIL if value is None else value
        return Step(
            writes,
            (operation.key, value),
            index,
            operation.process,
            operation.invoke_ns,
            operation.return_ns if shown else None,
        )

    if operation.function in READS and known:
        read = step(operation.result, writes=False)
        return [_of_list(read, operation.result, initial) if may_be_list else read]
    if operation.outcome == "fail":
        saw_value = shown and operation.function in COMPARES and operation.error == "compare-failed"
        return [step(operation.result, writes=False)] if saw_value else []
    if operation.function in WRITES or operation.function in APPENDS:
        return [step(operation.value, writes=True)]
    if operation.function in COMPARES and isinstance(operation.value, tuple) and len(operation.value) == 2:
        reads = [step(operation.value[0], writes=False)] if known else []
        return [*reads, step(operation.value[1], writes=True)]
    return []


def _of_list(read: Step, result: Any, initial: Any) -> Step:
    """Attach the items to a read that returned a list. A list that no appends can build is an unwritten version."""
    if not isinstance(result, tuple | None) or not isinstance(initial, tuple | None):
        return read
    whole, first = result or (), initial or ()
    items = whole[len(first) :]
    if whole[: len(first)] != first or len(set(items)) < len(items):
        return read._replace(version=(read.version[0], whole), items=())
    return read._replace(version=(read.version[0], items[-1] if items else None), items=items)


def new_items(read: Step, earlier: Step | None) -> tuple[Hashable, ...]:
    """The items of a list that was read; without those of an earlier read, if it begins with them."""
    items, before = read.items or (), (earlier.items if earlier else None) or ()
    return items[len(before) :] if items[: len(before)] == before else items


def never_written(reads: Sequence[tuple[int, Hashable]], history: Sequence[Operation]) -> list[dict[str, Any]]:
    """The evidence for each (index, value) of a read of a value that nobody wrote; it names a write that failed."""
    if not reads:
        return []
    wanted, keys, failed = {index for index, _ in reads}, {}, {}
    for index, operation in enumerate(history):
        if index in wanted:
            keys[index] = operation.key
        if operation.outcome == "fail" and operation.function not in READS:
            is_pair = (
                operation.function in COMPARES and isinstance(operation.value, tuple) and len(operation.value) == 2
            )
            failed[operation.key, operation.value[1] if is_pair else operation.value] = index, operation  # type: ignore[index]
    cases = []
    for index, value in reads:
        what = f"operation {index} read {value!r}, which nobody wrote"
        if writer := failed.get((keys.get(index, ""), value)):
            what += f": {named(writer[1], writer[0])}, which would have written it, failed"
        cases.append({"operation": index, "operations": [index, *(writer[:1] if writer else ())], "what": what})
    return cases


def by_session(steps: Sequence[Step]) -> list[list[Step]]:
    """The steps of each session, in order. Writes of unknown outcome are left out; `forked` returns them."""
    sessions: dict[int, list[Step]] = defaultdict(list)
    for step in steps:
        if not (step.writes and step.return_ns is None):
            sessions[step.process].append(step)
    return list(sessions.values())


def forked(steps: Sequence[Step]) -> list[tuple[Step, Step | None]]:
    """Each write of unknown outcome with the last step of its process before it; no step is ordered after the write."""
    last: dict[int, Step] = {}
    pairs = []
    for step in steps:
        if step.writes and step.return_ns is None:
            pairs.append((step, last.get(step.process)))
        else:
            last[step.process] = step
    return pairs
