"""False conflicts: gets that return a value together with one that had replaced it.

A put lists the values that its process had seen. It supersedes them and, transitively, all values that their writes had
seen. Clocks that lose part of this causal history return such values as siblings, as if the writes were concurrent.
"""

from collections.abc import Mapping, Sequence

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.recording.long_history import by_key, of_functions


def false_conflicts(history: Sequence[Operation], *, since_ns: int = 0) -> int | None:
    """How many gets from `since_ns` on show a false conflict; None if no get shows several values."""
    count, conflicts = 0, 0
    for _, indexed in by_key(of_functions(history, "get", "put")):
        writes: dict[Value, Operation] = {
            operation.value[0]: operation
            for _, operation in indexed
            if operation.function == "put" and isinstance(operation.value, tuple)
        }
        is_false: dict[tuple[Value, ...], bool] = {}
        for _, get in indexed:
            if get.function == "get" and isinstance(get.result, tuple) and len(get.result) > 1:
                if get.result not in is_false:
                    is_false[get.result] = _is_false(get.result, writes)
                conflicts += 1
                count += is_false[get.result] and get.intended_ns >= since_ns
    return count if conflicts else None


def _is_false(shown: tuple[Value, ...], writes: Mapping[Value, Operation]) -> bool:
    """Whether one of these values had been seen, directly or indirectly, by the write of another."""
    oldest_ns = min((writes[value].invoke_ns for value in shown if value in writes), default=0)
    superseded: set[Value] = set()
    to_visit = list(shown)
    while to_visit:
        write = writes.get(to_visit.pop())
        if write is None or write.invoke_ns < oldest_ns:
            continue  # it had seen only values older than all those shown
        assert isinstance(write.value, tuple)
        new = [value for value in write.value[1:] if value not in superseded]
        superseded.update(new)
        to_visit += new
    return not superseded.isdisjoint(shown)
