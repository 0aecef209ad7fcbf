"""Every value that is read was written: to this key, by a put that was not refused."""

from collections.abc import Callable, Iterable, Sequence

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.anomalies import named, span
from splitbrain.experiments.measure.checkers.checker import SIBLINGS, Checker
from splitbrain.experiments.measure.checkers.final_state.write_anomalies import value_of
from splitbrain.experiments.measure.checkers.verdict import Verdict, first_in_reason
from splitbrain.experiments.measure.checkers.violation import Violation
from splitbrain.experiments.measure.recording.long_history import by_key

LISTED = 5  # the most findings that a verdict lists


def values_written(history: Sequence[Operation], name: Callable[[int], str]) -> Verdict:
    """Every value that a read shows was written to that key before the read ended.

    Sound and complete for that property, as long as values are unique.

    Returns: unknown if no get showed a value.
    """
    checked, foreign = 0, []
    for _, indexed in by_key(history):
        puts = {value_of(operation): (index, operation) for index, operation in indexed if operation.function == "put"}
        for index, read in indexed:
            for value in _shown(read):
                checked += 1
                why = _why_impossible(puts.get(value), read, name)
                if why:
                    foreign.append(((index, read), puts.get(value), value, why))
    if not checked:
        return Verdict(valid="unknown", checked=0, reason="no get returned a value")
    violations = first_in_reason(_violation(history, *case, name) for case in foreign[:LISTED])
    sentences = [violation.text for violation in violations]
    return Verdict(
        valid=not foreign,
        checked=checked,
        method="who wrote each value",
        reason=sentences[0] if sentences else "",
        evidence={"found": len(foreign), "first": sentences},
        violations=violations,
    )


def _why_impossible(indexed_put: tuple[int, Operation] | None, read: Operation, name: Callable[[int], str]) -> str:
    """Why a read can't show the value of this put; empty if it can."""
    if indexed_put is None:
        return "which no put wrote"
    index, put = indexed_put
    who = named(put, index, name, when=span(put))
    if put.outcome == "fail":
        return f"but {who}, which would have written it, failed ({put.error})"
    if read.return_ns is not None and put.invoke_ns > read.return_ns:
        return f"but {who}, which wrote it, began only later"
    return ""


def _violation(
    history: Iterable[Operation],
    indexed_read: tuple[int, Operation],
    indexed_put: tuple[int, Operation] | None,
    value: Value,
    why: str,
    name: Callable[[int], str],
) -> Violation:
    """A read of a value that it can't have seen. If the value was put to another key, the sentence says which."""
    index, read = indexed_read
    other_keys = (
        put.key for put in history if put.function == "put" and put.key != read.key and value_of(put) == value
    )
    other_key = next(other_keys, None)
    reader = named(read, index, name, when=span(read))
    origin = why if other_key is None else f"which was written to key {other_key}"
    text = f"{read.key}: {reader} returned {value}, {origin}"
    operations = dict([indexed_put, indexed_read] if indexed_put and other_key is None else [indexed_read])
    keys = [key for key in (read.key, other_key) if key]
    return Violation.of(operations, *operations, property="foreign-value", text=text, keys=keys, values=(value,))


def _shown(read: Operation) -> tuple[Value, ...]:
    is_answer = read.function == "get" and read.outcome == "ok" and isinstance(read.result, tuple)
    return read.result if is_answer else ()  # type: ignore[return-value]


VALUES_WRITTEN = Checker(
    "values-written",
    values_written,
    lambda run: values_written(run.history, run.topology.name),
    models=SIBLINGS,
    finds=("foreign-value",),
    properties=("reads show what was written",),
    bytes_an_operation=0,
    any_order=True,
)
