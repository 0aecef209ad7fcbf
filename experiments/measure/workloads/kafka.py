"""Transactions that send records to the partitions of a log and poll it, as in Jepsen's kafka test."""

import random
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.settings import Most, Share
from splitbrain.actors.workload import Call, Workload

_MAX_STEPS = 100


class Kafka(Workload, frozen=True):
    """Transactions of random length."""

    functions: ClassVar = ("txn",)
    model: ClassVar = "kafka"
    _follows_key_zipf: ClassVar = True

    partitions: int = 6  # the partitions that it sends to; the log must have as many
    longest: Annotated[int, Most(_MAX_STEPS)] = 4  # the maximum steps in a transaction
    sends: Share = 0.5  # the percentage of steps that send; the others poll

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        steps: list[Any] = []
        for index in range(rng.randrange(self.longest) + 1):
            if rng.random() < self.sends:
                steps.append(("send", str(self._draw_key_index(rng, self.partitions)), unique * self.longest + index))
            else:
                steps.append(("poll",))
        return Call("txn", "", tuple(steps))

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        problems += [("partitions", "it must be at least 1")] if self.partitions < 1 else []
        return problems + (
            [("longest", f"from 1 to {_MAX_STEPS} steps")] if not 1 <= self.longest <= _MAX_STEPS else []
        )
