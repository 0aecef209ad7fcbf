"""Correct histories of registers and lists whose readers may lag behind, made by running a small store.

The store has one log of all writes. Each process reads from its own prefix of that log, which only grows and includes
the process's own writes. That is sequentially consistent, so it is causal and keeps every session guarantee.
"""

import random
from collections.abc import Sequence
from typing import Any

from support.histories.small import operation

from splitbrain.actors.history import Operation
from splitbrain.experiments.measure.checkers.linearizable.models import COMPARE_DIFFERED

STEP_NS = 10
REGISTERS = ("read", "read", "read", "write", "write", "cas")
LISTS = ("read", "append")


class Store:
    """The log, as the state after each write, and how far each process has read it."""

    def __init__(self, rng: random.Random, *, initial: Any, lag: int) -> None:
        self.rng, self.initial, self.lag = rng, initial, lag
        self.states: list[dict[str, Any]] = [{}]
        self.seen: dict[int, int] = {}
        self.delayed: list[tuple[str, str, Any]] = []  # of unknown outcome, and not applied yet

    def read(self, process: int, key: str) -> Any:
        self.seen[process] = max(self.seen.get(process, 0), len(self.states) - 1 - self.rng.randint(0, self.lag))
        return self.states[self.seen[process]].get(key, self.initial)

    def apply(self, function: str, key: str, value: Any) -> tuple[bool, Any]:
        """Returns: whether it took effect, and the value that it found."""
        found = self.states[-1].get(key, self.initial)
        if function == "cas" and found != value[0]:
            return False, found
        if function == "append":
            value = (*(found or ()), value)
        self.states.append(self.states[-1] | {key: value[1] if function == "cas" else value})
        return True, found

    def change(self, process: int, function: str, key: str, value: Any) -> dict[str, Any]:
        """The outcome, error and result of a change."""
        outcome = self.rng.choices(("ok", "fail", "info"), (17, 1, 2))[0]
        if outcome == "info" and self.rng.random() < 0.6:
            self.delayed.append((function, key, value))
        if outcome != "ok":
            return {"outcome": outcome}
        done, found = self.apply(function, key, value)
        self.seen[process] = len(self.states) - 1
        if done:
            return {"outcome": "ok", "result": value}
        if self.rng.random() < 0.5:
            return {"outcome": "fail", "error": COMPARE_DIFFERED}
        return {"outcome": "fail", "error": "compare-failed", "result": found}


def lagging(
    seed: int,
    count: int = 60,
    *,
    functions: Sequence[str] = REGISTERS,
    initial: Any = None,
    lag: int = 4,
    processes: int = 4,
    keys: int = 3,
    values: int | None = None,
) -> list[Operation]:
    """A history in which operations overlap, fail and stay unanswered.

    Args:
        lag: by how many writes a read may be behind; with 0 the history is linearizable.
        values: how many different ones are written; None: each once. They begin at 1.
    """
    rng = random.Random(seed)
    store, history = Store(rng, initial=initial, lag=lag), []
    free_ns, last = dict.fromkeys(range(processes), -1), dict[tuple[int, str], Any]()
    for number in range(count):
        now_ns = (number + processes) * STEP_NS
        if store.delayed and rng.random() < 0.3:
            store.apply(*store.delayed.pop(0))
        process = rng.choice(
            [one for one in free_ns if free_ns[one] <= now_ns] or [min(free_ns, key=free_ns.__getitem__)]
        )
        function, key = rng.choice(functions), f"k{rng.randrange(keys)}"
        value: Any = (
            None if function in ("read", "delete") else number + 1 if values is None else rng.randint(1, values)
        )
        if function == "cas":
            value = (last.get((process, key), initial), value)
        if function == "read":
            answer = (
                {"outcome": "ok", "result": store.read(process, key)} if rng.random() < 0.95 else {"outcome": "info"}
            )
            last[process, key] = answer.get("result")
        else:
            answer = store.change(process, function, key, value)
        start_ns = rng.randint(max(free_ns[process], now_ns - processes * STEP_NS // 2), now_ns)
        free_ns[process] = end_ns = now_ns + rng.randrange((processes - 1) * STEP_NS)
        what = {"function": function, "key": key, "value": value} | answer
        history.append(operation(number, process, start_ns, end_ns, what.pop("outcome"), **what))
    return sorted(history, key=lambda one: one.invoke_ns)
