"""An operation in a few words, as the label of its bar: `wrote 69, had read 36`."""

from collections.abc import Collection
from itertools import groupby
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.final_state.replacements import seen_by, value_of
from splitbrain.experiments.measure.recording.error_replies import WITHOUT_REPLY
from splitbrain.experiments.text.plurals import counted
from splitbrain.experiments.text.printable import one_line

SHOWN = 28  # characters of a value
LISTED = 3  # elements of a result that are listed beside those that matter
READS = ("read", "get", "scan", "dequeue", "pop")
VERBS = {
    "read": "read",
    "get": "read",
    "write": "wrote",
    "add": "added",
    "append": "appended",
    "enqueue": "enqueued",
    "dequeue": "dequeued",
    "send": "sent",
}
STEP_VERBS = {"r": "read", "range": "read", "w": "wrote", "append": "appended"}


def in_words(one: Operation, *, keys: Collection[str] = (), elements: Collection[Any] = ()) -> str:
    """The label of an operation: what it did, or tried to do.

    Args:
        keys: of a transaction, only the steps on these are given.
        elements: of a read of a collection, it is said whether it has these.
    """
    action = _steps(one, keys) or _action(one, elements)
    if one.outcome == "fail":
        value = value_of(one) if one.function == "put" and one.value else one.value
        return one_line(f"{action}, failed" if one.function == "txn" else f"{one.function} {_value(value)} failed")
    if one.outcome == "ok":
        return one_line(action)
    return one_line(f"{action}, {'no response' if one.error in (None, *WITHOUT_REPLY) else _value(one.error)}")


def _action(operation: Operation, elements: Collection[Any]) -> str:
    function, is_ok = operation.function, operation.outcome == "ok"
    if function in READS:
        return f"{VERBS.get(function, 'returned')} {_result(operation, elements)}" if is_ok else function
    if function == "put" and operation.value != ():
        return f"wrote {_value(value_of(operation))}{_had_read(operation)}"
    if function == "delete":
        return f"deleted{_had_read(operation)}"
    if function == "cas" and isinstance(operation.value, tuple) and len(operation.value) == 2:
        return f"changed {_value(operation.value[0])} to {_value(operation.value[1])}"
    if operation.value is None and function not in VERBS:
        return f"{function} returned {_value(operation.result)}" if operation.result is not None else function
    return f"{VERBS.get(function, function)} {_value(operation.value)}"


def _result(read: Operation, elements: Collection[Any]) -> str:
    """What a read returned, and whether that has the elements, if it is a flat collection."""
    result = read.result
    text = _siblings(result) if read.function == "get" else _value(result)
    if not elements or not result or not isinstance(result, tuple) or any(isinstance(item, tuple) for item in result):
        return text
    remarks = [f"without {_value(element)}" for element in elements if element not in result]
    if len(result) <= LISTED:
        return ", ".join((text, *remarks))
    remarks += [f"with {_value(element)}" for element in elements if element in result]
    return ", ".join((counted(len(result), "value"), *remarks))


def _steps(operation: Operation, keys: Collection[str]) -> str:
    """The steps of a transaction: `read x=1, y=2; wrote y=3`. Empty for any other operation."""
    is_ok = operation.outcome == "ok"
    steps = operation.result if is_ok and operation.result else operation.value
    if operation.function != "txn" or not isinstance(steps, tuple):
        return ""
    triples = [step for step in steps if isinstance(step, tuple) and len(step) == 3]
    known = [step for step in triples if is_ok or step[0] not in ("r", "range")]
    shown = [step for step in known if any(_touches(step, key) for key in keys)] or known
    by_verb = groupby(shown, key=lambda step: STEP_VERBS.get(str(step[0]), str(step[0])))
    return "; ".join(f"{verb} {', '.join(dict.fromkeys(_step(*step) for step in same))}" for verb, same in by_verb)


def _touches(step: tuple[Any, ...], key: str) -> bool:
    match step:
        case "range", (str(first), str(last)), _:
            return first <= key <= last
    return step[0] == "range" or str(step[1]) == key


def _step(function: Any, key: Any, value: Any) -> str:
    if function == "range" and isinstance(key, tuple) and isinstance(value, tuple | None):
        return f"{counted(len(value or ()), 'key')} in {'..'.join(map(_key, key))}"
    if function == "append":
        return f"{_value(value)} to {_key(key)}"
    if isinstance(value, tuple) and len(value) > LISTED:
        value = ("...", *value[-LISTED:])
    return f"{_key(key)}={_value(value)}"


def _key(key: Any) -> str:
    """A bare number would look like a value."""
    return f"key {key}" if isinstance(key, int) else _value(key)


def _had_read(write: Operation) -> str:
    """What the writer had read, which the write may replace."""
    return f", had read {_siblings(seen_by(write))}" if seen_by(write) else ""


def _siblings(values: Any) -> str:
    return _value(" and ".join(map(str, values)) if isinstance(values, tuple) and values else values)


def _value(value: Any) -> str:
    text = "nothing" if value is None or value == () else _in_brackets(value)
    return text if len(text) <= SHOWN else f"{text[: SHOWN // 2]}...{text[-SHOWN // 2 :]}"


def _in_brackets(value: Any) -> str:
    return f"[{', '.join(map(_in_brackets, value))}]" if isinstance(value, tuple) else str(value)
