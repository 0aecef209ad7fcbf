"""Transactions that read and write a few keys, or ranges of them. Every written value is unique in the run.

Each key is used only for a while and then replaced by a new one. So lists don't grow forever, and there are always keys
that do not exist yet.
"""

import random
from collections.abc import Callable, Iterable
from typing import Annotated, Any, ClassVar

from splitbrain.actors.message import Value
from splitbrain.actors.services.transactions.client import Step, TransactionWorkload
from splitbrain.actors.settings import Most, Share
from splitbrain.actors.workload import Call
from splitbrain.experiments.measure.workloads.final_transactions import transactions_reading

_MAX_STEPS = 1_000


class _RandomTransactions(TransactionWorkload, frozen=True):
    """Transactions of random length, with random steps."""

    known_before: ClassVar = True
    _follows_key_zipf: ClassVar = True

    keys: int = 8  # how many keys are in use at a time
    writes_per_key: int = 100  # roughly how many writes a key gets until a new one replaces it
    longest: Annotated[int, Most(_MAX_STEPS)] = 4  # the maximum steps in a transaction
    writes: Share = 0.5  # the percentage of steps that write

    def plan(self, draws: random.Random) -> Value:
        """Draw the steps, each as (function, index among the keys in use)."""
        return tuple(self.drawn_step(draws) for _ in range(draws.randrange(self.longest) + 1))

    def drawn_step(self, draws: random.Random) -> tuple[str, int]:
        """Draw one step: its function, and the index of its key among the keys in use."""
        f = "w" if draws.random() < self.writes else "r"
        return f, self._draw_key_index(draws, self.keys)

    def steps(self, plan: Any, done: tuple[Step, ...], unique: Callable[[], int]) -> tuple[Step, ...]:
        if done:
            return ()
        generation = unique() // (self.keys * self.writes_per_key)
        return tuple(
            step for f, index in plan for step in self.asked(f, generation * self.keys + index, generation, unique)
        )

    def asked(self, f: str, key: int, generation: int, unique: Callable[[], int]) -> tuple[Step, ...]:
        """The micro-operations of one drawn step."""
        return ((f, f"k{key}", unique() if f == "w" else None),)

    def problems(self) -> list[tuple[str, str]]:
        problems = super().problems()
        if self.keys < 1:
            problems.append(("keys", "at least 1 key is needed"))
        if self.writes_per_key < 1:
            problems.append(("writes_per_key", "at least 1 write is needed"))
        if not 1 <= self.longest <= _MAX_STEPS:
            problems.append(("longest", f"a transaction has from 1 to {_MAX_STEPS:,} steps"))
        return problems


class _WithFinalReads(_RandomTransactions, frozen=True):
    """Random transactions whose keys are few enough to read them all at the end."""

    @property
    def _final_calls_are_steps(self) -> bool:
        return True

    def final_calls(self) -> Iterable[Call]:
        return self._final_calls_after(0)

    def _final_calls_after(self, unique: int) -> Iterable[Call]:
        generations = unique // (self.keys * self.writes_per_key) + 1
        return transactions_reading((f"k{key}" for key in range(generations * self.keys)), self.longest)


class ReadWriteRegister(_WithFinalReads, frozen=True):
    """Transactions that read and write registers."""

    model: ClassVar = "rw-register"


class ListAppend(_WithFinalReads, frozen=True):
    """Transactions that read lists and append to them."""

    model: ClassVar = "list-append"

    def asked(self, f: str, key: int, generation: int, unique: Callable[[], int]) -> tuple[Step, ...]:
        return (("append", f"k{key}", unique()) if f == "w" else ("r", f"k{key}", None),)


class Predicate(_RandomTransactions, frozen=True):
    """Transactions that read ranges, too, while others create keys in them. Each reads a key before it writes it."""

    model: ClassVar = "predicate"

    writes_per_key: int = 4
    ranges: Share = 0.3  # the percentage of reads that query a range
    for_update: bool = False  # whether to lock a key when it is read to be written (`select for update`)

    def drawn_step(self, draws: random.Random) -> tuple[str, int]:
        f, index = super().drawn_step(draws)
        return ("range" if f == "r" and draws.random() < self.ranges else f), index

    def asked(self, f: str, key: int, generation: int, unique: Callable[[], int]) -> tuple[Step, ...]:
        if f == "range":  # all keys in use
            first = generation * self.keys
            return ((f, (_sortable_key(first), _sortable_key(first + self.keys)), None),)
        if f == "r":
            return (("r", _sortable_key(key), None),)
        return ("lock" if self.for_update else "r", _sortable_key(key), None), ("w", _sortable_key(key), unique())


def _sortable_key(key: int) -> str:
    """A key's name, padded so that names sort like their numbers."""
    return f"k{key:09}"
