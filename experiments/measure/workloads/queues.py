"""Queues: enqueue and dequeue, and a drain in the final phase. Every enqueued element is unique in the run."""

import random
from collections.abc import Iterable, Mapping
from typing import Annotated, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.settings import Unit
from splitbrain.actors.workload import Call, Workload
from splitbrain.experiments.measure.workloads.register import pick

_MAX_DRAINS = 10  # the most processes of a pool that drain at one server, unless there are more queues


class Queues(Workload, frozen=True):
    """Enqueue elements, and dequeue them. A dequeue returns one element, or nothing if its queue is empty.

    A final phase drains the queues: it dequeues at each server until that returns nothing.
    """

    functions: ClassVar = ("enqueue", "dequeue")
    model: ClassVar = "fifo-queue"
    _follows_key_zipf: ClassVar = True

    keys: int = 1  # how many queues there are
    mix: Annotated[dict[str, float], Unit.MIX] = msgspec.field(default_factory=lambda: {"enqueue": 0.5, "dequeue": 0.5})

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        function = pick(self.mix, rng)
        return Call(function, f"k{self._draw_key_index(rng, self.keys) + 1}", unique if function == "enqueue" else None)

    def final_calls(self) -> Iterable[Call]:
        # A drain is a series of single dequeues, so that a lost answer leaves only one element in doubt.
        drains = max(self.keys, min(self.clients, _MAX_DRAINS))
        return (Call("dequeue", f"k{number % self.keys + 1}", None) for number in range(drains))

    def _repeats_final_call(self, result: Value) -> bool:
        return result is not None

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.keys < 1:
            problems.append(("keys", "at least 1 key is needed"))
        return problems
