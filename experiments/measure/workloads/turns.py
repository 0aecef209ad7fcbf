"""Clients that take turns to put one key and then get it, so that each writes with an outdated context.

Source: github.com/ricardobcl/Dotted-Version-Vectors, README, scenarios 1 (with `blind`) and 2.
"""

import random
from collections.abc import Iterable, Mapping
from typing import ClassVar

from splitbrain.actors.client import Slot
from splitbrain.actors.message import Value
from splitbrain.actors.protocols.dynamo.client import ContextClient, ContextWorkload
from splitbrain.actors.workload import Call

GET = Call("get", "k1", None)


class TurnClient(ContextClient):
    """A pool whose processes each make two operations in a row."""

    @property
    def slot_in_turn(self) -> int:
        return self.issued // 2 % len(self.slots)

    def begin(self, number: int, intended_ns: int) -> None:
        """A closed loop has one operation open at a time."""
        if self.settings.follows_order or self.settings.workload.is_open:
            super().begin(number, intended_ns)
        elif all(slot.open is None for slot in self.slots):
            super().begin(self.slot_in_turn, intended_ns)

    def take_idle(self) -> int:
        """An arrival goes to the process whose turn it is, unless that is busy."""
        if self.slot_in_turn not in self.idle:
            return super().take_idle()
        self.idle.remove(self.slot_in_turn)
        self.idle.sort()  # it must remain a heap
        return self.slot_in_turn

    def next_call(self, slot: Slot) -> Call:
        workload = self.settings.workload
        assert isinstance(workload, Turns)
        turn, has_written = divmod(self.issued, 2)
        if has_written or turn >= workload.writes:
            return GET
        if workload.blind and slot is not self.slots[0]:
            self.take_seat(slot)
        return super().next_call(slot)


class Turns(ContextWorkload, frozen=True):
    """The clients of each region take turns to put one key and then get it. After the last put they only read.

    With a `rate`, operations may overlap, and another client steps in for a busy one.
    """

    functions: ClassVar = ("get", "put")
    client_type: ClassVar = TurnClient

    writes: int = 100  # the total number of puts by the clients of a region
    blind: bool = False  # whether all clients write without a context, except the first one in each region

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        return Call("put", GET.key, unique)

    def settled_call(self, number: int) -> Call:
        return GET

    def final_calls(self) -> Iterable[Call]:
        return (GET,)

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.once:
            problems.append(("once", "clients that take turns return; for new clients without a context use `blind`"))
        if self.writes < 1:
            problems.append(("writes", "at least 1 is needed"))
        return problems
