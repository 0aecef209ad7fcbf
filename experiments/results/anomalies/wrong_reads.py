"""What is wrong with a read of a register, a set or a list, and the operations that show it.

Each finding is established from the operations on the read's key, so it holds whatever a checker's reason says.
"""

import json
from collections.abc import Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation

ASSIGNMENTS = ("write", "cas", "delete")
ADDITIONS = ("add", "append")
TYPES: dict[type, str] = {str: "string", int: "number", float: "number"}


class WrongRead(NamedTuple):
    """What a read did wrong, as words that follow "a read of k1"."""

    words: str
    causes: tuple[Operation, ...] = ()
    elements: tuple[Any, ...] = ()  # of a set or a list: those that it is about


def wrong_read(read: Operation, others: Sequence[Operation], margin_ns: int) -> WrongRead | None:
    """Why a read, or the comparison of a compare-and-set, is wrong; None if it is not for one of the common reasons.

    Args:
        others: all other operations on its key that may have begun before it ended, in order of invocation.
        margin_ns: by how much the clocks of two clients may differ.
    """
    functions = {operation.function for operation in others} - {"read"}
    if read.outcome != "ok" or read.function not in ("read", "cas"):
        return None
    if functions and functions <= set(ADDITIONS) and read.function == "read":
        return _of_collection(read, others, margin_ns) if isinstance(read.result, tuple | None) else None
    return _of_register(read, others, margin_ns) if functions <= set(ASSIGNMENTS) else None


def wrong_type(read: Operation, others: Sequence[Operation], elements: Sequence[Any]) -> WrongRead | None:
    """A read that returned a written number as a string, or the reverse. The two would look the same on a screen.

    Args:
        elements: of a collection, those that a checker has missed in it, or has not expected.
    """
    if (read.function, read.outcome) != ("read", "ok"):
        return None
    changes = (other for other in others if other.function in (*ASSIGNMENTS, *ADDITIONS))
    writes = {written(change): change for change in changes if type(written(change)) in TYPES}
    by_text = {str(value): value for value in writes}
    for found in _elements(read) or (read.result,):
        value = by_text.get(str(found)) if type(found) in TYPES and found not in writes else None
        if value is not None and (found == read.result or found in elements or value in elements):
            as_read, as_written = (f"the {TYPES[type(form)]} {json.dumps(form)}" for form in (found, value))
            return WrongRead(f"returned {as_read} for {as_written}", (writes[value],), (value,))
    return None


def written(write: Operation) -> Any:
    """The value that an assignment or an addition writes."""
    if write.function == "cas" and isinstance(write.value, tuple):
        return write.value[-1]
    return None if write.function == "delete" else write.value


def _precedes(first: Operation, second: Operation, margin_ns: int) -> bool:
    return first.outcome == "ok" and first.return_ns is not None and first.return_ns + margin_ns < second.invoke_ns


def _value_after(operation: Operation) -> Any:
    return operation.result if operation.function == "read" else written(operation)


def _of_register(read: Operation, others: Sequence[Operation], margin_ns: int) -> WrongRead | None:
    """A value that nobody wrote, or an old one: another value came after it, and before the read began."""
    value = read.value[0] if read.function == "cas" and isinstance(read.value, tuple) else read.result
    verb = "returned" if read.function == "read" else "found"
    attempts = [other for other in others if other.function in ASSIGNMENTS and written(other) == value]
    writes = [write for write in attempts if write.outcome != "fail"]
    if not writes and value not in (None, ()):
        return _unwritten(verb, attempts)
    # The one write of a value has taken effect by the time that a read of it ends, even if it has no answer yet.
    has_one_source = len(writes) == 1 and value is not None
    readers = [other for other in others if has_one_source and other.function == "read" and other.result == value]
    before = [other for other in others if _precedes(other, read, margin_ns) and _value_after(other) != value]
    for newer in sorted(before, key=lambda other: (other.function != "read", other.invoke_ns), reverse=True):
        is_acknowledged = all(_precedes(write, newer, margin_ns) for write in writes)
        seen = [] if is_acknowledged else [other for other in readers if _precedes(other, newer, margin_ns)][:1]
        if (is_acknowledged or seen) and (_value_after(newer) is not None or newer.function == "delete"):
            words = "missed a write" if value is None else f"{verb} an old value"
            return WrongRead(words, (*writes[-1:], *seen, newer))
    return None


def _of_collection(read: Operation, others: Sequence[Operation], margin_ns: int) -> WrongRead | None:
    elements = set(_elements(read))
    additions = [other for other in others if other.function in ADDITIONS]
    possible = {addition.value for addition in additions if addition.outcome != "fail"}
    for element in _elements(read):
        if element not in possible:
            failed = [addition for addition in additions if addition.value == element]
            return _unwritten("returned", failed)._replace(elements=(element,))
    before = [other for other in others if _precedes(other, read, margin_ns)]
    for addition in before:
        if addition.function in ADDITIONS and addition.value not in elements:
            return WrongRead("missed an acknowledged write", (addition,), (addition.value,))
    for earlier in reversed(before):
        if earlier.function == "read" and (gone := [old for old in _elements(earlier) if old not in elements]):
            return WrongRead("missed a value that an earlier read returned", (earlier,), (gone[0],))
    return None


def _elements(read: Operation) -> tuple[Any, ...]:
    return read.result if isinstance(read.result, tuple) else ()


def _unwritten(verb: str, failed: Sequence[Operation]) -> WrongRead:
    whose = "whose write had failed" if failed else "that nobody had written"
    return WrongRead(f"{verb} a value {whose}", tuple(failed[-1:]))
