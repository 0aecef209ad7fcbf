"""Writes histories in forms that `read_history` reads back: operations as JSON Lines, events as EDN.

In EDN a value with a key is `[key value]`, as in Jepsen's `independent`, which its checkers and Knossos expect. The key
is also written as `:key`, so that a reader need not guess.
"""

import json
import math
import re
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.formats.building import CAS
from splitbrain.experiments.formats.outcomes import OBSERVED
from splitbrain.experiments.printable import CONTROL_CHARACTERS

ESCAPES = {"\\": "\\\\", '"': '\\"', "\n": "\\n", "\t": "\\t", "\r": "\\r"}


def json_lines(history: Iterable[Operation], final: Container[int] = ()) -> Iterator[str]:
    """Yield one line per operation; those of the processes in `final` are marked as final reads."""
    for operation in history:
        fields = _fields(operation) | ({"final": True} if operation.process in final else {})
        yield json.dumps(fields, separators=(",", ":"), ensure_ascii=False)


def _fields(operation: Operation) -> dict[str, Any]:
    shown = operation.result if operation.value is None and operation.outcome == "ok" else operation.value
    fields: dict[str, Any] = {
        "client": operation.process,
        "f": operation.function,
        "value": shown,
        "call": operation.invoke_ns,
    }
    if operation.key:
        fields["key"] = operation.key
    if operation.return_ns is not None:
        fields["return"] = operation.return_ns
    fields["type"] = operation.outcome
    if operation.outcome == "ok" and operation.value is not None and completion_value(operation) != operation.value:
        fields["result"] = operation.result
    if operation.outcome == "fail" and operation.error in OBSERVED:
        fields |= {"error": operation.error, "result": operation.result}
    return fields


def edn_lines(history: Sequence[Operation], final: Container[int] = ()) -> Iterator[str]:
    """Yield one line per event, in order of time; the events of a process keep their order. `final`: as above."""
    events: list[tuple[int, int, int, str]] = []
    unended: dict[int, tuple[int, Operation]] = {}  # by process; each must end before its process invokes again

    def end(number: int, operation: Operation, end_ns: int) -> None:
        events.append((end_ns, number, 1, _event(operation, operation.outcome, end_ns, completion_value(operation))))

    marked: set[int] = set()
    for number, operation in enumerate(history):
        if operation.process in final:
            marked.add(number)
        if operation.process in unended:
            end(*unended.pop(operation.process), operation.invoke_ns)
        events.append(
            (operation.invoke_ns, number, 0, _event(operation, "invoke", operation.invoke_ns, operation.value))
        )
        end_ns = operation.ended_ns if operation.outcome == "info" else operation.return_ns
        if end_ns is not None:
            end(number, operation, end_ns)
        elif operation.outcome == "info":
            unended[operation.process] = number, operation
    events.sort()
    for _, number, _, line in events:
        yield f"{line[:-1]}, :final? true}}" if number in marked else line


def completion_value(one: Operation) -> Any:
    """The value of a completion event: the operation's result, or its argument if it has none or is a compare."""
    answers = one.outcome == "ok" and one.result is not None and one.function not in CAS
    return one.result if answers else one.value


def _event(operation: Operation, kind: str, time_ns: int, value: Any) -> str:
    key = f", :key {edn(operation.key)}" if operation.key else ""
    shown = edn((operation.key, value) if operation.key else value)
    error = ""
    if kind == "fail" and operation.error in OBSERVED:
        error = f", :error [{edn(operation.error)} {edn(operation.result)}]"
    elif kind in ("fail", "info") and operation.error:
        error = f", :error {edn(operation.error)}"
    name = f":{operation.function}" if operation.function.replace("-", "").isalnum() else edn(operation.function)
    return f"{{:process {operation.process}, :type :{kind}, :f {name}{key}, :value {shown}, :time {time_ns}{error}}}"


def edn(value: Any) -> str:
    """A value as EDN."""
    if value is None:
        return "nil"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str):
        return '"' + CONTROL_CHARACTERS.sub(_code, "".join(ESCAPES.get(mark, mark) for mark in value)) + '"'
    if isinstance(value, float) and not math.isfinite(value):
        return "##NaN" if math.isnan(value) else "##Inf" if value > 0 else "##-Inf"
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{edn(key)} {edn(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list | tuple):
        return "[" + " ".join(map(edn, value)) + "]"
    return repr(value)


def _code(match: re.Match[str]) -> str:
    """The Unicode escape sequence of a control character."""
    return f"\\u{ord(match[0]):04x}"
