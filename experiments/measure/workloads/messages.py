"""Messages sent to a log; a consumer must apply the effect of each."""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.settling import SettlingWorkload
from splitbrain.actors.workload import Call


class Messages(SettlingWorkload, frozen=True):
    """Sends messages with random keys, and reads their effects in the end."""

    functions: ClassVar = ("send", "read")
    model: ClassVar = "messages"
    _follows_key_zipf: ClassVar = True

    keys: int = 50  # number of keys; messages with the same key keep their order

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("send", f"k{self._draw_key_index(rng, self.keys) + 1}", unique)

    def settled_call(self, number: int) -> Call:
        return Call("read", "", None)

    def final_calls(self) -> Iterable[Call]:
        return [self.settled_call(0)]

    def problems(self) -> list[tuple[str, str]]:
        return super().problems() + ([("keys", "at least 1 is needed")] if self.keys < 1 else [])
