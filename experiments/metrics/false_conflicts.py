"""False conflicts: gets that return a value together with one that had replaced it.

A put names the values that its process had seen. It replaces those, and all that their writes had seen in turn. Clocks
that lose part of this history show such values side by side, as if the writes were concurrent.
"""

from collections.abc import Mapping, Sequence

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value
from splitbrain.experiments.recording.long_history import by_key, of_functions


def false_conflicts(history: Sequence[Operation], *, since_ns: int = 0) -> int | None:
    """How many gets from `since_ns` on show a false conflict; None if no get shows several values."""
    count, conflicts = 0, 0
    for _, placed in by_key(of_functions(history, "get", "put")):
        writes: dict[Value, Operation] = {
            one.value[0]: one for _, one in placed if one.function == "put" and isinstance(one.value, tuple)
        }
        judged: dict[tuple[Value, ...], bool] = {}
        for _, get in placed:
            if get.function == "get" and isinstance(get.result, tuple) and len(get.result) > 1:
                if get.result not in judged:
                    judged[get.result] = _is_false(get.result, writes)
                conflicts += 1
                count += judged[get.result] and get.intended_ns >= since_ns
    return count if conflicts else None


def _is_false(shown: tuple[Value, ...], writes: Mapping[Value, Operation]) -> bool:
    """Whether one of these values had been seen, directly or indirectly, by the write of another."""
    oldest_ns = min((writes[value].invoke_ns for value in shown if value in writes), default=0)
    met: set[Value] = set()
    ahead = list(shown)
    while ahead:
        write = writes.get(ahead.pop())
        if write is None or write.invoke_ns < oldest_ns:
            continue  # it had seen only values older than all those shown
        assert isinstance(write.value, tuple)
        new = [value for value in write.value[1:] if value not in met]
        met.update(new)
        ahead += new
    return not met.isdisjoint(shown)
