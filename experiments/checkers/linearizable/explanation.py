"""Why an operation can't be ordered, in words: the operation, and the few that conflict with it."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.actors.history import Operation
from splitbrain.actors.message import NodeId
from splitbrain.experiments.checkers.anomalies import named, span
from splitbrain.experiments.checkers.linearizable.models import UNSEEN, KeyValue, Model, change_of
from splitbrain.experiments.checkers.linearizable.models.key_value import Absent
from splitbrain.experiments.checkers.linearizable.objects import ObjectHistory, Placed
from splitbrain.experiments.printable import one_line

WINDOW = 12  # operations shown at most
SHOWN = 60  # characters of a value
ASKING = ("read", "dequeue", "pop", "txn")  # functions whose result matters more than their argument


class Naming(NamedTuple):
    """How explanations name operations: by client node, function, place in the history, process and time."""

    name: Callable[[NodeId], str] | None = None
    timed: bool = True  # whether times are ns; else they count events
    numbers: Sequence[int] | None = None  # by place, the number of the transaction that a step is part of
    in_sentence: list[Placed] | None = None  # collects the operations that `long` names

    def number(self, operation: Placed) -> int:
        """The number by which the user knows an operation."""
        return operation.place if self.numbers is None else self.numbers[operation.place]

    def short(self, operation: Placed) -> str:
        """The `name` in evidence for programs: "c2's read 17"."""
        owner = "" if self.name is None else f"{self.name(operation.node)}'s "
        return f"{owner}{operation.asked} {self.number(operation)}"

    def long(self, operation: Placed, value: str = "") -> str:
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


def facts_of(operation: Placed, naming: Naming) -> dict[str, Any]:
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
    """A value for programs; None for an unseen one."""
    return None if value is UNSEEN else value


def precedes(first: Placed, second: Placed, history: ObjectHistory) -> bool:
    """Whether one certainly ended before the other began (Herlihy and Wing's order, clocks within the bound).

    Within a process the history's own order counts where times are the same.
    """
    if first.return_ns is None or first is second:
        return False
    if first.return_ns + history.bound_ns < second.invoke_ns - history.bound_ns:
        return True
    if first.process != second.process or first.return_ns > second.invoke_ns:
        return False
    return first.invoke_ns < second.invoke_ns or first.place < second.place


def window(history: ObjectHistory, stuck: Placed) -> list[Placed]:
    """The failing window: the operations concurrent with `stuck`, and the last ones that precede it.

    Those that returned before it can be ordered without it. Order of invocation; `stuck` is always among them.
    """
    everything = (*history.definite, *history.unknown)
    others = [one for one in everything if one is not stuck and not precedes(stuck, one, history)]
    before = [one for one in others if precedes(one, stuck, history)]
    latest_ns = max((one.invoke_ns for one in before), default=0)
    last = [one for one in before if one.return_ns is not None and one.return_ns >= latest_ns]
    beside = [one for one in others if not precedes(one, stuck, history)]
    beside.sort(key=lambda one: (one.return_ns is None, abs(one.invoke_ns - stuck.invoke_ns)))
    last.sort(key=lambda one: -(one.return_ns or 0))
    kept = [stuck, *last[: WINDOW // 2]]
    kept += beside[: WINDOW - len(kept)]
    return sorted(kept, key=lambda one: one.invoke_ns)


def failed_writer(history: ObjectHistory, stuck: Placed, failed: Iterable[Placed], model: KeyValue) -> Placed | None:
    """The last of the failed operations that would have written what `stuck` found, if nothing else wrote that."""
    found = found_by(stuck)
    wanted = {found, *found} if isinstance(found, tuple) else {found}
    done = (one for one in (*history.definite, *history.unknown) if one.outcome != "fail" and one is not stuck)
    wanted -= {*map(_written_by, done), model.reads_at_first, Absent.ABSENT}
    begun = [one for one in failed if _written_by(one) in wanted and not precedes(stuck, one, history)]
    return begun[-1] if begun else None


def _written_by(operation: Placed) -> Any:
    """The value or item that an operation writes if it succeeds; Absent.ABSENT for a read."""
    if operation.function == "cas":
        return change_of(operation)[1]
    return Absent.ABSENT if operation.function == "read" else operation.value


def explain(history: ObjectHistory, stuck: Placed, naming: Naming, model: Model, failed: Placed | None = None) -> str:
    """One sentence that names the operations which can't be ordered.

    Args:
        history: the shortest failing prefix.
        failed: see `failed_writer`.
    """
    opening = f"{one_line(history.key)}: " if history.key else ""
    opening += f"{naming.long(stuck)} {answered(stuck)}"
    found, why = found_by(stuck), None
    if failed is not None:
        value = "" if failed.function == "cas" else f" of {show(failed.value)}"
        why = f"but {naming.long(failed, value)}, which would have written it, failed"
    elif isinstance(model, KeyValue) and found is not Absent.ABSENT and found is not UNSEEN:
        why = _lost_append(history, stuck, found, naming)
        why = why or _never_or_stale(history, stuck, naming, model.reads_at_first)
    if why is None:
        beside = [one for one in window(history, stuck) if one is not stuck]
        why = "which no sequential order allows" + (f", given {_list(beside, naming)}" if beside else "")
    return f"{opening}, {why}"


def answered(operation: Placed) -> str:
    """The answer to the operation, in words."""
    if operation.outcome == "fail":
        return f"failed and found {show(operation.result)}"
    if operation.function == "cas":
        expected, new = change_of(operation)
        return f"changed {show(expected)} to {show(new)}"
    if operation.function == "acquire" and operation.result is None:
        return "was granted"
    if operation.function in ASKING or operation.function == "acquire":
        return f"returned {show(operation.result)}"
    if operation.given is None:
        return "was acknowledged"
    return f"was acknowledged with the argument {show(operation.given)}"


def found_by(operation: Placed) -> Any:
    """The value that an operation found, Absent.ABSENT if it shows none."""
    if operation.outcome == "fail" or (operation.function == "read" and operation.outcome == "ok"):
        return operation.result
    if operation.function == "cas" and operation.outcome == "ok":
        return change_of(operation)[0]
    return Absent.ABSENT


def left_by(operation: Placed) -> Any:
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


def _never_or_stale(history: ObjectHistory, stuck: Placed, naming: Naming, start: Any) -> str | None:
    """Explain a value that was never written by then, or that was replaced and not written again."""
    everything, found = (*history.definite, *history.unknown), found_by(stuck)
    appended = any(one.function == "append" for one in everything)
    if isinstance(found, tuple) or (appended and (found is None or isinstance(found, str))):
        return None
    changes = [one for one in everything if one.function in ("write", "cas", "delete") and one.outcome != "fail"]
    writers = [one for one in changes if left_by(one) == found and one is not stuck]
    if not writers and found != start:
        return f"but no operation that had begun by then wrote {show(found)}"
    finders = [one for one in history.definite if found_by(one) == found] if len(writers) == 1 else []
    for other in sorted(history.definite, key=lambda one: -(one.return_ns or 0)):
        left = left_by(other)
        if left == found or left is UNSEEN or (left is Absent.ABSENT and other.function != "append"):
            continue
        apart = precedes(other, stuck, history)
        if apart and all(_settled(writer, other, history, finders) for writer in reversed(writers)):
            undone = "nothing removed that value" if found is None else f"nothing wrote {show(found)}"
            return f"but {_noun(other, naming)} had completed before it began, and {undone} afterwards"
    return None


def _settled(writer: Placed, other: Placed, history: ObjectHistory, finders: list[Placed]) -> bool:
    """Whether a writer certainly took effect before `other`: it had ended, or one of the finders of its value had."""
    return precedes(writer, other, history) or any(precedes(one, other, history) for one in finders)


def _lost_append(history: ObjectHistory, stuck: Placed, found: Any, naming: Naming) -> str | None:
    """A list without an item that had been appended, or with one that nothing appended; lists that only grow."""
    everything = (*history.definite, *history.unknown)
    if any(one.function in ("write", "cas", "delete") for one in everything) or not isinstance(found, tuple | None):
        return None
    items = found or ()
    for one in reversed(history.definite):
        if not precedes(one, stuck, history):
            continue
        if one.function == "append" and one.outcome == "ok" and one.value not in items:
            return f"but {_noun(one, naming)} had completed before it began, so {show(one.value)} is missing"
        former = found_by(one)
        if isinstance(former, tuple) and former != items[: len(former)]:
            return f"but {naming.long(one)} had already returned {show(former)}, which is not a prefix of that"
    appended = {one.value for one in everything if one.function == "append"}
    for item in items:
        if item not in appended:
            return f"but nothing ever appended {show(item)}"
    return None


def _noun(operation: Placed, naming: Naming) -> str:
    """The operation with its value: "operation 15 (write of 7 by c1/2, ...)"."""
    value = ""
    if operation.outcome == "fail":
        value = f" finding {show(operation.result)}"
    elif operation.function == "cas":
        expected, new = change_of(operation)
        value = f" from {show(expected)} to {show(new)}"
    elif operation.function in ASKING:
        value = f" of {show(operation.result)}"
    elif operation.given is not None:
        value = f" of {show(operation.given)}"
    return naming.long(operation, value)


def _list(operations: Iterable[Placed], naming: Naming) -> str:
    return ", ".join(_noun(one, naming) if one.outcome != "info" else _unknown(one, naming) for one in operations)


def _unknown(operation: Placed, naming: Naming) -> str:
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
