"""Histories written out, as `read_history` reads them back: operations as JSON Lines, events as EDN.

In EDN a value with a key is `[key value]`, as in Jepsen's `independent`, which its checkers and Knossos expect. The key
is also written as `:key`, so that a reader need not guess.
"""

import json
import math
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from splitbrain.actors.history import Operation
from splitbrain.experiments.formats.building import CAS
from splitbrain.experiments.formats.outcomes import OBSERVED
from splitbrain.experiments.printable import STEERING

ESCAPES = {"\\": "\\\\", '"': '\\"', "\n": "\\n", "\t": "\\t", "\r": "\\r"}


def json_lines(history: Iterable[Operation]) -> Iterator[str]:
    """One operation a line."""
    for one in history:
        yield json.dumps(_fields(one), separators=(",", ":"), ensure_ascii=False)


def _fields(one: Operation) -> dict[str, Any]:
    shown = one.result if one.value is None and one.outcome == "ok" else one.value
    fields: dict[str, Any] = {"client": one.process, "f": one.function, "value": shown, "call": one.invoke_ns}
    if one.key:
        fields["key"] = one.key
    if one.return_ns is not None:
        fields["return"] = one.return_ns
    fields["type"] = one.outcome
    if one.outcome == "ok" and one.value is not None and told(one) != one.value:
        fields["result"] = one.result
    if one.outcome == "fail" and one.error in OBSERVED:
        fields |= {"error": one.error, "result": one.result}
    return fields


def edn_lines(history: Sequence[Operation]) -> Iterator[str]:
    """One event a line, in order of time; those of one process in its order."""
    events: list[tuple[int, int, int, str]] = []
    unended: dict[int, tuple[int, Operation]] = {}  # by process; each must end before its process invokes again

    def end(number: int, one: Operation, end_ns: int) -> None:
        events.append((end_ns, number, 1, _event(one, one.outcome, end_ns, told(one))))

    for number, one in enumerate(history):
        if one.process in unended:
            end(*unended.pop(one.process), one.invoke_ns)
        events.append((one.invoke_ns, number, 0, _event(one, "invoke", one.invoke_ns, one.value)))
        end_ns = one.ended_ns if one.outcome == "info" else one.return_ns
        if end_ns is not None:
            end(number, one, end_ns)
        elif one.outcome == "info":
            unended[one.process] = number, one
    events.sort()
    for _, _, _, line in events:
        yield line


def told(one: Operation) -> Any:
    """The value of an operation's end event: its result, or its argument if there is no result or it is a compare."""
    answers = one.outcome == "ok" and one.result is not None and one.function not in CAS
    return one.result if answers else one.value


def _event(one: Operation, kind: str, time_ns: int, value: Any) -> str:
    key = f", :key {edn(one.key)}" if one.key else ""
    shown = edn((one.key, value) if one.key else value)
    error = ""
    if kind == "fail" and one.error in OBSERVED:
        error = f", :error [{edn(one.error)} {edn(one.result)}]"
    elif kind in ("fail", "info") and one.error:
        error = f", :error {edn(one.error)}"
    name = f":{one.function}" if one.function.replace("-", "").isalnum() else edn(one.function)
    return f"{{:process {one.process}, :type :{kind}, :f {name}{key}, :value {shown}, :time {time_ns}{error}}}"


def edn(value: Any) -> str:
    """A value as EDN."""
    if value is None:
        return "nil"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str):
        return '"' + STEERING.sub(_code, "".join(ESCAPES.get(mark, mark) for mark in value)) + '"'
    if isinstance(value, float) and not math.isfinite(value):
        return "##NaN" if math.isnan(value) else "##Inf" if value > 0 else "##-Inf"
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{edn(key)} {edn(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list | tuple):
        return "[" + " ".join(map(edn, value)) + "]"
    return repr(value)


def _code(found: re.Match[str]) -> str:
    """A control character by its number."""
    return f"\\u{ord(found[0]):04x}"
