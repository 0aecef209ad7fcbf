"""An operation in a few words, as the label of its bar: `wrote 69, had read 36`."""

from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.checkers.final_state.write_anomalies import seen_by, value_of
from splitbrain.experiments.printable import one_line
from splitbrain.experiments.recording.error_replies import WITHOUT_REPLY

SHOWN = 28  # characters of a value
READS = ("read", "get", "scan", "txn", "dequeue", "pop")


def in_words(one: Operation) -> str:
    """The label of an operation: what it did, or tried to do."""
    if one.outcome == "fail":
        return one_line(f"{one.function} {_value(value_of(one))} failed")
    if one.outcome == "ok":
        return one_line(_action(one))
    return one_line(f"{_action(one)}, {'no answer' if one.error in (None, *WITHOUT_REPLY) else _value(one.error)}")


def _action(operation: Operation) -> str:
    if operation.function in READS:
        return f"returned {_value(operation.result)}" if operation.outcome == "ok" else operation.function
    if operation.function == "put":
        return f"wrote {_value(value_of(operation))}{_had_read(operation)}"
    if operation.function == "delete":
        return f"deleted{_had_read(operation)}"
    if operation.function == "write":
        return f"wrote {_value(operation.value)}"
    if operation.function == "cas" and isinstance(operation.value, tuple) and len(operation.value) == 2:
        return f"changed {_value(operation.value[0])} to {_value(operation.value[1])}"
    return f"{operation.function} {_value(operation.value)}"


def _had_read(write: Operation) -> str:
    """What the writer had read, which the write may replace."""
    return f", had read {_value(seen_by(write))}" if seen_by(write) else ""


def _value(value: Any) -> str:
    if value is None or value == ():
        return "nothing"
    text = " and ".join(map(str, value)) if isinstance(value, tuple) else str(value)
    return text if len(text) <= SHOWN else f"{text[: SHOWN // 2]}…{text[-SHOWN // 2 :]}"
