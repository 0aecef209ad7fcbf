"""Transactions that a program executes on lists or registers. Every written value is unique in its key."""

import random
from collections.abc import Iterable, Mapping
from typing import Any, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.programs.lines import Body
from splitbrain.actors.request import Command
from splitbrain.actors.workload import Call
from splitbrain.experiments.measure.workloads.final_transactions import transactions_reading
from splitbrain.experiments.measure.workloads.programs.keys import KeyedClient, MultiKeyWorkload, Scalar, converted


class TxnClient(KeyedClient):
    """A pool that sends each transaction as one request."""

    def with_key_values(self, call: Call) -> Call:
        steps: Any = call.value
        return call._replace(value=tuple((f, key, None if f == "r" else self.next_value(key)) for f, key, _ in steps))


class _Transactions(MultiKeyWorkload, frozen=True):
    """Transactions of random length, half of whose steps write."""

    functions: ClassVar = ("txn",)
    answers: ClassVar = {"txn": {"txn": Any}}
    client_type: ClassVar = TxnClient
    write: ClassVar[str]  # the function of a step that writes
    read_type: ClassVar[Any]
    read_rule: ClassVar[str]

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        keys = self.keys(rng, self._writes_until(unique))
        first = (unique - 1) * self.max_txn_length + 1
        steps = (
            (self.write, key, value) if rng.random() < 0.5 else ("r", key, None)
            for value, key in enumerate(keys, first)
        )
        return Call("txn", "", tuple(steps))

    def _writes_until(self, unique: int) -> float:
        """The mean number of writes in so many transactions."""
        return unique * (self.max_txn_length + 1) / 4

    def final_calls(self) -> Iterable[Call]:
        steps: Any = tuple(("r", key, None) for key in range(min(self.key_count, self.max_txn_length)))
        return [Call("txn", "", steps)]

    def request(self, command: Command) -> Body:
        return {"type": "txn", "txn": command.value}

    def result(self, command: Command, answer: Body) -> Value:
        requested: Any = command.value
        steps = converted(answer["txn"], list[tuple[Any, Any, Any]], "its txn must be a list of [function, key, value]")
        if len(steps) != len(requested):
            raise ValueError(f"its txn must repeat each step of the request, but has {len(steps)} of {len(requested)}")
        return tuple(map(self._completed, requested, steps))

    def _completed(self, requested: tuple[str, int, int | None], answered: tuple[Any, ...]) -> Any:
        """A step of the request, with the value that it read."""
        function, key, value = requested
        if answered[:2] != (function, key) or (function != "r" and answered[2] != value):
            step = msgspec.json.encode(requested).decode()
            raise ValueError(f"its txn must repeat the steps of the request in order, but {step} has changed")
        return (function, key, converted(answered[2], self.read_type, self.read_rule)) if function == "r" else requested


class TxnListAppend(_Transactions, frozen=True):
    """Send a program transactions that read lists and append to them."""

    model: ClassVar = "txn-list-append"
    write: ClassVar = "append"
    read_type: ClassVar = tuple[Scalar, ...] | None
    read_rule: ClassVar = "a read must return a list of the numbers that were appended, or null"

    def _final_calls_after(self, unique: int) -> Iterable[Call]:
        return transactions_reading(self._keys_until(self._writes_until(unique)), self.max_txn_length)


class TxnRwRegister(_Transactions, frozen=True):
    """Send a program transactions that read and write registers."""

    model: ClassVar = "txn-rw-register"
    write: ClassVar = "w"
    read_type: ClassVar = Scalar
    read_rule: ClassVar = "a read must return a number that was written, or null"
