"""Accounts stored as their movements: clients move money, and query the current or an earlier balance."""

import random
from collections.abc import Iterable, Mapping
from typing import Annotated, ClassVar

import msgspec

from splitbrain.actors.message import Value
from splitbrain.actors.settings import SECOND, DurationNs, Int64, Share, Unit
from splitbrain.actors.workload import Call, Workload
from splitbrain.experiments.measure.workloads.register import pick


class Ledger(Workload, frozen=True):
    """Deposits and withdraws money, and queries balances; `look` queries a read model."""

    functions: ClassVar = ("move", "balance", "past", "look")
    read_only_functions: ClassVar = ("balance", "past", "look")
    model: ClassVar = "ledger"
    _follows_key_zipf: ClassVar = True

    accounts: int = 20  # number of accounts; fewer give more conflicts
    most: Int64 = 50  # largest amount of a move
    deposits: Share = 0.5  # the percentage of moves that are deposits
    ago_ns: DurationNs = 2 * SECOND  # how far back `past` may query
    mix: Annotated[dict[str, float], Unit.MIX] = msgspec.field(default_factory=lambda: {"move": 0.8, "balance": 0.2})

    def call(self, rng: random.Random, unique: int, seen: Mapping[str, Value]) -> Call:
        function, account = pick(self.mix, rng), f"k{self._draw_key_index(rng, self.accounts) + 1}"
        if function == "move":
            amount = rng.randint(1, self.most)
            return Call(function, account, amount if rng.random() < self.deposits else -amount)
        return Call(function, account, rng.randrange(self.ago_ns) if function == "past" else None)

    def final_calls(self) -> Iterable[Call]:
        function = "look" if set(self.mix) == {"look"} else "balance"  # a read model has no other function
        return (Call(function, f"k{number + 1}", None) for number in range(self.accounts))

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        problems += [(name, "it must be at least 1") for name in ("accounts", "most") if getattr(self, name) < 1]
        if self.ago_ns <= 0:
            problems.append(("ago_ns", "it must be above 0"))
        if unknown := [name for name in self.mix if name not in self.functions]:
            problems.append(("mix", f"there is no {unknown[0]}; there are {', '.join(self.functions)}"))
        return problems
