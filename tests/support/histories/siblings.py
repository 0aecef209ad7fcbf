"""Correct histories of a store with siblings, from a model of three replicas; and the causal order of their writes.

A write is an event with a causal past, and reaches each replica at a drawn time, or never. A read returns the values of
the events on its replicas that are in no other's past. The model shares no code with the checkers or the protocol.
"""

import heapq
from dataclasses import dataclass, field
from math import inf
from random import Random
from typing import Any

from msgspec.structs import replace

from splitbrain.actors.history import Operation, Retried
from splitbrain.experiments.measure.recording import Observed

MS = 1_000_000
REPLICAS = range(3)
SPREAD_NS = 500 * MS  # a write that has reached a replica is on all so long after its end
SETTLE_NS = 3000 * MS  # from the last write to the final reads


@dataclass(eq=False)
class Write:
    """One event. A put that was sent twice may make two."""

    operation: Operation
    value: int | None  # None: a tombstone
    past: frozenset[Write]
    arrives_ns: list[float]  # by replica


@dataclass
class Made:
    """A history in order of invocation, and what the model knows of it."""

    history: list[Operation] = field(default_factory=list)
    events: list[Observed] = field(default_factory=list)
    writes: list[Write] = field(default_factory=list)
    resent: set[int | None] = field(default_factory=set)  # the values of the puts that were sent twice


class _Store:
    """Draws operations. With `quorum` 2 reads meet writes, and repair a quorum before they return."""

    def __init__(self, rng: Random, quorum: int) -> None:
        self.rng, self.quorum, self.made = rng, quorum, Made()
        self.contexts: dict[tuple[int, str], tuple[frozenset[Write], tuple[int, ...]]] = {}  # by process and key

    def begin(self, process: int, at_ns: int, function: str, key: str, outcome: str) -> int:
        """Invoke an operation. Returns its index in the history."""
        index, ends_ns = len(self.made.history), at_ns + self.rng.choice((1, 5, 40, 300)) * MS
        past, seen = self.contexts.get((process, key), (frozenset(), ()))
        value: Any = None if function == "get" else (index if function == "put" else None, *seen)
        is_known = outcome in ("ok", "fail")
        one = Operation(
            process=process, node=3, workload="siblings", function=function, key=key, value=value, intended_ns=at_ns,
            invoke_ns=at_ns, return_ns=ends_ns if is_known else None, outcome=outcome if is_known else "info",
            ended_ns=None if outcome == "open" else ends_ns,
        )  # fmt: skip
        self.made.history.append(one)
        if function != "get" and outcome != "fail":
            self.write(one, past, ends_ns)
        return index

    def write(self, one: Operation, past: frozenset[Write], ends_ns: int) -> None:
        """Make the events of a write. One with an unknown outcome may reach no replica, or reach them after its end."""
        rng, value = self.rng, one.value[0]
        copies = 2 if rng.random() < 0.08 else 1
        if copies == 2:
            self.made.events.append(Observed(rng.randint(one.invoke_ns, ends_ns), 3, Retried(one.process, 2)))
            self.made.resent.add(value)
        for copy in range(copies):
            in_time = self.quorum if one.outcome == "ok" and not copy else 0
            latest_ns = [ends_ns if replica < in_time else ends_ns + SPREAD_NS for replica in REPLICAS]
            arrives_ns = [rng.uniform(one.invoke_ns, until_ns) for until_ns in rng.sample(latest_ns, 3)]
            is_lost = not in_time and rng.random() < 0.4
            self.made.writes.append(Write(one, value, past, [inf] * 3 if is_lost else arrives_ns))

    def end(self, index: int) -> None:
        """Give an acknowledged operation its result, and its process the new context."""
        one = self.made.history[index]
        if one.function == "get":
            newest = self.read(one)
            values = tuple(write.value for write in newest if write.value is not None)
            self.made.history[index] = replace(one, result=values)
        else:
            newest = [next(write for write in self.made.writes if write.operation is one)]
            values = one.value[:1] if one.function == "put" else ()
        self.contexts[one.process, one.key] = frozenset(newest).union(*(write.past for write in newest)), values

    def read(self, one: Operation) -> list[Write]:
        """The newest events on some replicas, each asked at its own time."""
        asked = {at: self.rng.uniform(one.invoke_ns, one.return_ns) for at in self.rng.sample(REPLICAS, self.quorum)}
        of_key = (write for write in self.made.writes if write.operation.key == one.key)
        held = [write for write in of_key if any(write.arrives_ns[at] <= at_ns for at, at_ns in asked.items())]
        replaced = frozenset().union(*(write.past for write in held))
        newest = [write for write in held if write not in replaced]
        for write in newest:
            for replica in asked:
                write.arrives_ns[replica] = min(write.arrives_ns[replica], one.return_ns)
        return newest


def correct_history(rng: Random, *, quorum: int = 2, settles: bool = True) -> Made:
    """Gets, puts and deletes of a few processes; some fail, end with an unknown outcome, never end, or are sent twice.

    Args:
        quorum: R and W. With 1, reads may be stale, but the replicas converge.
        settles: whether all keys are read at the end; else the last operations are slow, and of any function.
    """
    store, keys = _Store(rng, quorum), [f"k{number}" for number in range(rng.randint(1, 3))]
    outcomes = ("ok", "fail", "info", "open"), (12, 1, rng.choice((0, 1, 4)), rng.choice((0, 0, 0.5)))
    fresh, left = rng.randint(1, 4), rng.randint(5, 60)
    agenda = [(rng.randrange(50) * MS, process, -1) for process in range(fresh)]  # (time, process, index that ends)
    heapq.heapify(agenda)
    while agenda:
        now_ns, process, index = heapq.heappop(agenda)
        if index >= 0:
            store.end(index)
            pause_ms = rng.choice((1, 1, 20, 200) if settles or left > 8 else (20, 2500, 6000))
            heapq.heappush(agenda, (now_ns + pause_ms * MS, process, -1))
        elif (left := left - 1) >= 0:
            (function,), (outcome,) = rng.choices(("get", "put", "delete"), (5, 4, 1.5)), rng.choices(*outcomes)
            index = store.begin(process, now_ns, function, rng.choice(keys), outcome)
            if outcome in ("info", "open"):
                process, fresh = fresh, fresh + 1
            ends_ns = store.made.history[index].ended_ns or now_ns
            heapq.heappush(agenda, (ends_ns, process, index) if outcome == "ok" else (ends_ns + MS, process, -1))
    for number, key in enumerate(keys if settles else ()):
        store.end(store.begin(fresh + number, now_ns + SETTLE_NS, "get", key, "ok"))
    return store.made
