"""What a verdict is about, as data. Stories, pages and the shrinker read this, and not the checker's sentences."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Self, TypeAlias

import msgspec
from msgspec.structs import force_setattr, replace

from splitbrain.actors.history import Operation

MOST_ITEMS = 32  # in each field of a violation
MOST_CHARACTERS = 2_000  # of a verdict's violation: its text, and each key or value as JSON

Indexed: TypeAlias = Sequence[Operation] | Mapping[int, Operation]
"""Operations by index: a whole history, or only some of its operations."""


class OperationRef(msgspec.Struct, frozen=True):
    """One operation of a history. `process` and `invoke_ns` identify it in the whole run."""

    index: int  # among the operations that the checker judged, which may be those of one service or workload
    process: int
    invoke_ns: int

    @classmethod
    def of(cls, index: int, operation: Operation) -> Self:
        """The reference to an operation that has this index."""
        return cls(int(index), operation.process, operation.invoke_ns)


class Violation(msgspec.Struct, frozen=True, kw_only=True):
    """One case in which a property does not hold. Fields that don't apply are empty; each keeps its last 32 items.

    Raises: TypeError if a field has a value of another type, which would make the run's summary unreadable.
    """

    property: str = ""  # the broken property or the kind of anomaly: "election safety", "G1c"
    text: str = ""  # this case in a sentence, for people
    operations: tuple[OperationRef, ...] = ()  # those that contradict each other; the last one shows the violation
    window: tuple[OperationRef, ...] = ()  # other operations that any order of `operations` would have to include
    keys: tuple[str, ...] = ()  # or a log's partitions
    values: tuple[Any, ...] = ()  # the values, elements or messages that are lost, duplicated or unexpected
    nodes: tuple[str, ...] = ()  # by name: "n1"
    terms: tuple[int, ...] = ()
    log_indexes: tuple[int, ...] = ()  # of a replicated log, from 1
    commands: tuple[tuple[int, int], ...] = ()  # the commands in those entries: (process, serial from 1)
    time_ns: int | None = None  # when it occurred or a stall began, since the start of the run
    services: tuple[str, ...] = ()  # those that were judged, if the run's services were judged separately
    group: int | None = None  # in a system with many groups
    in_reason: bool = True  # False: a further case, which the verdict's reason does not describe

    def __post_init__(self) -> None:
        for name, kind in _FIELDS.items():
            try:
                value = msgspec.convert(getattr(self, name), kind)
            except msgspec.ValidationError as error:
                remedy = "; Violation.of(history, INDEX, ...) takes indexes" if name == "operations" else ""
                raise TypeError(f"Violation: {name} is {getattr(self, name)!r}: {error}{remedy}") from None
            force_setattr(self, name, value[-MOST_ITEMS:] if isinstance(value, tuple) else value)

    @classmethod
    def of(cls, history: Indexed, *indexes: int, **fields: Any) -> Self:
        """A violation by the operations at these indexes of a history; the last one shows it.

        `keys` are those of the operations and `time_ns` is the end of the last one, unless `fields` has them.
        """
        operations = {index: history[index] for index in indexes}
        defaults: dict[str, Any] = {"keys": tuple(dict.fromkeys(op.key for op in operations.values() if op.key))}
        if indexes:
            last = operations[indexes[-1]] = operations.pop(indexes[-1])
            defaults["time_ns"] = last.return_ns or last.ended_ns or last.invoke_ns
        references = tuple(OperationRef.of(index, operation) for index, operation in operations.items())
        return cls(operations=references, **defaults | fields)


_FIELDS = dict(Violation.__annotations__)


def bounded(violation: Violation) -> Violation:
    """A violation as a verdict keeps it: with its text cut, and without keys and values that are long or not JSON."""
    text = violation.text if len(violation.text) <= MOST_CHARACTERS else f"{violation.text[: MOST_CHARACTERS - 3]}..."
    keys, values = (tuple(filter(_is_storable, items)) for items in (violation.keys, violation.values))
    is_same = (text, len(keys), len(values)) == (violation.text, len(violation.keys), len(violation.values))
    return violation if is_same else replace(violation, text=text, keys=keys, values=values)


def _is_storable(value: Any) -> bool:
    try:
        return len(msgspec.json.encode(value)) <= MOST_CHARACTERS
    except TypeError, ValueError, RecursionError:
        return False


def located(references: Iterable[OperationRef], history: Iterable[tuple[int, Operation]]) -> dict[OperationRef, int]:
    """Map each reference to its index in `history`. References to operations that are not in it are left out.

    A process may invoke several operations at one instant, if all but the last fail at once. Then the one with the
    reference's own index is taken, or else the last.
    """
    candidates: dict[tuple[int, int], list[int]] = {}
    references = list(references)
    wanted = {(reference.process, reference.invoke_ns) for reference in references}
    if wanted:
        for index, operation in history:
            if (invocation := (operation.process, operation.invoke_ns)) in wanted:
                candidates.setdefault(invocation, []).append(index)
    return {
        reference: reference.index if reference.index in indexes else indexes[-1]
        for reference in references
        if (indexes := candidates.get((reference.process, reference.invoke_ns)))
    }
