"""Tracks which writes of a key replace which values: a write replaces the values that it saw, transitively."""

from collections.abc import Collection, Sequence
from math import inf

from splitbrain.actors.history import Operation
from splitbrain.actors.message import Value


def value_of(write: Operation) -> Value:
    """The value that a put writes, without its context (the values that its process had seen)."""
    return write.value[0] if isinstance(write.value, tuple) else write.value


def seen_by(write: Operation) -> tuple[Value, ...]:
    """The values of its key that a write's process had seen."""
    return write.value[1:] if isinstance(write.value, tuple) else ()


def shown_by(read: Operation) -> tuple[Value, ...]:
    """The siblings that a get returned."""
    return read.result if isinstance(read.result, tuple) else ()


class Replacements:
    """The writes of one key, by the values that they replace.

    Args:
        writes: the puts and deletes that may have happened.
    """

    def __init__(self, writes: Sequence[Operation]) -> None:
        self.direct: dict[Value, list[Operation]] = {}  # value -> the writes that had seen it
        self.deleted_by: dict[Value, Operation] = {}  # value -> the first acknowledged delete that covers it
        self.due_until_ns: dict[Value, float] = {}  # value -> when a delete began, or a newer put was acknowledged
        for write in sorted(writes, key=lambda write: write.invoke_ns, reverse=True):
            if seen := seen_by(write):
                self._add(write, seen)

    def _add(self, write: Operation, seen: tuple[Value, ...]) -> None:
        """Add a write. Writes must be added from the latest to the earliest."""
        is_ok = write.outcome == "ok"
        if write.function == "delete":
            until_ns: float = write.invoke_ns
            delete = write if is_ok else None
        else:
            written = value_of(write)
            until_ns = min(self.due_until_ns.get(written, inf), (write.return_ns or 0) if is_ok else inf)
            delete = self.deleted_by.get(written)
        for value in seen:
            self.direct.setdefault(value, []).append(write)
            if until_ns < self.due_until_ns.get(value, inf):
                self.due_until_ns[value] = until_ns
            if delete is not None and (delete.return_ns or 0) <= (self.deleted_by.get(value, delete).return_ns or 0):
                self.deleted_by[value] = delete

    def explains(self, value: Value, read: Operation, *, due_from_ns: float) -> bool:
        """Whether a read may lack a value, because it shows a replacement or a delete may have removed the value.

        Args:
            due_from_ns: a replacing put acknowledged before this time also counts, since that put is checked
                separately.
        """
        shown, end_ns = shown_by(read), read.return_ns or 0
        pending, visited = [value], {value}
        while pending:
            for write in self.direct.get(pending.pop(), ()):
                if write.invoke_ns > end_ns:
                    continue
                newer = value_of(write)
                is_due = write.outcome == "ok" and (write.return_ns or 0) < due_from_ns
                if write.function == "delete" or is_due or newer in shown:
                    return True
                if newer not in visited:
                    visited.add(newer)
                    pending.append(newer)
        return False

    def overwriter(self, value: Value, shown: Collection[Value]) -> Operation | None:
        """A put that has replaced a value and has happened: it was acknowledged, or its own value is shown."""
        pending, visited = [value], {value}
        while pending:
            for put in reversed(self.direct.get(pending.pop(), ())):
                newer = value_of(put)
                if put.function == "put" and (put.outcome == "ok" or newer in shown):
                    return put
                if put.function == "put" and newer not in visited:
                    visited.add(newer)
                    pending.append(newer)
        return None
