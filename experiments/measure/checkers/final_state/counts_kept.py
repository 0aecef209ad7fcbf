"""Checks counters that are changed in several regions: each must end at the sum of all its changes."""

from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from splitbrain.actors.guarantees import SettleTimes
from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.anomalies import named, verdict_of, violation_of
from splitbrain.experiments.measure.checkers.checker import Checker
from splitbrain.experiments.measure.checkers.final_state.delays import REGIONS_SETTLE, is_early, is_held_up, too_soon
from splitbrain.experiments.measure.checkers.functions import is_number, refuse_unknown
from splitbrain.experiments.measure.checkers.verdict import Verdict
from splitbrain.experiments.measure.recording.pending_work import Span, faults_in, settle_times_in


def counts_kept(
    history: Sequence[Operation], *, held_up: Sequence[Span] = (), settle: SettleTimes = REGIONS_SETTLE
) -> Verdict:
    """The last read of each counter shows the sum of all amounts that were added before it.

    Unanswered and concurrent additions may or may not be included. Sound, if regions had time to receive all changes
    before the last reads (`settle`).

    Corner cases:

    Unknown if a read during a fault, or soon after a fault or a change, shows a sum that missing changes may explain.

    Args:
        held_up: the times of faults.
        settle: how long work may continue after a write, and after a fault.
    """
    refuse_unknown(history, (("change",), ("read",)), "counts-kept")
    last: dict[str, tuple[int, Operation]] = {}
    added: dict[str, list[Operation]] = defaultdict(list)
    other_types = set()  # keys that hold another type
    for index, operation in enumerate(history):
        if operation.function == "change":
            added[operation.key].append(operation)
            if not _is_count(operation.value):
                other_types.add(operation.key)
        elif operation.outcome == "ok" and (
            operation.key not in last or operation.invoke_ns >= last[operation.key][1].invoke_ns
        ):
            last[operation.key] = index, operation
    # A key without changes may hold another type too.
    last = {
        key: read
        for key, read in last.items()
        if key not in other_types and (key in added or is_number(read[1].result))
    }
    tested = any(key in added for key in last)
    wrong, premature = [], []
    for key, (index, read) in last.items():
        begun = [operation for operation in added[key] if operation.invoke_ns <= (read.return_ns or 0)]
        least, most = _bounds(begun, read.invoke_ns)
        value: Any = read.result or 0
        if not is_number(value) or not least <= value <= most:
            text = (
                f"{named(read, index)} shows {value} in {key}, but the increments add up to between {least} and {most}"
            )
            before = (
                operation
                for operation in added[key]
                if operation.outcome == "ok" and (operation.ended_ns or 0) < read.invoke_ns
            )
            early = is_held_up(read, held_up, settle.after_fault_ns) or is_early(read, before, settle)
            if early and is_number(value) and _may_lack_changes(begun, value):
                premature.append({"operation": index, "what": text})
            else:
                wrong.append({"operation": index, "what": text})
    suspected = violation_of("wrong-sum", premature[0], history) if premature else None
    unknown = (
        too_soon(suspected.text, max(settle))
        if suspected
        else ""
        if tested
        else "nobody read a counter that was changed"
    )
    return verdict_of(
        {"wrong-sum": wrong},
        history=history,
        suspected=suspected,
        checked=len(last),
        method="the last read of each counter",
        unknown=unknown,
    )


def _is_count(value: Any) -> bool:
    operation, amount = value
    return operation == "add" and type(amount) is int


def _may_lack_changes(changes: Sequence[Operation], value: int) -> bool:
    """Whether a value is within the bounds of a server that has only some of the changes."""
    least, most = _bounds(changes, 0)
    return least <= value <= most


def _bounds(changes: Sequence[Operation], read_ns: int) -> tuple[int, int]:
    """The smallest and largest sum that these changes can have at the time of the read."""
    least = most = 0
    for change in changes:
        value: Any = change.value
        if change.outcome == "ok" and (change.ended_ns or change.return_ns or 0) < read_ns:
            least, most = least + value[1], most + value[1]
        elif change.outcome != "fail":
            least, most = least + min(0, value[1]), most + max(0, value[1])
    return least, most


COUNTS_KEPT = Checker(
    "counts-kept",
    counts_kept,
    lambda run: counts_kept(run.history, held_up=faults_in(run), settle=settle_times_in(run, REGIONS_SETTLE)),
    models=("changes",),
    bytes_an_operation=400,
    reads_the_end=True,
    needs_final_reads=True,
    properties=("changes of several regions are kept",),
)
