"""Explains why an operation can't be linearized, naming the few operations that conflict with it."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.measure.checkers.anomalies import named, span
from splitbrain.experiments.measure.checkers.linearizable.models import UNSEEN, KeyValue, Model, change_of
from splitbrain.experiments.measure.checkers.linearizable.models.key_value import Absent
from splitbrain.experiments.measure.checkers.linearizable.objects import IndexedOperation, ObjectHistory
from splitbrain.experiments.text.printable import one_line

WINDOW = 12  # operations shown at most
SHOWN = 60  # characters of a value
QUERIES = ("read", "dequeue", "pop", "txn")  # functions whose result matters more than their argument


class Naming(NamedTuple):
    """How explanations name operations: by client node, function, history index, process and time."""

    name: Callable[[NodeId], str] | None = None
    timed: bool = True  # whether times are ns; else they count events
    numbers: Sequence[int] | None = None  # history index -> the number of the step's transaction
    in_sentence: list[IndexedOperation] | None = None  # collects the operations that `long` names

    def number(self, operation: IndexedOperation) -> int:
        """The number by which the user knows an operation."""
        return operation.place if self.numbers is None else self.numbers[operation.place]

    def short(self, operation: IndexedOperation) -> str:
        """The `name` in evidence for programs: "c2's read 17"."""
        owner = "" if self.name is None else f"{self.name(operation.node)}'s "
        return f"{owner}{operation.asked} {self.number(operation)}"

    def long(self, operation: IndexedOperation, value: str = "") -> str:
        """In a sentence: "operation 17 (read by c2/4, 301.0-345.0 ms)". `value` follows the function: " of 7"."""
        if self.in_sentence is not None:
            self.in_sentence.append(operation)
        what = f"{operation.asked}{value}"
        return named(operation, self.number(operation), self.name, what=what, when=self.when(operation))

    def when(self, operation: Operation) -> str:
        """The interval in ms, or in events where the history has no times."""
        if self.timed:
            return span(operation)
        end = operation.return_ns
        return (
            f"from event {operation.invoke_ns}, never answered"
            if end is None
            else (f"events {operation.invoke_ns}-{end}")
        )


def facts_of(operation: IndexedOperation, naming: Naming) -> dict[str, Any]:
    """An operation as plain values, for programs."""
    return {
        "operation": naming.number(operation),
        "name": naming.short(operation),
        "process": operation.process,
        "function": operation.asked,
        "value": plain(operation.given),
        "outcome": operation.outcome,
        "result": plain(operation.result),
        "invoke_ns": operation.invoke_ns,
        "return_ns": operation.return_ns,
    }


def plain(value: Any) -> Any:
    """A value for machine-readable evidence: UNSEEN becomes None."""
    return None if value is UNSEEN else value


def precedes(first: IndexedOperation, second: IndexedOperation, history: ObjectHistory) -> bool:
    """Whether `first` certainly ended before `second` began (Herlihy and Wing's order, given the clock bound).

    Within a process the history's own order counts where times are the same.
    """
    if first.return_ns is None or first is second:
        return False
    if first.return_ns + history.bound_ns < second.invoke_ns - history.bound_ns:
        return True
    if first.process != second.process or first.return_ns > second.invoke_ns:
        return False
    return first.invoke_ns < second.invoke_ns or first.place < second.place


def window(history: ObjectHistory, stuck: IndexedOperation) -> list[IndexedOperation]:
    """The failing window: the operations concurrent with `stuck`, and the last ones that precede it.

    Those that returned before it can be ordered without it. Order of invocation; `stuck` is always among them.
    """
    everything = (*history.definite, *history.unknown)
    others = [other for other in everything if other is not stuck and not precedes(stuck, other, history)]
    before = [other for other in others if precedes(other, stuck, history)]
    latest_ns = max((other.invoke_ns for other in before), default=0)
    last = [other for other in before if other.return_ns is not None and other.return_ns >= latest_ns]
    concurrent = [other for other in others if not precedes(other, stuck, history)]
    concurrent.sort(key=lambda other: (other.return_ns is None, abs(other.invoke_ns - stuck.invoke_ns)))
    last.sort(key=lambda other: -(other.return_ns or 0))
    kept = [stuck, *last[: WINDOW // 2]]
    kept += concurrent[: WINDOW - len(kept)]
    return sorted(kept, key=lambda other: other.invoke_ns)


def failed_writer(
    history: ObjectHistory, stuck: IndexedOperation, failed: Iterable[IndexedOperation], model: KeyValue
) -> IndexedOperation | None:
    """The last failed operation that would have written the value that `stuck` saw, if no other wrote it."""
    observed = found_by(stuck)
    wanted = {observed, *observed} if isinstance(observed, tuple) else {observed}
    done = (other for other in (*history.definite, *history.unknown) if other.outcome != "fail" and other is not stuck)
    wanted -= {*map(_written_by, done), model.reads_at_first, Absent.ABSENT}
    begun = [other for other in failed if _written_by(other) in wanted and not precedes(stuck, other, history)]
    return begun[-1] if begun else None


def _written_by(operation: IndexedOperation) -> Any:
    """The value or item that an operation writes if it succeeds; Absent.ABSENT for a read."""
    if operation.function == "cas":
        return change_of(operation)[1]
    return Absent.ABSENT if operation.function == "read" else operation.value


def explain(
    history: ObjectHistory,
    stuck: IndexedOperation,
    naming: Naming,
    model: Model,
    failed: IndexedOperation | None = None,
) -> str:
    """One sentence that names the operations which can't be ordered.

    Args:
        history: the shortest failing prefix.
        failed: the failed write of the value that `stuck` saw, if `failed_writer` found one.
    """
    opening = f"{'key ' if history.key.isdecimal() else ''}{one_line(history.key)}: " if history.key else ""
    opening += f"{naming.long(stuck)} {answered(stuck)}"
    observed, why = found_by(stuck), None
    if failed is not None:
        value = "" if failed.function == "cas" else f" of {show(failed.value)}"
        why = f"but {naming.long(failed, value)}, which would have written it, failed"
    elif isinstance(model, KeyValue) and observed is not Absent.ABSENT and observed is not UNSEEN:
        why = _lost_append(history, stuck, observed, naming)
        why = why or _never_or_stale(history, stuck, naming, model.reads_at_first)
    if why is None:
        others = [other for other in window(history, stuck) if other is not stuck]
        why = "which no sequential order allows" + (f", given {_list(others, naming)}" if others else "")
    return f"{opening}, {why}"


def answered(operation: IndexedOperation) -> str:
    """Describe the operation's result."""
    if operation.outcome == "fail":
        return f"failed and found {show(operation.result)}"
    if operation.function == "cas":
        expected, new = change_of(operation)
        return f"changed {show(expected)} to {show(new)}"
    if operation.function == "acquire" and operation.result is None:
        return "was granted"
    if operation.function in QUERIES or operation.function == "acquire":
        return f"returned {show(operation.result)}"
    if operation.given is None:
        return "was acknowledged"
    return f"was acknowledged with the argument {show(operation.given)}"


def found_by(operation: IndexedOperation) -> Any:
    """The value that an operation observed, or Absent.ABSENT if it observed none."""
    if operation.outcome == "fail" or (operation.function == "read" and operation.outcome == "ok"):
        return operation.result
    if operation.function == "cas" and operation.outcome == "ok":
        return change_of(operation)[0]
    return Absent.ABSENT


def left_by(operation: IndexedOperation) -> Any:
    """The value after an operation, if the operation alone determines it; else Absent.ABSENT."""
    if operation.outcome != "fail" and operation.function == "write":
        return operation.value
    if operation.outcome != "fail" and operation.function == "cas":
        return change_of(operation)[1]
    if operation.function == "delete":
        return None
    if operation.function == "append" and operation.outcome != "fail":
        return Absent.ABSENT
    return found_by(operation)


def _never_or_stale(history: ObjectHistory, stuck: IndexedOperation, naming: Naming, start: Any) -> str | None:
    """Explain a value that was never written by then, or that was replaced and not written again."""
    everything, observed = (*history.definite, *history.unknown), found_by(stuck)
    appended = any(operation.function == "append" for operation in everything)
    if isinstance(observed, tuple) or (appended and (observed is None or isinstance(observed, str))):
        return None
    changes = [
        operation
        for operation in everything
        if operation.function in ("write", "cas", "delete") and operation.outcome != "fail"
    ]
    writers = [operation for operation in changes if left_by(operation) == observed and operation is not stuck]
    if not writers and observed != start:
        return f"but no operation that had begun by then wrote {show(observed)}"
    readers = (
        [operation for operation in history.definite if found_by(operation) == observed] if len(writers) == 1 else []
    )
    for other in sorted(history.definite, key=lambda operation: -(operation.return_ns or 0)):
        left = left_by(other)
        if left == observed or left is UNSEEN or (left is Absent.ABSENT and other.function != "append"):
            continue
        apart = precedes(other, stuck, history)
        if apart and all(_settled(writer, other, history, readers) for writer in reversed(writers)):
            undone = "nothing removed that value" if observed is None else f"nothing wrote {show(observed)}"
            return f"but {_noun(other, naming)} had completed before it began, and {undone} afterwards"
    return None


def _settled(
    writer: IndexedOperation, other: IndexedOperation, history: ObjectHistory, readers: list[IndexedOperation]
) -> bool:
    """Whether a write certainly took effect before `other`: it had ended, or a reader of its value had."""
    return precedes(writer, other, history) or any(precedes(reader, other, history) for reader in readers)


def _lost_append(history: ObjectHistory, stuck: IndexedOperation, observed: Any, naming: Naming) -> str | None:
    """For append-only lists, explain a read that lacks an appended item or has one that was never appended."""
    everything = (*history.definite, *history.unknown)
    if any(operation.function in ("write", "cas", "delete") for operation in everything) or not isinstance(
        observed, tuple | None
    ):
        return None
    items = observed or ()
    for operation in reversed(history.definite):
        if not precedes(operation, stuck, history):
            continue
        if operation.function == "append" and operation.outcome == "ok" and operation.value not in items:
            return (
                f"but {_noun(operation, naming)} had completed before it began, so {show(operation.value)} is missing"
            )
        former = found_by(operation)
        if isinstance(former, tuple) and former != items[: len(former)]:
            return f"but {naming.long(operation)} had already returned {show(former)}, which is not a prefix of that"
    appended = {operation.value for operation in everything if operation.function == "append"}
    for item in items:
        if item not in appended:
            return f"but nothing ever appended {show(item)}"
    return None


def _noun(operation: IndexedOperation, naming: Naming) -> str:
    """The operation with its value: "operation 15 (write of 7 by c1/2, ...)"."""
    value = ""
    if operation.outcome == "fail":
        value = f" finding {show(operation.result)}"
    elif operation.function == "cas":
        expected, new = change_of(operation)
        value = f" from {show(expected)} to {show(new)}"
    elif operation.function in QUERIES:
        value = f" of {show(operation.result)}"
    elif operation.given is not None:
        value = f" of {show(operation.given)}"
    return naming.long(operation, value)


def _list(operations: Iterable[IndexedOperation], naming: Naming) -> str:
    return ", ".join(
        _noun(operation, naming) if operation.outcome != "info" else _unknown(operation, naming)
        for operation in operations
    )


def _unknown(operation: IndexedOperation, naming: Naming) -> str:
    return naming.long(operation, "" if operation.given is None else f" of {show(operation.given)}")


def show(value: Any) -> str:
    """A value as text, much like JSON. Long values are cut in the middle."""
    if value is UNSEEN:
        text = "another value than it expected"
    elif value is None:
        text = "nothing"
    elif isinstance(value, tuple):
        text = "[" + ", ".join(show(item) for item in value) + "]"
    else:
        text = repr(value)
    return text if len(text) <= SHOWN else f"{text[: SHOWN // 2]}…{text[-SHOWN // 2 :]}"
