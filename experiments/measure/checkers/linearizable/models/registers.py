"""Several registers that one operation reads and writes at once."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.history import Operation, Outcome
from splitbrain.experiments.measure.checkers.linearizable.models.base import REFUSED, Model, One, Refused, State

READ, WRITE = ("r", "read"), ("w", "write")
MicroOperation = tuple[str, Any, Any]


class MultiRegister(Model):
    """Registers by name; each operation is a list of reads and writes that take effect together.

    `txn` takes micro-operations `[f, register, value]`; `read` and `write` a map of registers to values. The state is
    a frozen set of (register, value) pairs that differ from the initial values.
    """

    functions: ClassVar[tuple[str, ...]] = ("txn", "read", "write")
    aliases: ClassVar[Mapping[str, str]] = {"transaction": "txn"}
    together: ClassVar[bool] = True
    initial: State = frozenset()

    def __init__(self) -> None:
        self.first: dict[Any, Any] = {}  # initial values that differ from `rest`
        self.rest: Any = None  # the initial value of all other registers

    def prepare(self, operation: Operation) -> Operation:
        """Set the value to the micro-operations of the result, or of the request if there is no result."""
        done = operation.result if operation.outcome == "ok" and operation.result is not None else operation.value
        steps: Any = tuple(micro_operations(operation.function, done))
        return msgspec.structs.replace(operation, value=steps)

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        assert isinstance(state, frozenset)
        registers = {**self.first, **dict(state)}
        for kind, register, item in value:
            if kind in WRITE:
                registers[register] = item
            elif outcome != "info" and registers.get(register, self.rest) != item:
                return REFUSED
        return frozenset((name, item) for name, item in registers.items() if self.first.get(name, self.rest) != item)

    def is_blind(self, operation: Operation) -> bool:
        """A transaction that only writes fits any state."""
        return all(step[0] in WRITE for step in operation.value)  # type: ignore[union-attr,index,operator]

    def only_looks(self, function: str, outcome: Outcome) -> bool:
        return function == "read" or outcome == "fail"

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Only transactions that write can have a visible effect."""
        return [operation for operation in unknown if any(step[0] in WRITE for step in operation.value)]  # type: ignore[union-attr,index,operator]

    def problem(self, operation: Operation) -> str | None:
        for value in (operation.value, operation.result if operation.outcome == "ok" else None):
            if value is not None and not _well_formed(operation.function, value):
                return f"{value!r} is not a list of micro-operations [f, register, value] with f r or w"
        return None

    def starting_from(self, value: Any) -> Model:
        """The initial value is a map of registers, or one value for all of them."""
        other = MultiRegister()
        if _is_map(value):
            other.first = dict(value)
        else:
            other.rest = value
        return other


def micro_operations(function: str, value: Any) -> Iterable[MicroOperation]:
    """The reads and writes that a value lists."""
    if function in ("read", "write"):
        return [(function, pair[0], pair[1]) for pair in value or () if len(pair) == 2]
    return [(step[0], step[1], step[2] if len(step) > 2 else None) for step in value or ()]


def _well_formed(function: str, value: Any) -> bool:
    if function in ("read", "write"):
        return _is_map(value)
    return isinstance(value, tuple) and all(
        isinstance(step, tuple) and len(step) in (2, 3) and step[0] in (*READ, *WRITE) for step in value
    )


def _is_map(value: Any) -> bool:
    return isinstance(value, tuple) and all(isinstance(pair, tuple) and len(pair) == 2 for pair in value)
