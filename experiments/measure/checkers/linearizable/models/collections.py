"""Counters, sets, queues and stacks."""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from typing import Any, ClassVar

from splitbrain.actors.history import Operation, Outcome
from splitbrain.experiments.measure.checkers.linearizable.models.base import (
    REFUSED,
    Model,
    One,
    Refused,
    State,
    UnusableModel,
    elements_of,
)


class Counter(Model):
    """A number: read, add (by any amount), increment and decrement (by 1 where no amount is given)."""

    functions: ClassVar[tuple[str, ...]] = ("read", "add", "increment", "decrement")
    aliases: ClassVar[Mapping[str, str]] = {
        "get": "read",
        **dict.fromkeys(("inc", "incr"), "increment"),
        **dict.fromkeys(("dec", "decr", "subtract", "sub"), "decrement"),
    }
    blind: ClassVar[tuple[str, ...]] = ("add", "increment", "decrement")
    initial: State = 0

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        if function == "read":
            return state if state == result else REFUSED
        amount = 1 if value is None else value
        return state - amount if function == "decrement" else state + amount

    def only_looks(self, function: str, outcome: Outcome) -> bool:
        return function == "read" or outcome == "fail"

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Drop reads, which have no effect."""
        return [operation for operation in unknown if operation.function != "read"]

    def starting_from(self, value: Any) -> Model:
        if not _is_number(value):
            raise UnusableModel(f"a counter can't begin with {value!r}, which is not a number")
        return super().starting_from(value)

    def problem(self, operation: Operation) -> str | None:
        if operation.function == "read" or operation.value is None or _is_number(operation.value):
            return None
        return f"its amount is {operation.value!r}, which is not a number"


def _is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)


class Set(Model):
    """A set: add, remove, read (all elements, in any order)."""

    functions: ClassVar[tuple[str, ...]] = ("add", "remove", "read")
    aliases: ClassVar[Mapping[str, str]] = {"get": "read", "insert": "add", "broadcast": "add", "delete": "remove"}
    blind: ClassVar[tuple[str, ...]] = ("add", "remove")
    initial: State = frozenset()

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        """A read that lists an element twice is refused."""
        assert isinstance(state, frozenset)
        if function == "read":
            items = result or ()
            return state if len(items) == len(state) and state == frozenset(items) else REFUSED
        return state | {value} if function == "add" else state - {value}

    def only_looks(self, function: str, outcome: Outcome) -> bool:
        return function == "read" or outcome == "fail"

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Drop reads. Unless there are removes, also drop adds of elements that no read returned."""
        observed = {item for operation in definite if operation.function == "read" for item in _items(operation.result)}
        removed = any(operation.function == "remove" for operations in (unknown, definite) for operation in operations)
        return [
            operation
            for operation in unknown
            if operation.function != "read" and (removed or operation.value in observed)
        ]

    def problem(self, operation: Operation) -> str | None:
        if operation.function != "read" or operation.outcome != "ok" or isinstance(operation.result, tuple | None):
            return None
        return f"it read {operation.result!r}, which is not a list of elements"

    def starting_from(self, value: Any) -> Model:
        return super().starting_from(frozenset(elements_of(value, "it")))


def _items(value: Any) -> tuple[Any, ...]:
    return value if isinstance(value, tuple) else ()


class FifoQueue(Model):
    """A queue: enqueue, and dequeue of the oldest element; a dequeue returns nothing only if the queue is empty."""

    functions: ClassVar[tuple[str, ...]] = ("enqueue", "dequeue")
    aliases: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(("push", "put", "send", "publish", "produce", "offer", "insert", "add"), "enqueue"),
        **dict.fromkeys(("pop", "take", "poll", "consume", "receive", "recv", "get"), "dequeue"),
    }
    blind: ClassVar[tuple[str, ...]] = ("enqueue",)
    initial: State = ()

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        assert isinstance(state, tuple)
        if function == "enqueue":
            return (*state, value)
        if outcome == "info":
            return state[1:] if state else REFUSED
        if result is None:
            return REFUSED if state else state
        return state[1:] if state and state[0] == result else REFUSED

    def starting_from(self, value: Any) -> Model:
        return super().starting_from(tuple(elements_of(value, "it")))


class Stack(Model):
    """A stack: push, and pop of the newest element; a pop returns nothing only if the stack is empty."""

    functions: ClassVar[tuple[str, ...]] = ("push", "pop")
    aliases: ClassVar[Mapping[str, str]] = {}
    blind: ClassVar[tuple[str, ...]] = ("push",)
    initial: State = ()

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        assert isinstance(state, tuple)
        if function == "push":
            return (*state, value)
        if outcome == "info":
            return state[:-1] if state else REFUSED
        if result is None:
            return REFUSED if state else state
        return state[:-1] if state and state[-1] == result else REFUSED

    def starting_from(self, value: Any) -> Model:
        return super().starting_from(tuple(elements_of(value, "it")))


class UnorderedQueue(Model):
    """A bag: a dequeue returns any element, or nothing if there is none. The state is a frozen set of (element, n)."""

    functions: ClassVar[tuple[str, ...]] = ("enqueue", "dequeue")
    aliases: ClassVar[Mapping[str, str]] = FifoQueue.aliases
    blind: ClassVar[tuple[str, ...]] = FifoQueue.blind
    initial: State = frozenset()

    def step(self, state: State, function: str, value: Any, result: Any, outcome: Outcome) -> State | Refused:
        assert isinstance(state, frozenset)
        if function == "enqueue":
            return _changed(state, value, 1)
        if outcome == "info":
            raise AssertionError("an unknown dequeue has several effects: see `effects`")
        if result is None:
            return REFUSED if state else state
        return _changed(state, result, -1)

    def effects(self, state: State, function: str, value: Any) -> Iterable[State]:
        """A dequeue of unknown outcome may have taken any element."""
        assert isinstance(state, frozenset)
        if function == "enqueue":
            return (_changed(state, value, 1),)
        return [_changed(state, item, -1) for item, _ in sorted(state, key=repr)]

    def visible(self, unknown: Sequence[One], definite: Sequence[Operation]) -> list[One]:
        """Keep dequeues if some dequeue found the queue empty, and enqueues whose item was dequeued."""
        taken = {operation.result for operation in definite if operation.function == "dequeue"}
        return [
            operation
            for operation in unknown
            if (None in taken if operation.function == "dequeue" else operation.value in taken)
        ]

    def starting_from(self, value: Any) -> Model:
        state: Any = frozenset()
        for item in elements_of(value, "it"):
            state = _changed(state, item, 1)
        return super().starting_from(state)


def _changed(bag: frozenset[tuple[Hashable, int]], item: Hashable, by: int) -> State | Refused:
    """The bag with one more or one less of an item; REFUSED if there is none."""
    count = next((number for element, number in bag if element == item), 0)
    if count + by < 0:
        return REFUSED
    rest = bag - {(item, count)}
    return rest | {(item, count + by)} if count + by else rest
