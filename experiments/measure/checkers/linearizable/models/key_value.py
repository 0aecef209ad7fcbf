"""One key of a store: read, write, compare-and-set, append, delete. Plain registers support a subset."""

import enum
from bisect import bisect_left
from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Any, ClassVar

from splitbrain.actors.history import Operation, Outcome
from splitbrain.actors.message import Value
from splitbrain.experiments.measure.checkers.linearizable.models.base import (
    NOTHING,
    REFUSED,
    UNSEEN,
    Model,
    One,
    Refused,
    State,
)

READS = ("read", "get", "load", "fetch", "lookup", "query")
WRITES = ("write", "put", "set", "store")
COMPARES = ("cas", "compare-and-set", "compare-and-swap")
OF_REGISTERS = {**dict.fromkeys(READS[1:], "read"), **dict.fromkeys(WRITES[1:], "write")}
OF_COMPARES = dict.fromkeys(COMPARES[1:], "cas")
"""Other names of functions."""


class Absent(enum.Enum):
    """The state of a key that was never written. It reads as None, but unlike a written None it can be appended to."""

    ABSENT = "absent"


class KeyValue(Model):
    """One key of a key-value store: read, write, cas (compare-and-set), append, and delete.

    Appends build a list. They build a string (`Text`) if all appended values are strings and no read found a list.
    """

    functions: ClassVar[tuple[str, ...]] = ("read", "write", "cas", "append", "delete")
    aliases: ClassVar[Mapping[str, str]] = {**OF_REGISTERS, **OF_COMPARES, "del": "delete", "remove": "delete"}
    blind: ClassVar[tuple[str, ...]] = ("write", "append", "delete")
    initial: State = Absent.ABSENT

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        """Apply a function as `splitbrain.actors.state.key_value.KeyValue` defines it."""
        current: Any = None if state is Absent.ABSENT else state
        if function == "read":
            return state if current == result else REFUSED
        if function == "write":
            return value
        if function == "cas":
            expected, new = value
            if outcome == "fail":
                return state if current != expected and (result is UNSEEN or current == result) else REFUSED
            return new if current == expected else REFUSED
        if function == "delete":
            return Absent.ABSENT
        return self.append(state, value, result, outcome)

    @property
    def reads_at_first(self) -> Any:
        """The value that a read returns before any write."""
        return None if self.initial is Absent.ABSENT else self.initial

    def append(self, state: State, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        """Add an item to the list; an absent key is an empty list."""
        items: Any = () if state is Absent.ABSENT else state
        fits = isinstance(items, tuple) and not isinstance(value, tuple)
        if outcome == "fail":
            return state if items == result and not fits else REFUSED
        return (*items, value) if fits else REFUSED

    def only_looks(self, function: str, outcome: Outcome) -> bool:
        return function == "read" or outcome == "fail"

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Drop reads, and any write, cas or append whose value was never seen.

        An unseen value stays until the next write or cas, and no operation that needs a state can come in between (an
        append leaves a list that would still hold the unseen item). So dropping it changes no answer. But a failed
        compare that did not record what it found may have seen any value.
        """
        met = _observed_values(definite, unknown)
        appends = _uses((*definite, *unknown), "append")
        return [operation for operation in unknown if _may_be_observed(operation, met, appends)]

    def simplify(self, unknown: Sequence[Operation], definite: Sequence[Operation]) -> Model:
        """Represent an append-only value by its length, as a prefix of the longest read."""
        everything = (*definite, *unknown)
        if not any(operation.function == "append" for operation in everything):
            return self
        observed = [item.result for item in definite if self.only_looks(item.function, item.outcome)]
        appended = [item.value for item in everything if item.function == "append"]
        lists = any(isinstance(item, tuple) for item in (*observed, self.initial))
        texts = not lists and all(isinstance(item, str) for item in appended)
        grows = all(operation.function in ("read", "append") for operation in everything)
        if texts:
            return GrowingText(definite, self.initial) if grows else _text(self, everything)
        return GrowingList(definite) if grows and self.initial is Absent.ABSENT else self

    def needs(self, operation: Operation) -> Hashable:
        """The value that the operation observed. Lists are left out: appends make too many to list in advance."""
        observed: Any = operation.result
        if observed is UNSEEN:
            return NOTHING
        if operation.function == "read" or operation.outcome == "fail":
            return self.shows(operation.result)
        return self.shows(change_of(operation)[0]) if operation.function == "cas" else NOTHING

    def gives(self, operation: Operation) -> Hashable:
        if operation.outcome == "fail" or operation.function in ("read", "append"):
            return NOTHING
        if operation.function == "delete":
            return self.shows(Absent.ABSENT)
        return self.shows(change_of(operation)[1] if operation.function == "cas" else operation.value)

    def shows(self, state: State) -> Hashable:
        if isinstance(state, tuple):
            return NOTHING
        return None if state is Absent.ABSENT else state

    def problem(self, operation: Operation) -> str | None:
        if operation.function != "cas" or (isinstance(operation.value, tuple) and len(operation.value) == 2):
            return None
        return f"its value is {operation.value!r}, which is not a pair [expected, new]"


class Register(KeyValue):
    """A register: read and write."""

    functions: ClassVar[tuple[str, ...]] = ("read", "write")
    aliases: ClassVar[Mapping[str, str]] = OF_REGISTERS


class CasRegister(KeyValue):
    """A register with compare-and-set."""

    functions: ClassVar[tuple[str, ...]] = ("read", "write", "cas")
    aliases: ClassVar[Mapping[str, str]] = {**OF_REGISTERS, **OF_COMPARES}


class Lost(enum.Enum):
    """The one state for all strings that are not a prefix of any string that was read."""

    LOST = "lost"


class Text(KeyValue):
    """A key whose values are strings, which appends extend. An append treats an absent key as an empty string."""

    prefixes: ClassVar[bool] = True

    def __init__(self, everything: Iterable[Operation] = ()) -> None:
        self.found = sorted(text for text in _observed_values(everything, ()) if isinstance(text, str))

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        after = super().step(state, function, value, result, outcome)
        return self.kept(after) if isinstance(after, str) else after

    def kept(self, text: str) -> State:
        """The text if it is a prefix of some string that was read, else LOST."""
        index = bisect_left(self.found, text)
        begins = index < len(self.found) and self.found[index].startswith(text)
        return text if begins else Lost.LOST

    def append(self, state: State, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        """Append to the current string."""
        if state is Lost.LOST:
            return state if isinstance(value, str) and outcome != "fail" else REFUSED
        current = "" if state is Absent.ABSENT or state is None else state
        fits = isinstance(current, str) and isinstance(value, str)
        if outcome == "fail":
            return state if current == result and not fits else REFUSED
        return f"{current}{value}" if fits else REFUSED

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Drop only reads, because any string may be seen as the prefix of a longer one."""
        return [operation for operation in unknown if operation.function != "read"]

    def simplify(self, unknown: Sequence[Operation], definite: Sequence[Operation]) -> Model:
        return self

    @staticmethod
    def begins(state: State, text: Any) -> bool:
        if state is Absent.ABSENT or state is None:
            return text is None or isinstance(text, str)
        return text.startswith(state) if isinstance(text, str) and isinstance(state, str) else bool(state == text)


class Growing(Model):
    """A key that is only read and appended to. The state is the length; -1 where nothing was ever appended.

    Up to the length of the longest value that a definite operation found, the value is a prefix of that one. No
    operation finds a longer value, so all longer values are one state.
    """

    functions: ClassVar[tuple[str, ...]] = ("read", "append")
    longest: Any
    start: Any  # the initial value
    kind: ClassVar[Any]  # tuple or str

    def __init__(self, definite: Sequence[Operation], start: Any) -> None:
        observed = [item.result for item in definite if self.only_looks(item.function, item.outcome)]
        self.start = None if start is Absent.ABSENT else start
        empty = self.kind() if self.start is None else self.start
        fitting: list[Any] = [item for item in observed if isinstance(item, self.kind)]
        self.longest = max(fitting, key=len, default=empty)
        self.initial = -1 if self.start is None else len(self.start)
        self.fits = self.start is None or self.longest[: len(self.start)] == self.start

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        assert isinstance(state, int)
        if function == "append" and outcome != "fail":
            return self.grown(state, value)
        if function == "append" and self.may_append(value):
            return REFUSED
        if state < 0:
            return state if result == (None if function == "read" else self.kind()) else REFUSED
        same = isinstance(result, self.kind) and len(result) == state and result == self.longest[:state]
        return state if same and self.fits else REFUSED

    def grown(self, state: int, value: Any) -> State | Refused:
        if not self.may_append(value):
            return REFUSED
        added, state = self.added(value), max(0, state)
        beyond = len(self.longest) + 1
        if state >= len(self.longest):
            return (beyond if len(added) else state) if state < beyond else beyond
        after = state + len(added)
        return after if self.longest[state:after] == added else REFUSED

    def may_append(self, value: Any) -> bool:
        raise NotImplementedError

    def added(self, value: Any) -> Any:
        raise NotImplementedError

    def only_looks(self, function: str, outcome: Outcome) -> bool:
        return function == "read" or outcome == "fail"

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Keep the appends whose item was read: any other leaves a state that no read returns."""
        return [
            operation for operation in unknown if operation.function == "append" and self.was_found(operation.value)
        ]

    def was_found(self, value: Any) -> bool:
        """Whether the appended value occurs in the longest value."""
        return self.may_append(value) and value in self.longest

    def needs(self, operation: Operation) -> Hashable:
        if self.only_looks(operation.function, operation.outcome):
            observed: Any = operation.result
            return len(observed) if isinstance(observed, self.kind) else -1
        return NOTHING

    def shows(self, state: State) -> Hashable:
        """The length. It only grows, so a length that was left never comes back."""
        return int(state)


class GrowingList(Growing):
    """Lists: an append adds one item."""

    kind: ClassVar[Any] = tuple

    def __init__(self, definite: Sequence[Operation]) -> None:
        super().__init__(definite, Absent.ABSENT)

    def may_append(self, value: Any) -> bool:
        return not isinstance(value, tuple)

    def added(self, value: Any) -> Any:
        return (value,)


class GrowingText(Growing):
    """Strings: an append concatenates."""

    kind: ClassVar[Any] = str

    def may_append(self, value: Any) -> bool:
        return isinstance(value, str)

    def added(self, value: Any) -> Any:
        return value


def _text(model: KeyValue, everything: Iterable[Operation]) -> Model:
    text = Text(everything)
    text.initial = text.kept(model.initial) if isinstance(model.initial, str) else model.initial
    return text


def _uses(operations: Iterable[Operation], function: str) -> bool:
    return any(operation.function == function for operation in operations)


def _observed_values(definite: Iterable[Operation], unknown: Iterable[Operation]) -> set[Any]:
    """All values and list items that an operation observed, or would have to observe."""
    observed: set[Any] = set()
    for operation in definite:
        if operation.outcome != "info" and (operation.function == "read" or operation.outcome == "fail"):
            observed.add(operation.result)
    for operations in (definite, unknown):
        observed.update(change_of(operation)[0] for operation in operations if operation.function == "cas")
    for value in tuple(observed):
        if isinstance(value, tuple):
            observed.update(value)
    return observed


def _may_be_observed(operation: Operation, observed: set[Any], appends: bool) -> bool:
    if operation.function == "read":
        return False
    if UNSEEN in observed:
        return True
    if operation.function == "delete":
        return appends or None in observed  # a later append starts a new list
    left = change_of(operation)[1] if operation.function == "cas" else operation.value
    return isinstance(left, tuple) or left in observed  # a written list may be seen with items appended


def change_of(operation: Operation) -> tuple[Value, Value]:
    """(expected, new) of a cas."""
    assert isinstance(operation.value, tuple)
    expected, new = operation.value
    return expected, new
